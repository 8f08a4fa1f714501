import assert from "node:assert/strict";
import { sudoRemedy } from "../../../src/base/text/sudo_remedy.ts";
import { unitScript } from "../../../src/hosts/units/daemon_units.ts";
import { toolOutput } from "../../../src/os/run_tool.ts";
import { readUnitFacts } from "../../../src/supervisor/units/checks/facts.ts";
import { hostRefusal } from "../../../src/supervisor/units/checks/refusals.ts";
import { testTimeout } from "../../support/test_timeout.ts";

const NO_TTY = "sudo: sorry, you must have a tty to run sudo";
const REMEDY = `log in as root, or turn off requiretty for this user in sudoers (${NO_TTY})`;
/** An ordinary user on a host with systemd and requiretty. */
const STAND_INS =
  `sudo() { echo '${NO_TTY}' >&2; return 1; }; id() { echo 1000; }; systemctl() { :; }\n`;

function runAsUser(script: string, args: readonly string[] = []): Promise<string> {
  const text = STAND_INS +
    script.replace("[ -d /run/systemd/system ]", "true").replaceAll("EUID", "1000");
  return toolOutput(["bash", "-c", text, ...args], { timeoutMs: 60_000 });
}

Deno.test("sudoRemedy() quotes the error, and fits it", () => {
  assert.equal(sudoRemedy(), "log in as root, or allow sudo without a password");
  assert.equal(
    sudoRemedy("sudo: a password is required\n", "sudo systemctl"),
    "log in as root, or allow sudo systemctl without a password (sudo: a password is required)",
  );
});

Deno.test("the refusal of program units has the error of sudo", async () => {
  const facts = await readUnitFacts([], {
    confDir: "/nonexistent",
    run: ([, , script, ...args]) => runAsUser(script!, args),
    signal: testTimeout(),
  });
  const host = { ...facts.host, CanKill: "yes" };
  assert.equal(hostRefusal({ ...facts, host }), `program units need root; ${REMEDY}`);
});

Deno.test("the test of the right to control a daemon unit prints the error of sudo", async () => {
  const script = `( ${unitScript("may_control", ["stop", "a.service"])} ) || echo " (denied)"`;
  assert.equal((await runAsUser(script)).trim(), `${NO_TTY} (denied)`);
});
