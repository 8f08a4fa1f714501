import assert from "node:assert/strict";
import { localHost } from "../../../../src/hosts/host.ts";
import { requireKeptData } from "../../../../src/hosts/init/kept_data.ts";
import { planned } from "../../../support/planned_init.ts";

const CHANGES: [before: string, call: string, servers: string][] = [
  ["a b", "--witness w", "0=a 1=b 2=w"],
  ["a b", "c d b a", "1=c 2=d 0=a"],
  ["a b c", "d b c", "1=d 2=b 3=c"],
  ["a b c", "c b", "3=c"],
  ["a b c", "a b c --witness w", "1=a 2=b 3=w"],
  ["", "a b", "0=a"],
];

for (const [before, call, servers] of CHANGES) {
  Deno.test(`init ${call} keeps the IDs of the servers of init ${before}`, async () => {
    const files = await planned(call, await planned(before));
    assert.deepEqual(
      files["zoo.cfg"]!.match(/(?<=^server\.)\d+=\w+/gm)!.sort(),
      servers.split(" ").sort(),
    );
  });
}

/** Three planned servers. Each argument is the directory with data on a host. */
function check(former: readonly string[], ...stored: string[]): void {
  const hosts = ["a", "b", "c"].map((name, id) => ({
    host: localHost(name),
    server: { id, kind: "apache" as const, isInEnsemble: true },
    dataDirs: ["/own", "/embedded"],
    storedData: stored[id] ? [{ path: stored[id], isEmbedded: stored[id] === "/embedded" }] : [],
  }));
  requireKeptData(hosts, former.map((host) => ({ host })));
}

Deno.test("requireKeptData() accepts new servers, and those that use their data", () => {
  check([]);
  check(["a"], "/own");
  check(["a"], "/own", "/other");
  check(["renamed"], "/own");
  check(["a", "b", "gone"], "/own", "/own", "/own");
});

Deno.test("requireKeptData() refuses to abandon data, and names the steps", () => {
  assert.throws(
    () => check(["localhost"], "/other"),
    /without its data in \/other on a\. .*export/,
  );
  assert.throws(() => check(["a"], "/embedded"), /embedded server in \/embedded on a\. .*export/);
  assert.throws(
    () => check(["a"], "/own", "/own", "/own"),
    /old data in \/own on b and \/own on c/,
  );
});
