// The program that `make run` runs on the leader. It tells each client which master has started it.

const [port] = Deno.args;
const master = `${Deno.env.get("MASTERD_HOST")}:${Deno.env.get("MASTERD_WEBUI_PORT")}`;
const text = `Hello from the leader ${master} (epoch ${Deno.env.get("MASTERD_EPOCH")})\n`;

// A browser reloads the page every second. It must not keep its connection, which a failover resets.
const headers = { refresh: "1", connection: "close" };

Deno.serve({ hostname: "127.0.0.1", port: Number(port) }, () => new Response(text, { headers }));
