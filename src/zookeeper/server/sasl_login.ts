import type { AcceptLogin, SaslServer } from "../../auth/sasl/mechanism.ts";

/** The SASL login of one connection. */
export class SaslLogin implements AsyncDisposable {
  readonly #accept: AcceptLogin;
  #exchange: SaslServer | undefined;

  constructor(accept: AcceptLogin) {
    this.#accept = accept;
  }

  /** Returns the reply to a token, and after the last one the user; rejects if the login fails. */
  async step(token: Uint8Array): Promise<{ reply: Uint8Array | null; user?: string }> {
    const { done, value } = await (this.#exchange ??= this.#accept(token)).next(token);
    if (!done) return { reply: value };
    this.#exchange = undefined;
    return { reply: value.lastToken ?? null, user: value.user };
  }

  /** Frees the resources of an unfinished login. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#exchange?.return({ user: "" });
  }
}
