/** Lets a running master notice that an OCF resource could not start. A resource that runs keeps its own copy of the file. */
import { fileVersion } from "../../../os/files.ts";
import type { Run } from "../systemctl.ts";
import { isOcfUnit } from "../unit_name.ts";
import type { UnitProblem } from "../unit_status.ts";
import { describeMissingAgent, readResources, type Resource } from "./resources.ts";
import { OCF_RUNNER } from "./files.ts";
import { lacksExecuteBit, PROBE_LINK, PROBE_UNIT, readCopies, RUNNER_FILES } from "./runner.ts";

export class ResourceWatch {
  problems: readonly UnitProblem[] = [];
  readonly #units: readonly string[];
  readonly #options: { confDir: string; run: Run };
  /** The files on which the problems depend, and the version that each had before it was read. */
  #versions: ReadonlyMap<string, string> = new Map();

  constructor(listed: readonly string[], options: { confDir: string; run: Run }) {
    this.#units = listed.filter(isOcfUnit);
    this.#options = options;
  }

  /** Call this regularly. It starts a process only if a file has changed. */
  async check(signal: AbortSignal): Promise<void> {
    if (this.#units.length === 0) return;
    const versions = await versionsOf(this.#versions.keys());
    if (
      versions.size > 0 && [...versions].every(([path, one]) => this.#versions.get(path) === one)
    ) {
      return;
    }
    const resources = await readResources(this.#units, { ...this.#options, signal });
    this.problems = [...resources.flatMap(problemsOf), ...await runnerProblems(this.#units[0]!)];
    const paths = [
      ...resources.flatMap(({ path, agent }) => [path, ...agent ? [agent.program] : []]),
      ...RUNNER_FILES.map(({ path }) => path),
      PROBE_LINK,
    ];
    // A path that is new here may have changed since it was read, so it causes one more round.
    this.#versions = new Map(paths.map((path) => [path, versions.get(path) ?? "unknown"]));
  }
}

async function versionsOf(paths: Iterable<string>): Promise<Map<string, string>> {
  const versions = new Map<string, string>();
  for (const path of paths) {
    versions.set(path, fileVersion(await Deno.stat(path).catch(() => undefined)));
  }
  return versions;
}

function problemsOf(resource: Resource): UnitProblem[] {
  const { unit, problem, agent, refusal } = resource;
  const detail = problem
    ? `has no usable file: ${problem}`
    : !agent!.isInstalled && describeMissingAgent(resource);
  return [
    ...detail ? [{ kind: "unstartable", unit, detail } as const] : [],
    ...refusal ? [{ kind: "unsafe", unit, detail: refusal } as const] : [],
  ];
}

/** All resources share the runner, so the first one stands for them. */
async function runnerProblems(unit: string): Promise<UnitProblem[]> {
  const problems = (await readCopies()).flatMap(({ path, state }): UnitProblem[] => {
    if (state === "current") return [];
    if (state === "edited") return [{ kind: "edited", unit, detail: `uses the edited ${path}` }];
    if (state === "outdated") {
      return [{ kind: "outdated", unit, detail: `uses an outdated ${path}` }];
    }
    return path.endsWith(PROBE_UNIT)
      ? []
      : [{ kind: "unstartable", unit, detail: `lacks ${path}; run masterd install-units` }];
  });
  if (await lacksExecuteBit()) {
    problems.push({
      kind: "unstartable",
      unit,
      detail: `cannot run ${OCF_RUNNER}; run masterd install-units`,
    });
  }
  if (await Deno.stat(PROBE_LINK).catch(() => undefined)) return problems;
  return [...problems, {
    kind: "outdated",
    unit,
    detail: `gets no probe from ${PROBE_UNIT} at boot`,
  }];
}
