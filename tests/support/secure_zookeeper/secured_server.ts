import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import type { ZooKeeperConfiguration } from "../../../src/config/configuration.ts";
import type { KerberosLogin } from "../../../src/auth/kerberos/login.ts";
import { createAuthority, createCertificate } from "../certificates.ts";
import { Kdc } from "../kdc.ts";
import { freePorts } from "../ports.ts";
import { TestProcess } from "../process.ts";
import { until } from "../until.ts";
import { QUICK_JVM, ZooKeeperServer, type ZooKeeperServerOptions } from "../zookeeper_server.ts";
import { MasterdHome } from "../daemons/masterd_home.ts";

export const TRANSPORTS = ["plain", "TLS", "mutual TLS"] as const;
export const LOGINS = ["none", "digest", "DIGEST-MD5", "GSSAPI"] as const;
export const PASSWORD = 'sécret "1"';

export interface Security {
  transport: typeof TRANSPORTS[number];
  login: typeof LOGINS[number];
  /** By default the embedded server, which requires the login. */
  server?: ZooKeeperServerOptions;
  ticketLifetimeS?: number;
}

type Settings = Record<string, string | number>;

// Longer than a test waits, so that only masterd can end a session.
const SESSION_TIMEOUT_MS = 600_000;
const DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** A ZooKeeper server with its certificates, KDC and users, and an installation of masterd for it. */
export class SecuredServer implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  readonly #ports = freePorts(4);
  readonly masterPorts = this.#ports.slice(2);
  readonly plainAddress = `localhost:${this.#ports[0]}`;
  readonly tlsAddress = `localhost:${this.#ports[1]}`;
  readonly #zooCfg: Settings = {};
  readonly #conf: Settings = {};
  #home!: MasterdHome;
  server!: ZooKeeperServer;
  kerberos?: { kdc: Kdc; client: Required<KerberosLogin> };

  static async start(security: Security): Promise<SecuredServer> {
    const secured = new SecuredServer();
    try {
      await secured.#start(security);
      return secured;
    } catch (error) {
      await secured[Symbol.asyncDispose]();
      throw error;
    }
  }

  path(name: string): string {
    return `${this.#home.homeDir}/${name}`;
  }

  /** Starts masterd; `MASTERD_BIN` selects a built binary. */
  masterd(args: readonly string[], environment: readonly string[] = []): TestProcess {
    const binary = Deno.env.get("MASTERD_BIN");
    if (!binary) return this.#stack.use(this.#home.startBy(["env", ...environment], ...args));
    const options = { args: [...environment, binary, ...args], cwd: this.path("") };
    return this.#stack.use(TestProcess.start("env", options));
  }

  master(index: number, environment: readonly string[] = []): TestProcess {
    return this.masterd(["jobmanager", "--webui-port", `${this.masterPorts[index]}`], environment);
  }

  async run(...args: string[]): Promise<{ code: number; text: string }> {
    const process = this.masterd(args);
    return { code: (await process.ends()).code, text: process.text };
  }

  /** Writes the matching configuration with these changes, and loads it. */
  async configure(changes: Settings = {}): Promise<ZooKeeperConfiguration> {
    const lines = Object.entries({ ...this.#conf, ...changes }).filter(([, value]) => value !== "");
    await this.#write("conf/flink-conf.yaml", lines.map((line) => line.join(": ")).join("\n"));
    const directories = { confDir: this.path("conf"), homeDir: this.path("") };
    const source = { ...directories, environment: {}, dynamicProperties: [] };
    return (await loadConfiguration(source)).configuration.zookeeper;
  }

  /** Replaces the CA and the certificates of both sides. */
  async issueCertificates(names?: readonly string[]): Promise<void> {
    const issuer = await createAuthority(this.path("ca"));
    await createCertificate(this.path("client"), { issuer, commonName: "masterd" });
    const files = await createCertificate(this.path("server"), { issuer, names });
    const parts = [files.keyFile, files.certFile].map((file) => Deno.readTextFileSync(file));
    await this.#write("keystore.pem", parts.join(""));
  }

  setPassword(password: string): Promise<void> {
    const options = `username="bob" password=${JSON.stringify(password)}`;
    return this.#write("client.jaas", `Client { ${DIGEST_MODULE} ${options}; };`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #start(security: Security): Promise<void> {
    const { transport, login, server } = security;
    const masters = this.masterPorts.map((port) => `localhost:${port}\n`).join("");
    this.#home = this.#stack.use(
      await MasterdHome.create({ "conf/masters": masters, "conf/workers": "" }),
    );
    Object.assign(this.#conf, {
      "high-availability": "zookeeper",
      "high-availability.zookeeper.quorum": transport === "plain"
        ? this.plainAddress
        : this.tlsAddress,
      "high-availability.zookeeper.client.session-timeout": `${SESSION_TIMEOUT_MS} ms`,
      "high-availability.cluster-id": "/secured",
      "high-availability.storageDir": "state",
      "masterd.zookeeper.tick-time": "500 ms",
    });
    if (transport !== "plain") await this.#addTls(transport === "mutual TLS");
    if (login !== "none") await this.#addLogin(security);
    const jaasFile = this.#zooCfg["java.security.auth.login.config"];
    this.server = this.#stack.use(
      await ZooKeeperServer.start({
        kind: "embedded",
        port: this.#ports[0],
        minSessionTimeoutMs: SESSION_TIMEOUT_MS,
        maxSessionTimeoutMs: SESSION_TIMEOUT_MS,
        jvmOptions: [
          ...QUICK_JVM,
          ...jaasFile ? [`-Djava.security.auth.login.config=${jaasFile}`] : [],
          ...this.kerberos ? [`-Djava.security.krb5.conf=${this.kerberos.kdc.krb5Conf}`] : [],
        ],
        ...server,
        settings: { ...this.#zooCfg, ...server?.settings },
      }),
    );
    const { servers: [first] } = await this.configure();
    // Apache ZooKeeper opens its TLS port last.
    (await until(() => Deno.connect({ hostname: "127.0.0.1", port: first!.port }), () => true))
      .close();
  }

  async #addTls(isMutual: boolean): Promise<void> {
    await this.issueCertificates();
    Object.assign(this.#zooCfg, {
      secureClientPort: this.#ports[1],
      secureClientPortAddress: "127.0.0.1",
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      "ssl.keyStore.location": this.path("keystore.pem"),
      "ssl.trustStore.location": this.path("ca.pem"),
      "ssl.clientAuth": isMutual ? "need" : "none",
    });
    Object.assign(this.#conf, {
      "masterd.zookeeper.tls.enabled": "true",
      "masterd.zookeeper.tls.ca-file": "ca.pem",
      "masterd.zookeeper.tls.cert-file": isMutual ? "client.pem" : "",
      "masterd.zookeeper.tls.key-file": isMutual ? "client.key" : "",
    });
  }

  async #addLogin({ login, ticketLifetimeS }: Security): Promise<void> {
    this.#conf["high-availability.zookeeper.client.acl"] = "creator";
    this.#zooCfg["enforce.auth.enabled"] = "true";
    this.#zooCfg["enforce.auth.schemes"] = login === "digest" ? "digest" : "sasl";
    if (login === "digest") {
      this.#conf["high-availability.zookeeper.client.authorization"] = "digest:bob:sécret";
      return;
    }
    this.#zooCfg["authProvider.1"] = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
    this.#zooCfg["java.security.auth.login.config"] = this.path("server.jaas");
    if (login === "GSSAPI") return await this.#addKerberos(ticketLifetimeS);
    await this.#write(
      "server.jaas",
      `Server { ${DIGEST_MODULE} user_bob=${JSON.stringify(PASSWORD)}; };`,
    );
    await this.setPassword(PASSWORD);
    this.#conf["masterd.zookeeper.sasl.jaas-file"] = "client.jaas";
  }

  async #addKerberos(lifetimeS: number | undefined): Promise<void> {
    const kdc = this.#stack.use(await Kdc.start());
    const client = await kdc.addPrincipal("bob/host1", { lifetimeS });
    const logins = { Client: client, Server: await kdc.addPrincipal("zookeeper/localhost") };
    for (const [name, { keytab, principal }] of Object.entries(logins)) {
      await this.#write(
        `${name.toLowerCase()}.jaas`,
        `${name} { com.sun.security.auth.module.Krb5LoginModule required
          useKeyTab=true storeKey=true keyTab="${keytab}" principal="${principal}"; };`,
      );
    }
    this.kerberos = { kdc, client };
    this.#zooCfg["kerberos.removeHostFromPrincipal"] = "true";
    this.#zooCfg["kerberos.removeRealmFromPrincipal"] = "true";
    Object.assign(this.#conf, {
      "security.kerberos.login.keytab": client.keytab,
      "security.kerberos.login.principal": client.principal,
      "security.kerberos.login.contexts": "Client,KafkaClient",
      "security.kerberos.krb5-conf.path": kdc.krb5Conf,
    });
  }

  #write(name: string, text: string): Promise<void> {
    return Deno.writeTextFile(this.path(name), text, { mode: 0o600 });
  }
}
