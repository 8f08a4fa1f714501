import assert from "node:assert/strict";
import type { ClusterSnapshot } from "../../../../../src/diagnosis/snapshot.ts";
import { watchCluster } from "../../../../../src/cli/commands/status/watching.ts";
import { cluster, leading, master, SILENT } from "../../../../support/examples/snapshots.ts";

const WELL = cluster();

function withLease(leaseLeftMs: number): ClusterSnapshot {
  return cluster({ masters: [leading("a:8081", { leader: { leaseLeftMs } }), master("b:8081")] });
}

/** Watches these snapshots and then stops; returns the output of each stream. */
async function watching(
  snapshots: readonly ClusterSnapshot[],
  { isJson = false, isTerminal = false, rows = 50 } = {},
): Promise<{ out: string[]; screen: string[]; printed: string[] }> {
  const stop = new AbortController();
  const [out, screen, printed]: string[][] = [[], [], []];
  const left = [...snapshots];
  await watchCluster({
    collect: ({ signal }) => {
      const next = left.shift();
      if (next === undefined) stop.abort();
      signal.throwIfAborted();
      return Promise.resolve(next!);
    },
  }, {
    isJson,
    pauseMs: 0,
    signal: stop.signal,
    context: {
      environment: {},
      output: {
        isTerminal,
        write: (chunk) => {
          out!.push(new TextDecoder().decode(chunk));
          return Promise.resolve(true);
        },
      },
      print: (line) => void printed!.push(line),
      ...(isTerminal
        ? { screen: { columns: 200, rows, write: (text) => void screen!.push(text) } }
        : {}),
    },
  });
  return { out: out!, screen: screen!, printed: printed! };
}

Deno.test("watchCluster() writes a line for each change if the output is not a terminal", async () => {
  const { out } = await watching([WELL, WELL, SILENT, SILENT, WELL]);
  const time = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z /;
  for (const line of out) assert.match(line, time);
  const lines = out.map((line) => line.replace(time, ""));
  const sentence =
    "cluster /cluster_one: a:8081 leads (epoch 7); workers: 1 registered, 1 expected";
  assert.equal(lines.length, 3);
  assert.ok(lines[0]!.startsWith(`The service is up on a:8081; ${sentence}; failover: `));
  assert.match(lines[1]!, /expected; warning: Master b:8081 does not answer: Connection refused/);
  assert.equal(lines[2], lines[0]);
});

Deno.test("watchCluster() writes a JSON document for each change, but not for a renewed lease", async () => {
  const { out } = await watching([withLease(1500), withLease(900), SILENT], { isJson: true });
  assert.deepEqual(out.map((line) => JSON.parse(line).isWell), [true, false]);
});

Deno.test("watchCluster() redraws a terminal, and leaves the last status on it", async () => {
  const { out, screen, printed } = await watching([WELL, SILENT], { isTerminal: true });
  assert.deepEqual(out, []);
  assert.equal(screen.length, 4);
  assert.match(screen[1]!, /a:8081 leads \(epoch 7\).*MASTER.*a:8081/s);
  assert.ok(screen[2]!.includes("\x1b[31mwarning: Master b:8081 does not answer"));
  assert.equal(screen[3], "\x1b[?25h\x1b[?1049l");
  assert.match(printed.join("\n"), /warning: Master b:8081 does not answer/);
});

Deno.test("watchCluster() shows the summary and the problems on a terminal that is too small for the tables", async () => {
  const { screen } = await watching([SILENT], { isTerminal: true, rows: 6 });
  assert.match(
    screen[1]!,
    /warning: Master b:8081 does not answer.*a:8081 leads \(epoch 7\).*more lines/s,
  );
});
