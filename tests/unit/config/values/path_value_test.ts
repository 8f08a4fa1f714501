import assert from "node:assert/strict";
import { join } from "node:path";
import { resolvePath } from "../../../../src/config/values/path_value.ts";
import { adviceOf, problemsOf, testResults } from "../../../support/config_problems.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const CONTEXT = { homeDir: "/opt/masterd", userHome: "/home/ann" };

testResults("resolvePath() resolves", (text) => resolvePath(text, CONTEXT), [
  ["run", "/opt/masterd/run"],
  ["./run/", "/opt/masterd/run"],
  ["../run", "/opt/run"],
  ["/run/masterd/", "/run/masterd"],
  ["/srv/a~b/c~", "/srv/a~b/c~"],
  ["/srv/100%/20%20", "/srv/100%/20%20"],
]);

const REFERENCES: [string, string][] = [
  ["~", "/home/ann"],
  ["~/logs", "/home/ann/logs"],
  ["/~/logs", "/home/ann/logs"],
  ["~bob/logs", "/home/bob/logs"],
  ["$HOME/run", "/home/ann/run"],
  ["${HOME}/x", "/home/ann/x"],
  ["${env.HOME}/x", "/home/ann/x"],
  ["${user.home}", "/home/ann"],
  ["${sys:user.home}/x", "/home/ann/x"],
  ["%h/run", "/home/ann/run"],
  ["$FLINK_HOME/log", "/opt/masterd/log"],
  ["${MASTERD_HOME}/log", "/opt/masterd/log"],
  ["$(pwd)/log", "/opt/masterd/log"],
  ["/var/log/$USER/masterd", "/var/log/masterd"],
  ["/var/log/`hostname`", "/var/log"],
  ["%t/masterd", "/opt/masterd/masterd"],
];

for (const [text, correct] of REFERENCES) {
  Deno.test(`resolvePath() refuses ${text} and suggests ${correct}`, () => {
    assert.deepEqual(adviceOf(() => resolvePath(text, CONTEXT)), [correct]);
    assert.match(problemsOf(() => resolvePath(text, CONTEXT)).join(), /is taken literally/);
    assert.equal(resolvePath(correct, CONTEXT), correct);
  });
}

Deno.test("resolvePath() suggests a directory of the installation if the user has no home", () => {
  const read = () => resolvePath("~/logs", { homeDir: "/opt/masterd" });
  assert.deepEqual(adviceOf(read), ["/opt/masterd/logs"]);
});

Deno.test("resolvePath() accepts an existing directory named by an unexpanded path, with a warning", async () => {
  await using temporary = await TestDirectory.create();
  const homeDir = temporary.path();
  await Deno.mkdir(join(homeDir, "~/state"), { recursive: true });
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const context = { ...CONTEXT, homeDir, warn };
  assert.equal(resolvePath("~/state", context), join(homeDir, "~/state"));
  assert.equal(warnings.length, 1);
  assert.ok(warnings[0]!.endsWith(`; move ${homeDir}/~/state, and write /home/ann/state`));
  assert.deepEqual(adviceOf(() => resolvePath("~/other", context)), ["/home/ann/other"]);
});
