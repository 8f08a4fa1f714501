/** Former names of exports, for factory modules (`high-availability: PATH`) that still import them. @module */
import { ChangeListener, getDataIfExists } from "./change_listener.ts";
import { retryOnConnectionLoss } from "./retry.ts";

/** The former name of `ChangeListener`. @deprecated */
export class WakeUp extends ChangeListener {
  /** Now `notify`. */
  readonly wake: () => void = this.notify;

  /** Now `hasChanged`. */
  get isWoken(): boolean {
    return this.hasChanged;
  }
}

/** The former name of `getDataIfExists`. @deprecated */
export const readWatched: typeof getDataIfExists = getDataIfExists;

/** The former name of `retryOnConnectionLoss`. @deprecated */
export const untilAnswered: typeof retryOnConnectionLoss = retryOnConnectionLoss;
