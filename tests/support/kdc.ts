import { gssapi } from "../../src/auth/kerberos/gssapi.ts";
import type { KerberosLogin } from "../../src/auth/kerberos/login.ts";
import { freePort } from "./ports.ts";
import { TestProcess } from "./process.ts";
import { until } from "./until.ts";

// masterd keeps the library once it is loaded, so the first test that needs it would be reported for a leak.
gssapi();

export interface KdcOptions {
  /** Maximum lifetime of tickets. Default: one hour. */
  lifetimeS?: number;
}

/**
 * A private MIT KDC. Test files share their process and thus KRB5_CONFIG, so each KDC has a realm of its own, and
 * principals must be written with it. For the same reason, only child processes can use `ticketCache()`.
 */
export class Kdc implements AsyncDisposable {
  readonly port = freePort();
  readonly realm = `R${crypto.randomUUID().slice(0, 8).toUpperCase()}.TEST`;
  readonly directory = Deno.makeTempDirSync({ prefix: "masterd-kdc-" });
  /** Also works for Java: `-Djava.security.krb5.conf=…`. */
  readonly krb5Conf = `${this.directory}/krb5.conf`;
  readonly #env = { KRB5_CONFIG: this.krb5Conf, KRB5_KDC_PROFILE: `${this.directory}/kdc.conf` };
  #process?: TestProcess;

  static async start(options: KdcOptions = {}): Promise<Kdc> {
    const kdc = new Kdc();
    await kdc.#configure(options);
    await kdc.#run("/usr/sbin/kdb5_util", ["create", "-s", "-P", "master password"]);
    await kdc.restart();
    return kdc;
  }

  /** Creates a principal such as `masterd` or `zookeeper/localhost`, and its keytab. */
  async addPrincipal(name: string, options: KdcOptions = {}): Promise<Required<KerberosLogin>> {
    const principal = `${name}@${this.realm}`;
    const keytab = `${this.directory}/${name.replaceAll("/", "_")}.keytab`;
    const lifetime = options.lifetimeS === undefined ? [] : ["-maxlife", `${options.lifetimeS}s`];
    await this.admin("addprinc", "-randkey", ...lifetime, principal);
    await this.admin("ktadd", "-k", keytab, principal);
    return { principal, keytab, krb5Conf: this.krb5Conf };
  }

  /** Runs kinit, and returns the value for KRB5CCNAME, which is the same for each call. */
  async ticketCache(login: Required<KerberosLogin>, options: KdcOptions = {}): Promise<string> {
    const cache = `FILE:${login.keytab}.cache`;
    const lifetime = options.lifetimeS === undefined ? [] : ["-l", `${options.lifetimeS}s`];
    await this.#run("kinit", ["-k", "-t", login.keytab, "-c", cache, ...lifetime, login.principal]);
    return cache;
  }

  /** Runs a command of kadmin. */
  admin(...command: string[]): Promise<void> {
    return this.#run("/usr/sbin/kadmin.local", ["-p", "admin", ...command]);
  }

  async stop(): Promise<void> {
    await this.#process?.kill();
    this.#process = undefined;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.#process = TestProcess.start("/usr/sbin/krb5kdc", { args: ["-n"], env: this.#env });
    (await until(() => Deno.connect({ hostname: "127.0.0.1", port: this.port }), () => true))
      .close();
  }

  /** SIGSTOP makes the KDC silent. */
  signal(signal: Deno.Signal): void {
    this.#process?.signal(signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await Deno.remove(this.directory, { recursive: true });
  }

  async #configure({ lifetimeS = 3600 }: KdcOptions): Promise<void> {
    const address = `127.0.0.1:${this.port}`;
    const client = `[libdefaults]
  default_realm = ${this.realm}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  ${this.realm} = {
    kdc = ${address}
  }
`;
    const server = `[realms]
  ${this.realm} = {
    kdc_listen = ${address}
    kdc_tcp_listen = ${address}
    database_name = ${this.directory}/principals
    key_stash_file = ${this.directory}/stash
    max_life = ${lifetimeS}s
  }
[logging]
  default = FILE:${this.directory}/kdc.log
`;
    await Deno.writeTextFile(this.krb5Conf, client);
    await Deno.writeTextFile(this.#env.KRB5_KDC_PROFILE, server);
  }

  async #run(program: string, args: string[]): Promise<void> {
    const process = TestProcess.start(program, { args, env: this.#env });
    if (!(await process.ends()).success) throw new Error(`${program} failed:\n${process.text}`);
  }
}
