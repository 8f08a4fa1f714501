// A worker of the job queue. It does not look for the leader: masterd forwards its address there.
// Usage: node worker.mjs [HOST:PORT]
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

const address = process.argv[2] ?? process.env.MASTERD_SERVICE_ADDRESS;

async function call(method, path) {
  const signal = AbortSignal.timeout(60_000);
  const response = await fetch(`http://${address}${path}`, { method, signal });
  const body = await response.json();
  if (!response.ok) throw new Error(body.error);
  return body;
}

while (true) {
  try {
    const { job } = await call("POST", "/claim");
    if (job !== null) {
      console.log(`running job ${job.id}: ${JSON.stringify(job.text)}`);
      await call("DELETE", `/jobs/${job.id}`);
      continue;
    }
  } catch (error) {
    console.error(`trying again: ${error.cause?.message ?? error.message}`);
  }
  await sleep(200);
}
