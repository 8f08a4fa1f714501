import assert from "node:assert/strict";
import { dirname } from "node:path";
import { formatProblem } from "../../../../src/base/config_error.ts";
import { KEYS } from "../../../../src/config/keys.ts";
import { readConfiguration } from "../../../../src/config/read_configuration.ts";
import { SECRET_KEYS } from "../../../../src/config/secret_sources.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";
import { checkAccess } from "../../../../src/diagnosis/preflight/access.ts";
import {
  checkServerSecrets,
  keytabWarning,
} from "../../../../src/diagnosis/preflight/zookeeper_secrets.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { sourceIn } from "../../../support/conf_dir.ts";

const LOGIN = KEYS.authorization.name;
const CONF = "conf/flink-conf.yaml";

/** Reads a configuration from files that all users can read. */
async function read(files: Record<string, string>, ...dynamicProperties: string[]) {
  await using home = await TestDirectory.create({}, { dir: "/tmp" });
  for (const [name, text] of Object.entries(files)) {
    const path = await home.write(name, text, { mode: 0o644 });
    for (const directory of [home.path(), dirname(path)]) await Deno.chmod(directory, 0o755);
  }
  const environment = { CREDENTIALS_DIRECTORY: home.path("credentials") };
  const source = sourceIn(home.path("conf"), { environment, dynamicProperties });
  const loaded = await readConfiguration(source);
  const warnings = [...loaded.warnings, ...await checkAccess(loaded)];
  assert.doesNotMatch(JSON.stringify([loaded.settings, loaded.problems, warnings]), /ann:/);
  return {
    ...loaded.configuration,
    login: loaded.configuration.zookeeper.authorization[0]?.credential,
    problems: loaded.problems.map(formatProblem).join("\n"),
    warnings: warnings.map(formatProblem).join("\n"),
  };
}

Deno.test("a secret comes from -D, a credential, the directory or the main file, in this order", async () => {
  const files = {
    [CONF]: `masterd.secrets-dir: secrets\n${LOGIN}: digest:ann:main\n`,
    [`secrets/${LOGIN}`]: "\ufeffdigest:ann:directory\r\n",
  };
  assert.equal((await read(files)).login, "ann:directory");
  const all = {
    ...files,
    [`credentials/${LOGIN}`]: "digest:ann:credential",
    "credentials/masterd.token-file": "",
  };
  const { login, tokenFile } = await read(all);
  assert.equal(login, "ann:credential");
  assert.match(tokenFile!, /credentials\/masterd\.token-file$/);
  assert.equal((await read(all, `${LOGIN}=digest:ann:option`)).login, "ann:option");
});

Deno.test("a missing directory, an empty secret and a misspelled name are reported", async () => {
  const conf = { [CONF]: "masterd.secrets-dir: secrets\n" };
  assert.match((await read(conf)).problems, /masterd\.secrets-dir: cannot be read/);
  const { problems, warnings } = await read({
    ...conf,
    [`secrets/${LOGIN}`]: "\n",
    "secrets/s3.secret": "x",
  });
  assert.match(problems, /authorization: the file is empty/);
  assert.match(warnings, /s3\.secret: is ignored/);
});

Deno.test("checkAccess() warns about secrets that other users can see", async () => {
  const files = { [CONF]: `${LOGIN}.digest: ann:main\nmasterd.token-file: tokens\n`, tokens: "" };
  const { warnings } = await read(files, "s3.secret-key=ann:x");
  assert.match(warnings, /:1: .*every user can read .*flink-conf\.yaml/);
  assert.match(warnings, /:2: masterd\.token-file: every user can read .*tokens/);
  assert.match(warnings, /s3\.secret-key: every user can see it in the process list/);
});

Deno.test("checkAccess() asks for tokens only with several hosts", async () => {
  const files = { [CONF]: "", "conf/masters": "a:1\na:2\n" };
  assert.equal((await read(files)).warnings, "");
  assert.match((await read({ ...files, "conf/workers": "b\n" })).warnings, /can register workers/);
});

Deno.test("every key that is named like a secret is marked as one", () => {
  const names = Object.values(KEYS).map(({ name }) => name)
    .filter((name) => /(password|secret|token|key|keytab|credentials|jaas)([-.]file)?$/.test(name));
  assert.deepEqual(names.filter((name) => !SECRET_KEYS.has(name)), []);
});

Deno.test("checkServerSecrets() finds the key, the passwords and the keytab of a ZooKeeper server", async () => {
  await using directory = await TestDirectory.create();
  const [key, jaas, keytab] = [
    directory.path("key"),
    directory.path("jaas"),
    directory.path("keytab"),
  ];
  const sections =
    `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="x"; };
Client { com.sun.security.auth.module.Krb5LoginModule required keyTab="${keytab}"; };`;
  for (const path of [key, jaas, keytab]) await Deno.writeTextFile(path, sections, { mode: 0o660 });
  const text =
    `server.1=localhost:2888:3888\nssl.keyStore.location=${key}\njava.security.auth.login.config=${jaas}\n`;
  const warnings = await checkServerSecrets(parseZooCfg(text, "zoo.cfg", { baseDir: "/" }), "/");
  assert.deepEqual(warnings.map(({ message }) => /change (.*) \(mode/.exec(message)?.[1]), [
    key,
    jaas,
    keytab,
  ]);
  assert.equal(await keytabWarning(jaas, "Client"), warnings[2]!.message);
});
