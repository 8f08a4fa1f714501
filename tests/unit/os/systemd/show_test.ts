import assert from "node:assert/strict";
import { parseCommands, readProperties } from "../../../../src/os/systemd/show.ts";
import { type RandomSource, randomSource } from "../../../support/random_source.ts";
import { commandEnd, misleadingText, twinOf } from "../../../support/unit_texts.ts";

type Unit = [name: string, value: string][];

const NAMES = "Type,ExecStart,ExecStop,EnvironmentFiles,Description,Job";
const SUFFIXES = [".service", ".service", ".socket", "@\\x0a.service"];
const STOP = `{ path=/bin/x ; argv[]=x${commandEnd("code=exited ; status=0")}`;

/** Only a service has them. */
function withTwins(unit: Unit): Unit {
  if (!unit.some(([name, value]) => name === "Id" && value.endsWith(".service"))) return unit;
  return unit.flatMap(([name, value]): Unit =>
    name.startsWith("Exec") ? [[name, value], [`${name}Ex`, twinOf(value)]] : [[name, value]]
  );
}

/** As systemctl does. tests/systemd/stop_actions.ts asks the real one. */
function print(units: readonly Unit[], args: readonly string[]): string {
  const line = ([name, value]: Unit[number]): string =>
    args.includes("--value") ? `${value}\n` : `${name}=${value}\n`;
  return units.map((unit) => withTwins(unit).map(line).join("")).join("\n");
}

function randomUnit(id: string, random: RandomSource): Unit {
  const some = (name: string, value: () => string): Unit =>
    Array.from({ length: random.below(3) }, () => [name, value()]);
  const command = (): string =>
    `{ path=/bin/x ; argv[]=${misleadingText(random)}${commandEnd("code=exited ; status=3")}`;
  const path = (): string => misleadingText(random).replaceAll("\n", id.includes("@") ? "\n" : "");
  const groups: Unit[] = [
    [["Type", "oneshot"]],
    some("ExecStart", command),
    some("ExecStop", command),
    some("EnvironmentFiles", () => `/${path()} (ignore_errors=yes)`),
    [["Id", id]],
    [["Description", misleadingText(random).replaceAll("\n", "")]],
    [["Job", ""]],
  ];
  // The order differs between the types of units and the versions of systemd.
  return groups.map((group) => ({ group, place: random.below(100) }))
    .sort((one, other) => one.place - other.place).flatMap(({ group }) => group);
}

Deno.test("readProperties() returns what systemd has printed, whatever the texts are", async () => {
  const random = randomSource();
  for (let round = 0; round < 5000; round++) {
    const ids = Array.from(
      { length: 1 + random.below(3) },
      (_, index) => `u${index}${SUFFIXES[random.below(SUFFIXES.length)]}`,
    );
    const units = ids.map((id) => randomUnit(id, random));
    const expected = units.map((unit) =>
      Object.fromEntries(
        [...Map.groupBy(unit, ([name]) => name)].map((
          [name, values],
        ) => [name, values.map(([, value]) => value.replaceAll("\n", " ")).join("\n")]),
      )
    );
    // A shell on another host removes the last line breaks.
    const systemctl = (args: readonly string[]): Promise<string> =>
      Promise.resolve(print(units, args).replace(/\n+$/, round % 2 ? "" : "$&"));
    const found = await readProperties(ids, { names: NAMES, systemctl });
    assert.deepEqual(found, expected, `${random.seed}, round ${round}`);
    for (const { exitCode, ignoresErrors } of parseCommands(found[0]!.ExecStop)) {
      assert.deepEqual([exitCode, ignoresErrors], [3, false], `${random.seed}, round ${round}`);
    }
  }
});

Deno.test("readProperties() needs no second attempt for a unit that changes its state", async () => {
  const state = (status: number, job: string): Unit[] => [[
    ["ExecStop", `{ path=/bin/x ; argv[]=x\nJob=${commandEnd(`code=exited ; status=${status}`)}`],
    ["Job", job],
    ["Id", "a.service"],
  ]];
  const states = [state(0, "7"), state(15, "")];
  const [unit] = await readProperties(["a.service"], {
    names: NAMES,
    systemctl: (args) => Promise.resolve(print(states.shift()!, args)),
  });
  assert.equal(unit!.Job, "7");
});

Deno.test("readProperties() asks again if a unit was reloaded between its two calls", async () => {
  const [before, after]: Unit[] = [
    [["ExecStop", `\n${STOP}`], ["Id", "a"]],
    [["ExecStop", STOP], ["Id", "a"]],
  ];
  const answers = [before!, after!, after!, after!];
  const found = await readProperties(["a"], {
    names: NAMES,
    systemctl: (args) => Promise.resolve(print([answers.shift()!], args)),
  });
  assert.deepEqual(found, [{ ExecStop: STOP, Id: "a" }]);
});

Deno.test("readProperties() calls systemctl once if no value has a line break", async () => {
  const units: Unit[] = [
    [["ExecStop", STOP], ["EnvironmentFiles", "/a (ignore_errors=no)"], ["Id", "a.service"]],
    [["Id", "a.socket"], ["Description", "Description="], ["Job", ""]],
  ];
  const answers = [print(units, [])];
  const systemctl = (): Promise<string> => Promise.resolve(answers.shift() ?? assert.fail());
  assert.deepEqual(
    await readProperties(["a.service", "a.socket"], { names: NAMES, systemctl }),
    units.map((unit) => Object.fromEntries(unit)),
  );
});

Deno.test("readProperties() sees through an argument that imitates a whole command", async () => {
  const [plain, twin] = [STOP, twinOf(STOP)].map((command) => command.replace(/^.*?x ;.*?x/, ""));
  const begin = "{ path=/bin/x ; argv[]=x";
  for (const id of ["a.service", "a.socket"]) {
    for (
      const text of [
        `${plain}\nExecStop=${begin}`,
        `${twin}\nExecStopEx=${begin}`,
        `${plain}\nExecStopEx=${begin}${twin}\nExecStop=${begin}`,
      ]
    ) {
      const command = begin + text + plain;
      const systemctl = (args: readonly string[]): Promise<string> =>
        Promise.resolve(print([[["ExecStop", command], ["Id", id]]], args));
      assert.deepEqual(await readProperties([id], { names: NAMES, systemctl }), [
        { ExecStop: command.replaceAll("\n", " "), Id: id },
      ]);
    }
  }
});

Deno.test("readProperties() rejects an answer that it cannot read", async () => {
  const answers = {
    "nothing": ["", ""],
    "no Id": ["Type=simple\n", "simple\n"],
    "a further block": ["Type=simple\n\nId=a\n", "simple\n\na\n"],
    "two units in one block": ["Id=a\nId=b\n", "a\nb\n"],
    "a stray line": ["Id=a\nWarning\n", "a\nWarning\n"],
    "a truncated first answer": ["Id=a\nExecStop={ path=\n", `a\n{ path=\n${STOP}\n`],
    "a truncated second answer": [`Id=a\nExecStop=${STOP}\nType=simple\n`, `a\n${STOP}\n`],
    "names in both answers": [`ExecStop=${STOP}\nId=a\n`, `ExecStop=${STOP}\nId=a\n`],
  };
  for (const [name, [named, bare]] of Object.entries(answers)) {
    const systemctl = (args: readonly string[]): Promise<string> =>
      Promise.resolve(args.includes("--value") ? bare! : named!);
    await assert.rejects(readProperties(["a"], { names: NAMES, systemctl }), /cannot read/, name);
  }
});

Deno.test("parseCommands() rejects a command without its result", () => {
  assert.throws(() => parseCommands("{ path=/bin/x ; argv[]=x"), /cannot read/);
});
