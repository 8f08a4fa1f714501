import assert from "node:assert/strict";
import {
  formatFilesChoice,
  parseFilesChoice,
  parseSavedPaths,
} from "../../../../src/config/values/saved_files.ts";
import { load } from "../../../support/conf_dir.ts";

Deno.test("parseSavedPaths() identifies a path without the installation directory", () => {
  assert.deepEqual(
    [...parseSavedPaths("./data/, /a//b, /a/bc", { homeDir: "/opt" })],
    [["data", "/opt/data"], ["/a/b", "/a/b"], ["/a/bc", "/a/bc"]],
  );
});

Deno.test("masterd.jobmanager.files rejects patterns, overlaps and the files of masterd", async () => {
  const cases = [
    ["/a/*.json", /is a pattern/],
    ["/a /b", /write commas/],
    ["/a/b, /a", /overlaps \/a\/b/],
    ["/", /files of masterd/],
    ["state", /files of masterd/],
    ["log", /files of masterd/],
  ] as const;
  for (const [value, message] of cases) {
    await assert.rejects(load(`masterd.jobmanager.files: ${value}`), message);
  }
});

Deno.test("parseFilesChoice() needs a host and its paths", () => {
  const choice = parseFilesChoice("[fd00::1]:./data/, /a:b");
  assert.deepEqual(choice, { host: "fd00::1", paths: ["data", "/a:b"] });
  assert.deepEqual(parseFilesChoice(formatFilesChoice(choice)), choice);
  for (const text of ["host1", "host1:", "/a:b"]) {
    assert.throws(() => parseFilesChoice(text), /host1:\/var\/lib\/app/);
  }
});
