import type { SessionState, ZooKeeper } from "zookeeper";

/** The base of fake clients: a session whose state the test changes. */
export class FakeSession {
  readonly listeners = new Set<(state: SessionState) => void>();
  state: SessionState = { kind: "connecting" };

  get asZooKeeper(): ZooKeeper {
    return this as unknown as ZooKeeper;
  }

  onStateChange(listener: (state: SessionState) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  changeState(state: SessionState): void {
    this.state = state;
    for (const listener of [...this.listeners]) listener(state);
  }
}
