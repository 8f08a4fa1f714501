import { HttpServer, type HttpServerOptions } from "../../../src/net/http/server/server.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { writeAll } from "../../../src/base/bytes.ts";

/** Starts a server on a free port of the loopback interface; by default it answers "hello". */
export function localServer(options: Partial<HttpServerOptions> = {}): HttpServer {
  return new HttpServer({
    hostname: "127.0.0.1",
    port: 0,
    answer: () => new Response("hello"),
    logger: createLogger("test", { level: "off" }),
    ...options,
  });
}

/** Opens a connection and sends raw bytes. */
export async function send(
  { port }: HttpServer,
  text: string,
  hostname = "127.0.0.1",
): Promise<Deno.TcpConn> {
  const connection = await Deno.connect({ hostname, port });
  await writeAll(connection, new TextEncoder().encode(text));
  return connection;
}

/** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
export async function exchange(
  server: HttpServer,
  text: string,
  hostname?: string,
): Promise<string> {
  return await new Response((await send(server, text, hostname)).readable).text();
}
