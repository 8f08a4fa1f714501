/** A process that takes part in an election. */
export interface Candidate {
  /** Resolves when it has become the leader, with the time (`performance.now()`). */
  readonly elected: Promise<number>;
  /** Resolves when it has joined the election or, with Kazoo, is about to join. */
  readonly joined: Promise<void>;
  /** Kills it with SIGKILL; returns the time just before. */
  crash(): Promise<number>;
}

/** An implementation of leader election that is compared with others. */
export interface Implementation<T extends Candidate = Candidate> extends AsyncDisposable {
  name: string;
  startCandidate(round: number): Promise<T>;
}
