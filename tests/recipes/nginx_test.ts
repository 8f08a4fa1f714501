import { delay } from "../../src/base/async/delay.ts";
import { type Load, runFaults, USERS } from "./recipe_faults.ts";
import { requirePrograms } from "../support/programs.ts";

requirePrograms(["nginx"]);

function load(port: number): Load {
  const stop = new AbortController();
  const { signal } = stop;
  let lastActive = 0;
  const requesting = (async () => {
    while (!signal.aborted) {
      // The time of the reply would include the delays of this process.
      const sentAt = Date.now();
      await fetch(`http://127.0.0.1:${port}/`, { signal })
        .then((reply) => reply.text()).then(() => lastActive = sentAt, () => {});
      await delay(5, { signal }).catch(() => {});
    }
  })();
  return {
    lastActive: () => lastActive,
    [Symbol.asyncDispose]() {
      stop.abort();
      return requesting;
    },
  };
}

for (const user of USERS) {
  Deno.test(`the nginx recipe never runs two copies, as ${user}`, () =>
    runFaults({
      name: "nginx",
      shortFaults: ["kill -9 of the guard", "a frozen daemon"],
      localize: (text, { port }) => text.replaceAll("8080", String(port)),
      load,
    }, user));
}
