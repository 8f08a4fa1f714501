import { aborted } from "../../../../../src/base/async/abortable.ts";
import type { Terminal } from "../../../../../src/cli/byte_streams.ts";
import type { CommandContext } from "../../../../../src/cli/command_context.ts";
import type { StateCommandContext } from "../../../../../src/cli/commands/state/state_command.ts";
import type { StateAccess } from "../../../../../src/cli/commands/state/zookeeper_access.ts";
import { Options } from "../../../../../src/cli/options.ts";
import type { Configuration } from "../../../../../src/config/configuration.ts";
import type { LeaderInformation } from "../../../../../src/election/leadership.ts";
import type { EntryVersion } from "../../../../../src/state/entry.ts";
import type { StateReader } from "../../../../../src/state/state_reader.ts";
import { exitCodeOf } from "../../../../../src/cli/exit_code.ts";
import type { FakeLeader } from "../../../../support/fake_leader.ts";

export const TOKEN = "a-token-of-16-signs";

export interface FakeRunOptions {
  /** The content of standard input. */
  input?: readonly Uint8Array[];
  /** Whether standard output is a terminal. */
  isTerminal?: boolean;
  terminal?: Terminal;
  isJson?: boolean;
  signal?: AbortSignal;
  reader?: Partial<StateReader>;
  /** The content of any entry; called for each read. */
  versions?: () => readonly EntryVersion[] | Promise<readonly EntryVersion[]>;
  /**
   * The leaders as ZooKeeper reports them: each stays until it has answered, and the last one
   * remains.
   */
  leaders?: readonly (FakeLeader | undefined)[];
}

/** The directory, streams and cluster of a command, and its output. */
export class FakeRun implements AsyncDisposable {
  readonly homeDir: string;
  readonly run: StateCommandContext;
  readonly out: string[] = [];
  readonly errors: string[] = [];
  /** The bytes written to standard output. */
  readonly written: Uint8Array[] = [];

  private constructor(homeDir: string, options: FakeRunOptions) {
    const { isJson = false, signal = new AbortController().signal } = options;
    this.homeDir = homeDir;
    this.run = { access: this.#access(options), context: this.#context(options), isJson, signal };
  }

  static async create(options: FakeRunOptions = {}): Promise<FakeRun> {
    const homeDir = await Deno.makeTempDir({ prefix: "masterd_state_" });
    await Deno.writeTextFile(`${homeDir}/token`, `${TOKEN}\n`, { mode: 0o600 });
    return new FakeRun(homeDir, options);
  }

  get text(): string {
    const decoder = new TextDecoder();
    return this.written.map((chunk) => decoder.decode(chunk, { stream: true })).join("");
  }

  /** All file names except that of the token. */
  async files(): Promise<string[]> {
    const entries = await Array.fromAsync(Deno.readDir(this.homeDir));
    return entries.map(({ name }) => name).filter((name) => name !== "token").sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.homeDir, { recursive: true });
  }

  #context({ input = [], isTerminal = false, terminal }: FakeRunOptions): CommandContext {
    return {
      options: new Options(new Map()),
      environment: {},
      workingDirectory: this.homeDir,
      input: {
        isTerminal: false,
        async *chunks() {
          for (const chunk of input) yield await Promise.resolve(chunk);
        },
      },
      output: {
        isTerminal,
        write: (chunk) => Promise.resolve(this.written.push(chunk) > 0),
      },
      terminal,
      print: (line) => void this.out.push(...line.split("\n")),
      printError: (line) => void this.errors.push(...line.split("\n")),
      exit: () => {},
    };
  }

  #access({ reader = {}, versions = () => [], leaders = [] }: FakeRunOptions): StateAccess {
    let [received, wasTold] = [0, false];
    const hasNext = () => received < leaders.length - 1;
    const configuration = {
      tokenFile: `${this.homeDir}/token`,
      env: { pidDir: this.homeDir },
      http: {},
    } as Configuration;
    return {
      configuration,
      lost: new AbortController().signal,
      reader: () => Promise.resolve(reader as StateReader),
      versions: () => Promise.resolve(versions()),
      async *leaders({ signal }) {
        if (wasTold && hasNext() && leaders[received]?.isOver !== false) received += 1;
        wasTold = true;
        while (true) {
          yield informationOf(leaders[received]);
          // The leader stays the same until the next request.
          if (leaders[received] !== undefined || !hasNext()) await aborted(signal);
          signal.throwIfAborted();
          received += 1;
        }
      },
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }
}

/** Returns the message and the exit code with which a command fails. */
export function failure(act: Promise<unknown>): Promise<{ message: string; code: number }> {
  return act.then(
    () => Promise.reject(new Error("It did not fail")),
    (error) => ({ message: error.message, code: exitCodeOf(error) }),
  );
}

/** Creates a version of an entry. */
export function versionOf(version: number, content = "content"): EntryVersion {
  return {
    version: BigInt(version),
    length: content.length,
    sha256: "0".repeat(64),
    epoch: 3n,
    writtenAt: "2025-01-02T03:04:05.678Z",
  };
}

function informationOf(leader: FakeLeader | undefined): LeaderInformation | undefined {
  if (leader === undefined) return undefined;
  const { leaderSessionId, address } = leader;
  const details = { ...address, epoch: 3n, version: "0" };
  return { leaderSessionId, address: `http://${address.host}:${address.webuiPort}`, details };
}
