/** A SASL exchange failed. The message contains no secret. */
export class SaslError extends Error {
  override readonly name = "SaslError";
}

/** Sends a token to the other side, and returns its next one. */
export type Exchange = (token: Uint8Array) => Promise<Uint8Array>;

/** The client's side of one login. */
export interface SaslClient extends Disposable {
  /** Resolves when the server has proven its own identity, too. */
  logIn(exchange: Exchange): Promise<void>;
}

/** The server's side of one login: it yields challenges, receives the responses, and returns the user. */
export type SaslServer = AsyncGenerator<
  Uint8Array,
  { user: string; lastToken?: Uint8Array },
  Uint8Array
>;

/** Starts a login with the first token of a client. */
export type AcceptLogin = (firstToken: Uint8Array) => SaslServer;
