/** What `init` and `secure` write for the HTTPS of a closed cluster. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { rename } from "node:fs/promises";
import { fullTest } from "../support/full_run.ts";
import { sourceScript } from "../support/hosts/installation.ts";
import { run } from "../support/login_shell.ts";
import { freePort } from "../support/ports.ts";
import { requirePrograms } from "../support/programs.ts";
import { Installation } from "./installation.ts";

requirePrograms(["java"]);

const CERTIFICATE = "conf/cluster.crt";
const SETTING = /^masterd.http.secure: true\n/m;

async function unpacked(): Promise<Installation> {
  const home = await Installation.create();
  await rename(home.path("conf"), home.path("conf.example"));
  await Deno.writeTextFile(home.path("masterd"), sourceScript());
  return home;
}

async function masterd(home: Installation, args: string, expected = 0): Promise<string> {
  const { code, lines, errors } = await run(home.path("masterd"), args.split(" "), {
    directory: home.home,
    environment: { MASTERD_HOME: home.home },
  });
  const text = `${lines.join("\n")}\n${errors}`;
  assert.equal(code, expected, `${args}: ${text}`);
  return text;
}

const read = (home: Installation, name: string): string => Deno.readTextFileSync(home.path(name));

function assertEncrypts(home: Installation): void {
  assert.match(read(home, "conf/flink-conf.yaml"), SETTING);
  assert.doesNotMatch(read(home, CERTIFICATE), /PRIVATE/);
  assert.equal(Deno.statSync(home.path(CERTIFICATE)).mode! & 0o777, 0o644);
  const certificate = new X509Certificate(read(home, CERTIFICATE));
  assert.equal(certificate.subjectAltName, "DNS:masterd");
  const ofKey = new X509Certificate(
    /-----BEGIN CERT.*/s.exec(read(home, "conf/zookeeper.pem"))![0],
  );
  assert.ok(certificate.verify(ofKey.publicKey));
}

Deno.test("the certificate reaches a second service, and changes only with the key", async () => {
  await using first = await unpacked();
  await using second = await unpacked();
  const init = "init dark1 dark2 dark3 --skip-checks --secure";
  await masterd(first, init);
  assertEncrypts(first);
  assert.match(await masterd(first, init), /is up to date/);
  const servers = `--zookeeper dark1,dark2,dark3 -z /two --key-from ${first.home}`;
  await masterd(second, `init dark1:8082 dark2:8082 --skip-checks ${servers}`);
  assertEncrypts(second);
  assert.equal(read(second, CERTIFICATE), read(first, CERTIFICATE));

  await masterd(first, "secure --local --replace-key");
  assertEncrypts(first);
  assert.notEqual(read(second, CERTIFICATE), read(first, CERTIFICATE));
  await masterd(second, `secure --local --key-from ${first.home}`);
  assert.equal(read(second, CERTIFICATE), read(first, CERTIFICATE));
});

fullTest("only secure adds HTTPS to a closed cluster, and it keeps the key", async () => {
  await using home = await unpacked();
  const init = `init localhost:${freePort()} --skip-checks --secure --zookeeper-port ${freePort()}`;
  await masterd(home, init);
  await Deno.remove(home.path(CERTIFICATE));
  assert.match(
    await masterd(home, "check-config", 78),
    /http.secure: .*cluster.crt.* masterd secure/,
  );
  await home.configure({
    "flink-conf.yaml": read(home, "conf/flink-conf.yaml")
      .replace(SETTING, "masterd.token-file: conf/tokens\n"),
    "tokens": "the-token-of-this-cluster\n",
  });
  const key = read(home, "conf/zookeeper.pem");
  assert.match(await masterd(home, init), /is up to date/);
  assert.ok(!existsSync(home.path(CERTIFICATE)));
  const note = /tokens cross the network as plain text.* masterd secure and/s;
  assert.match(await masterd(home, "doctor", 69), note);

  await masterd(home, "secure");
  assertEncrypts(home);
  assert.equal(read(home, "conf/zookeeper.pem"), key);
  assert.doesNotMatch(await masterd(home, "doctor", 69), note);
});
