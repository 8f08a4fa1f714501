import assert from "node:assert/strict";
import {
  readAgents,
  readResources,
  type Resource,
  reviewParameters,
} from "../../../../../src/supervisor/units/ocf/resources.ts";
import { ResourceWatch } from "../../../../../src/supervisor/units/ocf/resource_watch.ts";
import { outputOf, type Run } from "../../../../../src/supervisor/units/systemctl.ts";
import { mountPointOf, mountUnitOf } from "../../../../../src/supervisor/units/unit_name.ts";

const AGENT = `#!/bin/sh
[ "$1" = meta-data ] && cat <<END
<resource-agent name="Script">
<parameter name="address" required="1"><content type="string" default="" /></parameter>

<parameter name="family" required="1">
<content type="string" default="detect" />
</parameter>
<parameter name="netmask"><content type="string" /></parameter>
END
`;
const UNIT = "ocf@one.service";

class Host implements Disposable {
  readonly confDir = Deno.makeTempDirSync();
  readonly agent = `${this.confDir}/resource.d/test/Script`;
  readonly signal = new AbortController().signal;
  calls = 0;

  constructor() {
    for (const path of ["ocf", "resource.d/test"]) {
      Deno.mkdirSync(`${this.confDir}/${path}`, { recursive: true });
    }
    Deno.writeTextFileSync(this.agent, AGENT, { mode: 0o755 });
  }

  readonly run: Run = (argv, signal) => {
    this.calls++;
    return outputOf(["env", `OCF_ROOT=${this.confDir}`, ...argv], signal);
  };

  define(...lines: string[]): void {
    Deno.writeTextFileSync(`${this.confDir}/ocf/one`, lines.join("\n"), { mode: 0o644 });
  }

  async read(...lines: string[]): Promise<Resource> {
    if (lines.length > 0) this.define(...lines);
    return (await readResources([UNIT, "app.service"], { ...this }))[0]!;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.confDir, { recursive: true });
  }
}

Deno.test("readResources() names a missing file, a wrong line and a missing agent, but no value", async () => {
  using host = new Host();
  assert.match((await host.read()).problem!, /ocf\/one, because it does not exist$/);
  const wrong = await host.read("agent=test/Script", "op monitor password=sesame");
  assert.match(wrong.problem!, /^line 2 of \S+\/ocf\/one must be/);
  const valid = await host.read("agent=test/Script", "password=sesame");
  assert.deepEqual([valid.problem, valid.agent?.isInstalled], [undefined, true]);
  assert.doesNotMatch(JSON.stringify([wrong, valid]), /sesame/);
  assert.equal((await host.read("agent=test/Other")).agent?.isInstalled, false);
  assert.match((await host.read("# x\ragent=test/Script\r")).problem!, /instead of CR$/);
  const [odd] = await readResources(["ocf@a:b.service"], { ...host });
  assert.match(odd!.problem!, /a name consists of/);
});

Deno.test("reviewParameters() warns of unknown names, and of required ones without a default", async () => {
  using host = new Host();
  const review = async (...lines: string[]): Promise<string> => {
    const resource = await host.read("agent=test/Script", ...lines);
    return reviewParameters(resource, await readAgents([resource], { ...host })).join("\n");
  };
  assert.equal(await review("address=a", "trace_ra=1", "action-timeout=5"), "");
  assert.match(
    await review("address=", "# x", "netmsk=24"),
    /^line 4 .*mean netmask\?\n.* lacks address, which/,
  );
  assert.doesNotMatch(await review("address=a", "sesame=open"), /sesame/);
  assert.match(await review("address=a # mine"), /^line 2 .* has a comment/);
  assert.match(await review("address=a netmask=24"), /^line 2 .* has the parameter netmask/);
  assert.match(await review("address=a\u00a0"), /^line 2 .* has a no-break space/);
  assert.equal(await review("address='a # b'", "netmask=a sesame=open"), "");
  Deno.writeTextFileSync(host.agent, "#!/bin/sh\nexit 3\n");
  assert.equal(await review("netmsk=24"), "");
});

Deno.test("readResources() refuses the agent Filesystem only for what one host may mount", async () => {
  using host = new Host();
  const refusalOf = async (lines: string): Promise<string | undefined> =>
    (await host.read(
      "agent=ocf:heartbeat:Filesystem",
      "directory=/srv/my data/",
      ...lines.split(";"),
    )).refusal;
  for (
    const [lines, fields] of [
      [
        "device=/dev/sdb;fstype=xfs;options=noatime",
        "/dev/sdb /srv/my\\040data xfs noatime,noauto",
      ],
      ["device=-U 12-34", "UUID=12-34 /srv/my\\040data auto noauto"],
      ["device=--label=db;fstype=ext4", "LABEL=db /srv/my\\040data ext4 noauto"],
      ["device=/disk.img;fstype=ext4;options=loop", "/disk.img /srv/my\\040data ext4 loop,noauto"],
    ]
  ) {
    const remedy = `add '${fields} 0 0' to /etc/fstab, and list srv-my\\x20data.mount instead`;
    assert.equal((await refusalOf(lines!))?.split(/; | \(/)[1], remedy);
  }
  for (
    const lines of [
      "device=nas:/export;fstype=nfs",
      "device=//nas/share;fstype=cifs",
      "device=/dev/sdb;fstype=gfs2",
      "device=/var/files;fstype=none;options=bind",
      "device=tmpfs;fstype=tmpfs",
    ]
  ) assert.equal(await refusalOf(lines), undefined, lines);
});

Deno.test("mountUnitOf() escapes a path like systemd", () => {
  assert.equal(mountUnitOf("/.a/b-c/ü.d"), "\\x2ea-b\\x2dc-\\xc3\\xbc.d.mount");
  assert.equal(mountPointOf(mountUnitOf("/srv/ü %41")), "/srv/ü %41");
});

Deno.test("ResourceWatch follows the file and the agent, and starts no process in between", async () => {
  using host = new Host();
  const watch = new ResourceWatch([UNIT], { ...host });
  const problems = async (): Promise<string> => {
    await watch.check(host.signal);
    // The machine of this test may lack the runner.
    return watch.problems.filter(({ detail }) => detail.includes(host.confDir))
      .map(({ kind, detail }) => `${kind}: ${detail}`).join();
  };
  assert.match(await problems(), /^unstartable: has no usable file/);
  host.define("agent=test/Script");
  assert.deepEqual([await problems(), await problems()], ["", ""]);
  const { calls } = host;
  assert.deepEqual([await problems(), host.calls], ["", calls]);
  Deno.removeSync(host.agent);
  assert.match(await problems(), /^unstartable: needs the agent/);
});
