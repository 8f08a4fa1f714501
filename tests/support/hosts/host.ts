import { TEST_TIMEOUT_MS } from "../test_timeout.ts";
import { signalProcess, TestProcess } from "../process.ts";
import { until } from "../until.ts";
import { argumentsOf, descendants, isGone } from "../process_tree.ts";
import { type Identity, userName } from "./identities.ts";
import { enter, output, success } from "./namespaces.ts";
import { machinePaths } from "./machine_paths.ts";

const BOOT = new URL("host.sh", import.meta.url).pathname;
const RUN_LIMIT_S = 2 * TEST_TIMEOUT_MS / 1000;
const NAMESPACES = ["--mount", "--uts", "--ipc", "--net", "--pid"];
const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export interface HostOptions {
  identity: Identity;
  /** The persistent files of the host: /opt and /home. */
  directory: string;
  /** Shared by all hosts under the same path. */
  shared: string;
  switchProcess: number;
  /** Command prefix that runs a program on the switch. */
  enterSwitch: readonly string[];
}

/** The exit code and output of a command. */
export interface Outcome {
  code: number;
  lines: string[];
  errors: string;
}

/** A simulated host with its own network, users and disk, which can lose power. */
export class Host implements AsyncDisposable {
  readonly name: string;
  readonly addresses: readonly [string, string];
  readonly #options: HostOptions;
  #unshare: TestProcess | undefined;
  #init = 0;

  constructor(options: HostOptions) {
    this.#options = options;
    this.name = options.identity.name;
    this.addresses = options.identity.addresses;
  }

  /** Returns the path on this machine of a file in the host's /opt or /home. */
  path(name: string): string {
    return `${this.#options.directory}${name}`;
  }

  /** Starts a program as root on the host. It is a child of the returned process. */
  start(...words: string[]): TestProcess {
    const [program, ...args] = [...this.#asRoot, "env", "TMPDIR=/tmp", `PATH=${PATH}`, ...words];
    return TestProcess.start(program!, { args });
  }

  /** Runs a program as root on the host. */
  async root(...words: string[]): Promise<void> {
    await success([...this.#asRoot, ...words]);
  }

  /** Starts the host and waits until it accepts SSH. */
  async boot(): Promise<void> {
    const { directory, identity, shared } = this.#options;
    const [program, ...args] = [
      ...this.#enterUser,
      ...["unshare", "--net", "--uts", "--ipc", "--mount", "--pid", "--fork", "--kill-child", "--"],
      ...[BOOT, "boot", directory, userName, networkAddresses(identity), shared, ...machinePaths],
    ];
    this.#unshare = TestProcess.start(program!, { args });
    const { pid } = this.#unshare;
    [this.#init] = await until(
      () => descendants(pid),
      ([child]) => child !== undefined,
    ) as [number];
    await this.#plugIn();
    await this.#unshare.writeLine("the link is there");
    await this.#unshare.waitForLine((line) => line === "ready");
  }

  /** Runs a shell command as a normal user. */
  async run(command: string, options: { limitS?: number } = {}): Promise<Outcome> {
    const { limitS = RUN_LIMIT_S } = options;
    const { code, text, errors } = await output([
      ...this.#asUser,
      // A session of its own, as after a login. Linux shares the cores among sessions (autogroups), so the commands of
      // all hosts and tests would otherwise get together as much as one daemon.
      ...["setsid", "--wait"],
      ...["timeout", "--kill-after=5", String(limitS)],
      ...["env", "-i", `PATH=${PATH}`, "HOME=/home", `USER=${userName}`, `LOGNAME=${userName}`],
      ...["bash", "-lc", `cd || exit\n${command}`],
    ], { limitMs: (limitS + 10) * 1000 });
    return { code, lines: text.split("\n").slice(0, -1), errors };
  }

  /** Waits until another host can be reached, which takes a moment after it was disconnected. */
  async reaches({ addresses }: Host): Promise<void> {
    const opens = addresses.map((address) => `timeout 2 bash -c ': </dev/tcp/${address}/22'`);
    await until(() => this.run(opens.join(" && ")), ({ code }) => code === 0);
  }

  /**
   * The arguments of every process on the host except its system processes, by PID on this machine.
   */
  processes(): Map<number, string> {
    const all = descendants(this.#init).map((pid) =>
      [pid, argumentsOf(pid).join(" ").trim()] as const
    );
    return new Map(all.filter(([, words]) => words !== "" && !words.startsWith("sshd: ")));
  }

  /** Disconnects the host from the switch. */
  async unplug(): Promise<void> {
    await this.#atSwitch("link", "set", this.#port, "down");
  }

  /** Drops all packets from and to the host, while its link stays up. */
  async isolate(): Promise<void> {
    await this.#atSwitch("link", "set", this.#port, "nomaster");
  }

  /** Connects the host to the switch again. */
  async plug(): Promise<void> {
    await this.#atSwitch("link", "set", this.#port, "master", "switch", "up");
  }

  /** Cuts the power: all processes die without any network traffic. */
  async kill(): Promise<void> {
    await this.unplug();
    await this.#end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#end();
  }

  get #port(): string {
    return `port${this.#options.identity.number}`;
  }

  get #enterUser(): string[] {
    return enter(this.#options.switchProcess);
  }

  get #asRoot(): string[] {
    return [...this.#enterUser, ...nsenter(this.#init, NAMESPACES)];
  }

  get #asUser(): string[] {
    // Root has no user namespace to enter; otherwise the user namespace must be entered last.
    const user = userName === "root" ? [] : ["--user"];
    return [...this.#enterUser, ...nsenter(this.#init, [...user, ...NAMESPACES])];
  }

  async #plugIn(): Promise<void> {
    const { number } = this.#options.identity;
    // The address stays the same after a restart, because other hosts have cached it.
    const address = `02:00:00:00:00:${number.toString(16).padStart(2, "0")}`;
    // The kernel removes the network namespace of a dead host with a delay.
    await output([...this.#options.enterSwitch, "ip", "link", "delete", this.#port]);
    const peer = ["peer", "name", "eth0", "address", address, "netns", String(this.#init)];
    await this.#atSwitch("link", "add", this.#port, "type", "veth", ...peer);
    await this.#atSwitch("link", "set", this.#port, "master", "switch", "up");
  }

  async #atSwitch(...words: string[]): Promise<void> {
    await success([...this.#options.enterSwitch, "ip", ...words]);
  }

  async #end(): Promise<void> {
    if (!this.#unshare) return;
    // The kernel kills all processes of a host with its first one.
    if (this.#init) signalProcess(this.#init, "SIGKILL");
    await this.#unshare.kill();
    await until(() => isGone(this.#init), Boolean);
    this.#unshare = undefined;
    this.#init = 0;
  }
}

function nsenter(pid: number, namespaces: readonly string[]): string[] {
  return ["nsenter", "--preserve-credentials", "--target", String(pid), ...namespaces, "--"];
}

function networkAddresses({ addresses: [four, six] }: Identity): string {
  return `${four}/24 ${six}/64`;
}
