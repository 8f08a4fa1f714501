import { cp, lstat, mkdir, readlink, rename, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Installation, lines } from "./installation.ts";
import { loginEnvironment, type Outcome } from "../support/login_shell.ts";

const fixtures = join(import.meta.dirname!, "fixtures");

/** An installation and the hosts to which it is deployed, each with its own directory. */
export class Deployment implements AsyncDisposable {
  private constructor(readonly source: Installation) {}

  static async create(...hosts: string[]): Promise<Deployment> {
    const source = await Installation.create("a home");
    const deployment = new Deployment(source);
    await mkdir(deployment.path("fake"), { recursive: true });
    await mkdir(deployment.path("hosts"));
    await cp(join(fixtures, "ssh-elsewhere"), deployment.path("fake", "ssh"));
    await source.configure({ masters: lines("localhost:8081"), workers: lines(...hosts) });
    // Hosts only ask the binary for its version, so a short script saves many starts of the program.
    await rename(source.path("masterd"), deployment.path("masterd"));
    await writeFile(source.path("masterd"), "#!/bin/sh\necho masterd 1.0.0\n", { mode: 0o755 });
    return deployment;
  }

  /** Returns a path next to the installation. */
  path(...names: string[]): string {
    return join(this.source.home, "..", ...names);
  }

  /** Returns a path in the installation of a host. */
  on(host: string, ...names: string[]): string {
    return this.path("hosts", host, "home", ...names);
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(this.source.path(name), text);
  }

  get environment(): Record<string, string> {
    return {
      PATH: `${this.path("fake")}:${Deno.env.get("PATH")}`,
      HOME: this.path("fake"),
      MASTERD_BIN: this.path("masterd"),
      FAKE_HOME: this.source.home,
      FAKE_HOSTS: this.path("hosts"),
    };
  }

  run(...args: string[]): Promise<Outcome> {
    return this.source.run("deploy-cluster.sh", args, { environment: this.environment });
  }

  /** Starts the script in the background. */
  begin(): Deno.ChildProcess {
    return new Deno.Command(this.source.path("bin", "deploy-cluster.sh"), {
      clearEnv: true,
      env: loginEnvironment(this.environment),
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Commands that wait for it continue and exit.
    await writeFile(this.path("hosts", "go"), "");
    await this.source[Symbol.asyncDispose]();
  }
}

/** Returns the permission bits of a file. */
export async function modeOf(file: string): Promise<string> {
  return ((await stat(file)).mode & 0o7777).toString(8);
}

/** Whether two paths refer to the same file. */
export async function isOneFile(one: string, other: string): Promise<boolean> {
  return (await stat(one)).ino === (await stat(other)).ino;
}

/** Returns the target of a symbolic link; undefined if there is none. */
export async function target(link: string): Promise<string | undefined> {
  return await readlink(link).catch(() => undefined);
}

/** Whether the path exists. */
export async function exists(path: string): Promise<boolean> {
  return await lstat(path).then(() => true, () => false);
}
