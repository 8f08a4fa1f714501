import assert from "node:assert/strict";
import type { ClusterSnapshot } from "../../../../src/diagnosis/snapshot.ts";
import { findNeed, findUnprepared } from "../../../../src/hosts/deploy/fence_files.ts";
import {
  cluster,
  election,
  leading,
  master,
  PAUSE,
  reports,
  silent,
} from "../../../support/examples/snapshots.ts";

const status = { fencing: { agent: "/opt/masterd/bin/fence_own", hasClaim: true, devices: [] } };
const FENCED = [leading("a:8081", { status }), master("b:8081", reports({ status }))];
const REMAINING = { A: "ip=a\npassword_script='/opt/masterd/bin/ask --bmc'\n#identity_file=old\n" };

function needOf(path: string, more: Partial<ClusterSnapshot> = {}): string | undefined {
  const loss = { dropped: [path], remaining: new Map(Object.entries(REMAINING)) };
  const snapshot = cluster({ masters: FENCED, ...more });
  return findNeed([loss], { snapshot, homeDir: "/opt/masterd" })?.advice;
}

Deno.test("running masters need the file of each other master, the files that it names, and the agent", () => {
  for (const path of ["conf/fence/b", "bin/ask", "bin/fence_own"]) assert.ok(needOf(path), path);
  for (const path of ["conf/fence/a", "conf/fence/c", "conf/fence/old", "conf/app.ini"]) {
    assert.equal(needOf(path), undefined, path);
  }
});

Deno.test("a master that does not answer may need the files while it has a session", () => {
  const masters = (isRegistered: boolean) => [
    master("a:8081", silent(), { isRegistered }),
    master("b:8081"),
  ];
  assert.ok(needOf("conf/fence/b", { masters: masters(true) }));
  assert.equal(needOf("conf/fence/b", { masters: masters(false) }), undefined);
});

Deno.test("the file of a former master is needed while it runs or has a claim", () => {
  const masters = [...FENCED, master("c:8081", reports({ status }), { isListed: false })];
  assert.match(needOf("conf/fence/c", { masters })!, /remove-host/);
  const removing = election({ removals: [{ name: "c", ...PAUSE }] });
  assert.equal(needOf("conf/fence/c", { masters, election: removing }), undefined);
  const claimed = election({ claims: [{ participant: "c:8081" }] });
  assert.match(needOf("conf/fence/c", { election: claimed })!, /fence confirm c --force/);
});

Deno.test("a late reset needs the agent and 0.9.0 on each master that has a session", () => {
  const masters = [
    master("a:8081", reports({ status, version: "0.9.0" })),
    master("b:8081", reports({ version: "0.9.0" })),
    master("c:8081", reports({ status, version: "0.8.0" })),
    master("d:8081", silent(), { isRegistered: true }),
    master("e:8081", silent(), { isRegistered: false }),
  ];
  assert.deepEqual(findUnprepared(cluster({ masters })), ["b:8081", "c:8081", "d:8081"]);
});
