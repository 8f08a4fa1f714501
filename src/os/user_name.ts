import { isTimeoutError } from "../base/async/abortable.ts";
import { runTool } from "./run_tool.ts";

// The user database may be on a server that does not respond.
const USER_LIMIT_MS = 10_000;

/** The name of the current user; undefined if it has none. */
export async function currentUser(): Promise<string | undefined> {
  const result = await runTool(["id", "-un"], { timeoutMs: USER_LIMIT_MS }).catch((error) => {
    if (!isTimeoutError(error)) throw error;
  });
  return result?.success ? result.stdout.trim() : undefined;
}

/** The name of the current user in /etc/passwd, which takes 10 ms less than `currentUser()`. */
export async function localUser(): Promise<string | undefined> {
  const passwd = await Deno.readTextFile("/etc/passwd").catch(() => "");
  return new RegExp(`^(\\w[^:\\n]*):[^:\\n]*:${Deno.uid()}:`, "m").exec(passwd)?.[1];
}
