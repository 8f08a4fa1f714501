// Prints how to try a failover. Argument: the URL of the demonstration. Input: `masterd status --json`.

const LIMIT_MS = 30_000;

const [url] = Deno.args;
const { masters }: { masters: { role: string; pid: number }[] } = await new Response(
  Deno.stdin.readable,
).json();
const leader = masters.find(({ role }) => role === "leader");
const answer = await fetch(url!, { signal: AbortSignal.timeout(LIMIT_MS) })
  .then((response) => response.text(), (error: Error) => error.message);

if (leader === undefined || !answer.startsWith("Hello from the leader")) {
  console.error(`The demonstration does not answer at ${url}. Does another program use that port?`);
  Deno.exit(1);
}
console.log(`
The leader runs a small web server. To see a failover:
  1. Open its address:  ${url}
  2. Kill the leader:   kill -9 ${leader.pid}
  3. The same address now answers from the other master.
  4. Start the killed master again:  make run
`);
