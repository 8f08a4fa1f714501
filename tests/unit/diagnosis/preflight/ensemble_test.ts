import assert from "node:assert/strict";
import { formatProblem } from "../../../../src/base/config_error.ts";
import { parseVirtualIps } from "../../../../src/net/virtual_ip.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";
import { checkEnsemble } from "../../../../src/diagnosis/preflight/ensemble.ts";

function report(second: string, first = "a"): string {
  const { problems, warnings } = checkEnsemble(
    parseZooCfg(`server.1=${first}\nserver.2=${second}`, "zoo.cfg"),
    {
      virtualIps: parseVirtualIps("10.0.0.9/24"),
      etcHosts: "10.0.0.1 a alias\n10.0.0.9 service",
    },
  );
  return [...problems.map((one) => `error ${formatProblem(one)}`), ...warnings.map(formatProblem)]
    .join("\n");
}

Deno.test("checkEnsemble() reports addresses with which servers cannot form an ensemble", () => {
  assert.match(report("224.0.0.1"), /^error zoo.cfg:2: server.2: .* multicast/);
  assert.match(report("[fe80::2]"), /^error .* link-local/);
  assert.match(report("service"), /^error .* virtual IP/);
  assert.match(report("0.0.0.0"), /^zoo.cfg:2: .* cannot reach 0.0.0.0/);
  assert.match(report("alias"), /etc\/hosts, ports .* taken by server 1/);
  assert.match(report("b|c"), /multiAddress.enabled=true/);
  assert.match(report("b\nclientPortAddress=a"), /^zoo.cfg:3: .* only one host/);
});

Deno.test("checkEnsemble() accepts ensembles that work", () => {
  for (
    const second of [
      "b",
      "[fd00::2]",
      "alias:1:2;3",
      "b|c\nmultiAddress.enabled=true",
      "b;b:1\nclientPortAddress=a",
    ]
  ) {
    assert.equal(report(second), "");
  }
  assert.equal(report("0.0.0.0:1:2;3", "localhost"), "");
});
