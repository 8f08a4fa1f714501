import { TEST_TIMEOUT_MS } from "./test_timeout.ts";
import { close } from "./ports.ts";

/** Sends one of ZooKeeper's four letter words and returns the answer; fails after `limitMs`. */
export async function fourLetterWord(
  address: string,
  word: string,
  options: { limitMs?: number } = {},
): Promise<string> {
  const { limitMs = TEST_TIMEOUT_MS } = options;
  const colon = address.lastIndexOf(":");
  const connection = await Deno.connect({
    hostname: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
  });
  const timer = setTimeout(() => close(connection), limitMs);
  try {
    await connection.write(new TextEncoder().encode(word));
    return await new Response(connection.readable).text();
  } finally {
    clearTimeout(timer);
    close(connection);
  }
}

// The stream may already have closed the connection.
