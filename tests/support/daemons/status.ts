import { call } from "../../../src/api/client/call.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import { freePorts } from "../ports.ts";
import type { TestProcess } from "../process.ts";
import { until } from "../until.ts";
import { ZooKeeperServer } from "../zookeeper_server.ts";
import { clusterConf, MasterdHome } from "./masterd_home.ts";
import { LocalCluster } from "./local_cluster.ts";

/** The result of `masterd status`. */
export interface StatusRun {
  code: number;
  out: string[];
  errors: string[];
}

/** The fields of the JSON that tests use. */
export interface StatusJson {
  isWell: boolean;
  leader: { host: string; port: number; epoch: string; isAnswering: boolean } | null;
  masters: {
    host: string;
    port: number | null;
    role: string;
    epoch: string | null;
    pid?: number;
    isListed: boolean;
    isRegistered: boolean;
    remark: string | null;
  }[];
  workers: { hosts: { host: string; expected: number; registered: number }[] } | null;
  problems: { kind: string; message: string }[];
}

/** A ZooKeeper server and a cluster of up to two masters and a worker. */
export class StatusCluster extends LocalCluster {
  static async create(
    options: {
      conf?: string;
      masters?: (ports: readonly [number, number]) => string;
      /** Short by default, so that dead masters disappear soon. */
      sessionTimeout?: string;
    } = {},
  ): Promise<StatusCluster> {
    const server = await ZooKeeperServer.start({ tickTimeMs: 500 });
    const ports = freePorts(2) as [number, number];
    const masters = options.masters?.(ports) ??
      ports.map((port) => `localhost:${port}\n`).join("");
    const settings = `heartbeat.interval: 100 ms
heartbeat.timeout: 1 s
cluster.registration.error-delay: 50 ms
${options.conf ?? ""}`;
    const home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(
        server.address,
        options.sessionTimeout ?? "5 s",
        settings,
      ),
      "conf/masters": masters,
      "conf/workers": "localhost\n",
    });
    return new StatusCluster(server, home, ports);
  }

  /** Names of the masters, such as `localhost:8081`. */
  get names(): [string, string] {
    const [first, second] = this.ports;
    return [`localhost:${first}`, `localhost:${second}`];
  }

  worker(): TestProcess {
    return this.home.start("taskmanager");
  }

  /** Starts all daemons; the first master leads, and the second is its standby. */
  async start(): Promise<{ leader: TestProcess; standby: TestProcess; worker: TestProcess }> {
    const leader = await this.leader(this.ports[0]);
    const standby = this.master(this.ports[1]);
    const worker = this.worker();
    const isQueued = ({ masters }: ClusterDocument) =>
      masters.length === 2 && masters.every((one) => one.isRegistered && one.place !== null);
    await until(() => this.document(this.ports[0]), isQueued);
    return { leader, standby, worker };
  }

  /** Returns the cluster document of a master. */
  async document(port: number): Promise<ClusterDocument> {
    const { signal } = new AbortController();
    const url = `http://localhost:${port}/api/v1/cluster`;
    return (await call(url, { method: "GET", signal })).body as ClusterDocument;
  }

  begin(...args: string[]): TestProcess {
    return this.home.start("status", ...args);
  }

  status(...args: string[]): Promise<StatusRun> {
    return this.begin(...args).output();
  }

  async json(...args: string[]): Promise<StatusJson & { code: number }> {
    const { code, out, errors } = await this.status("--json", ...args);
    if (out.length !== 1) throw new Error(`No JSON: ${[...out, ...errors].join("\n")}`);
    return { code, ...JSON.parse(out[0]!) };
  }
}
