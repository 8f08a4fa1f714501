import { readSecretFile } from "../../../auth/secret_file.ts";
import { readUserFile, regularFile } from "../../../base/text/text_file.ts";
import { StorageError } from "../errors.ts";
import type { HdfsOptions } from "../options.ts";

/** Query parameters or headers. */
export type Fields = Readonly<Record<string, string>>;

/** Why a server did not authenticate a request. */
export type Refusal = "kerberos-required" | "invalid-credentials";

/** The default of dfs.webhdfs.user.provider.user.pattern. A cluster may allow more, so masterd refuses no name. */
const USUAL_NAME = /^[A-Za-z_][\w.-]*\$?$/;

/** Authenticates WebHDFS requests with a delegation token or a user name, if configured. */
export class Identity implements AsyncDisposable {
  readonly #user: string | undefined;
  readonly #tokenFile: string | undefined;
  #lastToken: string | undefined;

  constructor(options: Pick<HdfsOptions, "user" | "delegationTokenFile">) {
    this.#user = options.user;
    this.#tokenFile = options.delegationTokenFile;
  }

  /** Description for error messages. */
  get description(): string {
    if (this.#tokenFile !== undefined) return `with the delegation token of ${this.#tokenFile}`;
    return this.#user === undefined ? "without a user name" : `as user ${this.#user}`;
  }

  /**
   * Returns the parameters for one request. Reads the token file each time, because the token may
   * be replaced.
   * @throws {StorageError} `denied` if the token cannot be read
   */
  async parameters(_options?: { signal: AbortSignal }): Promise<Fields> {
    if (this.#tokenFile === undefined) {
      return this.#user === undefined ? {} : { "user.name": this.#user };
    }
    this.#lastToken = await readToken(this.#tokenFile);
    return { delegation: this.#lastToken };
  }

  /** Returns the headers for one request. */
  headers(_url: URL, _options: { signal: AbortSignal }): Promise<Fields> {
    return Promise.resolve({});
  }

  /** Reacts to the refusal of a request with these parameters. Returns true if it should be repeated. */
  recover(_refusal: Refusal, _parameters: Fields): boolean {
    return false;
  }

  /** Removes the token from a text, because servers may quote it in errors. */
  redact(text: string): string {
    return withoutToken(text, this.#lastToken);
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

/** Authenticates with a password at a gateway such as Apache Knox. */
export class PasswordIdentity extends Identity {
  readonly #gateways: readonly URL[];
  readonly #login: { user: string; passwordFile: string };

  /** @throws {StorageError} `misconfigured` */
  static async open(
    gateways: readonly URL[],
    { user, passwordFile }: { user?: string; passwordFile: string },
  ): Promise<PasswordIdentity> {
    if (!user || gateways.some(({ protocol }) => protocol !== "https:")) {
      throw new StorageError(
        "misconfigured",
        "masterd.storage.hdfs.password-file requires masterd.storage.hdfs.user and a swebhdfs:// storageDir",
      );
    }
    await readPassword(passwordFile);
    return new PasswordIdentity(gateways, { user, passwordFile });
  }

  private constructor(gateways: readonly URL[], login: { user: string; passwordFile: string }) {
    super({});
    this.#gateways = gateways;
    this.#login = login;
  }

  override get description(): string {
    return `as user ${this.#login.user} with the password of ${this.#login.passwordFile}`;
  }

  /** A gateway redirects transfers to itself. No other server gets the password. */
  override async headers(url: URL): Promise<Fields> {
    if (!this.#gateways.some(({ origin }) => origin === url.origin)) return {};
    const pair = `${this.#login.user}:${await readPassword(this.#login.passwordFile)}`;
    return { authorization: `Basic ${new TextEncoder().encode(pair).toBase64()}` };
  }
}

/** What to do if a request with these parameters was rejected, and its user name may be why. Otherwise empty. */
export function userNameAdvice({ "user.name": name }: Fields = {}): string {
  if (name === undefined || USUAL_NAME.test(name)) return "";
  return `; by default, HDFS accepts no user name like ${name}: set another one in masterd.storage.hdfs.user`;
}

/** Removes a token from a text, and any value in the place of one. */
export function withoutToken(text: string, token: string | undefined): string {
  const rest = token ? text.replaceAll(token, "TOKEN") : text;
  return rest.replace(/((?:delegation|token)=)[^&\s"']+/gi, "$1TOKEN");
}

function readPassword(file: string): Promise<string> {
  return readSecretFile(file).catch((error: Error) => {
    throw new StorageError("misconfigured", error.message);
  });
}

async function readToken(file: string): Promise<string> {
  const text = await readUserFile(file, { objection: regularFile(1) }).catch((cause) => {
    throw new StorageError("denied", `Cannot read the delegation token in ${file}`, { cause });
  });
  const token = text.trim();
  // Tokens are URL-safe base64 (Token.encodeToUrlString).
  if (/^[A-Za-z0-9_=-]+$/.test(token)) return token;
  throw new StorageError(
    "denied",
    `${file} does not contain a delegation token: one line of letters, digits, - and _, ` +
      "as returned by GETDELEGATIONTOKEN in urlString",
  );
}
