/** The runner of docs/ocf.md with a scripted agent. tests/systemd/unit_cases/cases/ocf*.sh have systemd and real agents. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { Gates } from "../../src/supervisor/units/gate.ts";
import { announceStops } from "../../src/supervisor/units/ocf/stop_times.ts";
import { HostUnits } from "../../src/supervisor/units/host_units.ts";
import { LINUX } from "../../src/supervisor/units/system.ts";
import { until } from "../support/until.ts";
import { gateFiles, RUN_DIRECTORY } from "../../src/supervisor/units/drop_in.ts";

const WRAPPER = new URL("../../examples/ocf/ocf-run.sh", import.meta.url).pathname;
const AGENT_LINE = "agent=ocf:test:Script\n";
/** Notes each call, and runs the parameter that is named like the action. A monitor without an interval is a probe. */
const AGENT = `#!/bin/sh
action=$1
[ "$1 $OCF_RESKEY_CRM_meta_interval" != "monitor 0" ] || action=probe
echo "$action $OCF_RESOURCE_INSTANCE" >>"$OCF_ROOT/calls"
cd "$OCF_ROOT" && eval "$(printenv "OCF_RESKEY_$action")"
`;

class Host implements Disposable {
  readonly root = Deno.makeTempDirSync();

  constructor() {
    for (const path of ["resource.d/test", "conf/ocf"]) {
      Deno.mkdirSync(`${this.root}/${path}`, { recursive: true });
    }
    Deno.writeTextFileSync(`${this.root}/resource.d/test/Script`, AGENT, { mode: 0o755 });
  }

  define(name: string, lines = "", first = AGENT_LINE): void {
    Deno.writeTextFileSync(`${this.root}/conf/ocf/${name}`, first + lines, { mode: 0o644 });
  }

  command(argv: string[], env: Record<string, string> = {}): Deno.Command {
    const { root } = this;
    return new Deno.Command(argv[0]!, {
      args: argv.slice(1),
      env: { OCF_ROOT: root, OCF_RUN_PREFIX: root, MASTERD_CONF_DIR: `${root}/conf`, ...env },
    });
  }

  /** Runs a script in a network of its own, with the link `lan`. `$0` is the runner. */
  inNetwork(script: string): string {
    const prepare =
      "PATH=$PATH:/usr/sbin:/sbin; ip link set lo up; ip link add lan up type veth peer name other; " +
      "ip link set other up; ip address add 10.9.0.1/24 dev lan";
    const { success, stdout, stderr } = this.command(
      ["unshare", "--map-root-user", "--net", "bash", "-ec", `${prepare}; ${script}`, WRAPPER],
    ).outputSync();
    assert.ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout);
  }

  /** Does for these resources what a leader does before their start, and returns what its cleanup does first. */
  lead(...names: string[]): (timeoutMs: number) => void {
    const units = new HostUnits(names.map((name) => `ocf@${name}.service`), {
      ...LINUX,
      runDirectory: this.root + RUN_DIRECTORY,
    });
    units.gates.prepare();
    units.listed.forEach((unit) => units.gates.open(unit, {}));
    return (timeoutMs) => {
      announceStops(units, { timeoutMs, hasLaterStep: false });
      units.gates.remove();
    };
  }

  run(words: string, env: Record<string, string> = {}): { result: number | string; text: string } {
    const { code, signal, stdout, stderr } = this.command([WRAPPER, ...words.split(" ")], env)
      .outputSync();
    const decoder = new TextDecoder();
    return { result: signal ?? code, text: decoder.decode(stdout) + decoder.decode(stderr) };
  }

  /** Those since the last question. */
  calls(): string[] {
    const path = `${this.root}/calls`;
    const text = existsSync(path) ? this.read("calls") : "";
    Deno.writeTextFileSync(path, "");
    return text.split("\n").filter(Boolean);
  }

  read(path: string): string {
    return Deno.readTextFileSync(`${this.root}/${path}`);
  }

  mark(name: string): string {
    return `${this.root}/var/lib/ocf-run/${name}`;
  }

  isReported(name: string): boolean {
    return new Gates([], { runDirectory: this.root + RUN_DIRECTORY })
      .has(`ocf@${name}.service`, "unprobed");
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.root, { recursive: true });
  }
}

Deno.test("ocf-run passes values as text, however the file was saved", () => {
  using host = new Host();
  const lines = [
    "# a comment",
    "",
    "  a = $(touch x) `id` $HOME \\n # = ü ",
    'b=" two words "',
    "c='it''s'",
    "d=",
    "start=printenv OCF_RESKEY_a OCF_RESKEY_b OCF_RESKEY_c OCF_RESKEY_d OCF_RESKEY_CRM_meta_timeout >values",
    "action-timeout=90s",
  ];
  host.define("one", lines.join("\r\n"), "\ufeffagent=test/Script\r\n");
  assert.deepEqual(host.run("start one"), { result: 0, text: "" });
  assert.equal(
    host.read("values"),
    "$(touch x) `id` $HOME \\n # = ü\n two words \nit''s\n\n90000\n",
  );
  assert.equal(Deno.statSync(host.mark("one")).mode! & 0o777, 0o600);
});

Deno.test("ocf-run names the mistake in a file, but never its text", () => {
  using host = new Host();
  const mistakes = [
    [`${AGENT_LINE}sesame`, /line 2 of \S+ must be UTF-8 text of the form name=value/],
    [`${AGENT_LINE}password=sesame\npassword=sesame`, /line 3 of \S+ repeats a name/],
    [`${AGENT_LINE}action-timeout=2min`, /number of seconds/],
    [`${AGENT_LINE}boot-probe=off`, /yes or no/],
    [`${AGENT_LINE}boot_probe=no`, /line 2 of \S+ must have the name boot-probe/],
    [`${AGENT_LINE}ACTION_TIMEOUT=5`, /line 2 of \S+ must have the name action-timeout/],
    ["password=sesame", /needs a line such as agent=/],
    ["agent=ocf:test:Other", /test\/Other is not installed/],
  ] as const;
  for (const [lines, message] of mistakes) {
    host.define("one", lines, "");
    const { result, text } = host.run("start one");
    assert.equal(result, 1);
    assert.match(text, message);
    assert.doesNotMatch(text, /sesame/);
  }
  host.define("one");
  Deno.chmodSync(`${host.root}/conf/ocf/one`, 0o666);
  assert.match(host.run("start one").text, /every user may change/);
  assert.match(host.run("start other").text, /cannot read \S+conf\/ocf\/other/);
  assert.equal(host.run("monitor").result, 64);
  assert.deepEqual([host.calls(), existsSync(host.mark("one"))], [[], false]);
});

Deno.test("ocf-run monitors and stops a resource with the parameters of its start", () => {
  using host = new Host();
  host.define("one");
  host.define("two", "monitor=echo sesame; exit 7");
  assert.match(host.run("monitor one").text, /one: it is not started/);
  host.run("start one");
  host.run("start two");
  host.define("one", "monitor=exit 1\nstop=exit 1");
  assert.deepEqual(host.run("monitor one two"), {
    result: 1,
    text: "two: monitor has returned 7 (not running)\n",
  });
  assert.equal(host.run("stop one").result, 0);
  assert.equal(existsSync(host.mark("one")), false);
});

Deno.test("ocf-run undoes a failed start, and dies of a signal if work may be left", () => {
  const cases = [
    ["start=exit 1", 1],
    ["start=exit 6\nstop=exit 6\nprobe=exit 6", 1],
    ["start=exit 1\nstop=exit 1", "SIGKILL"],
    ["start=exit 5\nstop=exit 5\nprobe=exit 0", "SIGKILL"],
  ] as const;
  for (const [lines, result] of cases) {
    using host = new Host();
    host.define("one", lines);
    assert.equal(host.run("start one").result, result, lines);
    assert.deepEqual(host.calls().slice(0, 2), ["start one", "stop one"]);
    assert.equal(existsSync(host.mark("one")), result === "SIGKILL");
  }
});

Deno.test("ocf-run ends a late start, and tries to undo it", () => {
  using host = new Host();
  host.define("one", "action-timeout=1\nstart=sleep 600");
  const { result, text } = host.run("start one");
  // On a busy machine, the stop can be late, too.
  assert.match(text, /^one: start has returned 137 \(killed, or out of time\)\n(one: stop .*\n)?$/);
  assert.equal(result, existsSync(host.mark("one")) ? "SIGKILL" : 1);
});

Deno.test("ocf-run undoes a start that succeeds after systemd has ended it", async () => {
  for (const [stop, result] of [["exit 0", 1], ["exit 1", "SIGKILL"]] as const) {
    using host = new Host();
    host.define("one", `start=touch began; until [ -e ended ]; do sleep 0.1; done\nstop=${stop}`);
    const child = host.command([WRAPPER, "start", "one"]).spawn();
    await until(() => existsSync(`${host.root}/began`), Boolean);
    child.kill("SIGTERM");
    Deno.writeTextFileSync(`${host.root}/ended`, "");
    const { code, signal } = await child.status;
    assert.deepEqual([signal ?? code, host.calls()], [result, ["start one", "stop one"]]);
    assert.equal(existsSync(host.mark("one")), result === "SIGKILL");
  }
});

Deno.test("ocf-run stops a resource that systemd has ended without ExecStop=", () => {
  using host = new Host();
  host.define("one");
  host.run("start one");
  host.run("after_stop one", { SERVICE_RESULT: "success" });
  host.run("after_stop one", { SERVICE_RESULT: "success" });
  assert.deepEqual(host.calls(), ["start one", "stop one"]);
});

Deno.test("ocf-run keeps the mark after a failed stop, and stops after a start that was killed", () => {
  using host = new Host();
  host.define("one", "stop=test -e repaired");
  host.run("start one");
  assert.equal(host.run("stop one").result, 1);
  Deno.writeTextFileSync(`${host.root}/repaired`, "");
  host.run("after_stop one", { SERVICE_RESULT: "exit-code" });
  assert.ok(existsSync(host.mark("one")));
  host.run("after_stop one", { SERVICE_RESULT: "signal" });
  assert.equal(existsSync(host.mark("one")), false);
});

Deno.test("ocf-run stops what is left of other parameters before a start", () => {
  using host = new Host();
  host.define("one", "stop=touch old");
  host.run("start one");
  host.define("one", "start=test -e old");
  assert.equal(host.run("start one").result, 0);
  assert.deepEqual(host.calls(), ["start one", "probe one", "stop one", "start one"]);
});

Deno.test("The probe at boot stops only marked resources that run, in reverse order", () => {
  using host = new Host();
  const started = { a: "", z: "", m: "", gone: "probe=exit 7", shared: "boot-probe=no" };
  host.define("foreign");
  for (const [index, [name, lines]] of Object.entries(started).entries()) {
    host.define(name, lines);
    host.run(`start ${name}`);
    Deno.utimeSync(host.mark(name), index, index);
  }
  host.calls();
  assert.equal(host.run("probe").result, 0);
  const calls = host.calls();
  assert.deepEqual(calls.filter((call) => call.startsWith("stop")), ["stop m", "stop z", "stop a"]);
  assert.doesNotMatch(calls.join(), /shared|foreign/);
  for (const name of Object.keys(started)) {
    assert.deepEqual([existsSync(host.mark(name)), host.isReported(name)], [false, false]);
  }
});

Deno.test("A failed or late probe is reported, stops nothing, and prevents no start", () => {
  for (const [probe, limit] of [["exit 1", "600"], ["sleep 600", "1"]] as const) {
    using host = new Host();
    host.define("one", `probe=${probe}`);
    host.run("start one");
    assert.equal(host.run("probe", { OCF_RUN_PROBE_LIMIT_S: limit }).result, 1);
    assert.ok(host.isReported("one") && !host.calls().includes("stop one"));
    assert.equal(host.run("start one").result, 0);
    assert.equal(host.isReported("one"), false);
  }
});

Deno.test("ocf-run ends the report of a failed probe if an operator has deleted the mark", () => {
  using host = new Host();
  host.define("one", "probe=exit 5\nstop=exit 5");
  host.run("start one");
  host.run("probe");
  Deno.removeSync(host.mark("one"));
  assert.ok(host.isReported("one"));
  assert.equal(host.run("stop one", { MASTERD_CONF_DIR: "" }).result, 0);
  assert.equal(host.isReported("one"), false);
});

const IN_UNIT = { SERVICE_RESULT: "success" };
const NOTE_TIME = "stop=echo $OCF_RESKEY_CRM_meta_timeout >>told";

Deno.test("A stop is told what is left of a cleanup, and otherwise action-timeout", () => {
  const toldIn = (timeoutMs: number | undefined, env = IN_UNIT): number => {
    using host = new Host();
    host.define("last", `action-timeout=900\n${NOTE_TIME}`);
    const cleanUp = host.lead("first", "second", "last");
    host.run("start last");
    if (timeoutMs !== undefined) cleanUp(timeoutMs);
    assert.equal(host.run("stop last", env).result, 0);
    return Number(host.read("told"));
  };
  const told = toldIn(600_000);
  assert.ok(told > 500_000 && told <= 597_000, `${told}`);
  assert.equal(toldIn(3500), 2000);
  assert.equal(toldIn(2_000_000), 900_000);
  assert.equal(toldIn(undefined), 900_000);
  // An operator's stop.
  assert.equal(toldIn(3500, { SERVICE_RESULT: "" }), 900_000);
});

Deno.test("A stop that exceeds the time of the cleanup is not killed", () => {
  using host = new Host();
  host.define("one", "stop=sleep 2.5");
  host.run("start one");
  host.lead("one")(1);
  assert.deepEqual(host.run("stop one", IN_UNIT), { result: 0, text: "" });
});

Deno.test("A cleanup during an orderly stop repeats it with the time that is left", async () => {
  using host = new Host();
  const wait =
    "[ $OCF_RESKEY_CRM_meta_timeout != 2000 ] || touch forced; until [ -e forced ]; do sleep 0.1; done; echo >>ended";
  host.define("one", `action-timeout=900\n${NOTE_TIME}; ${wait}`);
  const cleanUp = host.lead("one");
  host.run("start one");
  const stop = host.command([WRAPPER, "stop", "one"], IN_UNIT).output();
  await until(() => existsSync(`${host.root}/told`), Boolean);
  cleanUp(1);
  assert.ok((await stop).success);
  assert.deepEqual([host.read("told"), host.read("ended")], ["900000\n2000\n", "\n\n"]);
});

/** Its stop succeeds, and does nothing. */
function defineAddress(host: Host, type: string, lines: string): void {
  Deno.copyFileSync(`${host.root}/resource.d/test/Script`, `${host.root}/resource.d/test/${type}`);
  host.define("one", lines, `agent=ocf:test:${type}\n`);
}

Deno.test("ocf-run removes the address that a stop has left, and no other", () => {
  const cases = [
    ["IPaddr2", "ip=10.9.0.9", "10.9.0.9/24", "lan", false],
    ["IPaddr", "ip=10.9.0.9\nnic=lan:0", "10.9.0.9/32", "lan", false],
    ["IPaddr2", "ip=10.9.0.9/24", "10.9.0.9/24", "lan", false],
    ["IPv6addr", "ipv6addr=FD00:0::09", "fd00::9/64", "lan", false],
    ["IPaddr2", "ip=10.9.0.9", "10.9.0.9/32", "lo", true],
    ["IPaddr2", "ip=10.9.0.9\nnic=lan", "10.9.0.9/32", "other", true],
    ["IPaddr2", "ip=any", "10.9.0.9/24", "lan", true],
    ["IPaddr2", "ip=10.9.0.999", "10.9.0.9/24", "lan", true],
    ["Route", "ip=10.9.0.9", "10.9.0.9/24", "lan", true],
  ] as const;
  for (const [type, lines, address, link, stays] of cases) {
    using host = new Host();
    defineAddress(host, type, lines);
    const left = host.inNetwork(
      `$0 start one; ip address add ${address} dev ${link}; ip link set other down; $0 stop one >&2; ip -o address`,
    );
    assert.deepEqual(
      [left.includes(` ${address} `), left.includes(" 10.9.0.1/24 ")],
      [stays, true],
      lines,
    );
  }
});

Deno.test("An address that cannot be removed fails the stop, and keeps its mark", () => {
  using host = new Host();
  defineAddress(host, "IPaddr2", "ip=10.9.0.9\nprobe=exit 7");
  const text = host.inNetwork(`$0 start one; ip address add 10.9.0.9/24 dev lan
    ! setpriv --bounding-set -net_admin $0 stop one 2>&1 || exit; test -e ${host.mark("one")}
    $0 probe >&2; ip -o address`);
  assert.match(text, /the address is still there/);
  assert.doesNotMatch(text, /10\.9\.0\.9/);
});

Deno.test("ocf-run looks for the gate where masterd puts it", () => {
  const { gate } = gateFiles("ocf@${name}.service", "${GATES}");
  assert.ok(Deno.readTextFileSync(WRAPPER).includes(gate));
});
