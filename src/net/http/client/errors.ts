/** A request without an answer, or with an incomplete one. */
export class ExchangeError extends Error {
  override readonly name = "ExchangeError";
  readonly kind: "unavailable" | "timeout" | "misconfigured" | "failed";
  /** False if no byte of the request can have reached the server. */
  readonly wasSent: boolean;

  constructor(
    kind: ExchangeError["kind"],
    message: string,
    { cause, wasSent = true }: { cause?: unknown; wasSent?: boolean } = {},
  ) {
    super(message, { cause });
    this.kind = kind;
    this.wasSent = wasSent;
  }
}
