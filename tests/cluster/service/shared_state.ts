/** One versioned entry in memory, for the queue under keepalived, which stores no state itself. It never fails. */
let content = "[]";
let version = 1;

Deno.serve({ port: 7100 }, async (request) => {
  const body = await request.text();
  // Compression would change the ETag.
  const headers = { "etag": `"${version}"`, "cache-control": "no-transform" };
  if (request.method === "GET") return new Response(content, { headers });
  if (request.headers.get("if-match") !== headers.etag) return new Response("", { status: 412 });
  content = body;
  return new Response("", { headers: { etag: `"${++version}"` } });
});
