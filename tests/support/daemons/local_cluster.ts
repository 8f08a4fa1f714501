import { connect, type ZooKeeper } from "zookeeper";
import type { TestProcess } from "../process.ts";
import { testTimeout } from "../test_timeout.ts";
import type { ZooKeeperServer } from "../zookeeper_server.ts";
import { type MasterdHome, PUBLISHED } from "./masterd_home.ts";

/** A ZooKeeper server, and an installation with a master for each of the ports. */
export class LocalCluster<
  Server extends AsyncDisposable & { address: string } = ZooKeeperServer,
  Ports = readonly [number, number],
> implements AsyncDisposable {
  constructor(readonly server: Server, readonly home: MasterdHome, readonly ports: Ports) {}

  master(port: number, ...args: string[]): TestProcess {
    return this.home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`, ...args);
  }

  /** Starts a master, and waits until it leads. */
  async leader(port: number): Promise<TestProcess> {
    const master = this.master(port);
    await master.waitForLine(PUBLISHED);
    return master;
  }

  connect(): Promise<ZooKeeper> {
    return connect(this.server.address, { signal: testTimeout() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.home[Symbol.asyncDispose]();
    await this.server[Symbol.asyncDispose]();
  }
}
