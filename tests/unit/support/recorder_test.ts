import assert from "node:assert/strict";
import { CommandLogFile } from "../../support/recorder/command_log_file.ts";
import { RECORDER, RecorderClock } from "../../support/recorder/recorder_clock.ts";
import { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { TestDirectory } from "../../support/test_directory.ts";

function record(file: CommandLogFile, epoch: number, ...options: string[]): TestProcess {
  return TestProcess.start("perl", {
    args: [RECORDER, file.path, ...options],
    env: { MASTERD_EPOCH: String(epoch) },
  });
}

async function withFile(test: (file: CommandLogFile) => Promise<void>): Promise<void> {
  await using temporary = await TestDirectory.create();
  const directory = temporary.path();
  await test(new CommandLogFile(`${directory}/record`));
}

Deno.test("recorders that run at the same time are reported as an overlap", () =>
  withFile(async (file) => {
    await using _first = record(file, 7);
    await until(() => file.read().processes.length, (count) => count === 1);
    await using _second = record(file, 9);
    const [overlap] = await until(() => file.read().overlaps, (found) => found.length > 0);
    assert.deepEqual([overlap?.first.epoch, overlap?.second.epoch], [7n, 9n]);
  }));

Deno.test("recorders that run one after the other are not reported", () =>
  withFile(async (file) => {
    for (const epoch of [7, 9]) {
      await using recorder = record(file, epoch);
      await until(() => file.read().leaderships.at(-1)?.epoch, (found) => found === BigInt(epoch));
      assert.equal((await recorder.stop()).code, 0);
    }
    const { overlaps, gapsMs, processes } = file.read();
    assert.deepEqual(overlaps, []);
    assert.ok(gapsMs.length === 1 && gapsMs[0]! > 0);
    assert.ok(processes.every(({ termMs, lastMs }) => termMs! <= lastMs));
  }));

Deno.test("a stubborn recorder keeps writing after SIGTERM", () =>
  withFile(async (file) => {
    await using recorder = record(file, 7, "stubborn=100");
    await until(() => file.read().processes.length, (count) => count === 1);
    await recorder.stop();
    const [process] = file.read().processes;
    assert.ok(process!.lastMs - process!.termMs! >= 100);
  }));

Deno.test("a detached child process of a recorder survives it", () =>
  withFile(async (file) => {
    await using recorder = record(file, 7, "stray");
    const isStray = (processes: readonly { isStray: boolean }[]) =>
      processes.some((process) => process.isStray);
    const processes = await until(() => file.read().processes, isStray);
    const stray = processes.find((process) => process.isStray)!;
    recorder.signal("SIGKILL");
    const { lastMs } = file.read().processes.find(({ pid }) => pid === recorder.pid)!;
    await until(
      () => file.read().processes.find((process) => process.isStray)!.lastMs,
      (strayMs) => strayMs > lastMs + 20,
    );
    Deno.kill(stray.pid, "SIGKILL");
    await recorder.ended;
  }));

Deno.test("RecorderClock is accurate to a fraction of the recorder's interval", () =>
  withFile(async (file) => {
    const clock = await RecorderClock.calibrate();
    const beforeMs = clock.now();
    await using _recorder = record(file, 7);
    const [process] = await until(() => file.read().processes, (processes) => processes.length > 0);
    const afterMs = clock.now();
    assert.ok(beforeMs - 2 < process!.firstMs && process!.firstMs < afterMs + 2);
  }));
