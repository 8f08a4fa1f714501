import assert from "node:assert/strict";
import { decodeAddedHost, encodeAddedHost } from "../../../src/election/added_hosts.ts";

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

Deno.test("the stored record of an added host is read and written completely", () => {
  const records = {
    '{"format":1}': {},
    '{"format":1,"replaces":"host1"}': { replaces: "host1" },
    '{"format":1,"replaces":"ann@[fd00::1]:8081","serverId":3}': {
      replaces: "ann@[fd00::1]:8081",
      serverId: 3,
    },
  };
  for (const [text, record] of Object.entries(records)) {
    assert.deepEqual(decodeAddedHost(bytesOf(text)), record);
    assert.deepEqual(encodeAddedHost(record), bytesOf(text));
  }
});

Deno.test("a damaged or newer record of an added host names no former host", () => {
  for (const text of ["", "[]", '{"format":1,"replaces":7}', '{"format":2,"replaces":"host1"}']) {
    assert.deepEqual(decodeAddedHost(bytesOf(text)), {});
  }
});
