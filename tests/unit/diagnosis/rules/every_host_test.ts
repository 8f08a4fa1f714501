/** A finding names every host that it applies to, and hides no finding about another host. */
import assert from "node:assert/strict";
import type { MasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import { diagnose } from "../../../../src/diagnosis/rules/diagnosis.ts";
import type { ClusterSnapshot } from "../../../../src/diagnosis/snapshot.ts";
import {
  candidate,
  cluster,
  election,
  LEADER,
  master,
  PAUSE,
  reports,
  silent,
  vacant,
} from "../../../support/examples/snapshots.ts";

const HOSTS = ["h1", "h2", "h3", "h4", "h5", "h6"];
const GONE = { isRegistered: false };

type Defect = (host: string) => Partial<MasterStatus>;

const files =
  (kind: "originals" | "unrestorable" | "unlisted" | "permissions"): Defect => (host) => (
    { stateAccess: { kind: "readable", isNeeded: true, files: { kind, problem: `why-${host}` } } }
  );
const barred = (code: "first-files" | "files-differ"): Defect => (host) => (
  { fitness: { kind: "barred", code, reason: `why-${host}` } }
);
const disk =
  (resource: "zookeeper-directory" | "run-directory" | "log-directory"): Defect => (host) => ({
    hostProblems: [{ resource, name: `/why-${host}`, condition: "full", detail: "" }],
    ...resource === "run-directory" && { cannotLead: "its disk is full" },
  });

const WITH_LEADER: Record<string, Defect> = {
  "files-originals": files("originals"),
  "files-unrestorable": files("unrestorable"),
  "files-unlisted": files("unlisted"),
  "files-permissions": files("permissions"),
  "state-unreadable": (host) => (
    { stateAccess: { kind: "unreadable", isNeeded: true, problem: `why-${host}` } }
  ),
  "election-changed": (host) => (
    { electionChange: { from: "/old", to: `/why-${host}`, rivals: [], awaited: [] } }
  ),
  "cannot-lead": (host) => ({ cannotLead: `${"long ".repeat(50)}why-${host}` }),
  "virtual-ip-unusable": (host) => ({ virtualIpProblem: `why-${host}` }),
  "zookeeper-disk": disk("zookeeper-directory"),
  "run-directory": disk("run-directory"),
  "host-trouble": disk("log-directory"),
};
const WITHOUT_LEADER: Record<string, Defect> = {
  "first-files": barred("first-files"),
  "files-differ": barred("files-differ"),
  "newer-files": (host) => ({ fitness: { kind: "barred", awaits: `${host}:8081 why-${host}` } }),
  "failsafe-unconfirmed": () => (
    { unconfirmedLeader: { leader: HOSTS.map((host) => `why-${host}`).join(), members: [] } }
  ),
};

function standbysWith(defect: Defect): ClusterSnapshot["masters"] {
  return HOSTS.map((host) => master(`${host}:8081`, reports({ status: defect(host) })));
}

function namesOf(more: Partial<ClusterSnapshot>): string[] {
  return diagnose(cluster(more)).map(({ name }) => name);
}

Deno.test("diagnose() names each of six hosts with its own reason", () => {
  for (const [name, defect] of Object.entries({ ...WITH_LEADER, ...WITHOUT_LEADER })) {
    const snapshot = name in WITH_LEADER
      ? cluster({ masters: [LEADER, ...standbysWith(defect)] })
      : cluster({ masters: standbysWith(defect), election: vacant() });
    const { sentence, advice } = diagnose(snapshot).find((finding) => finding.name === name)!;
    for (const host of HOSTS) {
      assert.ok(sentence.includes(`${host}:8081`) && sentence.includes(`why-${host}`), sentence);
      if (advice!.includes("h1")) assert.ok(advice!.includes(host), advice!);
    }
  }
});

Deno.test("diagnose() advises a command for each removed host and each persistent node", () => {
  const [removed, zombies] = diagnose(cluster({
    election: election({
      removals: ["x", "y"].map((name) => ({ ...PAUSE, name })),
      registrations: ["x:1", "y:1"].map((participant) => (
        { participant, session: "0x9", version: "1.0.0", pid: null, startedAt: null }
      )),
      queue: [
        ...election().queue!,
        ...["p", "q"].map((name) => candidate(name, { session: undefined })),
      ],
    }),
  })).toSorted((one, other) => one.name < other.name ? -1 : 1);
  assert.match(removed!.advice!, /`masterd remove-host x` and `masterd remove-host y`/);
  assert.match(zombies!.advice!, /znode delete \S+\/p; masterd znode delete \S+\/q$/);
});

Deno.test("diagnose() does not let the finding about one host explain that about another", () => {
  const stranger = master("b:8081", { kind: "foreign", fact: "HTTP 404" }, GONE);
  assert.deepEqual(namesOf({ masters: [LEADER, stranger] }), ["web-ui-port-taken"]);
  assert.deepEqual(
    namesOf({ masters: [LEADER, stranger, master("c:8081", silent(), GONE)] }),
    ["web-ui-port-taken", "masters-missing"],
  );

  const unfinished = master("b:8081", reports({ command: { kind: "idle", unfinished: "busy" } }));
  const failed = master("c:8081", reports({ command: { kind: "cooling-down", reason: "x" } }));
  assert.deepEqual(
    namesOf({ masters: [LEADER, unfinished, failed] }),
    ["command-not-stopped", "cooling-down"],
  );

  const awaitedClaim = { master: "a:8081", for: "cleanup" } as const;
  const claims = ["a:8081", "c:8081"].map((participant) => ({ participant, unreleased: "busy" }));
  assert.deepEqual(
    namesOf({
      election: vacant({ claims }),
      masters: [master("b:8081", reports({ status: { awaitedClaim } }))],
    }),
    ["cleanup-pending", "cleanup-unfinished"],
  );

  const devices = ["a", "c"].map((host) => ({ host, problem: "no route" }));
  const status = {
    awaitedClaim: { master: "a:8081", for: "agent", problem: "no route" } as const,
    fencing: { agent: "fence_x", hasClaim: false, devices },
  };
  assert.deepEqual(
    namesOf({ election: vacant(), masters: [master("b:8081", reports({ status }))] }),
    ["fence-failed", "fence-device-unusable"],
  );

  const unlisted = { isListed: false };
  assert.deepEqual(
    namesOf({
      masters: [
        { ...LEADER, ...unlisted },
        master("b:8081"),
        master("c:8081", reports(), unlisted),
      ],
    }),
    ["merged-clusters", "unlisted-masters"],
  );
});
