import { createAuthority, createCertificate } from "../certificates.ts";
import { EmbeddedServer } from "../embedded_server.ts";
import { freePorts } from "../ports.ts";
import type { TestProcess } from "../process.ts";
import { clusterConf, MasterdHome } from "./masterd_home.ts";
import { LocalCluster } from "./local_cluster.ts";

export function secretOf(name: string): string {
  return `the-secret-token-of-${name}`;
}

export const TOKENS = `prometheus read ${secretOf("read")}
ann operate ${secretOf("operate")}
workers worker ${secretOf("worker")}
${secretOf("cluster")}
`;

/** Two masters with a token for each role. */
export class TokenCluster extends LocalCluster<EmbeddedServer> {
  /** One for each port, because a client would resume its TLS session of one on the other. */
  #tlsClients: Deno.HttpClient[] = [];

  static async create(conf = ""): Promise<TokenCluster> {
    const server = await EmbeddedServer.start({ settings: { tickTimeMs: 2000 } });
    const ports = freePorts(2) as [number, number];
    const settings = `high-availability.storageDir: storage
masterd.token-file: conf/tokens
${conf}`;
    const home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(server.address, "40 s", settings),
      "conf/masters": ports.map((port) => `localhost:${port}\n`).join(""),
      "conf/workers": "",
    });
    const cluster = new TokenCluster(server, home, ports);
    await cluster.writeTokens(TOKENS);
    return cluster;
  }

  /** Makes both ports use TLS, the RPC port with client certificates. */
  async enableTls(): Promise<void> {
    const { homeDir } = this.home;
    const issuer = await createAuthority(`${homeDir}/ca`);
    const { certFile, keyFile } = await createCertificate(`${homeDir}/host`, { issuer });
    const lines = ["rest", "internal"].map((port) =>
      `security.ssl.${port}.enabled: true
masterd.${port}.tls.ca-file: ${issuer.certFile}
masterd.${port}.tls.cert-file: ${certFile}
masterd.${port}.tls.key-file: ${keyFile}
`
    );
    await Deno.writeTextFile(`${homeDir}/conf/flink-conf.yaml`, lines.join(""), { append: true });
    const files = {
      caCerts: [await Deno.readTextFile(issuer.certFile)],
      cert: await Deno.readTextFile(certFile),
      key: await Deno.readTextFile(keyFile),
    };
    this.#tlsClients = [Deno.createHttpClient(files), Deno.createHttpClient(files)];
  }

  writeTokens(text: string): Promise<void> {
    return Deno.writeTextFile(`${this.home.homeDir}/conf/tokens`, text, { mode: 0o640 });
  }

  fetch(port: number, path: string, init?: RequestInit): Promise<Response> {
    const client = this.#tlsClients[this.ports.includes(port) ? 0 : 1];
    return fetch(`${client ? "https" : "http"}://localhost:${port}${path}`, { ...init, client });
  }

  async statusOf(port: number, path: string, init?: RequestInit): Promise<number> {
    const response = await this.fetch(port, path, init).catch((cause) => {
      throw new Error(`${init?.method ?? "GET"} ${path} failed`, { cause });
    });
    await response.body?.cancel();
    return response.status;
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#tlsClients) client.close();
    await super[Symbol.asyncDispose]();
  }
}

export function bearer(name: string): { headers: Record<string, string> } {
  return { headers: { authorization: `Bearer ${secretOf(name)}` } };
}

export async function logged(process: TestProcess, pattern: RegExp): Promise<void> {
  await process.waitForLine(pattern);
}
