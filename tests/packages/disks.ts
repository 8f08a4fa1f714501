/** Tests the release of disks against the kernel. disks.sh runs this file. */
import assert from "node:assert/strict";
import { createLogger } from "../../src/base/log/logger.ts";
import { readMounts } from "../../src/os/mounts.ts";
import { type DiskReleaseOptions, releaseDisk } from "../../src/supervisor/units/disk_release.ts";
import { LINUX } from "../../src/supervisor/units/system.ts";
import { outputOf } from "../../src/supervisor/units/systemctl.ts";
import { HookMounts } from "../../src/supervisor/workload/hook_mounts.ts";
import { runAfterStop } from "../../src/supervisor/workload/hooks.ts";
import { recordedLog } from "../support/recorded_log.ts";
import { TEST_TIMEOUT_MS } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";

assert.match(Deno.readTextFileSync("/proc/1/cmdline"), /masterd-disks/, "run this with disks.sh");

/** A directory in memory, in which a new file system is mounted on `disk`. */
class Disk implements AsyncDisposable {
  readonly root = Deno.makeTempDirSync();
  readonly log = recordedLog();
  device = "";
  /** The kernel detaches the loop device when this is closed, also if the test is killed. */
  #handle: Deno.FsFile | undefined;
  readonly #pids: number[] = [];

  async create(type: string): Promise<void> {
    await this.sh("mount -t tmpfs tmpfs .");
    this.device = await this.sh(
      `truncate -s 300M image; mkfs.${type} -q image >&2; losetup --show -f image`,
    );
    this.#handle = await Deno.open(this.device);
    await this.sh(
      `losetup -d ${this.device}; mkdir disk other; mount ${this.device} disk; mkdir disk/dir`,
    );
  }

  async sh(script: string): Promise<string> {
    const argv = ["bash", "-ec", `cd "$0"; ${script}`, this.root];
    return (await outputOf(argv, AbortSignal.timeout(TEST_TIMEOUT_MS))).trim();
  }

  /** Returns the PID of a script, once it has become `sleep`. */
  async start(script: string): Promise<number> {
    const pid = Number(await this.sh(`(${script} infinity) &>/dev/null & echo $!`));
    this.#pids.push(pid);
    await until(() => Deno.readTextFile(`/proc/${pid}/stat`), (stat) => stat.includes("(sleep) S"));
    return pid;
  }

  /** One process each with its directory, a file, a deleted file and a mapping there. */
  startUsers(path: string): Promise<number[]> {
    return Array.fromAsync([
      `cd ${path}; exec sleep`,
      `exec 3>${path}/file sleep`,
      `exec 3>${path}/gone; rm ${path}/gone; exec sleep`,
      `cp /bin/sleep ${path}; exec ${path}/sleep`,
    ], (script) => this.start(script));
  }

  release(options: Partial<DiskReleaseOptions> = {}): Promise<string | undefined> {
    const [path, signal] = [`${this.root}/disk`, AbortSignal.timeout(TEST_TIMEOUT_MS)];
    return releaseDisk(this.device, {
      path,
      isLast: true,
      isForced: true,
      logger: this.log.logger,
      signal,
      ...options,
    });
  }

  async assertHeld(names: readonly string[], { isForced = false } = {}): Promise<void> {
    const reason = await this.release({ isForced });
    for (const name of names) assert.ok(reason?.includes(name), `${reason} lacks ${name}`);
    assert.equal(LINUX.findDisk(this.device)?.device, this.device);
    assert.ok(this.#pids.every(LINUX.isAlive));
  }

  async assertFreed({ victims = [] as number[], isForced = true } = {}): Promise<void> {
    assert.equal(await this.release({ isForced }), undefined);
    await this.sh(`perl -MFcntl -e 'sysopen F, "${this.device}", O_EXCL or die $!'`);
    assert.equal(LINUX.findDisk(this.device), undefined);
    await until(() => victims.some(LINUX.isAlive), (isAlive) => !isAlive);
    assert.deepEqual(this.#pids.filter((pid) => !LINUX.isAlive(pid)), victims);
    const logged = this.log.lines.flatMap((line) => /killed.* pid=(\d+)/.exec(line)?.[1] ?? []);
    assert.deepEqual(logged.sort(), victims.map(String).sort());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#handle?.close();
    this.#pids.filter(LINUX.isAlive).forEach((pid) => Deno.kill(pid, "SIGKILL"));
    await this.sh(
      `mount --make-rprivate .; umount --lazy "$0"; rmdir "$0"`,
    );
  }
}

const SANDBOX = "exec unshare --mount --propagation slave";
/** A message names the first three. */
const named = (pids: number[]): string[] => pids.slice(0, 3).map((pid) => `sleep (PID ${pid})`);

function test(
  name: string,
  body: (disk: Disk, type: string) => Promise<void>,
  types = ["ext4", "xfs", "btrfs"],
): void {
  for (const type of types) {
    Deno.test(`${type}: ${name}`, async () => {
      await using disk = new Disk();
      await disk.create(type);
      await body(disk, type);
    });
  }
}

test("an idle disk needs no force, also beside a sandbox", async (disk) => {
  await disk.start(`${SANDBOX} sleep`);
  await disk.assertFreed({ isForced: false });
});

test("only force kills users, and not those of another disk", async (disk, type) => {
  await using other = new Disk();
  await other.create(type);
  await disk.startUsers(`${other.root}/disk`);
  const victims = [...await disk.startUsers("disk"), await disk.start(`cd disk; ${SANDBOX} sleep`)];
  await disk.assertHeld(named(victims));
  await disk.assertFreed({ victims });
  await other.sh("mountpoint disk");
});

test("only force removes bind mounts", async (disk) => {
  await disk.sh("mount --bind disk/dir other; touch disk/a 'a b'; mount --bind disk/a 'a b'");
  const victims = await disk.startUsers("other");
  await disk.assertHeld([`${disk.root}/other`, `${disk.root}/a b`, ...named(victims)]);
  await disk.assertFreed({ victims });
});

test("only force removes mounts below, and their users live on", async (disk) => {
  await disk.sh("for _ in 1 2 3 4; do mount -t tmpfs tmpfs disk/dir; done");
  await disk.start(`${SANDBOX} sleep`);
  await disk.startUsers("disk/dir");
  await disk.assertHeld([`${disk.root}/disk/dir`]);
  await disk.assertFreed();
});

test("a chroot goes without the host's /dev/pts or a sandbox's", async (disk) => {
  const sandbox = await disk.start(`${SANDBOX} sleep`);
  const ownMounts = (): string[] =>
    [1, sandbox].flatMap((pid) => readMounts(pid)).map(({ path }) => path).filter((path) =>
      !path.startsWith(disk.root)
    );
  const before = ownMounts();
  assert.ok(before.includes("/dev/pts"));
  await disk.sh("mount --bind disk other; mount --rbind /dev disk/dir; mountpoint other/dir/pts");
  await disk.assertFreed();
  assert.deepEqual(ownMounts(), before);
});

test("a chroot also goes from the former root of a sandbox, as systemd 252 leaves it", async (disk) => {
  await disk.sh("mkdir root; chown 7:8 other; chmod 1750 other");
  await disk.start(
    `${SANDBOX} sh -ec 'mount --rbind / root; cd root; mount --move . /; exec chroot . sleep $0'`,
  );
  await disk.sh("mount --bind disk other; mount --rbind /dev disk/dir");
  await disk.assertFreed();
  assert.equal(
    await disk.sh("test -e /dev/pts/ptmx; echo $(stat -c %u:%g:%a other; ls -A)"),
    "7:8:1750 disk image other root",
  );
});

test("a release that runs out of time names what it has seen", async (disk) => {
  const [pid, late] = [await disk.start("cd disk; exec sleep"), new AbortController()];
  const logger = createLogger("test", { write: () => late.abort() });
  await assert.rejects(disk.release({ logger, signal: late.signal }), new RegExp(`PID ${pid}`));
});

test("a hidden bind mount does not cost the mount that has its path now", async (disk) => {
  await disk.sh(`mkdir other/a; mount --bind disk/dir other/a
    mount -t tmpfs tmpfs other; mkdir other/a; mount -t tmpfs tmpfs other/a; touch other/a/kept`);
  await disk.assertHeld([`${disk.root}/other/a`], { isForced: true });
  await disk.sh("test -e other/a/kept");
});

test("a lazy unmount is no release", async (disk) => {
  const victims = await disk.startUsers("disk");
  await disk.sh("umount --lazy disk");
  await disk.assertHeld(named(victims));
  await disk.assertFreed({ victims });
});

test("a private mount namespace is named, but not killed", async (disk) => {
  const pid = await disk.start("exec unshare --mount sleep");
  await disk.assertHeld([`mount namespace of ${named([pid])}`], { isForced: true });
});

test("the releasing process does not kill itself", async (disk) => {
  using _file = await Deno.create(`${disk.root}/disk/file`);
  await disk.assertHeld([`PID ${Deno.pid}`], { isForced: true });
});

test("a device that is listed twice is judged after its last mount", async (disk) => {
  await disk.sh(`mount ${disk.device} other`);
  assert.equal(await disk.release({ path: `${disk.root}/other`, isLast: false }), undefined);
  await disk.sh("mountpoint disk");
  await disk.assertFreed({ isForced: false });
});

test("the mount of a hook counts until the kernel lets go of it", async (disk) => {
  const mounts = new HookMounts();
  await disk.assertFreed();
  mounts.begin();
  await disk.sh(`mount ${disk.device} disk`);
  mounts.end();
  const victims = [await disk.start("cd disk; exec sleep")];
  await disk.sh("umount --lazy disk");
  assert.ok(mounts.areLeft());
  await disk.assertFreed({ victims });
  assert.ok(!mounts.areLeft());
});

test("a hook has not succeeded while its earlier attempt still writes", async (disk) => {
  const argv = ["sh", "-c", "! mountpoint -q other || umount other"] as const;
  const afterStop = { argv, timeoutMs: 3000, environment: {}, cwd: disk.root };
  const workload = { id: crypto.randomUUID(), afterStop };
  // The attempts share only the workload, as after a restart of the daemon.
  const attempt = () => runAfterStop(workload, { logger: disk.log.logger });
  await disk.sh("mkfs.ext4 -q disk/image 64M; mount -o loop disk/image other");
  {
    await using frozen = new AsyncDisposableStack();
    await disk.sh("head -c 1M /dev/zero >other/file; fsfreeze --freeze disk");
    frozen.defer(async () => void await disk.sh("fsfreeze --unfreeze disk"));
    assert.ok((await attempt())?.hasSurvivor);
    assert.ok(!LINUX.isMounted(`${disk.root}/other`));
    assert.match(`${(await attempt())?.reason}`, /earlier attempt/);
  }
  await until(attempt, (remains) => remains === undefined);
  assert.equal(LINUX.findDisk(`${disk.root}/disk/image`), undefined);
}, ["ext4"]);

test("subvolumes belong to their disk", async (disk) => {
  await disk.sh(
    `for name in a b; do btrfs subvolume create disk/$name; done; mount -o subvol=b ${disk.device} other`,
  );
  const victims = [...await disk.startUsers("disk/a"), ...await disk.startUsers("other")];
  await disk.assertHeld([`${disk.root}/other`, ...named(victims)]);
  await disk.assertFreed({ victims });
}, ["btrfs"]);
