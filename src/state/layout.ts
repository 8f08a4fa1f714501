import { joinPath } from "zookeeper";

/** The znodes of the state. */
export interface StateLayout {
  /** Contains the identity of the storage directory. */
  root: string;
  /** Parent of the pointers, one persistent node for each entry. */
  entries: string;
  /** Identifies the storage directory of the leader while there is no state. */
  trial: string;
  /** Parent of the blobs, if the storage is ZooKeeper itself. */
  blobs: string;
  /** Exists while a stopped leader has files that it could not save. */
  unsaved: string;
}

/** `namespace` is `<root>/<cluster-id>`. */
export function stateLayout(namespace: string): StateLayout {
  const parent = joinPath(namespace, "masterd");
  const root = joinPath(parent, "state");
  return {
    root,
    entries: joinPath(root, "entries"),
    trial: joinPath(parent, "storage"),
    blobs: joinPath(parent, "blobs"),
    unsaved: joinPath(parent, "unsaved-files"),
  };
}
