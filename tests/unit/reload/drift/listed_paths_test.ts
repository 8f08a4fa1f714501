import assert from "node:assert/strict";
import { dirname } from "node:path";
import { MAX_PATHS } from "../../../../src/api/configuration_report.ts";
import { differingNames } from "../../../../src/diagnosis/rules/drift_rules.ts";
import { ListedPaths, type PathSurvey } from "../../../../src/reload/drift/listed_paths.ts";
import { until } from "../../../support/until.ts";

/** By path. A text that starts with `->` is a link, and one that starts with `600` is private. */
type Files = Record<string, string>;

/** What a master reads of these files, with the temporary directory as the root. */
async function survey(files: Files, paths = ["/app"], except: string[] = []): Promise<PathSurvey> {
  const root = await Deno.realPath(await Deno.makeTempDir());
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(root + name), { recursive: true });
    for (let path = dirname(name); path !== "/"; path = dirname(path)) {
      await Deno.chmod(root + path, 0o755);
    }
    if (text.startsWith("->")) await Deno.symlink(text.slice(2), root + name);
    else {
      await Deno.writeTextFile(root + name, text);
      await Deno.chmod(root + name, text.startsWith("600") ? 0o600 : 0o644);
    }
  }
  const listed = new ListedPaths();
  const selection = {
    paths: paths.map((path) => root + path),
    except: except.map((path) => root + path),
  };
  const { texts, uncompared, stamps } = await until(
    () => listed.survey(selection),
    ({ isStale }) => !isStale,
  );
  const inRoot = (text: string): string => text.replace(root, "");
  return {
    texts: new Map([...texts].map(([name, text]) => [inRoot(name), text && inRoot(text)])),
    uncompared: uncompared.map(({ name, reason }) => ({ name: inRoot(name), reason })),
    stamps,
  };
}

/** An undefined survey is that of a master without the setting. */
function compare(surveys: (PathSurvey | undefined)[], ignored: string[] = []): string[] {
  return differingNames(surveys.map((survey, index) => {
    const paths = survey && [...survey.texts].map(([name, digest]) => ({ name, digest }));
    const keyedDigests = { keyId: "1", items: [], paths };
    return { name: `host${index}`, configuration: { keyedDigests, ignored, unapplied: [] } };
  }));
}

async function differing(one: Files, other: Files): Promise<string[]> {
  return compare([await survey(one), await survey(other)]);
}

Deno.test("masters name the files that differ, and those that a host lacks", async () => {
  const common = { "/app/same": "1", "/app/d/same": "1" };
  assert.deepEqual(await differing(common, common), []);
  assert.deepEqual(
    await differing(
      { ...common, "/app/d/a": "1", "/app/new/deep/b": "1", "/app/.swap": "1", "/app/a~": "1" },
      { ...common, "/app/d/a": "2", "/app/c": "" },
    ),
    ["/app/c", "/app/d/a", "/app/new"],
  );
  assert.deepEqual(await differing(common, {}), ["/app"]);
});

Deno.test("a master without the setting, and a file that one master ignores, make no difference", async () => {
  const files = { "/app/a": "1", "/app/own": "1" };
  assert.deepEqual(compare([await survey(files), undefined]), []);
  const surveys = [await survey(files), await survey(files, ["/app"], ["/app/own"])];
  assert.deepEqual(compare(surveys, ["/app/own"]), []);
});

Deno.test("secrets have no digest, also behind a link", async () => {
  const { texts, uncompared } = await survey({
    "/app/private": "600",
    "/app/passwd": "1",
    "/app/certs/host1.crt": "1",
    "/app/plain": "-----BEGIN PRIVATE KEY-----",
    "/app/link": "->../tokens",
    "/tokens": "1",
  });
  assert.deepEqual(Object.fromEntries(texts), {
    "/app": "directory",
    "/app/certs": "directory",
    "/app/link": null,
    "/app/plain": null,
    "/app/private": null,
  });
  assert.deepEqual(uncompared, []);
  assert.deepEqual(await differing({ "/app/a": "600" }, { "/app/a": "1" }), []);
});

Deno.test("links to files are followed, and links to directories only if they are listed", async () => {
  const files = (digit: string): Files => ({
    "/app": "->real",
    "/real/enabled": "->../site",
    "/real/loop": "->.",
    "/real/logs": "->../logs",
    "/real/dangling": "->nowhere",
    "/site": digit,
    "/logs/today": digit,
  });
  assert.deepEqual(await differing(files("1"), files("2")), ["/app/enabled"]);
  assert.deepEqual((await survey(files("1"))).uncompared, []);
});

Deno.test("survey() names what it cannot compare", async () => {
  const files = { "/private": "600", "/app/loop": "->loop" };
  assert.deepEqual((await survey(files, ["/app", "/private", "/typo"])).uncompared, [
    { name: "/private", reason: "secret" },
    { name: "/typo", reason: "missing" },
    { name: "/app/loop", reason: "unreadable" },
  ]);
});

Deno.test("a directory beyond the limit is named, and causes no false difference", async () => {
  const many = (count: number): Files =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`/app/many/${index}`, ""]));
  const large = await survey({ ...many(MAX_PATHS - 1), "/app/small/a": "1" });
  assert.deepEqual(large.uncompared, [{ name: "/app/many", reason: "too-large" }]);
  const small = await survey({ ...many(3), "/app/small/a": "2" });
  assert.deepEqual(compare([large, small]), ["/app/small/a"]);
});

Deno.test("survey() does not wait for a disk that hangs, and calls it only once", async () => {
  const disk = Promise.withResolvers<Deno.FileInfo>();
  const { lstat } = Deno;
  using stack = new DisposableStack();
  stack.defer(() => Deno.lstat = lstat);
  let calls = 0;
  Deno.lstat = () => (calls++, disk.promise);
  const selection = { paths: ["/mnt/app"], except: [] };
  assert.equal((await new ListedPaths().survey(selection)).isStale, true);
  const listed = new ListedPaths({ hangingMs: 0 });
  const reasons = async () => (await listed.survey(selection)).uncompared.map((one) => one.reason);
  assert.deepEqual([await reasons(), await reasons(), calls], [["hanging"], ["hanging"], 2]);
  disk.reject(new Deno.errors.NotFound());
  await until(reasons, ([reason]) => reason === "missing");
});
