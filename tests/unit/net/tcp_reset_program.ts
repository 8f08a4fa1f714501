/** Among many connections, looks for one that has ended, and prints whether a new one is found right afterwards. */
import { descriptorOf } from "../../../src/net/tcp_reset.ts";

using sockets = new DisposableStack();
const listener = sockets.use(Deno.listen({ hostname: "127.0.0.1", port: 0 }));
for (let count = 0; count < 400; count++) {
  sockets.use(await Deno.connect(listener.addr));
  sockets.use(await listener.accept());
}
const ended = await Deno.connect(listener.addr);
ended.close();
descriptorOf(ended);
const fresh = sockets.use(await Deno.connect(listener.addr));
console.log(descriptorOf(fresh) === undefined ? "missed" : "found");
