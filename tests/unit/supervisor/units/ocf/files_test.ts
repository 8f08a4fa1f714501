import assert from "node:assert/strict";
import { withoutSecret } from "../../../../../src/hosts/deploy/manifest.ts";
import { NamedFiles, pathsInConf } from "../../../../../src/reload/drift/named_files.ts";
import { ocfLines } from "../../../../../src/supervisor/units/ocf/files.ts";

Deno.test("ocfLines() finds passwords in names, values and URLs", () => {
  const secret = ["incoming_password=a", "test_passwd=a", "options=user=b,pass=a", "url=x://b:a@c"];
  const open = ["ip=10.0.0.9", "passive=yes", "statusurl=http://localhost:80/"];
  const text = ["# password", "", ...secret, ...open].join("\r\n");
  assert.deepEqual(ocfLines(text), { secret, open });
});

Deno.test("Masters compare the file of a listed OCF resource, but not its passwords", async () => {
  const confDir = Deno.makeTempDirSync();
  const paths = pathsInConf(["ocf@lun.service", "nginx.service"], { confDir, homeDir: "/" });
  assert.deepEqual(paths, [`${confDir}/ocf/lun`]);
  const compared = async (text: string): Promise<string | undefined> => {
    Deno.writeTextFileSync(paths[0]!, text, { mode: 0o600 });
    const state = (await new NamedFiles(confDir).read(paths, { except: [] })).get("conf/ocf/lun")!;
    return state.isSecret ? undefined : state.openChecksum;
  };
  try {
    Deno.mkdirSync(`${confDir}/ocf`);
    const first = await compared("lun=1\npassword=a\n");
    assert.equal(await compared("lun=1\npassword=b\n"), first);
    assert.notEqual(await compared("lun=2\npassword=a\n"), first);
    assert.equal(await compared("lun=1\nlogin=a\n"), undefined);
  } finally {
    Deno.removeSync(confDir, { recursive: true });
  }
});

Deno.test("A deployment publishes no checksum of a private OCF file", () => {
  const file = { path: "conf/ocf/lun", mode: "644", size: 1, sha256: "a".repeat(64) };
  assert.equal(withoutSecret(file).sha256, file.sha256);
  assert.notEqual(withoutSecret({ ...file, mode: "600" }).sha256, file.sha256);
});
