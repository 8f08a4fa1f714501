import assert from "node:assert/strict";
import { parseScriptCall } from "../../../../src/hosts/daemons/script_call.ts";
import { readTimeouts } from "../../../../src/hosts/daemons/settings.ts";

for (
  const [line, name, args] of [
    ["jobmanager.sh start ::1 8081 -z a", "__1-8081", "--host ::1 --webui-port 8081 -z a"],
    ["jobmanager.sh start host1 -z a", "5", "--host host1 -z a"],
    ["taskmanager.sh start -z a", "5", "-z a"],
    ["zookeeper.sh start 2", "2", "--peer-id 2"],
    ["zookeeper.sh stop", undefined, ""],
    ["masterd-daemon.sh stop taskexecutor ../a", ".._a", ""],
  ] as const
) {
  Deno.test(`parseScriptCall() finds instance and options in ${line}`, () => {
    const call = parseScriptCall(line.split(" "), { MASTERD_DAEMON_INSTANCE: "5" });
    assert.ok(typeof call === "object");
    assert.deepEqual([call.name, call.args.join(" ")], [name, args]);
  });
}

Deno.test("readTimeouts() accepts 0 and rejects units", () => {
  assert.equal(readTimeouts({ MASTERD_STOP_TIMEOUT: "0" }).stopMs, 0);
  assert.throws(
    () => readTimeouts({ MASTERD_STOP_TIMEOUT: "5s" }),
    /=5s is not a number of seconds/,
  );
});
