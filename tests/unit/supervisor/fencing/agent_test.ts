import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { type FenceDevice, openDevice } from "../../../../src/supervisor/fencing/agent.ts";
import { maskSecrets } from "../../../../src/supervisor/fencing/device_file.ts";
import { withConfDir } from "../../../support/conf_dir.ts";

const { signal } = new AbortController();

async function open(
  confDir: string,
  content: string | Uint8Array,
  script = "",
): Promise<FenceDevice> {
  const agent = `${confDir}/agent`;
  await Deno.writeTextFile(agent, `#!/bin/sh\ncat >"$0.input"\n${script}`, { mode: 0o755 });
  await Deno.mkdir(`${confDir}/fence`, { recursive: true });
  await Deno.writeFile(`${confDir}/fence/one`, Buffer.from(content), { mode: 0o600 });
  await Deno.writeTextFile(`${confDir}/fence/two`, "ip=two\nplug=2", { mode: 0o600 });
  return await openDevice("One", { agent, confDir, hosts: ["One", "two", "three"] });
}

Deno.test("an agent gets plain options from a file as Windows saves it", () =>
  withConfDir({}, async (confDir) => {
    const text =
      "\ufeff# rack 3\r\n IP = one # BMC\r\n\r\nPassword= a #b \r\nverbose=1\r\ntenantId=X";
    for (const encoding of ["utf8", "utf16le"] as const) {
      const device = await open(confDir, Buffer.from(text, encoding), "exit 2");
      assert.equal(await device.status(signal), "off");
      assert.equal(
        await Deno.readTextFile(`${confDir}/agent.input`),
        "action=status\nip=one\npassword=a #b\ntenantId=X\n",
      );
      await assert.rejects(device.switch("off", signal), /exit code is 2$/);
    }
  }));

Deno.test("openDevice() refuses unusable files without quoting them", () =>
  withConfDir({}, async (confDir) => {
    const cases = {
      "# nothing": /has no options/,
      "ip=\n": /line 1 has no value/,
      "ip=one\npassword: s3cret": /line 2 must have the form name=value, such as [^:]*$/,
      " Action = reboot": /sets action/,
      "option=off": /sets option/,
      "delay=5": /sets delay/,
      "version=1": /without switching/,
      "# one\nplug = 2\nip=two": /two has the same options/,
    };
    for (const [text, message] of Object.entries(cases)) {
      await assert.rejects(open(confDir, text), message);
    }
    await assert.rejects(openDevice("three", { agent: "true", confDir }), /no such file/);
  }));

Deno.test("an agent that needs `on` at the target gets no order", () =>
  withConfDir({}, async (confDir) => {
    const device = await open(confDir, "ip=one", `echo '<action name="on" on_target="1"/>'`);
    await assert.rejects(device.switch("off", signal), /only disconnects/);
    assert.equal(await Deno.readTextFile(`${confDir}/agent.input`), "action=metadata\n");
    await Deno.remove(`${confDir}/agent`);
    await assert.rejects(device.status(signal), /is missing .* install fence-agents/);
  }));

Deno.test("the failure of an agent shows only harmless options", () =>
  withConfDir({}, async (confDir) => {
    const text = "ip=10.0.0.1\nlanplus=1\npasword=s3cret\nusername=ann key=hidden";
    const device = await open(confDir, text, 'cat "$0.input"; exit 1');
    await assert.rejects(
      device.status(signal),
      /is 1; its output: action=status ip=10.0.0.1 lanplus=1 \[line 3] \[line 4]$/,
    );
  }));

Deno.test("maskSecrets() finds a secret that is cut, quoted or re-spaced", () => {
  const mask = (output: string, value: string): string =>
    maskSecrets(output, [{ name: "password", value, line: 7 }]);
  for (const shown of ["it's a s3cret", `'it'"'"'s  a\ts3cret'`, "it\\'s a s3…", "3cret"]) {
    assert.equal(mask(`-P ${shown} fails`, "it's  a s3cret"), "-P [line 7] fails");
  }
  assert.equal(mask("unable with 'ab'", "ab"), "unable with [line 7]");
});
