import { CommandLog, type Entry, parseEntries } from "./command_log.ts";

/** The file to which all recorders of a cluster write. */
export class CommandLogFile {
  readonly path: string;
  #commandLog = new CommandLog();
  #offset = 0;
  #rest = "";

  constructor(path: string) {
    this.path = path;
    Deno.writeTextFileSync(path, "");
  }

  /** Returns the log including all new lines. */
  read(): CommandLog {
    this.#commandLog.add(this.#newEntries());
    return this.#commandLog;
  }

  /** Discards earlier lines, so that the next run is checked separately. */
  reset(): void {
    this.read();
    this.#commandLog = new CommandLog();
  }

  #newEntries(): Entry[] {
    using file = Deno.openSync(this.path);
    file.seekSync(this.#offset, Deno.SeekMode.Start);
    const chunk = new Uint8Array(64 * 1024);
    let text = this.#rest;
    for (let length = file.readSync(chunk); length; length = file.readSync(chunk)) {
      this.#offset += length;
      text += new TextDecoder().decode(chunk.subarray(0, length));
    }
    const end = text.lastIndexOf("\n") + 1;
    this.#rest = text.slice(end);
    return parseEntries(text.slice(0, end));
  }
}
