import assert from "node:assert/strict";
import { flinkRoutes } from "../../../src/api/flink_routes.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { localServer } from "../../support/http/local_server.ts";

Deno.test("flinkRoutes() refuses requests of Flink's client in the only format that it recognizes", async () => {
  await using server = localServer({ answer: answerBy(flinkRoutes()) });
  const requests: [string, string, BodyInit?][] = [
    ["GET", "jobs/overview"],
    ["PATCH", "jobs/00112233445566778899aabbccddeeff"],
    // The client sends the whole body before it reads the response.
    ["POST", "jobs", new Uint8Array(8 * 1024 * 1024)],
  ];
  for (const [method, path, body] of requests) {
    const url = `http://127.0.0.1:${server.port}/v1/${path}`;
    const response = await fetch(url, { method, body });
    assert.equal(response.status, 404);
    const answer = await response.json();
    assert.deepEqual(Object.keys(answer), ["errors"]);
    assert.match(
      answer.errors[0],
      new RegExp(`masterd, not Flink, and has no route /v1/${path}\\.`),
    );
  }
});
