import { joinPath } from "#zookeeper";

/** The znodes of the state. */
export type StateLayout = ReturnType<typeof stateLayout>;

/** `namespace` is `<root>/<cluster-id>`. */
export function stateLayout(namespace: string) {
  const parent = joinPath(namespace, "masterd");
  const root = joinPath(parent, "state");
  return {
    /** Contains the identity of the storage directory. */
    root,
    /** Parent of the pointers, one persistent node for each entry. */
    entries: joinPath(root, "entries"),
    /** Identifies the storage directory of the leader while there is no state. */
    trial: joinPath(parent, "storage"),
    /** Parent of the blobs, if the storage is ZooKeeper itself. */
    blobs: joinPath(parent, "blobs"),
    /** Exists while a stopped leader has files that it could not save. */
    unsaved: joinPath(parent, "unsaved-files"),
  };
}
