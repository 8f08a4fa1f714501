import assert from "node:assert/strict";
import { untilHeartbeats } from "../../support/prometheus_text.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { quickCluster } from "./quick_cluster.ts";

Deno.test("masterd events --follow continues with the next leader, and history shows the cause", async () => {
  await using cluster = await quickCluster();
  const [first, second] = cluster.names;
  const session = `${cluster.home.homeDir}/session`;
  const leader = cluster.home.startBy(["env", `MASTERD_SESSION_FILE=${session}`], ...[
    "jobmanager",
    "--host",
    "localhost",
    "--webui-port",
    `${cluster.ports[0]}`,
  ]);
  await leader.waitForLine(PUBLISHED);
  const standby = cluster.master(cluster.ports[1]);
  const follower = cluster.home.start("events", "--follow");
  const documents = cluster.home.start("events", "-f", "--json", second);
  await follower.waitForLine((line) => line.endsWith(`following ${first}`));
  await follower.waitForLine(/ role {8}leads /);
  await documents.waitForLine(`"message":"${first} leads"`);

  await untilHeartbeats(cluster.ports[0], cluster.ports[1]);
  await leader.kill();
  assert.equal((await cluster.home.run("release", "--session-file", session)).code, 0);
  await standby.waitForLine(PUBLISHED);
  await follower.waitForLine((line) => line.endsWith(`following ${second}`));
  await follower.waitForLine(`  ${second} leads  `);
  const own = await documents.waitForLine(`"message":"${second} leads"`);
  const { kind, leader: name, id } = JSON.parse(own.text);
  assert.deepEqual([kind, name], ["leader", second]);
  assert.match(id, /^[0-9a-f]{8}\.\d+$/);
  follower.signal("SIGINT");
  assert.equal((await follower.ends()).code, 130);
  documents.signal("SIGTERM");
  assert.equal((await documents.ends()).code, 143);

  // Everything it printed is in the journal of that master.
  const listed = await cluster.home.run("events", "--json");
  assert.equal(listed.code, 0);
  const lines = documents.lines.filter(({ from }) => from === "stdout").map(({ text }) => text);
  assert.deepEqual(lines.filter((line) => !listed.text.includes(line)), []);
  const dead = await cluster.home.run("events", first);
  assert.equal(dead.code, 69);
  assert.match(dead.text, /^masterd: The journal of localhost:\d+ cannot be read: /);

  const { code, text } = await cluster.home.run("history");
  assert.equal(code, 0);
  const rows = text.split("\n");
  assert.match(rows[0]!, /^LED BY +EPOCH +FROM +UNTIL +GAP BEFORE +CAUSE$/);
  assert.match(rows[1]!, new RegExp(`^${second} .* - +[0-9]+ ms +crashed$`));
  assert.match(rows[2]!, new RegExp(`^${first} .* - +first$`));
});

Deno.test("masterd history and events report an empty history, a missing leader and invalid arguments", async () => {
  await using cluster = await quickCluster();
  const { run } = { run: (...args: string[]) => cluster.home.run(...args) };
  assert.deepEqual(await run("history"), {
    code: 0,
    text: "masterd: there has been no leader yet",
  });
  assert.deepEqual(await run("history", "--json"), { code: 0, text: "[]" });
  assert.equal((await run("events")).code, 1);
  assert.equal((await run("events", "localhost:port")).code, 64);
  const alone = ["-Dhigh-availability=NONE"];
  assert.equal((await run("history", ...alone)).code, 78);
});
