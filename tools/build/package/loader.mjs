/** The first module that launcher.sh runs. It restores the environment and starts the bundle. */
import { registerHooks } from "node:module";

const HIDDEN = "MASTERD_HIDDEN_";
const MODULES = new URL("modules", import.meta.url);
/** Deno looks for a file at each import, and waits for its disk. Below /dev/null, that fails immediately. */
const BASE_URL = `file:///dev/null${MODULES.pathname}`;
const MAX_INDEX_BYTES = 65536;
const SIGUSR1 = 10;
const [PROT_READ, MAP_PRIVATE] = [1, 2];

/**
 * Gives SIGUSR1 a handler without effect, because Deno has no option to turn off its debugger. An ignored signal would
 * stay ignored in commands.
 */
function disableDebugger() {
  // Deno installs its handler only for the first listener of a signal, so the debugger's comes too late.
  Deno.addSignalListener("SIGUSR1", () => {});
  const libc = Deno.dlopen("libc.so.6", {
    signal: { parameters: ["i32", "pointer"], result: "usize" },
    getpid: { type: "pointer" },
  });
  libc.symbols.signal(SIGUSR1, libc.symbols.getpid);
  libc.close();
}

/** Gives hidden variables only to child processes, because Deno reads some of them long after its start. */
function restoreEnvironment() {
  const hidden = {};
  for (const [name, value] of Object.entries(Deno.env.toObject())) {
    if (name.startsWith(HIDDEN)) hidden[name.slice(HIDDEN.length)] = value;
    else if (!name.startsWith("DENO_") && name !== "HOME") continue;
    Deno.env.delete(name);
  }
  if (hidden.HOME !== undefined) Deno.env.set("HOME", hidden.HOME);
  // masterd looks here for secrets that it must withhold from commands.
  const { toObject } = Deno.env;
  Deno.env.toObject = () => ({ ...hidden, ...toObject() });
  // Reading Deno.Command loads its code, which most commands do not need.
  const original = Object.getOwnPropertyDescriptor(Deno, "Command");
  let Command;
  Object.defineProperty(Deno, "Command", {
    get: () => Command ??= withVariables(original.value ?? original.get(), hidden),
  });
}

function withVariables(Command, variables) {
  return class extends Command {
    constructor(program, options = {}) {
      const env = options.clearEnv ? options.env : { ...variables, ...options.env };
      super(program, { ...options, env });
    }
  };
}

/**
 * Loads the modules of the bundle from one file: a line `NAME SIZE` for each, an empty line, and their contents. The
 * file stays mapped, so that a daemon can still import the modules of its version after an upgrade has replaced it.
 */
function registerModules() {
  const file = mapModules();
  const [index] = new TextDecoder().decode(file.subarray(0, MAX_INDEX_BYTES)).split("\n\n", 1);
  const ranges = new Map();
  let start = index.length + 2;
  for (const [name, size] of index.split("\n").map((line) => line.split(" "))) {
    ranges.set(`${BASE_URL}/${name}`, { start, size: Number(size) });
    start += Number(size);
  }
  registerHooks({
    load: (url, context, next) =>
      ranges.has(url)
        ? { format: "module", source: readText(file, ranges.get(url)), shortCircuit: true }
        : next(url, context),
  });
}

/** Daemons lock their mapped files in memory, so that a late import does not wait for a disk. */
function mapModules() {
  const { size } = Deno.statSync(MODULES);
  const libc = Deno.dlopen("libc.so.6", {
    open: { parameters: ["buffer", "i32"], result: "i32" },
    mmap: { parameters: ["pointer", "usize", "i32", "i32", "i32", "i64"], result: "isize" },
    close: { parameters: ["i32"], result: "i32" },
  });
  const fd = libc.symbols.open(new TextEncoder().encode(`${import.meta.dirname}/modules\0`), 0);
  const address = libc.symbols.mmap(null, BigInt(size), PROT_READ, MAP_PRIVATE, fd, 0n);
  libc.symbols.close(fd);
  libc.close();
  if (address === -1n) {
    throw new Error(`Cannot read ${MODULES}: check its mode, or install masterd again`);
  }
  return new Uint8Array(
    Deno.UnsafePointerView.getArrayBuffer(Deno.UnsafePointer.create(address), size),
  );
}

function readText(file, { start, size }) {
  if (start + size > file.length) throw new Error(`${MODULES} is truncated: install masterd again`);
  return new TextDecoder().decode(file.subarray(start, start + size));
}

if (Deno.args[0] !== "run") disableDebugger();
restoreEnvironment();
registerModules();
await import(`${BASE_URL}/main.js`);
