import { firstOrAll } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { QUICK_JVM, ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { curatorLock, LockProgram } from "./lock_program.ts";

// Far longer than a test waits: otherwise the node of the lock would disappear without masterd.
const SESSION_TIMEOUT_MS = 600_000;
const LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const LOGINS = `
  Server { ${LOGIN_MODULE} user_bob="secret"; };
  Client { ${LOGIN_MODULE} username="bob" password="secret"; };
`;

for (const isRequired of firstOrAll(1, [true, false])) {
  const title = isRequired ? "requires SASL" : "supports SASL";
  Deno.test(`masterd run ends the session of a killed program if the server ${title}`, async () => {
    await using stack = new AsyncDisposableStack();
    const directory = await Deno.makeTempDir({ prefix: "masterd_sasl_" });
    stack.defer(() => Deno.remove(directory, { recursive: true }));
    await Deno.writeTextFile(`${directory}/jaas.conf`, LOGINS);
    const login = `-Djava.security.auth.login.config=${directory}/jaas.conf`;
    const server = await ZooKeeperServer.start({
      kind: "apache",
      maxSessionTimeoutMs: SESSION_TIMEOUT_MS,
      jvmOptions: [...QUICK_JVM, login],
      settings: {
        "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        sessionRequireClientSASLAuth: String(isRequired),
      },
    });
    stack.use(server);
    const [java, ...options] = await curatorLock(directory);
    const program = await LockProgram.start({
      command: [java!, login, ...options],
      quorum: server.address,
      path: "/lock",
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      file: `${directory}/lock`,
    });
    stack.use(program);
    await program.holds();
    program.signal("program", "SIGKILL");
    // A client without a login could not read the nodes.
    await until(() => server.fourLetterWord("dump"), (text) => !text.includes("/lock/"));
  });
}
