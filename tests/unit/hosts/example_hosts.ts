import type { Host, MasterDaemon } from "../../../src/hosts/host.ts";
import type { Output } from "../../../src/hosts/host_calls.ts";
import { sshSettings } from "../../../src/hosts/ssh.ts";

export const SSH = sshSettings([], {});

export function remote(name: string): Host {
  return { name, isLocal: false, key: name };
}

export function masterOn(name: string, port = 8081): MasterDaemon {
  return { kind: "master", host: remote(name), port };
}

/** Keeps everything that an operation prints. */
export class RecordedOutput implements Output {
  readonly lines: string[] = [];
  readonly errors: string[] = [];
  shown = "";

  print(line: string): void {
    this.lines.push(line);
  }

  printError(line: string): void {
    this.errors.push(line);
  }

  progress(text: string): void {
    this.shown = text;
  }
}
