import type { Role } from "../api/status.ts";
import { monotonicNow } from "../base/clock.ts";
import type { Defect } from "../election/fitness.ts";
import { isHeld, type Leadership } from "../election/leadership.ts";

/** One leadership of this master, from its election until its command is stopped. */
export interface Term {
  leadership: Leadership;
  /** Aborts on everything that ends it: its loss, a handover, the stop of the master, and `giveUp`. */
  ended: AbortSignal;
  giveUp(defect: Defect): void;
  /** With a watchdog, the term is lost before its leadership is. */
  lose(reason: unknown): void;
}

/** The phases of a master. ARCHITECTURE.md has their diagram. */
export type Phase =
  | { kind: "starting" }
  /** In the queue, unless it is barred. */
  | { kind: "standby" }
  /** It recovers the state, adds the addresses and starts the command, but is not published yet. */
  | { kind: "elected"; term: Term }
  | { kind: "leading"; term: Term }
  /** Command and addresses are gone, but it may still have its latch node. */
  | { kind: "releasing" }
  | { kind: "stopping" };

/** The current phase of this master. */
export class MasterRole {
  readonly #onChange: () => void;
  #phase: Phase = { kind: "starting" };
  #enteredAt = 0;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** When this master was elected; undefined once it is published. */
  get electedAt(): number | undefined {
    return this.#phase.kind === "elected" ? this.#enteredAt : undefined;
  }

  get term(): Term | undefined {
    return "term" in this.#phase ? this.#phase.term : undefined;
  }

  /** The role that is reported. */
  get name(): Role {
    return roleName(this.#phase);
  }

  /** `stopping` is final. */
  enter(phase: Phase): void {
    if (this.#phase.kind === "stopping") return;
    this.#phase = phase;
    this.#enteredAt = monotonicNow();
    // An elected master is still reported as a standby, and its clients are waiting.
    if (phase.kind !== "elected") this.#onChange();
  }

  /** Shows `stopping` as soon as the signal aborts, while everything else is still being closed. */
  stopWith(signal: AbortSignal): Disposable {
    const onAbort = () => this.enter({ kind: "stopping" });
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
    return { [Symbol.dispose]: () => signal.removeEventListener("abort", onAbort) };
  }
}

/** The role that is reported. It is not `leader` after leadership is lost, even while the command stops. */
export function roleName(phase: Phase): Role {
  if (phase.kind === "starting" || phase.kind === "stopping") return phase.kind;
  return phase.kind === "leading" && isHeld(phase.term.leadership) ? "leader" : "standby";
}
