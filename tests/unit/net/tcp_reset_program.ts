/** Among many connections, looks for one that has ended, and prints whether a new one is found right afterwards. */
import { descriptorOf } from "../../../src/net/tcp_reset.ts";

using sockets = new DisposableStack();
const listener = sockets.use(Deno.listen({ hostname: "127.0.0.1", port: 0 }));
const address = { hostname: "127.0.0.1", port: listener.addr.port };
for (let count = 0; count < 400; count++) {
  sockets.use(await Deno.connect(address));
  sockets.use(await listener.accept());
}
const ended = await Deno.connect(address);
ended.close();
descriptorOf(ended);
const fresh = sockets.use(await Deno.connect(address));
console.log(descriptorOf(fresh) === undefined ? "missed" : "found");
