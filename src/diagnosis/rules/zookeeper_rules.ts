import type { RefusalKind } from "#zookeeper";
import { findMaintenance } from "../../election/maintenance.ts";
import { isLoopback } from "../../net/locality.ts";
import { parsePlace } from "../collect/master_snapshot.ts";
import {
  explainWait,
  isStuck,
  isWaiting,
  type Member,
  standingOf,
  waitText,
} from "../ensemble/formation.ts";
import { isAtLimit, modeOf } from "../ensemble/server_state.ts";
import {
  aheadOfServers,
  answering,
  type ClusterSnapshot,
  reportedLeaders,
  seenElection,
  type ServerSnapshot,
} from "../snapshot.ts";
import { failsafeLeader } from "./failsafe_rules.ts";
import { type Rule, rule, some, WAIT } from "./finding.ts";
import { counted, listedInFull } from "../../base/text/phrases.ts";
import { wrongNameOf } from "./network_rules.ts";
import { CHECK_HOST, hostDownOf, isSilent } from "./silent_hosts.ts";
import { serverRestart } from "./remedies.ts";
import { loneHost } from "./unreachable_masters.ts";

const WITHOUT_ZOOKEEPER = [
  ...["zookeeper-unreachable", "masters-disconnected", "masters-busy", "servers-missing"],
  ...["no-leader", "remarks"],
];

const CONNECT_SERVERS =
  `Enough servers are running. ${WAIT} check that no firewall blocks the two ports of each ` +
  "server.N in conf/zoo.cfg, and that this file is the same on all hosts";

const RAISE_LIMIT =
  "Read the logs of the servers: one that cannot write to its disk, or a proxy, closes connections, too. " +
  'If they say "Too many connections", stop clients on this host, or raise maxClientCnxns (to at least 1000) in ' +
  "conf/zoo.cfg on each host with a server, and restart the servers one by one";

const MISMATCH_ADVICE: Readonly<Record<RefusalKind, string>> = {
  transport:
    "Compare masterd.zookeeper.tls.* and the ports of the quorum with secureClientPort and ssl.* of the servers" +
    ", or conf/zookeeper.pem with theirs. The status page of a master works without these",
  login: "Correct the JAAS file, keytab or ticket; running daemons use it within 30 s",
  anonymous: "Set masterd.zookeeper.sasl.jaas-file, security.kerberos.login.contexts or " +
    "high-availability.zookeeper.client.authorization, and restart the daemons",
  version: "Upgrade the ZooKeeper servers",
  unusable: "Read the logs of the servers, and of any proxy in front of them",
};

/** Findings about the ZooKeeper servers, and permissions. */
export const ZOOKEEPER_RULES: readonly Rule[] = [
  rule({
    name: "servers-alone",
    traits: ["needs-operator"],
    severity: "critical",
    when: ({ servers = [] }) => {
      const alone = servers.filter((server) => modeOf(server) === "standalone");
      return servers.length > 1 ? some(alone) : undefined;
    },
    sentence: (alone) =>
      `${serversNamed(alone)} ${verb(alone, "serves", "serve")} alone: the configured ensemble ` +
      "consists of separate ZooKeepers, each with its own data",
    advice: () =>
      "Stop the masters, because each ZooKeeper can elect another leader. Then write all servers " +
      "into each conf/zoo.cfg (server.N=…), and restart them",
  }),
  rule({
    name: "zookeeper-mismatch",
    severity: "critical",
    when: ({ election }) =>
      election.kind === "unreachable" && election.mismatch !== undefined
        ? { cause: election.cause, kind: election.mismatch }
        : undefined,
    sentence: ({ cause }) => `ZooKeeper cannot be used with this configuration: ${cause}`,
    advice: ({ kind }) => MISMATCH_ADVICE[kind],
    explains: [...WITHOUT_ZOOKEEPER, "no-quorum", "connection-limit"],
  }),
  rule({
    name: "zookeeper-lost-data",
    severity: "critical",
    isTransient: true,
    when: (snapshot) => some(aheadOfServers(snapshot)),
    sentence: (masters) =>
      "ZooKeeper has lost data: its servers are behind the last transaction (zxid) that " +
      `${
        listedInFull(masters.map(({ name }) => name).sort())
      } saw, and refuse these masters. Run ` +
      "`masterd stop-cluster` before you restore it",
    advice: () =>
      "Check dataDir of the servers. If the data is gone, follow " +
      '"ZooKeeper has lost all data" in docs/troubleshooting.md',
    explains: WITHOUT_ZOOKEEPER,
  }),
  rule({
    name: "zookeeper-waits",
    traits: ["no-zookeeper", "isolation"],
    kind: "election-unreachable",
    severity: "critical",
    when: ({ election, servers = [] }) => {
      const members = membersOf(servers);
      return election.kind !== "seen" && isStuck(members) ? explainWait(members) : undefined;
    },
    onlyWarns: (_, snapshot) => failsafeLeader(snapshot, "active") !== undefined,
    // `masterd status` shows no advice.
    sentence: ({ sentence }) =>
      `ZooKeeper has no quorum and waits for an operator: ${sentence}. ` +
      "`masterd quorum-status` names the next step",
    advice: ({ advice }) => advice,
    explains: [...WITHOUT_ZOOKEEPER, "no-quorum"],
  }),
  rule({
    name: "no-quorum",
    traits: ["no-zookeeper", "isolation"],
    kind: "election-unreachable",
    severity: "critical",
    when: withoutQuorum,
    onlyWarns: (_, snapshot) => failsafeLeader(snapshot, "active") !== undefined,
    sentence: ({ running, silent, all }, snapshot) =>
      isolationText(snapshot) ?? (
        all === silent.length
          ? `ZooKeeper has no quorum: ${
            all === 1 ? "its server does not answer" : "no server answers"
          }` +
            `, at ${listedInFull(silent)}`
          : `ZooKeeper has no quorum: of ${counted(all, "server")} ` +
            `${listedInFull(running)} ${verb(running, "runs", "run")} without a majority` +
            (silent.length === 0
              ? ""
              : `, ${listedInFull(silent)} ${verb(silent, "does", "do")} not answer`)
      ),
    advice: ({ running, all }, snapshot) =>
      `${
        running.length > all / 2
          ? CONNECT_SERVERS
          : unreachableAdvice(all === 1 ? "it" : "them", snapshot)
      }. ` +
      (reportedLeaders(snapshot).some(({ status }) => (status.failsafe?.kind ?? "off") === "off")
        ? "The leader keeps running until its lease ends, and then no master can be elected"
        : "No master can be elected without a majority of the servers") +
      lastResort(snapshot),
    explains: WITHOUT_ZOOKEEPER,
  }),
  rule({
    name: "connection-limit",
    severity: "critical",
    when: ({ election, servers = [] }) =>
      election.kind === "seen" ? undefined : some(servers.filter(isAtLimit)),
    sentence: (full, { servers = [] }) => {
      const silent = servers.filter(({ state }) => state.kind === "unreachable");
      return `ZooKeeper accepts no more connections from this host: ${serversNamed(full)} ` +
        `${verb(full, "closes", "close")} them immediately, as at the limit maxClientCnxns` +
        (silent.length === 0
          ? ""
          : `, and ${serversNamed(silent)} ${verb(silent, "does", "do")} not answer`);
    },
    advice: (_, snapshot) => `${RAISE_LIMIT} (${serverRestart(snapshot)})`,
    explains: WITHOUT_ZOOKEEPER,
  }),
  rule({
    name: "connections-exhausted",
    severity: "warning",
    isTolerated: true,
    when: ({ election, servers = [] }) =>
      election.kind === "seen" ? some(servers.filter(isAtLimit)) : undefined,
    sentence: (full) =>
      `${serversNamed(full)} ${verb(full, "accepts", "accept")} no more connections from this ` +
      "host, as at the limit maxClientCnxns: masters and workers that lose theirs cannot reconnect",
    advice: (_, snapshot) => `${RAISE_LIMIT} (${serverRestart(snapshot)})`,
  }),
  rule({
    name: "zookeeper-refuses",
    severity: "critical",
    when: ({ election }) =>
      election.kind === "unreachable" && election.isRefused ? election.cause : undefined,
    sentence: (cause) => `ZooKeeper refuses the credentials of this configuration: ${cause}`,
    advice: () => "Correct the credentials of high-availability.zookeeper.client.authorization",
    explains: WITHOUT_ZOOKEEPER,
  }),
  rule({
    name: "zookeeper-unreachable",
    traits: ["no-zookeeper", "isolation"],
    severity: "critical",
    onlyWarns: (_, snapshot) => failsafeLeader(snapshot, "active") !== undefined,
    kind: "election-unreachable",
    when: ({ election }) => election.kind === "unreachable" ? election.cause : undefined,
    sentence: (cause, snapshot) => {
      const serving = (snapshot.servers ?? []).filter((server) => modeOf(server) !== undefined);
      const but = serving.length === 0 ? "" : `, although ${serversNamed(serving)} ` +
        `${verb(serving, "reports that it serves", "report that they serve")}`;
      return isolationText(snapshot) ?? `ZooKeeper is unreachable from here: ${cause}${but}`;
    },
    advice: () => "Check the network between this host and the servers, and their logs",
    explains: ["masters-disconnected", "masters-busy", "servers-missing", "no-leader", "remarks"],
  }),
  rule({
    name: "wrong-acl",
    traits: ["needs-operator"],
    severity: "critical",
    kind: "election-unreachable",
    when: (snapshot) => some(seenElection(snapshot)?.refusals ?? []),
    sentence: (refusals) =>
      "ZooKeeper does not allow the configured user to " +
      listedInFull(refusals.map(({ act, path }) => `${act} ${path}`)),
    advice: () =>
      "Another user created these nodes, or with other permissions: compare " +
      "high-availability.zookeeper.client.acl, .authorization and the SASL user on all hosts, or correct the " +
      "permissions (`masterd znode set-acl PATH ACL`) as the user that created the nodes",
    explains: ["cannot-lead"],
  }),
  rule({
    name: "servers-missing",
    traits: ["names-nodes"],
    severity: "warning",
    when: ({ servers = [], election }) =>
      election.kind === "unreachable" ? undefined : some(
        servers.filter(({ name, state }) =>
          !["serving", "not-asked", "at-limit"].includes(state.kind) &&
          !findMaintenance(election.maintenance, name)
        ),
      ),
    sentence: (missing, { servers = [] }) =>
      `${missing.length} of ` +
      `${counted(servers.length, "ZooKeeper server")} ${verb(missing, "does", "do")} not serve: ` +
      listedInFull(
        missing.map((server) =>
          `${server.isWitness ? "the witness " : ""}${server.name} (${whyNot(server)})`
        ),
      ),
    advice: (missing, snapshot) =>
      membersOf(missing).every(isWaiting)
        ? explainWait(membersOf(snapshot.servers!))?.advice
        : missing.every(({ state }) => state.kind === "not-serving")
        ? `${WAIT} restart that server on its host (${serverRestart(snapshot)}, ` +
          "with its number in conf/zoo.cfg): after the address of a host has changed, its server still " +
          "listens on the old one. If its name has a loopback address in its /etc/hosts, first write the " +
          "real address there. Otherwise, check that the servers reach each other on their ports in conf/zoo.cfg"
        : unreachableAdvice("the missing servers", { ...snapshot, servers: missing }) +
          ". `masterd quorum-status` on a host with conf/zoo.cfg shows details",
    causedBy: (missing, snapshot) =>
      hostDownOf(missing, snapshot) ?? wrongNameOf(missing, snapshot),
  }),
];

/** If only one host replies, the others may have a quorum without it. A refusal would show that a server is down. */
function isolationText(snapshot: ClusterSnapshot): string | undefined {
  const { servers = [] } = snapshot;
  const host = loneHost(snapshot);
  const silent = servers.filter(({ name, state }) =>
    isSilent(state) && !isLoopback(parsePlace(name).host)
  );
  const isAlone = silent.length > servers.length / 2 && silent.length >= servers.length - 1;
  if (host === undefined || !isAlone) return undefined;
  return `Either ${host} is cut off, or the other hosts are down and ZooKeeper has no quorum: ` +
    `no other master answers, nor ${verb(silent, "does", "do")} ${serversNamed(silent)}`;
}

/** A refusal usually means that a server is not running, but firewalls can refuse, too. */
function unreachableAdvice(subject: string, snapshot: ClusterSnapshot): string {
  const { servers = [], election } = snapshot;
  const away = servers.filter(({ state }) => state.kind !== "not-serving");
  const connected = answering(snapshot).find(({ status }) =>
    status.connection.kind === "connected"
  );
  if (connected && election.kind === "unreachable" && away.length === servers.length) {
    return `${connected.name} is connected to ZooKeeper, so check the network and firewalls ` +
      "between this host and the servers";
  }
  const [them, theyAre] = subject === "it" ? ["it", "it is"] : ["them", "they are"];
  const start = away.some(({ isExternal }) => isExternal)
    ? `Start ${subject} from the installation that runs ZooKeeper: conf/zoo.cfg of this one does not ` +
      `list ${them}, and a new server would have no data. If ${theyAre} running, check firewalls`
    : `Start ${subject} (\`masterd start-zookeeper-quorum\`), or check firewalls if ${theyAre} running`;
  return [...new Set(away.map(({ state }) => isSilent(state) ? CHECK_HOST : start))].join(". ");
}

function lastResort(snapshot: ClusterSnapshot): string {
  const [survivor, ...others] = answering(snapshot);
  if (survivor === undefined || others.length > 0 || survivor.status.role === "leader") return "";
  if (survivor.status.refusesTakeover || survivor.status.connection.kind === "connected") return "";
  return ". The last resort, if all other masters are stopped, is `masterd takeover --force` " +
    `on ${survivor.host}, which risks a second copy and mount; read its --help`;
}

function withoutQuorum({ election, servers = [] }: ClusterSnapshot) {
  if (election.kind === "seen" || servers.length === 0) return undefined;
  const running = servers.filter(({ state }) => state.kind === "not-serving");
  const silent = servers.filter(({ state }) => state.kind === "unreachable");
  if (running.length + silent.length < servers.length) return undefined;
  const names = (some: readonly ServerSnapshot[]) => some.map(({ name }) => name);
  return { running: names(running), silent: names(silent), all: servers.length };
}

function membersOf(servers: readonly ServerSnapshot[]): Member[] {
  return servers.map(({ name, state }) => ({ name, standing: standingOf(state) }));
}

function whyNot({ state }: ServerSnapshot): string {
  if (state.kind === "not-serving") {
    return state.wait
      ? `it waits with ${waitText(state.wait)}`
      : "it is running without a majority";
  }
  return "reason" in state ? state.reason : state.kind;
}

function serversNamed(servers: readonly ServerSnapshot[]): string {
  return `server${servers.length === 1 ? "" : "s"} ${
    listedInFull(servers.map(({ name }) => name))
  }`;
}

function verb(of: readonly unknown[], one: string, many: string): string {
  return of.length === 1 ? one : many;
}
