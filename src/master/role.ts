import { isHeld, type Leadership } from "../election/leadership.ts";
import type { Role } from "../api/status.ts";

/** The role of a master. It is the leader from the publication of its address until leadership is lost. */
export type RoleState =
  | { kind: "starting" }
  | { kind: "standby" }
  | { kind: "leading"; leadership: Leadership }
  | { kind: "stopping" };

export type RoleEvent =
  | { kind: "started" }
  | { kind: "published"; leadership: Leadership }
  | { kind: "leadership-ended" }
  | { kind: "stopped" };

/** The current role of this master. */
export class MasterRole {
  readonly #onChange: () => void;
  #state: RoleState = { kind: "starting" };

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get state(): RoleState {
    return this.#state;
  }

  /** The role that is reported. */
  get name(): Role {
    return roleName(this.#state);
  }

  change(event: RoleEvent): void {
    this.#state = nextRole(this.#state, event);
    this.#onChange();
  }

  /** Shows `stopping` as soon as the signal aborts, while everything else is still being closed. */
  stopWith(signal: AbortSignal): Disposable {
    const onAbort = () => this.change({ kind: "stopped" });
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
    return { [Symbol.dispose]: () => signal.removeEventListener("abort", onAbort) };
  }
}

/** The role after an event; `stopping` is final. */
export function nextRole(state: RoleState, event: RoleEvent): RoleState {
  if (state.kind === "stopping") return state;
  switch (event.kind) {
    case "started":
    case "leadership-ended":
      return { kind: "standby" };
    case "published":
      return { kind: "leading", leadership: event.leadership };
    case "stopped":
      return { kind: "stopping" };
  }
}

/** The role that is reported. It is not `leader` after leadership is lost, even while the command stops. */
export function roleName(state: RoleState): Role {
  if (state.kind !== "leading") return state.kind;
  return isHeld(state.leadership) ? "leader" : "standby";
}
