/// <reference lib="deno.unstable" />
import assert from "node:assert/strict";
import { TestProcess } from "../../support/process.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

/** Each is a directory of the host with its own file system. Standard error is a file in the first. */
export const DISKS = ["stderr", "log", "run", "tmp"] as const;
export type Disk = typeof DISKS[number];

/** Loop devices and port 53 need root. */
export const canBeSick: boolean = Deno.uid() === 0 &&
  new Deno.Command("sh", { args: ["-c", "losetup -f && test -c /dev/fuse && unshare -m true"] })
    .outputSync().success;

/** Thaws the disks when the test ends in any way, because nothing can kill a process that waits for a frozen one. */
const MOUNT = `set -e
for disk; do
  truncate -s 200M "$disk.img"; mkfs.ext4 -q -b 1024 -m 0 -N 128 -O ^has_journal "$disk.img"
  mkdir "$disk"; mount -o loop,errors=remount-ro "$disk.img" "$disk"
done
mount --bind resolv.conf /etc/resolv.conf; mount --bind nsswitch.conf /etc/nsswitch.conf
trap : INT TERM; echo mounted; read -r _ || true
for disk; do fsfreeze -u "$disk" || true; done`;

/** An installation in its own mount namespace, whose disks and name server can fail. */
export class SickHost implements AsyncDisposable {
  readonly home: MasterdHome;
  /** What its name server does. It answers every name with 127.0.0.1. */
  nameService: "answers" | "hangs" | "fails" = "answers";
  readonly #namespace: TestProcess;
  readonly #nameServer: Deno.DatagramConn;
  readonly #serving: Promise<void>;
  #daemon: TestProcess | undefined;

  static async create(files: Readonly<Record<string, string>>): Promise<SickHost> {
    const address = `127.53.${crypto.getRandomValues(new Uint8Array(2)).join(".")}`;
    const home = await MasterdHome.create({
      ...files,
      "resolv.conf": `nameserver ${address}\n`,
      "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
    });
    const host = new SickHost(home, address);
    await host.#namespace.waitForLine("mounted");
    return host;
  }

  private constructor(home: MasterdHome, hostname: string) {
    this.home = home;
    const args = ["--mount", "setpriv", "--pdeathsig", "clear", "sh", "-c", MOUNT, "sh", ...DISKS];
    this.#namespace = TestProcess.start("unshare", { args, cwd: home.homeDir });
    this.#nameServer = Deno.listenDatagram({ transport: "udp", hostname, port: 53 });
    this.#serving = this.#serveNames();
  }

  /** Starts masterd as a unit does: its log goes to a file and to standard error. */
  start(...args: string[]): TestProcess {
    const script =
      'export MASTERD_READY_FILE= MASTERD_UNIT=test MASTERD_LOG_FILE="$PWD/log/daemon.log" ' +
      'TMPDIR="$PWD/tmp"; exec "$@" 2>>stderr/file';
    return this.#daemon = this.home.startBy([...this.#enter, "sh", "-c", script, "sh"], ...args);
  }

  /** Runs a shell command in the installation directory, and returns its output. */
  async shell(script: string): Promise<string> {
    const [program, ...args] = [...this.#enter, "sh", "-c", script];
    await using process = TestProcess.start(program!, { args });
    assert.equal((await process.ends()).code, 0, process.text);
    return process.text;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#namespace.writeLine("");
    await this.#namespace.ends();
    // After a kill, the guard would write its log while the directory is being deleted.
    await this.#daemon?.stop();
    await this.home[Symbol.asyncDispose]();
    this.#nameServer.close();
    await this.#serving;
  }

  get #enter(): string[] {
    return ["nsenter", "--mount", `--target=${this.#namespace.pid}`, "--wd"];
  }

  async #serveNames(): Promise<void> {
    for await (const [query, client] of this.#nameServer) {
      if (this.nameService === "hangs") continue;
      const question = query.subarray(12, query.indexOf(0, 12) + 5);
      const isFailure = this.nameService === "fails";
      const hasAnswer = !isFailure && question.at(-3) === 1;
      const head = [
        query[0]!,
        query[1]!,
        0x81,
        isFailure ? 0x82 : 0x80,
        0,
        1,
        0,
        Number(hasAnswer),
      ];
      const record = hasAnswer ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1] : [];
      await this.#nameServer.send(
        Uint8Array.of(...head, 0, 0, 0, 0, ...question, ...record),
        client,
      );
    }
  }
}
