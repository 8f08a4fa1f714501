import assert from "node:assert/strict";
import { dirname, resolve } from "node:path";
import { requiredFiles } from "../../../src/config/required_files/required_files.ts";
import { findMissingFiles } from "../../../src/supervisor/launch/program_check.ts";
import { load } from "../../support/conf_dir.ts";

async function required(settings: Record<string, string>, directory = "/opt/masterd") {
  const lines = Object.entries(settings)
    .map(([key, value]) => `masterd.jobmanager.${key}: ${JSON.stringify(value)}\n`);
  return requiredFiles((await load(lines.join(""))).configuration, directory);
}

/** Commands, and the files that they need. */
const COMMANDS: Record<string, string> = {
  "bash conf/every.sh 60 0 /opt/app/bin/report": "bash conf/every.sh /opt/app/bin/report",
  "python3 -u main --config=app.yaml --pid-file app.pid": "python3 main app.yaml",
  "java -Dlog4j.configurationFile=/etc/l.xml -Dx.config=c.xml -jar a.jar": "java a.jar /etc/l.xml",
  "nginx -p . -c conf/nginx.conf -g 'daemon off;'": "nginx conf/nginx.conf",
  "mariadbd --defaults-file=/etc/my.cnf --datadir=/db --socket=/db/s": "mariadbd /etc/my.cnf",
  "postgres -D /db -c config_file=/etc/pg.conf": "postgres /etc/pg.conf",
  "env -C /srv A=1 nice -n 5 ./run -f a.conf": "env nice /srv/./run /srv/a.conf",
  "sh -c 'mkdir -p d && exec redis-server \"r.conf\" >>out.log 2>&1'":
    "sh mkdir redis-server r.conf",
  "bash -ec 'cd app; ID=$(id -u) exec node main.js --id $ID'": "bash node app/main.js",
  "sh -c 'while :; do perl job.pl; sleep 5; done'": "sh perl job.pl",
  "sh -c 'cd /srv || exit 1; exec ./app'": "sh /srv/./app",
  // The rest names nothing that must exist.
  "app --log a.log --state s.json --out dist/a.js --socket a.sock jobs.yaml state.conf": "app",
  "app --cluster-config-file nodes.conf --write-config=a.conf --config /run/app.conf": "app",
  "app --host example.pl --config http://a/b.conf --settings app.prod '*.conf'": "app",
  "python3 -m http.server": "python3",
  "env a.b=1 ionice -c idle app": "env ionice",
  "bash -c 'a+=1; f() { :; }; f'": "bash",
  "node server": "node",
  "nginx -c nginx.conf": "nginx",
  "gunicorn --chdir /srv -c app.conf": "gunicorn",
  "docker run image /app/run.sh --config /etc/app.conf": "docker",
  "rm -f /etc/app.conf": "rm",
  "pgrep -f app/main.py": "pgrep",
  "sh -c 'echo a=1 >a.conf; exec app -c a.conf'": "sh app",
  "sh -c 'cp a.in a.conf && exec app -c a.conf'": "sh cp",
  "sh -c '[ -f a.sh ] && sh a.sh'": "sh",
  "sh -c './optional.sh || ./other.sh'": "sh",
  "sh -c 'cd \"$HOME\" && exec ./app -c a.conf'": "sh",
  "sh -c 'PATH=/opt/bin exec app ~/a.conf $DIR/a.conf'": "sh",
};

Deno.test("requiredFiles() tells the inputs of a command from its other arguments", async () => {
  const found: Record<string, string> = {};
  for (const command of Object.keys(COMMANDS)) {
    found[command] = (await required({ command })).map(({ path }) => path).join(" ");
  }
  assert.deepEqual(found, COMMANDS);
});

/** Settings, the files of the host, and those that are reported. */
const HOSTS: [string, Record<string, string>, Record<string, string>, string[]][] = [
  [
    "the files of hooks and checks are required",
    {
      "before-start": "sh up.sh",
      "command": "sh app/run.sh --config app/a.yaml",
      "ready": "exec: sh app/check.sh",
      "after-stop": "./down",
    },
    { "app/other": "" },
    ["up.sh", "app/run.sh", "app/a.yaml", "app/check.sh", "./down"],
  ],
  [
    "a hook that only removes a file provides none",
    { "before-start": "rm -f a.pid", "command": "app/server" },
    {},
    ["app/server"],
  ],
  [
    "a hook may mount an empty or missing directory, but none of the installation",
    { "before-start": "sh up.sh", "command": "sh mnt/run.sh new/bin/job conf/a.conf" },
    { "up.sh": "", "mnt/.keep": "" },
    ["conf/a.conf"],
  ],
  [
    "a hook provides the files that its script names",
    { "before-start": "sh up.sh", "command": "sh app/run.sh app/a.conf app/b.conf" },
    { "up.sh": "cp x $1/run.sh; echo >$1/a.conf", "app/other": "" },
    ["app/b.conf"],
  ],
  [
    "a hook may generate any configuration from a template",
    { "before-start": "sh up.sh", "command": "sh app/run.sh app/a.conf" },
    { "up.sh": "consul-template -once", "app/other": "" },
    ["app/run.sh"],
  ],
  [
    "the service may write the configuration of its check",
    { command: "head --data db", ready: "exec: true --config db/client.conf" },
    {},
    [],
  ],
];

for (const [name, settings, files, expected] of HOSTS) {
  Deno.test(`findMissingFiles(): ${name}`, async () => {
    await using stack = new AsyncDisposableStack();
    const cwd = stack.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    for (const [path, text] of Object.entries(files)) {
      await Deno.mkdir(dirname(resolve(cwd, path)), { recursive: true });
      await Deno.writeTextFile(resolve(cwd, path), text);
    }
    const missing = await findMissingFiles(await required(settings, cwd), { cwd });
    assert.deepEqual(missing.map(({ path }) => path), expected);
  });
}

Deno.test("requiredFiles() leaves out saved files", async () => {
  const { configuration } = await load(`high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.storageDir: "zookeeper:"
masterd.jobmanager.command: app /srv/app/a.conf /srv/b.conf
masterd.jobmanager.files: /srv/app/
`);
  assert.deepEqual(requiredFiles(configuration, "/").map(({ path }) => path), [
    "app",
    "/srv/b.conf",
  ]);
});
