/**
 * Requests each URL in the arguments, and prints the response, or the kind and message of the
 * error.
 */
import { exchange, ExchangeError } from "../../../src/net/http/client/client.ts";

const { signal } = new AbortController();

for (const url of Deno.args) {
  try {
    const body = new TextEncoder().encode("x".repeat(1_000_000));
    const request = { method: "PUT", url: new URL(url), body, timeoutMs: 10_000, signal };
    const answer = await exchange(request);
    console.log(answer.status, await answer.text());
  } catch (error) {
    if (!(error instanceof ExchangeError)) throw error;
    console.log(error.kind, error.message);
  }
}
