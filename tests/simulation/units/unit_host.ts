/** One master with the real program for units, a stand-in for systemd, and a lease that the test controls. */
import assert from "node:assert/strict";
import { delay } from "../../../src/base/async/delay.ts";
import { createLogger, type Logger } from "../../../src/base/log/logger.ts";
import type { Leadership } from "../../../src/election/leadership.ts";
import type { LeaderCommand, StartedCommand } from "../../../src/master/leader_command.ts";
import { isCommandReady } from "../../../src/master/policy/defects.ts";
import type { Cleanup } from "../../../src/supervisor/command_options.ts";
import { HostUnits } from "../../../src/supervisor/units/host_units.ts";
import type { UnitReport } from "../../../src/supervisor/units/unit_status.ts";
import { runAfterStop } from "../../../src/supervisor/workload/hooks.ts";
import { LIMIT } from "../../support/fakes/guard.ts";
import { AFTER_STOP_MS, Guards } from "../guards.ts";
import { type Definition, Systemd } from "../systemd.ts";
import { Actor, World } from "../world.ts";

export const pass = (ms: number): Promise<void> => delay(ms, LIMIT);

export class UnitHost extends Systemd {
  command!: LeaderCommand;
  readonly listed: string[];
  readonly logger: Logger = createLogger("test", {
    write: (line) => this.world.actor.log(line.trim()),
  });
  readonly #daemon = new Actor(this.world, "daemon");
  #term: StartedCommand | undefined;

  constructor(world: World, listed: Record<string, Definition>) {
    super(world, listed);
    this.listed = Object.keys(listed);
  }

  get report(): UnitReport {
    return this.command.program.report;
  }

  get states(): string {
    return this.report.units!.map(({ state }) => state).join(" ");
  }

  get isReady(): boolean {
    return isCommandReady(this.command.state.value);
  }

  /** Installs unlisted units, and writes the missing drop-in files like install-units. */
  async setUp(others: Record<string, Definition> = {}): Promise<HostUnits> {
    for (const [name, file] of Object.entries(others)) this.install(name, file);
    const host = new HostUnits(this.listed, this);
    await host.survey(LIMIT);
    host.members.forEach((member) => this.protect(member));
    return host;
  }

  async open(...args: Partial<Parameters<Guards["open"]>>): Promise<void> {
    await this.setUp();
    const guards = new Guards(this.#daemon, this, this.logger);
    guards.limits = { ...guards.limits, checkIntervalMs: 60_000 };
    await this.#inDaemon(() =>
      this.command = guards.open({ units: this.listed, ...args[0] }, args[1])
    );
  }

  /** Begins a term. */
  async elect(changes: Partial<Leadership> = {}): Promise<void> {
    if (!this.command) await this.open();
    const { signal } = new AbortController();
    const lease: Partial<Leadership> = {
      ...{ epoch: 7n, leaderSessionId: "id", lost: signal, handover: signal },
      deadline: () => Infinity,
      onRenewal: () => () => {},
      ...changes,
    };
    const options = {
      address: { host: "a", webuiPort: 1, rpcPort: 2 },
      sessionTimeoutMs: undefined,
      signal,
    };
    await this.#inDaemon(() => this.#term = this.command.start(lease as Leadership, options));
  }

  /** Returns the events of the start. */
  async lead(lease?: Partial<Leadership>): Promise<string> {
    await this.elect(lease);
    await this.#term!.ready;
    return await this.eventsAfter(500);
  }

  /** Returns the events of `masterd program stop`. */
  async stop(fromUnit?: string): Promise<string> {
    this.command.switch.set("stopped", fromUnit);
    await this.command.untilStopped(LIMIT.signal);
    return await this.eventsAfter(0);
  }

  /** Kills the daemon, cleans up as another process would, and returns what is left. */
  async crash(cleanup: Partial<Cleanup> = {}): Promise<string | undefined> {
    this.#daemon.isDead = true;
    await new Promise<void>((resolve) => this.world.actor.after(0, resolve));
    const afterStop = {
      units: this.listed,
      timeoutMs: AFTER_STOP_MS,
      environment: {},
      cwd: "/",
      ...cleanup,
    };
    const deadline = this.world.now + afterStop.timeoutMs + 10;
    const remains = await runAfterStop(
      { id: "a", afterStop },
      { logger: this.logger, isForced: true, unitSystem: this },
    );
    assert.ok(this.world.now < deadline, "the cleanup has exceeded after-stop-timeout");
    return remains?.reason;
  }

  /** As an operator or another unit would. */
  async start(...names: string[]): Promise<void> {
    await this.run(["systemctl", "start", "--", ...names], LIMIT.signal);
  }

  /** Adds a health check. */
  checkWith(passes: () => boolean): void {
    const { health, readyTimeoutMs } = this.command.settings;
    const probe = (): Promise<void> =>
      passes() ? Promise.resolve() : Promise.reject(new Error("no answer"));
    this.command.health.options.set({
      ...health,
      readyTimeoutMs,
      target: { kind: "command", argv: ["false"] },
      probe,
    });
  }

  /** All since the last call. */
  async eventsAfter(ms: number): Promise<string> {
    await pass(ms);
    return this.events.splice(0).join(", ");
  }

  /** The findings after two regular checks. */
  async problems(): Promise<string[]> {
    for (const _ of [1, 2]) {
      assert.equal(await this.command.program.findObstacle!(LIMIT.signal), undefined);
    }
    return this.report.unitProblems?.map(({ kind, unit }) => `${kind} ${unit}`) ?? [];
  }

  #inDaemon(act: () => unknown): Promise<unknown> {
    return new Promise((resolve) => this.#daemon.after(0, () => resolve(act())));
  }
}

/** The body runs in virtual time. */
export function test(
  name: string,
  listed: Record<string, Definition>,
  body: (host: UnitHost) => Promise<void>,
): void {
  Deno.test(name, async () => {
    using world = new World(1);
    world.replace(Deno, "stat", () => Promise.reject(new Deno.errors.NotFound()));
    const result = Promise.withResolvers<void>();
    let isDone = false;
    result.promise.catch(() => console.log(world.trace.join("\n"))).finally(() => isDone = true);
    world.actor.after(
      0,
      () => body(new UnitHost(world, listed)).then(result.resolve, result.reject),
    );
    if (!await world.run(7_200_000, () => isDone)) {
      result.reject(new Error("The test does not end"));
    }
    await result.promise;
  });
}
