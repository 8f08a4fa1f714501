/**
 * A device of Linux's watchdog framework, which resets the host unless it is fed. Opening it arms it, and only one
 * process can have it open. If that process dies, an armed device is fed one last time and stays armed.
 *
 * ipmi_watchdog is older than that framework. It takes the same requests, but has no entry in /sys/class/watchdog, and
 * does not show whether it is armed.
 * @module
 */
import { delay } from "../../base/async/delay.ts";
import { cString, libc, readKernelFile } from "../../os/libc.ts";

/** The system calls for a device; tests replace them. Failures are negative error numbers. */
export interface WatchdogSystem {
  read(path: string): string | undefined;
  open(path: string): number;
  ioctl(fd: number, request: number, argument: Int32Array<ArrayBuffer>): number;
  write(fd: number, text: string): void;
  close(fd: number): void;
}

const O_WRONLY_CLOEXEC = 0o2000001;
const orErrno = (result: number): number => result < 0 ? -libc().errno() : result;

const KERNEL: WatchdogSystem = {
  read: readKernelFile,
  open: (path) => orErrno(libc().open(cString(path), O_WRONLY_CLOEXEC)),
  ioctl: (fd, request, argument) => orErrno(libc().ioctl(fd, BigInt(request), argument)),
  write: (fd, text) => void libc().write(fd, cString(text), BigInt(text.length)),
  close: (fd) => void libc().close(fd),
};

/** The requests of linux/watchdog.h. */
export const WDIOC = {
  GETSUPPORT: 0x80285700,
  SETOPTIONS: 0x80045704,
  KEEPALIVE: 0x80045705,
  SETTIMEOUT: 0xc0045706,
  GETTIMEOUT: 0x80045707,
} as const;
const WDIOS_DISABLECARD = 1;
const WDIOS_ENABLECARD = 2;
const WDIOF_MAGICCLOSE = 0x100;
/** The size of struct watchdog_info, the largest argument. */
const ARGUMENT_INTS = 10;
const IDENTITY_OFFSET = 8;

/** Why a device cannot be used, and what to do on its host. */
export const DEVICE_FAULTS = {
  missing: [
    "is missing in /dev or /sys/class/watchdog",
    "load a driver such as iTCO_wdt, ipmi_watchdog or softdog at each boot (docs/fencing.md#load-a-driver), and let no PrivateDevices= hide it",
  ],
  denied: ["is not writable", "give it to the user of the master, or run masterd install-units"],
  busy: [
    "is in use",
    "give each master its own device, and turn off RuntimeWatchdogSec= of systemd and other watchdog daemons",
  ],
  nowayout: ["cannot be disarmed (nowayout)", "load its driver with nowayout=0"],
  actionless: ["would not reset the host (action=none)", "load ipmi_watchdog with action=reset"],
  unsafe: ["would be disarmed by a crash", "use a driver that supports the magic close"],
  ineffective: ["has not reset the host", "reboot, and check the firmware or the hypervisor"],
  failed: ["has failed", "read the log of the kernel"],
} as const;

export type DeviceFault = keyof typeof DEVICE_FAULTS;

/** EPERM, ENOENT, EACCES and EBUSY. */
const OPEN_FAULTS: Readonly<Record<number, DeviceFault>> = {
  1: "denied",
  2: "missing",
  13: "denied",
  16: "busy",
};

export class WatchdogError extends Error {
  override readonly name = "WatchdogError";
  readonly fault: DeviceFault;

  constructor(path: string, fault: DeviceFault, errno?: number) {
    const code = fault === "failed" ? ` (os error ${errno})` : "";
    super(`the watchdog ${path} ${DEVICE_FAULTS[fault][0]}${code}`);
    this.fault = fault;
  }
}

export function isWatchdogPath(value: unknown): value is string {
  return typeof value === "string" && /^\/dev\/watchdog\d*$/.test(value);
}

/** Where the kernel describes a device. /dev/watchdog is a second name of the first one. */
export function sysfsDirectoryOf(path: string): string {
  return `/sys/class/watchdog/watchdog${/\d+$/.exec(path)?.[0] ?? 0}`;
}

/** Where the kernel shows the parameters of ipmi_watchdog, which can only provide /dev/watchdog. */
export function ipmiDirectoryOf(path: string): string | undefined {
  return path === "/dev/watchdog" ? "/sys/module/ipmi_watchdog/parameters" : undefined;
}

/** What those two directories contain. */
interface Attributes {
  nowayout?: string;
  state?: string;
  ipmiNowayout?: string;
  ipmiAction?: string;
}

/** The driver that is loaded first gets /dev/watchdog. If that is ipmi_watchdog, the others leave out watchdog0. */
function describesIpmi({ state, ipmiNowayout }: Attributes): boolean {
  return !state && Boolean(ipmiNowayout);
}

/** What forbids opening a device with these attributes. An armed one may be about to fence a dead master. */
export function faultBeforeOpen(attributes: Attributes): DeviceFault | undefined {
  const { nowayout, state, ipmiNowayout, ipmiAction } = attributes;
  if (describesIpmi(attributes)) {
    if (ipmiNowayout !== "N") return "nowayout";
    return ipmiAction === "none" ? "actionless" : undefined;
  }
  if (!nowayout || !state) return "missing";
  if (nowayout !== "0") return "nowayout";
  return state === "active" ? "busy" : undefined;
}

export function isIpmi(path: string, system: WatchdogSystem = KERNEL): boolean {
  return describesIpmi(attributesOf(path, system));
}

/** Whether a device that was armed in this boot may still be. */
export function isArmed(path: string, system: WatchdogSystem = KERNEL): boolean {
  return isIpmi(path, system) || attributesOf(path, system).state === "active";
}

function attributesOf(path: string, system: WatchdogSystem): Attributes {
  const read = (directory: string | undefined, name: string): string | undefined =>
    directory && system.read(`${directory}/${name}`)?.trim();
  return {
    nowayout: read(sysfsDirectoryOf(path), "nowayout"),
    state: read(sysfsDirectoryOf(path), "state"),
    ipmiNowayout: read(ipmiDirectoryOf(path), "nowayout"),
    ipmiAction: read(ipmiDirectoryOf(path), "action"),
  };
}

/** The kernel closes the files of a dead process one after another. */
const CLOSE_WAIT = { attempts: 100, pauseMs: 10 };

/** An open device. Closing it does not disarm it. All methods throw a WatchdogError. */
export class WatchdogDevice implements Disposable {
  readonly #path: string;
  readonly #system: WatchdogSystem;
  readonly #fd: number;
  readonly #isIpmi: boolean;
  #isDisarmed = false;

  private constructor(path: string, system: WatchdogSystem) {
    this.#path = path;
    this.#system = system;
    this.#isIpmi = isIpmi(path, system);
    this.#fd = system.open(path);
    if (this.#fd < 0) throw new WatchdogError(path, OPEN_FAULTS[-this.#fd] ?? "failed", -this.#fd);
  }

  /** Opens a device that nobody uses, and leaves it disarmed. */
  static acquire(path: string, system: WatchdogSystem = KERNEL): WatchdogDevice {
    const fault = faultBeforeOpen(attributesOf(path, system));
    if (fault !== undefined) throw new WatchdogError(path, fault);
    using stack = new DisposableStack();
    const device = stack.use(new WatchdogDevice(path, system));
    // The kernel remembers a magic character that an earlier holder wrote to the disarmed device, until the next write.
    // A crash of this daemon would then disarm it.
    system.write(device.#fd, "\0");
    device.disarm();
    if (!device.#hasMagicClose()) throw new WatchdogError(path, "unsafe");
    stack.move();
    return device;
  }

  /** Disarms the device of a dead daemon. */
  static async disarmOrphan(
    path: string,
    { system = KERNEL, signal }: { system?: WatchdogSystem; signal: AbortSignal },
  ): Promise<void> {
    for (let attempt = 1; isArmed(path, system); attempt++) {
      try {
        using device = new WatchdogDevice(path, system);
        return device.disarm();
      } catch (error) {
        if (attempt === CLOSE_WAIT.attempts) throw error;
        await delay(CLOSE_WAIT.pauseMs, { signal });
      }
    }
  }

  /** Returns the timeout that is in effect: a device can round the requested one, or refuse it and keep its own. */
  requestTimeout(timeoutMs: number): number {
    this.#system.ioctl(this.#fd, WDIOC.SETTIMEOUT, Int32Array.of(timeoutMs / 1000));
    return 1000 * this.#request(WDIOC.GETTIMEOUT)[0]!;
  }

  arm(): void {
    this.#isDisarmed = false;
    this.#request(WDIOC.SETOPTIONS, WDIOS_ENABLECARD);
    // That driver reports a failure of its controller only for a feed.
    if (this.#isIpmi) this.feed();
  }

  feed(): void {
    this.#request(WDIOC.KEEPALIVE);
  }

  /** Unlike the magic close, this reports a failure, and lets nobody else take the device. */
  disarm(): void {
    this.#request(WDIOC.SETOPTIONS, WDIOS_DISABLECARD);
    this.#isDisarmed = true;
  }

  [Symbol.dispose](): void {
    // Without the magic character, that driver logs the critical and false "not stopping watchdog".
    if (this.#isIpmi && this.#isDisarmed) this.#system.write(this.#fd, "V");
    this.#system.close(this.#fd);
  }

  /** ipmi_watchdog has it, but does not announce it. */
  #hasMagicClose(): boolean {
    const info = this.#request(WDIOC.GETSUPPORT);
    const identity = new TextDecoder().decode(info.buffer.slice(IDENTITY_OFFSET));
    return (info[0]! & WDIOF_MAGICCLOSE) !== 0 || identity.startsWith("IPMI\0");
  }

  #request(request: number, value = 0): Int32Array<ArrayBuffer> {
    const argument = new Int32Array(ARGUMENT_INTS).fill(value);
    const result = this.#system.ioctl(this.#fd, request, argument);
    if (result < 0) throw new WatchdogError(this.#path, "failed", -result);
    return argument;
  }
}
