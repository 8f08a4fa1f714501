/** Starts a network and waits, for a test that kills this process. */
import { Network } from "../support/hosts/network.ts";

const network = await Network.start({ hosts: 2 });
console.log(network.directory);
await new Promise((resolve) => setTimeout(resolve, 60_000));
