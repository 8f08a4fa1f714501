import assert from "node:assert/strict";
import { fenceTemplates } from "../../../src/hosts/init/fence_files.ts";
import { openDevice } from "../../../src/supervisor/fencing/agent.ts";
import { inspectAgent } from "../../../src/supervisor/fencing/agent_metadata.ts";
import { readDeviceFile, reviewDeviceFile } from "../../../src/supervisor/fencing/device_file.ts";
import { requirePrograms } from "../../support/programs.ts";
import { StandIns } from "./stand_ins.ts";

interface Form {
  agent: string;
  text: string;
  /** Without it, the file is refused, and the device gets no request. */
  understood?: string | RegExp;
  /** The refusal, or all warnings. */
  message?: RegExp;
}

requirePrograms(["fence_ipmilan", "fence_vmware_rest", "fence_apc_snmp"]);
const { signal } = new AbortController();
/** So that a busy machine causes no timeout. */
const isPatient = true;

const vcenter = (text: string, understood?: string, message?: RegExp): Form => (
  { agent: "fence_vmware_rest", text, understood, message }
);
const password = (line: string, understood: string, message?: RegExp): Form =>
  vcenter(`${line}\nusername=ann\nplug=web`, `ann:${understood}|web`, message);
const plug = (lines: string, understood?: string, message?: RegExp): Form =>
  vcenter(
    `${lines}\nusername=ann\npassword=s3cret`,
    understood && `ann:s3cret|${understood}`,
    message,
  );
const ipmi = (text: string, understood?: RegExp, message?: RegExp): Form => (
  { agent: "fence_ipmilan", text, understood, message }
);
const pdu = (text: string, understood?: RegExp, message?: RegExp): Form => (
  { agent: "fence_apc_snmp", text: `${text}\ncommunity=s3cret`, understood, message }
);

const FORMS: readonly Form[] = [
  vcenter("login=ann\r\npasswd=s3cret\r\nport=web\r", "ann:s3cret|web"),
  password("password=s3cret #1 x", "s3cret #1 x"),
  password('password="s3cret #1"', "s3cret #1"),
  password("passwd='s3cret #1'", "s3cret #1"),
  password("password=' s3cret ' # from the vault", " s3cret "),
  password(`password='"s3cret"'`, '"s3cret"'),
  password(`password="s3'cr"et"`, `s3'cr"et`),
  password("password='s3cret", "'s3cret"),
  password("password=s3cret\\", "s3cret\\"),
  password('password=""', ""),
  password("password='s3cret plug=1'", "s3cret plug=1"),
  password("password=s3cret plug=1", "s3cret plug=1", /^line 1 has several options/),
  password("password=s3cret \\", "s3cret \\", /^line 1 ends with a backslash/),
  password("password_script=echo 's3cret #1' # a comment", "s3cret #1"),
  password("passwd=old\npassword=s3cret", "s3cret", /^line 2 repeats the option of line 1/),
  plug('plug="web #2"', "web #2"),
  plug("plug='web #2' # the new one", "web #2"),
  plug("plug=web #2", "web", /^line 1 is read as plug=web, because # starts a comment/),
  plug("plug=101 # web", "101"),
  plug("plug=web\nport=web", "web", /^line 2 repeats the option of line 1/),
  plug(
    "plug=web\nport=db",
    undefined,
    /line 2 sets port, another name for plug, again after line 1/,
  ),
  plug("plug=web \\", undefined, /line 1 ends with a backslash/),
  plug("plug=web\nipport=1", undefined, /line 6 sets ipport again after line 2/),
  plug("plug=web\nmissing_as_off=0", "web"),
  plug("plug=web\nmissing_as_off=1", "web", /^line 2 sets missing_as_off, so .* counts as off/),
  plug("plug=web\nnotls=0", "web", /^line 2 can turn notls on/),
  plug("pcmk_host_map=one:web;two:db\nplug=web", "web", /^line 1 has no effect.* with plug=$/),
  plug("plug=web\npcmk_host_check=static-list", "web", /^line 2 has no effect.*Pacemaker/),
  plug("plug=web\nfilter=x # old", "web", /^line 2 has a # that counts as part of the value/),
  ipmi("ip=bmc # rack 3\nlanplus=yes # 2.0\ncipher='3'", /^-I\|lanplus\|-H\|bmc\|.*-C\|3\|/),
  // With the default of 2, ipmitool fails if a controller takes 3 s for each packet.
  ipmi("ip=bmc", /\|-N\|5\|/),
  ipmi("ip=bmc\nipmitool_timeout=1", /\|-N\|1\|/),
  ipmi("ip=bmc\nlanplus=0", /^-I\|lan\|/),
  ipmi("ip=bmc\nlanplus=y", /^-I\|lan\|/, /^line 2 is ignored .* must be 1 or 0$/),
  ipmi("ip=bmc\nlanplus=1,power_wait=4", /^-I\|lan\|/, /^line 2 has several options/),
  ipmi("ip=bmc\nuser=ann", /^(?!.*ann)/, /^line 2 has an unknown name.*did you mean username\?$/),
  ipmi("ip=bmc\ns3cret=x", /-H\|bmc/, /^line 2 has an unknown name.*man fence_ipmilan/),
  ipmi("ip=bmc username=ann password=s3cret", undefined, /line 1 has several options/),
  ipmi("IP=bmc USER=ann", undefined, /line 1 has several options/),
  ipmi('ip="bmc" password="s3cret"', undefined, /line 1 has several options/),
  ipmi("ip=bmc\nipaddr=other", undefined, /line 2 sets ipaddr, another name for ip, again/),
  ipmi("ip=bmc\nport_as_ip=1\nplug=other", undefined, /line 3 sets plug, another name for ip/),
  pdu("ip=pdu1\nplug=3", /-c\|s3cret\|pdu1:161\|[\d.]+\.3$/),
  pdu("ip=pdu1\nplug=1\n\nip=pdu2\nplug=1", undefined, /line 4 sets ip again after line 1/),
  pdu(
    "ip=pdu1\nplug=1,3",
    undefined,
    /line 2 lists several plugs, but fence_apc_snmp switches only/,
  ),
  pdu("ip=pdu1\nplug=1;3\nplug_separator=;", undefined, /line 2 lists several plugs/),
  { agent: "fence_azure_arm", text: "network-fencing=1", message: /line 1 .* only disconnect/ },
];

async function warningsOf(agent: string, confDir: string): Promise<string> {
  const file = await readDeviceFile("one", { confDir });
  return reviewDeviceFile(file, await inspectAgent(agent, signal)).join("\n")
    .replaceAll(`${file.path}: `, "");
}

Deno.test("a real agent gets what the operator wrote, or setup names the line and the cause", async (t) => {
  for (const { agent, text, understood, message = /^$/ } of FORMS) {
    await t.step(`${agent}: ${JSON.stringify(text)}`, async () => {
      await using devices = await StandIns.start();
      const { confDir } = devices;
      await devices.writeFile(agent, text);
      const said = await warningsOf(agent, confDir).catch(String);
      assert.match(said, message);
      assert.doesNotMatch(said, /s3cret|\n/);
      const status = openDevice("one", { agent, confDir, isPatient }).then((one) =>
        one.status(signal)
      );
      if (understood === undefined) await assert.rejects(status, message);
      else assert.equal(await status, "on");
      if (understood instanceof RegExp) assert.match(await devices.understood(), understood);
      else assert.equal(await devices.understood(), understood ?? "");
    });
  }
});

Deno.test("real agents that cannot prove a power-off are refused", async () => {
  const expected = {
    "fence_kdump": /lacks the action "status"/,
    "fence_heuristics_ping": /lacks the action "status"/,
    "fence_rcd_serial": /lacks the action "status"/,
    "fence_crosslink": /switches no power/,
    "fence_evacuate": /switches no power/,
    "fence_compute": /only disconnects/,
    "fence_sbd": /switches no power/,
    "fence_scsi": /only disconnects/,
    "fence_dummy": /^$/,
    "fence_redfish": /^$/,
  };
  for (const [agent, problem] of Object.entries(expected)) {
    assert.match((await inspectAgent(agent, signal)).problem ?? "", problem, agent);
  }
  assert.match((await inspectAgent("fence_dummy", signal)).warning!, /switches no power/);
});

Deno.test("the templates of init have all that their agents need, and nothing else", async () => {
  const needed = {
    "fence_redfish": /^#ssl_insecure=1$/m,
    "fence_ilo2": /^#ssl_insecure=1$/m,
    "fence_ilo4": /^cipher=3$/m,
    "fence_ilo5_ssh": /^password=$/m,
    "fence_idrac": /^lanplus=1$/m,
    "fence_pve": /^#ssl_insecure=1$[^]*^pve_node_auto=1$/m,
    "fence_vmware_rest": /^ssl=1$[^]*^#ssl_insecure=1$[^]*^plug=$/m,
  };
  for (const [agent, line] of Object.entries(needed)) {
    await using devices = await StandIns.start();
    const { confDir, directory } = devices;
    const [{ name, text } = assert.fail()] = await fenceTemplates(["one"], { agent, confDir });
    assert.match(text, line);
    await directory.write(name, text.replace(/=$/gm, "=1").replace(/^#(?=\w)/gm, ""), {
      mode: 0o600,
    });
    assert.equal(await warningsOf(agent, confDir), "", agent);
  }
});

Deno.test("a patient agent waits for a slow vCenter, unless the file has a limit", async () => {
  const statusWith = async (limit: string, isPatient: boolean): Promise<string> => {
    await using devices = await StandIns.start();
    const agent = "fence_vmware_rest";
    // The agent's own limit is 5 s.
    devices.latencyMs = 7000;
    await devices.writeFile(agent, `login=ann\npasswd=s3cret\nplug=web\n${limit}`);
    const device = await openDevice("one", { agent, confDir: devices.confDir, isPatient });
    return await device.status(signal).catch(() => "failed");
  };
  assert.deepEqual(
    await Promise.all([
      statusWith("", false),
      statusWith("", true),
      statusWith("shell_timeout=1", true),
    ]),
    ["failed", "on", "failed"],
  );
});

Deno.test("a real agent that prints the password of a script does not reveal it", async () => {
  await using devices = await StandIns.start();
  const { confDir, directory } = devices;
  await directory.write("fence/secret", "set -x; echo s3cret");
  await devices.writeFile("fence_ipmilan", "ip=bmc\npassword_script=sh secret");
  // The agent prints a command that it cannot start.
  await directory.write("tool", "#!/missing");
  const device = await openDevice("one", { agent: "fence_ipmilan", confDir });
  await assert.rejects(device.status(signal), ({ message }: Error) => {
    assert.match(message, /has "Unable to run"; the rest is hidden.* script of line 2$/);
    return !message.includes("s3cret");
  });
});
