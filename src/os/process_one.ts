import type { Logger } from "../base/log/logger.ts";

/**
 * Warns if this is the first process of a container. The kernel makes it the parent of all orphans, but Deno only waits
 * for processes that it has started, so the others remain as zombies.
 */
export function warnOfProcessOne(logger: Logger, pid = Deno.pid): void {
  if (pid !== 1) return;
  logger.warn("exited processes remain as zombies, because masterd is process 1 of a container", {
    remedy: "start the container with an init, as docker run --init does",
  });
}
