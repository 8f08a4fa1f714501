/** Gets a ticket with the login in its argument, and prints the token or the kind of the error. */
import { Initiator } from "../../../src/auth/kerberos/context.ts";
import { testTimeout } from "../../support/test_timeout.ts";

using client = new Initiator(JSON.parse(Deno.args[0]!), { name: "zookeeper", host: "localhost" });
const token = client.step(new Uint8Array(), { signal: testTimeout(), timeoutMs: 120_000 });
console.log(await token.then((token) => token.toBase64(), (error) => error.kind));
