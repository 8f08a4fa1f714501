/** A daemon cannot start or continue because of its environment or configuration. */
export class StartError extends Error {
  override readonly name = "StartError";
}
