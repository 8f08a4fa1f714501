import { monotonicNow } from "../../../src/base/clock.ts";
import { type WatchdogSystem, WDIOC } from "../../../src/supervisor/watchdog/device.ts";

const [EIO, EBUSY] = [5, 16];

/** Behaves like a watchdog device of Linux, but only tells when it would reset the host. */
export class FakeWatchdog implements WatchdogSystem {
  exists = true;
  nowayout = false;
  hasMagicClose = true;
  openErrno = 0;
  failingRequest: number | undefined;
  /** With this, it accepts no other timeout. */
  fixedTimeoutS: number | undefined;
  isOpen = false;
  /** The last write. Like the kernel, it keeps that through the close of a disarmed device. */
  written = "";
  /** Infinity while it is disarmed. */
  resetsAt = Infinity;
  #timeoutS = 30;

  get isArmed(): boolean {
    return this.resetsAt !== Infinity;
  }

  get hasReset(): boolean {
    return monotonicNow() >= this.resetsAt;
  }

  read(path: string): string | undefined {
    if (!this.exists || !path.startsWith("/sys/class/")) return undefined;
    if (path.endsWith("/nowayout")) return `${Number(this.nowayout)}\n`;
    return this.isArmed ? "active\n" : "inactive\n";
  }

  open(): number {
    if (this.openErrno || this.isOpen) return -(this.openErrno || EBUSY);
    this.isOpen = true;
    if (!this.isArmed) this.#restart();
    return 3;
  }

  ioctl(_: number, request: number, argument: Int32Array): number {
    if (request === this.failingRequest || !this.isOpen) return -EIO;
    switch (request) {
      case WDIOC.GETSUPPORT:
        argument[0] = this.hasMagicClose ? 0x8180 : 0x8080;
        break;
      case WDIOC.SETTIMEOUT:
        this.#timeoutS = this.fixedTimeoutS ?? argument[0]!;
        break;
      case WDIOC.GETTIMEOUT:
        argument[0] = this.#timeoutS;
        break;
      case WDIOC.KEEPALIVE:
        if (this.isArmed) this.#restart();
        break;
      case WDIOC.SETOPTIONS:
        if (argument[0] === 2) this.#restart();
        else if (this.nowayout) return -EBUSY;
        else if (!this.hasReset) this.resetsAt = Infinity;
    }
    return 0;
  }

  write(_: number, text: string): void {
    this.written = text;
  }

  /** The death of the holder has the same effect. */
  close(): void {
    if (this.isArmed && this.written.includes("V")) [this.resetsAt, this.written] = [Infinity, ""];
    this.isOpen = false;
    if (this.isArmed) this.#restart();
  }

  #restart(): void {
    if (!this.hasReset) this.resetsAt = monotonicNow() + 1000 * this.#timeoutS;
  }
}

/** Like ipmi_watchdog, it shows only the parameters of its module, and announces no magic close. */
export class FakeIpmiWatchdog extends FakeWatchdog {
  override hasMagicClose = false;
  action = "reset";
  identity = "IPMI";

  override read(path: string): string | undefined {
    return {
      "/sys/module/ipmi_watchdog/parameters/nowayout": this.nowayout ? "Y\n" : "N\n",
      "/sys/module/ipmi_watchdog/parameters/action": `${this.action}\n`,
    }[path];
  }

  override ioctl(fd: number, request: number, argument: Int32Array): number {
    if (request === WDIOC.GETSUPPORT) {
      new TextEncoder().encodeInto(this.identity, new Uint8Array(argument.buffer, 8));
    }
    return super.ioctl(fd, request, argument);
  }
}
