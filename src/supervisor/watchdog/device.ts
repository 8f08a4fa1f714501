/**
 * A device of Linux's watchdog framework, which resets the host unless it is fed. Opening it arms it, and only one
 * process can have it open. If that process dies, an armed device is fed one last time and stays armed.
 * @module
 */
import { delay } from "../../base/async/delay.ts";
import { cString, libc, readKernelFile } from "../../os/libc.ts";

/** The system calls for a device; tests replace them. Failures are negative error numbers. */
export interface WatchdogSystem {
  read(path: string): string | undefined;
  open(path: string): number;
  ioctl(fd: number, request: number, argument: Int32Array<ArrayBuffer>): number;
  close(fd: number): void;
}

const O_WRONLY_CLOEXEC = 0o2000001;
const orErrno = (result: number): number => result < 0 ? -libc().errno() : result;

const KERNEL: WatchdogSystem = {
  read: readKernelFile,
  open: (path) => orErrno(libc().open(cString(path), O_WRONLY_CLOEXEC)),
  ioctl: (fd, request, argument) => orErrno(libc().ioctl(fd, BigInt(request), argument)),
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

/** Why a device cannot be used, and what to do on its host. */
export const DEVICE_FAULTS = {
  missing: [
    "is missing in /dev or /sys/class/watchdog",
    "load a driver that appears in both, such as iTCO_wdt or softdog, and let no PrivateDevices= hide it",
  ],
  denied: ["is not writable", "give it to the user of the master, or run masterd install-units"],
  busy: [
    "is in use",
    "give each master its own device, and turn off RuntimeWatchdogSec= of systemd and other watchdog daemons",
  ],
  nowayout: ["cannot be disarmed (nowayout)", "load its driver with nowayout=0"],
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

/** What forbids opening a device with these attributes. An armed one may be about to fence a dead master. */
export function faultBeforeOpen(
  { nowayout, state }: { nowayout?: string; state?: string },
): DeviceFault | undefined {
  if (!nowayout || !state) return "missing";
  if (nowayout !== "0") return "nowayout";
  return state === "active" ? "busy" : undefined;
}

export function isArmed(path: string, system: WatchdogSystem = KERNEL): boolean {
  return attribute(path, "state", system) === "active";
}

function attribute(path: string, name: string, system: WatchdogSystem): string | undefined {
  return system.read(`${sysfsDirectoryOf(path)}/${name}`)?.trim();
}

/** The kernel closes the files of a dead process one after another. */
const CLOSE_WAIT = { attempts: 100, pauseMs: 10 };

/** An open device. Closing it does not disarm it. All methods throw a WatchdogError. */
export class WatchdogDevice implements Disposable {
  readonly #path: string;
  readonly #system: WatchdogSystem;
  readonly #fd: number;

  private constructor(path: string, system: WatchdogSystem) {
    this.#path = path;
    this.#system = system;
    this.#fd = system.open(path);
    if (this.#fd < 0) throw new WatchdogError(path, OPEN_FAULTS[-this.#fd] ?? "failed", -this.#fd);
  }

  /** Opens a device that nobody uses, and leaves it disarmed. */
  static claim(path: string, system: WatchdogSystem = KERNEL): WatchdogDevice {
    const read = (name: string) => attribute(path, name, system);
    const fault = faultBeforeOpen({ nowayout: read("nowayout"), state: read("state") });
    if (fault !== undefined) throw new WatchdogError(path, fault);
    using stack = new DisposableStack();
    const device = stack.use(new WatchdogDevice(path, system));
    device.disarm();
    const options = device.#request(WDIOC.GETSUPPORT);
    if ((options & WDIOF_MAGICCLOSE) === 0) throw new WatchdogError(path, "unsafe");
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
    return 1000 * this.#request(WDIOC.GETTIMEOUT);
  }

  arm(): void {
    this.#request(WDIOC.SETOPTIONS, WDIOS_ENABLECARD);
  }

  feed(): void {
    this.#request(WDIOC.KEEPALIVE);
  }

  /** Unlike the magic close, this reports a failure, and lets nobody else take the device. */
  disarm(): void {
    this.#request(WDIOC.SETOPTIONS, WDIOS_DISABLECARD);
  }

  [Symbol.dispose](): void {
    this.#system.close(this.#fd);
  }

  #request(request: number, value = 0): number {
    const argument = new Int32Array(ARGUMENT_INTS).fill(value);
    const result = this.#system.ioctl(this.#fd, request, argument);
    if (result < 0) throw new WatchdogError(this.#path, "failed", -result);
    return argument[0]!;
  }
}
