import assert from "node:assert/strict";
import { countWorkers } from "../../../../src/diagnosis/collect/worker_count.ts";
import { HostNames } from "../../../../src/diagnosis/collect/host_names.ts";

const signal = new AbortController().signal;

function hostNames(resolve: (host: string) => Promise<readonly string[]>): HostNames {
  const isLocal = (host: string) => host === "localhost";
  return new HostNames({ isLocal, addresses: ["127.0.0.1", "10.0.0.9", "::1"], resolve });
}

Deno.test("HostNames.identify() recognizes this host and its addresses, except loopback", () => {
  const names = hostNames(() => Promise.resolve([]));
  assert.deepEqual(names.identify("localhost"), { isLocal: true, addresses: ["10.0.0.9"] });
  assert.deepEqual(names.identify("w"), { isLocal: false, addresses: [] });
});

Deno.test("HostNames.lookUp() resolves each name once, and retries names that failed", async () => {
  const asked: string[] = [];
  const names = hostNames((host) => {
    asked.push(host);
    return host === "w" ? Promise.resolve(["2001:DB8:0::1"]) : Promise.reject(new Error("no"));
  });
  await names.lookUp(["w", "w", "x", "localhost"], { signal });
  await names.lookUp(["w", "x"], { signal });
  assert.deepEqual(asked, ["w", "x", "x"]);
  assert.deepEqual(names.identify("w").addresses, ["[2001:db8::1]"]);
  assert.deepEqual(names.identify("x").addresses, []);
});

Deno.test("HostNames.connectedFrom() distinguishes hosts whose names cannot be resolved", () => {
  const names = hostNames(() => Promise.resolve([]));
  names.connectedFrom("other", "10.0.0.3");
  names.connectedFrom("near", "127.0.1.1");
  assert.deepEqual(names.identify("other").addresses, ["10.0.0.3"]);
  assert.deepEqual(names.identify("near").addresses, [], "every host has loopback addresses");
  const count = (host: string) => {
    const { hosts, others } = countWorkers([host], ["other"], (name) => names.identify(name));
    return [hosts[0]!.registered, others.size];
  };
  names.connectedFrom("missing", "10.0.0.2");
  names.connectedFrom("alias", "10.0.0.3");
  assert.deepEqual([count("missing"), count("alias")], [[0, 1], [1, 0]]);
});

Deno.test("HostNames.lookUp() does not wait for a silent resolver, and stops when interrupted", async () => {
  const names = hostNames(() => new Promise(() => {}));
  await names.lookUp(["w"], { signal, limitMs: 1 });
  const stop = AbortSignal.abort(new Error("enough"));
  await assert.rejects(names.lookUp(["w"], { signal: stop }), /enough/);
});

Deno.test("HostNames.findAliases() finds the names and addresses of one host", async () => {
  const addresses: Record<string, string[]> = {
    "a": ["10.0.0.1"],
    "10.0.0.1": ["10.0.0.1"],
    "b": ["10.0.0.2", "127.0.1.1"],
    "c": ["127.0.1.1"],
    "me": ["10.0.0.9"],
  };
  const names = hostNames((host) =>
    host in addresses ? Promise.resolve(addresses[host]!) : Promise.reject(new Error("no"))
  );
  assert.deepEqual(
    await names.findAliases(["a", "b", "c", "me", "x", "y", "a", "10.0.0.1", "localhost"], {
      signal,
    }),
    new Map([["10.0.0.1", "a"], ["localhost", "me"]]),
  );
});
