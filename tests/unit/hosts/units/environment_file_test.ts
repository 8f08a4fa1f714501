import assert from "node:assert/strict";
import {
  environmentText,
  followLogin,
  parseAssignments,
} from "../../../../src/hosts/units/environment_file.ts";

// Later versions must still read this.
const STORED = `# Variables of the daemons and their commands. masterd keeps your changes.
PATH="/bin"
# From the login shell: ZOOKEEPER_HOME="/root/zk"
ZOOKEEPER_HOME="/root/zk"
`;

Deno.test("environmentText() keeps only the variables that daemons need", () => {
  assert.equal(
    environmentText({ PATH: "/bin", TERM: "xterm", ZOOKEEPER_HOME: "/root/zk" }),
    STORED,
  );
});

Deno.test("followLogin() takes over a corrected path, and a new one", () => {
  assert.equal(
    followLogin(STORED, { ZOOKEEPER_HOME: "/opt/zk" }).text,
    STORED.replaceAll("/root", "/opt"),
  );
  assert.match(followLogin(STORED, { JAVA_HOME: "/j" }).text, /^JAVA_HOME="\/j"$/m);
});

Deno.test("followLogin() keeps an edited line, and reports only a conflict", () => {
  const edited = STORED.replace(/^ZOO.*/m, "ZOOKEEPER_HOME=/srv/zk");
  assert.deepEqual(followLogin(edited, { ZOOKEEPER_HOME: "/root/zk" }), {
    text: edited,
    notes: [],
  });
  const { text, notes } = followLogin(edited, { ZOOKEEPER_HOME: "/opt/zk" });
  assert.equal(text, edited);
  assert.match(notes.join(), /^keeps ZOOKEEPER_HOME=\/srv\/zk/);
});

Deno.test("followLogin() keeps a path that sudo has removed from the environment", () => {
  assert.equal(followLogin(STORED, {}).text, STORED);
});

Deno.test("parseAssignments() reads what masterd and operators write", () => {
  const JVMFLAGS = '-Da="b c" -Dd=$e\\f';
  const text = `${
    environmentText({ JVMFLAGS, JAVA_HOME: "/old" })
  }JAVA_HOME=/new \n#PATH=/no\n ZK_HEAP='64'\n`;
  assert.deepEqual(parseAssignments(text), { JVMFLAGS, JAVA_HOME: "/new", ZK_HEAP: "64" });
});
