/** Shows that the simulation finds bugs. As a program, it searches random faults for each weakened rule that matches RULES. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import config from "../../deno.json" with { type: "json" };

interface Weakening {
  /** In src/election. */
  file: string;
  replace: [code: string, weaker: string];
  /** A part of the name of the scenario that must fail. */
  scenario: string;
}

export const WEAKENED_RULES: Readonly<Record<string, Weakening>> = {
  "a majority of promises is enough": {
    file: "failsafe/promises.ts",
    replace: ["Math.min(...ends)", "ends.sort((a, b) => b - a)[ends.length >> 1]"],
    scenario: "one missing promise",
  },
  "a restarted master forgets its promise": {
    file: "failsafe/member.ts",
    replace: ["[given, forgotten]", "[given]"],
    scenario: "a restarted master",
  },
  "an election ends a promise": {
    file: "failsafe/member.ts",
    replace: ["[given, forgotten]", "[forgotten]"],
    scenario: "alone has lost ZooKeeper",
  },
  "a master that is not a member may lead": {
    file: "failsafe/member.ts",
    replace: ["!record.members.some((one) => isSameMember(one, this))", "false"],
    scenario: "joins during an outage",
  },
  "any answer is a promise": {
    file: "failsafe/promises.ts",
    replace: ["!signer.isPromise(answer, request)", "!answer"],
    scenario: "a replayed answer",
  },
  "an absent foreign member does not matter": {
    file: "failsafe/record.ts",
    replace: ["previous.incompatible.filter", "[].filter"],
    scenario: "a member without promises",
  },
  "an address identifies a member": {
    file: "failsafe/record.ts",
    replace: [" && (one ?? other) === (other ?? one)", ""],
    scenario: "the replacement of the only master",
  },
  "any host at a member's address may promise": {
    file: "failsafe/messages.ts",
    replace: ["host !== this.#host", "false"],
    scenario: "a replacement cannot promise",
  },
  "only ZooKeeper knows of former promises": {
    file: "failsafe/member.ts",
    replace: ["options.store.read()", "{}"],
    scenario: "a promise outlasts ZooKeeper's data",
  },
  "a forced takeover ends a promise": {
    file: "failsafe/forced_takeover.ts",
    replace: ["monotonicNow() < boundUntil", "false"],
    scenario: "a takeover waits for the promises",
  },
  "a survivor may write the record": {
    file: "failsafe/failsafe_leadership.ts",
    replace: [", this.#options.own.forced]", "]"],
    scenario: "does not hide a survivor",
  },
  "ZooKeeper knows every leader": {
    file: "failsafe/leader_search.ts",
    replace: ["!isEnabled ||", "true ||"],
    scenario: "a new master finds the leader",
  },
  "the record is never from a backup": {
    file: "failsafe/leader_search.ts",
    replace: ['this.#knowledge = { kind: "unread" };', ""],
    scenario: "a backup lists a removed member",
  },
  "a stop does not wait for a leader in failsafe mode": {
    file: "program/control.ts",
    replace: ["leader === undefined ||", "true ||"],
    scenario: "a stop is not confirmed",
  },
  "a stop lists the masters only once": {
    file: "program/control.ts",
    replace: ["!asked.has(owner)", "false"],
    scenario: "a stop waits for a leader that returns",
  },
  "members do not attest": {
    file: "failsafe/attestation.ts",
    replace: ["if (first === undefined) return", "return"],
    scenario: "a member in maintenance attests",
  },
  "a member attests while it is bound": {
    file: "failsafe/attestation.ts",
    replace: ["bond !== undefined", "false"],
    scenario: "an attestation waits",
  },
  "evict without the version check": {
    file: "eviction.ts",
    replace: ["path: heartbeatPath, version }", "path: heartbeatPath }"],
    scenario: "overtakes an eviction",
  },
  "evict after half the lease": {
    file: "eviction.ts",
    replace: ["this.#seen.at + leaseMs", "this.#seen.at + leaseMs / 2"],
    scenario: "is evicted only after its lease",
  },
  "a successor trusts an expiry": {
    file: "terms.ts",
    replace: ["since + (record.leaseMs ?? sessionTimeoutMs)", "since"],
    scenario: "a successor waits for a frozen leader",
  },
  "a successor counts its own timeout": {
    file: "terms.ts",
    replace: ["record.leaseMs ?? sessionTimeoutMs", "sessionTimeoutMs"],
    scenario: "the timeout of the former leader",
  },
  "a deletion after a reconnection proves the last heartbeat": {
    file: "eviction.ts",
    replace: [" && this.#zk.state === connection", ""],
    scenario: "has missed heartbeats",
  },
  "a master never registers again": {
    file: "terms.ts",
    replace: ["registrations.cversion - 1 === holder?.listVersion", "holder !== undefined"],
    scenario: "has registered again",
  },
  "a lost session ends a term": {
    file: "failsafe/failsafe_leadership.ts",
    replace: [
      "const next = await rejoin(this);",
      "const next = await rejoin(this); await this.#options.recordRelease(this.lost);",
    ],
    scenario: "outlasts its session",
  },
  "any answer ends the wait for a lease": {
    file: "../master/claims/lease_wait.ts",
    replace: ['!== "nothing"', '=== "silent"'],
    scenario: "waits for the stop of a leader",
  },
  "a master holds nothing before it has settled the claims": {
    file: "../master/claims/claims.ts",
    replace: ["terms?.hasTerm ?? false", "false"],
    scenario: "is about to start",
  },
  "the fallback to the watchdog ends a lease": {
    file: "../master/claims/lease_wait.ts",
    replace: ['"off", "operator"]', '"off", "operator", "watchdog"]'],
    scenario: "the fallback waits for the lease",
  },
  "a stop trusts an expiry": {
    file: "term_record.ts",
    replace: ["since + (leaseMs ?? 0)", "since"],
    scenario: "a stop is confirmed only after the lease",
  },
  "only the eviction limits a lease": {
    file: "lease.ts",
    replace: ["Math.min(beforeExpiry, beforeEviction)", "beforeEviction"],
    scenario: "a lease ends before the expiry",
  },
  "only the expiry limits a lease": {
    file: "lease.ts",
    replace: ["Math.min(beforeExpiry, beforeEviction)", "beforeExpiry"],
    scenario: "a lease ends before the eviction",
  },
  "a write waits for a share of the session": {
    file: "heartbeat.ts",
    replace: ["this.urgentLimits?.answerLimitMs ?? ", ""],
    scenario: "outlasts the loss of another host",
  },
  "an attempt to connect waits for a share of the session": {
    file: "lease.ts",
    replace: ["{ timeoutMs, ", "{ timeoutMs: Infinity, "],
    scenario: "a second silent server",
  },
  "a host in maintenance may keep the others waiting": {
    file: "../state/files/handover.ts",
    replace: ["master) !== undefined", "master) === null"],
    scenario: "a forced maintenance without a switchover",
  },
  "a note of unsaved files is ignored": {
    file: "../state/files/handover.ts",
    replace: ["note !== undefined", "false"],
    scenario: "stopped during an outage",
  },
  "a stopped master forgets unsaved files": {
    file: "../state/files/local_path.ts",
    replace: ['if (this.#isExposed) this.setBacklog("unsaved");', ""],
    scenario: "stopped after its lease",
  },
  "a name identifies the owner of files": {
    file: "../state/files/path_record.ts",
    replace: ["hostId && shortHash", "undefined && shortHash"],
    scenario: "a renamed host leads",
  },
  "a cool-down never ends early": {
    file: "../master/policy/own_fitness.ts",
    replace: ["usesModule ? coolDownMs : barredMs", "coolDownMs"],
    scenario: "the last master ends its cool-down",
  },
  "a leader gives up for a standby that cannot serve": {
    file: "../master/policy/who_leads.ts",
    replace: ["rank === RANKS.suspect", "true"],
    scenario: "does not give up for unfit standbys",
  },
  "equal masters take no turns": {
    file: "../master/policy/who_leads.ts",
    replace: ["rank === RANKS.suspect", "false"],
    scenario: "a standby gets its turn",
  },
  "a cool-down ends during an outage": {
    file: "../master/policy/own_fitness.ts",
    replace: [" && !this.#outage.isOngoing", ""],
    scenario: "do not keep out a third",
  },
  "a standby can lead during a pause": {
    file: "../master/policy/who_leads.ts",
    replace: ["(cluster.isPaused)", "(false)"],
    scenario: "restarting its command during a pause",
  },
  "a lost address is not retried": {
    file: "../supervisor/virtual_ip/virtual_ips.ts",
    replace: [
      "this.#report(holding);",
      "this.#report(holding); if (holding.tolerated < 0) return;",
    ],
    scenario: "an address returns",
  },
  "moves are not damped": {
    file: "../master/policy/who_leads.ts",
    replace: ["dampingMs - cluster.sinceMoveMs", "0"],
    scenario: "the host check fails under load",
  },
  "a leader holds all addresses or none": {
    file: "../supervisor/virtual_ip/virtual_ips.ts",
    replace: [".set(places.filter(", ".set(places.some(placeProblem) ? [] : places.filter("],
    scenario: "one network is served",
  },
  "a candidate waits for its lease without a limit": {
    file: "campaign.ts",
    replace: ["late.abort(", "void ("],
    scenario: "a standby with a slow link",
  },
  "the only master repeats its takeover": {
    file: "../master/policy/who_leads.ts",
    replace: [
      'if (cluster === "hidden")',
      "if (cluster.standbys?.length === 0 && /not ready/.test(defect?.reason))",
    ],
    scenario: "the only master stays published",
  },
  "a standby changes its rank only under a published leader": {
    file: "queue_place.ts",
    replace: ["(request?.ephemeralOwner)", "(request?.ephemeralOwner || !leader)"],
    scenario: "a standby that becomes fit",
  },
  "any master may lead during a pause": {
    file: "takeover.ts",
    replace: ["pause.leader === participant", "true"],
    scenario: "the leader of a pause",
  },
  "a takeover need not check for maintenance": {
    file: "takeover.ts",
    replace: ["findMaintenance(maintenance, participant)", "false"],
    scenario: "has not seen its maintenance",
  },
  "failbacks are not counted": {
    file: "../master/policy/who_leads.ts",
    replace: ["[...attempts, move.to]", "attempts"],
    scenario: "fails whenever it leads",
  },
  "a failed cleanup does not cancel a move": {
    file: "../master/planned_stop.ts",
    replace: ["!cancelsMove(this.#supervisor.holdings, move)", "true"],
    scenario: "a busy mount cancels",
  },
  "a started command holds nothing": {
    file: "../supervisor/holdings.ts",
    replace: ["state.hasAcquired ||", ""],
    scenario: "a broken leader stays",
  },
  "every failing hook keeps leadership": {
    file: "../supervisor/holdings.ts",
    replace: ["state.hasAcquired ||", "true ||"],
    scenario: "a failed mount keeps no",
  },
  "a surviving hook allows a start": {
    file: "../supervisor/holdings.ts",
    replace: ["run.leftover.hasSurvivor", "false"],
    scenario: "beside a surviving hook",
  },
  "a daemon stops during a release": {
    file: "../master/command_release.ts",
    replace: ["!isReleaseUnderWay(this.#supervisor.holdings)", "true"],
    scenario: "keeps its lease during the flush",
  },
  "every cleanup uses force": {
    file: "../supervisor/supervisor.ts",
    replace: ["mustLeave(this.#holdings)", "true"],
    scenario: "a busy mount cancels",
  },
  "only a guard uses force": {
    file: "../supervisor/supervisor.ts",
    replace: ["mustLeave(this.#holdings)", "false"],
    scenario: "force frees the disk",
  },
  "the cleanup after a crash uses no force": {
    file: "../supervisor/guard/guard.ts",
    replace: [" || this.#release !== undefined", ""],
    scenario: "a daemon that stays dead frees",
  },
  "the cleanup at the deadline uses no force": {
    file: "../supervisor/guard/guard.ts",
    replace: ['isForced: cause === "deadline" ||', "isForced:"],
    scenario: "a frozen daemon frees",
  },
  "every cleanup of a guard uses force": {
    file: "../supervisor/guard/guard.ts",
    replace: ['isForced: cause === "deadline"', "isForced: true"],
    scenario: "leaves a busy disk alone",
  },
  "a guard sleeps through its deadline": {
    file: "../supervisor/guard/guard.ts",
    replace: ["this.#alarm.set(changesAt(this.#state));", ""],
    scenario: "a frozen daemon frees",
  },
  "a before-start that has timed out has acquired nothing": {
    file: "../supervisor/guard/guard.ts",
    replace: [" && hasExited)", ")"],
    scenario: "a before-start that has timed out",
  },
  "force waits for the loss of the lease": {
    file: "../supervisor/holdings.ts",
    replace: ["term.isExpiring === true", "false"],
    scenario: "force leaves time for the flush",
  },
  "a new leader ignores the disks of others": {
    file: "../supervisor/units/disk_holders.ts",
    replace: ["this.awaited.length === 0", "true"],
    scenario: "waits for a master that has the disk",
  },
  "a holder of the disk is forgotten at once": {
    file: "../supervisor/units/disk_holders.ts",
    replace: ["MEMORY_MS = 10_000", "MEMORY_MS = 100"],
    scenario: "waits for a master that has the disk",
  },
  "a mount gets no reserve": {
    file: "../supervisor/units/members.ts",
    replace: ['kind === "mount" || kind === "trigger"', 'kind === "trigger"'],
    scenario: "a mount is released within the lease",
  },
  "the reserve does not depend on the units": {
    file: "../master/leader_command.ts",
    replace: [" && this.units?.endWithKill", ""],
    scenario: "a mount is released within the lease",
  },
  "a resource does not wait for its file system": {
    file: "../supervisor/units/cleanup.ts",
    replace: ['held.kind === "mount" || isUnderWay', "false"],
    scenario: "a busy mount cancels",
  },
  "a claim is deleted by host": {
    file: "../master/claims/own_claims.ts",
    replace: [
      "layout.claims, leaderSessionId)",
      "layout.claims, this.#options.member.participant)",
    ],
    scenario: "do not count for the next term",
  },
  "a claim is deleted before its cleanup has succeeded": {
    file: "../master/claims/own_claims.ts",
    replace: ["if (unreleased === undefined)", "if (true)"],
    scenario: "stops without a cleanup",
  },
  "a claim needs no latch node": {
    file: "../master/claims/claims.ts",
    replace: ['{ kind: "check", path: latch },', ""],
    scenario: "evicted after its read",
  },
  "a term does not await its claim": {
    file: "../master/claims/claims.ts",
    replace: [
      "await this.#replace(settled, leadership, signal)",
      "this.#replace(settled, leadership, signal)",
    ],
    scenario: "evicted after its read",
  },
  "an answer may precede the claim": {
    file: "../master/claims/settlement.ts",
    replace: [
      "await ask(this.stored.claim, signal, { isBrief })",
      'ask.last = ask.last === "nothing" ? ask.last : await ask(this.stored.claim, signal, { isBrief })',
    ],
    scenario: "do not count for the next term",
  },
  "a refused connection is a proof": {
    file: "../supervisor/fencing/rule.ts",
    replace: ['contact === "nothing"', 'contact === "nothing" || contact === "reacts"'],
    scenario: "stops without a cleanup",
  },
  "a starting daemon holds nothing": {
    file: "../master/claims/holder_calls.ts",
    replace: ['?? "anything"', '?? "nothing"'],
    scenario: "a daemon that starts proves nothing",
  },
  "a term holds nothing before its start": {
    file: "../master/claims/own_claims.ts",
    replace: ["this.#term !== undefined || this.#options.isElected?.()", "false"],
    scenario: "between its claim and its start",
  },
  "a daemon never doubts its cleanup": {
    file: "../master/claims/own_claims.ts",
    replace: ["if (policy === undefined || this.doubt !== undefined) return;", "return;"],
    scenario: "has lost its session file",
  },
  "an answer needs no signature": {
    file: "../master/claims/holder_calls.ts",
    replace: ["signer.isAnswer(body, question, holding)", "fields(body).holding === holding"],
    scenario: "on the port of a dead master",
  },
  "any host at the holder's address may be fenced": {
    file: "../master/claims/holder_calls.ts",
    replace: ['if (status === 409) return "other-host";', ""],
    scenario: "a replacement that has stopped",
  },
  "whatever lacks the route holds nothing": {
    file: "../master/claims/holder_calls.ts",
    replace: ["if (status === 409)", 'if (status === 404) return "nothing"; if (status === 409)'],
    scenario: "on the port of a dead master",
  },
  "a host is silent after each off": {
    file: "../master/claims/open.ts",
    replace: ["web.staysSilent(", "(async () => true)("],
    scenario: "a wrong device proves nothing",
  },
  "a test discredits no device": {
    file: "../master/claims/device_tests.ts",
    replace: ['verdict === "wrong"', "false"],
    scenario: "a device that says off for a running host",
  },
  "only the master that has seen a wrong device knows it": {
    file: "../master/claims/wrong_devices.ts",
    replace: ["missing.length > 0", "false"],
    scenario: "all masters learn of a wrong device",
  },
  "an on acquits a device whose off has failed": {
    file: "../master/claims/settlement.ts",
    replace: [
      "deviceKey(host, device), isAfterOff: true",
      "deviceKey(host, device), isAfterOff: false",
    ],
    scenario: "only other options end",
  },
  "a host that survives its power-off discredits nothing": {
    file: "../master/claims/power_offs.ts",
    replace: ["?.some(isOwn)", "?.some(() => false)"],
    scenario: "returns without a reboot",
  },
  "a tested host stores nothing without ZooKeeper": {
    file: "../master/claims/trials.ts",
    replace: ["this.#distrust(trial);\n    const problem", "const problem"],
    scenario: "a test that has cost the quorum",
  },
  "a test that has cost its own host is forgotten": {
    file: "../master/claims/trials.ts",
    replace: ["isTester && isOtherBoot(tester, this.#options)", "false"],
    scenario: "the boot of the tester's host",
  },
  "a replacement is forgotten when it stops": {
    file: "../supervisor/fencing/rule.ts",
    replace: ['claim.isReplaced || contact === "other-host"', 'contact === "other-host"'],
    scenario: "a replacement that has stopped",
  },
  "services do not share a power-off": {
    file: "../master/claims/power_offs.ts",
    replace: ['entry.result === "off" && isOfBoot', "false && isOfBoot"],
    scenario: "another service that fences",
  },
  "the power-off of any machine is a proof": {
    file: "../master/claims/settlement.ts",
    replace: ["!await powerOffs.isLikeOwn(entry!, device.machine, signal)", "false"],
    scenario: "a power-off of another machine",
  },
  "a power-off settles a later claim": {
    file: "../master/claims/power_offs.ts",
    replace: ["BigInt(zxid) >= createdZxid", "true"],
    scenario: "a power-off before the claim",
  },
  "each claim has a watchdog": {
    file: "../master/claims/open.ts",
    replace: ["watchdog !== undefined", "true"],
    scenario: "a dead device needs an operator",
  },
  "a listed disk needs no claim": {
    file: "../master/leader_command.ts",
    replace: ["this.units?.hasResources", "false"],
    scenario: "the wait for a noted disk",
  },
  "a hook needs no claim": {
    file: "../master/leader_command.ts",
    replace: ["this.settings.cleanup?.argv !== undefined", "false"],
    scenario: "a stopped master holds the successor back",
  },
  "the answer of a failed cleanup holds nobody back": {
    file: "../supervisor/fencing/rule.ts",
    replace: ['contact === "anything" || contact === "no-disk"', "false"],
    scenario: "a cleanup that fails in an outage of ZooKeeper",
  },
  "only a leader remembers the answer of a failed cleanup": {
    file: "../master/claims/settlement.ts",
    replace: ["isBrief && isHolding(contact)", "false"],
    scenario: "an unfit successor passes the wait on",
  },
  "any silence ends the wait for a cleanup": {
    file: "../supervisor/fencing/rule.ts",
    replace: ['contact === "silent" && !facts.hasReacted', 'contact === "silent"'],
    scenario: "a short silence does not end the wait",
  },
  "the holder is not asked after its lease": {
    file: "../master/claims/claims.ts",
    replace: ["|| mustAskLater) continue;", "|| mustAskLater);"],
    scenario: "a failure after an early expiry",
  },
  "a stale replica is no defect": {
    file: "../master/policy/reports.ts",
    replace: ["replica?.defect", "undefined"],
    scenario: "an unusable replica",
  },
  "a failed fencing is no defect": {
    file: "../master/policy/reports.ts",
    replace: ["claims?.defect", "undefined"],
    scenario: "cannot reach the device",
  },
  "a leader that cannot start may fence": {
    file: "../master/policy/reports.ts",
    replace: ["claims?.awaited !== undefined", "false"],
    scenario: "leaves the fencing to another",
  },
  "a heartbeat from before an outage is a sign of life": {
    file: "sightings.ts",
    replace: ["?? period.firstZxid", "?? 0n"],
    scenario: "the reboot of a switch",
  },
  "an outage needs more than a session timeout": {
    file: "sightings.ts",
    replace: ["<= period.sessionTimeoutMs", "<= period.sessionTimeoutMs + 4000"],
    scenario: "the reboot of a switch",
  },
  "a standby does not outlast a stopping leader": {
    file: "../coordination/zookeeper.ts",
    replace: ["await this.stoppingLeader?.outlast()", "{}"],
    scenario: "a reboot of all hosts",
  },
  "the fallback does not wait for a late reset": {
    file: "../supervisor/fencing/rule.ts",
    replace: ['awaitedReset(facts) ?? settled("watchdog")', 'settled("watchdog")'],
    scenario: "the fallback waits for the reset",
  },
  "a successor without an agent does not wait for a late reset": {
    file: "../supervisor/fencing/rule.ts",
    replace: ["return awaitedReset(facts) ?? awaitedCleanup", "return awaitedCleanup"],
    scenario: "without an agent waits for the reset",
  },
  "a successor that writes no claims reads none": {
    file: "../master/claims/claims.ts",
    replace: ["await this.#passClaims(turn, signal);", "await this.#leases?.run(signal);"],
    scenario: "a successor that needs no claim waits",
  },
  "a late reset is not fed once more by a daemon that dies": {
    file: "../supervisor/watchdog/timing.ts",
    replace: ["Math.ceil(resetWithinMs(timeoutMs) *", "Math.ceil(timeoutMs *"],
    scenario: "the fallback waits for the reset",
  },
  "the wait for a late reset begins before the end of the lease": {
    file: "../master/claims/claims.ts",
    replace: ["this.#leases?.endsAt ?? monotonicNow()", "monotonicNow()"],
    scenario: "after an early expiry, the wait for the reset",
  },
  "a silent master has left the former election": {
    file: "../master/memory/rule.ts",
    replace: ["awaited.length === 0 || hasSponsor", "true || hasSponsor"],
    scenario: "silence is no proof that the former",
  },
  "a master that waits for another election has arrived": {
    file: "../master/memory/rule.ts",
    replace: [
      "namespace === facts.namespace && standing?.sees === facts.identity.id &&",
      "standing &&",
    ],
    scenario: "two wrong files that differ",
  },
  "the former election stays open": {
    file: "../master/memory/cluster_memory.ts",
    replace: ["former.isOpen && await", "false && await"],
    scenario: "returns with the old file",
  },
  "a master trusts its own record against later ones": {
    file: "../master/memory/rule.ts",
    replace: ["former.includes(own.id) &&", "false &&"],
    scenario: "returns with the old file",
  },
  "the queue of the former election does not matter": {
    file: "../master/memory/rule.ts",
    replace: ["...facts.formerCandidates]", "]"],
    scenario: "a candidate that conf/masters lacks",
  },
  "a new master has no rivals": {
    file: "../master/memory/rule.ts",
    replace: ["if (memory === undefined) return true;", "if (memory === undefined) return false;"],
    scenario: "a new host with a wrong file",
  },
  "a missing state is that of a new cluster": {
    file: "../master/memory/rule.ts",
    replace: ["return state === undefined ||", "return state !== undefined &&"],
    scenario: "no program starts without its state",
  },
  "any state is that of the cluster": {
    file: "../master/memory/rule.ts",
    replace: ["id !== known.electionId;", "false;"],
    scenario: "a new state of a new master",
  },
  "an acceptance counts for ever": {
    file: "../master/memory/rule.ts",
    replace: [" && !acceptances.includes(acceptance)", ""],
    scenario: "an acceptance counts only once",
  },
  "a new master forgets what it was told": {
    file: "../master/memory/cluster_memory.ts",
    replace: ["if (memory) this.#keep(memory);", ""],
    scenario: "a replaced host learns of the state",
  },
  "mounts are not compared with the replica": {
    file: "../master/leader_command.ts",
    replace: ["replica?.requireMounts.bind(replica)", "undefined"],
    scenario: "beside the replica",
  },
};

export const VIOLATION =
  /(two commands are active|a program runs on older data|a healthy command is stopped|took over during a pause|leads in maintenance|although it is stopped|leadership flaps|the disk is not safe|started without a proof|a needless power-off|files are lost|no working leader|clients are not served|moves do not become rare|a leader is unpublished|two hosts have an address|restart delays are ignored|An invariant is violated).*/;

/** Runs Deno in this directory with an import map that replaces one module; returns its output. */
export async function runWeakened(
  { file, replace: [code, weaker] }: Weakening,
  [command, ...rest]: readonly [string, ...string[]],
): Promise<string> {
  const original = new URL(`../../src/election/${file}`, import.meta.url);
  const source = await Deno.readTextFile(original);
  assert.equal(source.split(code).length, 2, `${file} must contain "${code}" once`);
  const directory = await Deno.makeTempDir();
  try {
    const [copy, map] = [`${directory}/weakened.ts`, `${directory}/imports.json`];
    const text = source.replace(code, weaker).replace(
      /(?<=from ")\.[^"]+/g,
      (path) => new URL(path, original).href,
    );
    const imports = {
      // Unlike deno.json, an import map needs an entry of its own for the files inside a package.
      ...Object.fromEntries(
        Object.entries(config.imports).flatMap(([name, to]) =>
          to.startsWith("npm:")
            ? [[name, to], [`${name}/`, `${to.replace(":", ":/")}/`]]
            : [[name, import.meta.resolve(name)]]
        ),
      ),
      [original.href]: pathToFileURL(copy),
    };
    await Deno.writeTextFile(copy, text);
    await Deno.writeTextFile(map, JSON.stringify({ imports }));
    const args = [
      command,
      "--no-check",
      "--no-config",
      "--no-lock",
      "--allow-all",
      "--import-map",
      map,
      ...rest,
    ];
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args,
      cwd: import.meta.dirname,
    }).output();
    return new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

if (import.meta.main) {
  const only = new RegExp(Deno.env.get("RULES") ?? "");
  for (const [name, weakening] of Object.entries(WEAKENED_RULES)) {
    if (!only.test(name)) continue;
    const output = await runWeakened(weakening, ["run", "run.ts", ...Deno.args]);
    console.log(`${name}: ${output.trim().replace(/replay it.*--/, "")}`);
  }
}
