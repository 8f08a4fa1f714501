import { delay } from "../../src/base/async/delay.ts";
import type { ProxyMode, TcpProxy } from "../support/tcp_proxy.ts";
import type { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { signalProcess } from "../support/process.ts";
import type { Master } from "./master.ts";

/** A fault that can be injected and repaired. */
export interface Fault {
  readonly name: string;
  begin(): Promise<void>;
  end(): Promise<void>;
}

const BLOCKED_LINK_NAMES = {
  "drop": "traffic dropped",
  "hold-requests": "requests blocked",
  "hold-replies": "responses blocked",
};

const { signal } = new AbortController();

/** Kills the daemon, but not its guard. */
export function crash(master: Master): Fault {
  return {
    name: "kill -9 of the daemon",
    begin: () => Promise.resolve(master.process.signal("SIGKILL")),
    end: () => master.restart(),
  };
}

/** Kills the daemon and its guards. */
export function crashWithGuards(master: Master): Fault {
  return {
    name: "kill -9 of daemon and guard",
    begin: () => {
      const { guards, process } = master;
      // The daemon is frozen first, so that it cannot react to the death of its guard.
      process.signal("SIGSTOP");
      for (const guard of guards) signalProcess(guard, "SIGKILL");
      process.signal("SIGKILL");
      return Promise.resolve();
    },
    end: () => master.restart(),
  };
}

/** Stops the daemon gracefully. */
export function terminate(master: Master): Fault {
  return {
    name: "SIGTERM to the daemon",
    begin: () => Promise.resolve(master.process.signal("SIGTERM")),
    end: () => master.restart(),
  };
}

/** Freezes the daemon. */
export function freeze(master: Master): Fault {
  return {
    name: "SIGSTOP of the daemon",
    begin: () => Promise.resolve(master.process.signal("SIGSTOP")),
    end: () => Promise.resolve(master.process.signal("SIGCONT")),
  };
}

/** Freezes the daemon and its guards while the command keeps running: no timer can stop it. */
export function freezeWithGuards(master: Master): Fault {
  let frozen: number[] = [];
  const all = (signal: Deno.Signal) => {
    for (const pid of frozen) signalProcess(pid, signal);
    return Promise.resolve();
  };
  return {
    name: "SIGSTOP of daemon and guard",
    begin: () => {
      frozen = [master.process.pid, ...master.guards];
      return all("SIGSTOP");
    },
    end: () => all("SIGCONT"),
  };
}

/** Drops packets between the master and all ZooKeeper servers. */
export function blockLinks(master: Master, mode: Exclude<ProxyMode, "pass" | "refuse">): Fault {
  return {
    name: BLOCKED_LINK_NAMES[mode],
    begin: () => master.setLinks(mode),
    end: () => master.setLinks("pass"),
  };
}

/** Closes all connections, and accepts new ones without ever answering. */
export function halfOpen(master: Master): Fault {
  return {
    name: "half-open connects",
    begin: async () => {
      await master.setLinks("drop");
      master.cutLinks();
    },
    end: async () => {
      await master.setLinks("pass");
      // Connections accepted during the fault stay half-open until one side closes them.
      master.cutLinks();
    },
  };
}

/** Closes all connections and refuses new ones. */
export function refused(master: Master): Fault {
  return {
    name: "connections refused",
    begin: async () => {
      await master.setLinks("refuse");
      master.cutLinks();
    },
    end: () => master.setLinks("pass"),
  };
}

/** Resets connections that contain unread bytes, and all new ones until the fault ends. */
export function reset(master: Master): Fault {
  const stop = new AbortController();
  let resetting = Promise.resolve();
  const resetAll = async () => {
    while (!stop.signal.aborted) {
      master.cutLinks();
      await delay(50, { signal: stop.signal }).catch(() => {});
    }
  };
  return {
    name: "connections reset",
    begin: async () => {
      await master.setLinks("drop");
      resetting = resetAll();
    },
    end: async () => {
      stop.abort();
      await resetting;
      master.cutLinks();
      await master.setLinks("pass");
    },
  };
}

/**
 * A ZooKeeper follower loses its leader without noticing it (trap T1), while clients can still
 * reach it.
 */
export function blockQuorumLink(
  link: TcpProxy,
  mode: Exclude<ProxyMode, "pass" | "refuse"> = "drop",
): Fault {
  return {
    name: `follower's link: ${BLOCKED_LINK_NAMES[mode]}`,
    begin: () => link.setMode(mode),
    end: () => link.setMode("pass"),
  };
}

/** Kills a ZooKeeper server, and later restarts it with its data. */
export function crashServer(server: ZooKeeperServer): Fault {
  return {
    name: "kill -9 of a ZooKeeper server",
    begin: () => server.kill(),
    end: () => server.restart(),
  };
}

/** Freezes a ZooKeeper server. */
export function freezeServer(server: ZooKeeperServer): Fault {
  return {
    name: "SIGSTOP of a ZooKeeper server",
    begin: () => Promise.resolve(server.freeze()),
    end: () => Promise.resolve(server.resume()),
  };
}

/** Injects the fault for a limited time. */
export async function during(fault: Fault, lengthMs: number): Promise<void> {
  await fault.begin();
  try {
    await delay(lengthMs, { signal });
  } finally {
    await fault.end();
  }
}
