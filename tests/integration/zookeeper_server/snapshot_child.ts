import { OpenedStore } from "../../support/opened_store.ts";

// Takes a snapshot of the given size between two records, and prints the result of each.
const [directory, bytes] = Deno.args;
await using opened = await OpenedStore.open(directory!);
await opened.write(1n, "one");
await opened.takeSnapshot(..."x".repeat(Number(bytes)).match(/.{1,65536}/g)!)
  .catch((error) => console.log(`${error.name} ${error.code} ${error.message}`));
await opened.write(2n, "two");
console.log(`durable ${opened.store.durableZxid}`);
for await (const { name } of Deno.readDir(directory!)) {
  if (name.includes("snapshot")) console.log(name);
}
