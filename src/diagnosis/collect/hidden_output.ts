import { resolveHost } from "#zookeeper";
import { WebClient } from "../../api/client/web_client.ts";
import { abandonAfter } from "../../base/async/abortable.ts";
import { listed } from "../../base/text/phrases.ts";
import { fillInReferences, referencesIn, replaceReferences } from "../../base/text/private_text.ts";
import type { Configuration } from "../../config/configuration.ts";
import { inquiryOptions, openZooKeeper } from "../../coordination/command_session.ts";
import { askForHiddenTexts } from "../../election/program/inquiries.ts";
import { readMasters } from "../../election/program/requests.ts";
import { answering, type ClusterSnapshot, type MasterSnapshot, nameOf } from "../snapshot.ts";
import { failureText } from "../text.ts";
import { askMaster } from "./ask_master.ts";

const LIMIT_MS = 2000;
const PATIENT_LIMIT_MS = 10_000;

/**
 * Fetches what masters have hidden in their statuses: through ZooKeeper, or else with a token. It is a step of its own,
 * so that its failure cannot make a master look unreachable.
 */
export class HiddenOutput {
  readonly #configuration: Configuration;
  /** By their references. Only those of the last snapshot are kept. */
  #texts = new Map<string, string>();

  constructor(configuration: Configuration) {
    this.#configuration = configuration;
  }

  /** A reference remains if its text cannot be fetched, and a note says why. Rejects only with the signal's reason. */
  async reveal(
    snapshot: ClusterSnapshot,
    { isPatient, signal }: { isPatient?: boolean; signal: AbortSignal },
  ): Promise<ClusterSnapshot> {
    const timeoutMs = isPatient ? PATIENT_LIMIT_MS : LIMIT_MS;
    const failure = await this.#updateTexts(snapshot, { timeoutMs, signal });
    const known = this.#texts.size === 0
      ? snapshot
      : replaceReferences(snapshot, (one) => this.#texts.get(one) ?? one);
    const revealed = await this.revealWithToken(known, signal);
    if (failure === undefined || referencesIn(revealed.masters).size === 0) return revealed;
    const note = `the output that the masters show as [hidden ...] was not fetched (${failure})`;
    return { ...revealed, localServerNotes: [note] };
  }

  /** Like `reveal()`, for a user without access to ZooKeeper. */
  async revealWithToken(snapshot: ClusterSnapshot, signal: AbortSignal): Promise<ClusterSnapshot> {
    const { tokenFile, isReadProtected } = this.#configuration;
    if (tokenFile === undefined || isReadProtected) return snapshot;
    const masters = await Promise.all(snapshot.masters.map((one) => this.#askAgain(one, signal)));
    return { ...snapshot, masters };
  }

  async #askAgain(master: MasterSnapshot, signal: AbortSignal): Promise<MasterSnapshot> {
    const { host, port, answer } = master;
    if (answer.kind !== "master" || port === undefined) return master;
    if (referencesIn(answer.status).size === 0) return master;
    const again = await askMaster(
      { host, port },
      {
        clusterId: this.#configuration.highAvailability.clusterId,
        web: await WebClient.withAnyToken(this.#configuration),
        resolve: resolveHost,
        limitMs: LIMIT_MS,
        signal,
      },
    );
    // Only the texts: a later status beside the earlier answers of the servers would look like lost data.
    return { ...master, answer: fillInReferences(answer, again) };
  }

  /** Asks through ZooKeeper. Returns why that has failed. */
  async #updateTexts(
    snapshot: ClusterSnapshot,
    { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
  ): Promise<string | undefined> {
    if (snapshot.mode !== "zookeeper") return undefined;
    const texts = new Map<string, string>();
    const missing = new Map<string, string[]>();
    for (const { status, status: { node: { host, webuiPort: port } } } of answering(snapshot)) {
      const unknown: string[] = [];
      // Its own come first, because the time may not suffice for those of all workers.
      for (const reference of referencesIn([{ ...status, workers: [] }, status.workers])) {
        const text = this.#texts.get(reference);
        if (text === undefined) unknown.push(reference);
        else texts.set(reference, text);
      }
      const canReply = status.connection.kind === "connected";
      if (canReply && unknown.length > 0) missing.set(nameOf({ host, port }), unknown);
    }
    this.#texts = texts;
    if (missing.size === 0 || snapshot.election.kind !== "seen") return undefined;
    const limit = { act: "Fetching the output", timeoutMs, signal };
    try {
      await abandonAfter((signal) => this.#fetch(missing, { texts, signal }), limit);
    } catch (error) {
      signal.throwIfAborted();
      return failureText(error);
    }
  }

  async #fetch(
    missing: ReadonlyMap<string, readonly string[]>,
    { texts, signal }: { texts: Map<string, string>; signal: AbortSignal },
  ): Promise<void> {
    await using zk = await openZooKeeper(this.#configuration.zookeeper, { signal });
    const options = inquiryOptions(this.#configuration, signal);
    const { all } = await readMasters(zk, options);
    const silent = await Promise.all(all.map(async (master) => {
      const references = missing.get(master.participant) ?? [];
      let count = 0;
      for await (const found of askForHiddenTexts(zk, master, { ...options, references })) {
        count++;
        // A master that only quotes a reference must not overwrite the reply of the one that has its text.
        if (found.text !== found.reference) texts.set(found.reference, found.text);
      }
      return count < references.length ? [master.participant] : [];
    }));
    if (silent.flat().length > 0) throw new Error(`no answer from ${listed(silent.flat())}`);
  }
}
