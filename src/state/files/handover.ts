import { type Acl, type ZooKeeper } from "zookeeper";
import { electionLayout } from "../../election/layout.ts";
import { decodeRequest } from "../../election/switchover/documents.ts";
import { type Fence, writeFenced } from "../fence.ts";
import { readRoot } from "../identity.ts";
import { stateLayout } from "../layout.ts";
import type { Lineage } from "./local_path.ts";
import { asObject, encodeJson, parseJson } from "../../base/json_document.ts";
import { shortText } from "../../base/text/printable.ts";

/** A leader has stopped as planned, but could not save its files. No other host may lead. */
export interface UnsavedFiles extends Lineage {
  /** `host:port`, for messages. */
  master: string;
  problem: string;
}

interface HandoverOptions {
  zk: ZooKeeper;
  namespace: string;
  fence: Fence;
  acl: readonly Acl[];
}

/** What a leader tells the next one about its files. This uses no storage, because that may have failed. */
export class Handover {
  readonly #options: HandoverOptions;
  readonly #path: string;

  constructor(options: HandoverOptions) {
    this.#options = options;
    this.#path = stateLayout(options.namespace).unsaved;
  }

  async unsaved(options: { signal: AbortSignal }): Promise<UnsavedFiles | undefined> {
    const node = await readRoot(this.#options.zk, this.#path, options);
    if (node === undefined) return undefined;
    const { master, problem, base, writer } = asObject(parseJson(node.data)) ?? {};
    const text = (value: unknown) => typeof value === "string" ? shortText(value) : undefined;
    return {
      master: text(master) ?? "",
      problem: text(problem) ?? "",
      base: text(base),
      writer: text(writer),
    };
  }

  async markUnsaved(unsaved: UnsavedFiles): Promise<void> {
    const { zk, fence, acl } = this.#options;
    const data = encodeJson(unsaved);
    // Each leader clears the node before it starts, so a conflict is our own attempt without a reply.
    await writeFenced(zk, fence, [{ kind: "create", path: this.#path, data, acl }]);
  }

  async clear(): Promise<void> {
    const { zk, fence } = this.#options;
    await writeFenced(zk, fence, [{ kind: "delete", path: this.#path }]);
  }

  /** The switchover that is in progress. */
  async switchover(options: { signal: AbortSignal }): Promise<{ isForced?: boolean } | undefined> {
    const { zk, namespace } = this.#options;
    const node = await readRoot(zk, electionLayout(namespace).switchover.request, options);
    return node && decodeRequest(node.data);
  }
}
