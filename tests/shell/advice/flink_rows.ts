/**
 * The rows about Flink. The supervisors are real, and run the stand-in for Flink.
 * @module
 */
import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import type { FlinkSnapshot, JobManagerSnapshot } from "../../../src/flink/snapshot.ts";
import { fakeFlink } from "../../support/flink/fake_flink.ts";
import { sourceScript } from "../../support/hosts/installation.ts";
import { run } from "../../support/login_shell.ts";
import { freePort } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { type Row, type Site, untilFindings, untilOnly } from "./row.ts";

const START = "masterd start-cluster";
const BLOCKER = "b".repeat(32);

export async function openFlink(): Promise<Site> {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(await ZooKeeperServer.start({ kind: "embedded" }));
  const { home, write, keepState } = stack.use(await fakeFlink(server.address, { jobManagers: 2 }));
  const environment = { PATH: `${home}/bin:${Deno.env.get("PATH")}` };
  const type: Site["type"] = async (line) => {
    const { code, lines, errors } = await run("sh", ["-ec", line], {
      environment,
      directory: home,
    });
    return { code, text: [...lines, errors].join("\n") };
  };
  await write("bin/masterd", sourceScript());
  stack.defer(async () => void await type("masterd stop-cluster"));
  await keepState();
  // An upgrade looks for the signature that ends a ZIP file.
  await write("usrlib/job.jar", "PK\x05\x06");
  await sh(`cp -r bin bin.original; ${START}`)({ type });
  return Object.assign(stack.move(), { home, type });
}

function sh(line: string): (site: Pick<Site, "type">) => Promise<void> {
  return async (site) => {
    const { code, text } = await site.type(line);
    assert.equal(code, 0, text);
  };
}

/** Replaces a reply of the REST API. */
function replies(path: string, reply: object): (site: Site) => Promise<void> {
  return sh(`echo '${JSON.stringify({ [path]: reply })}' >new; mv new replies.json`);
}

async function snapshotOf(site: Site): Promise<FlinkSnapshot> {
  return JSON.parse((await site.type("masterd status --json 2>/dev/null")).text);
}

async function jobManager(site: Site, role: string): Promise<JobManagerSnapshot> {
  return (await snapshotOf(site)).jobManagers.find((one) => one.role === role)!;
}

async function restartStandby(site: Site, options = ""): Promise<void> {
  const { port } = await jobManager(site, "standby");
  await sh(
    `masterd flink-daemon restart jobmanager --host localhost --instance ${port} ${options}`,
  )(site);
}

/** Starts an application, unless an earlier row has left one. */
async function application(site: Site): Promise<void> {
  await sh(
    `masterd status --json | grep -q '"application":{' || { masterd stop-cluster; ${START} --application; }`,
  )(site);
}

/** A cause that needs a running application. */
function inApplication(cause: (site: Site) => Promise<unknown>): (site: Site) => Promise<unknown> {
  return (site) => application(site).then(() => cause(site));
}

/** What `bin/flink stop --savepointPath elsewhere` does. It links the savepoint to `savepoint`. */
async function stopWithSavepoint(site: Site): Promise<void> {
  const { leader, application } = await snapshotOf(site);
  const job = `${leader!.address}/jobs/${application!.jobId}`;
  const body = JSON.stringify({ triggerId: "1", targetDirectory: `${site.home}/elsewhere` });
  await (await fetch(`${job}/stop`, { method: "POST", body })).json();
  const { operation } = await (await fetch(`${job}/savepoints/1`)).json();
  await Deno.symlink(operation.location, `${site.home}/savepoint`);
  await untilFindings(site, ([first]) => first!.name === "application-ended");
}

async function storeBlocker({ home }: Site): Promise<void> {
  const [quorum] = /(?<=quorum: ).*/.exec(await Deno.readTextFile(`${home}/conf/config.yaml`))!;
  const signal = testTimeout();
  await using zk = await connect(quorum, { signal });
  await zk.createPath(`/flink/default/jobgraphs/${BLOCKER}/locks`, { signal });
}

/** A standby that has failed to recover the jobs keeps its finding until it has led. */
async function testStandby(site: Site): Promise<void> {
  await untilFindings(
    site,
    (all) =>
      all.every(({ name, severity }) => name === "recovery-failed" && severity === "warning"),
  );
  await sh(`masterd switchover ${(await jobManager(site, "standby")).name} --force`)(site);
}

/** Restarts the JobManagers of these lines of conf/masters with this additional setting. */
function restartWith(masters: string, setting = ""): (site: Site) => Promise<void> {
  return sh(
    `masterd stop-cluster; [ -e conf.original ] || cp -r conf conf.original; cp conf.original/* conf
    sed -i '${masters}' conf/masters; echo '${setting}' >>conf/config.yaml; ${START}`,
  );
}

/** With a short timeout, a busy machine could get a JobManager killed. */
function hangLeader(masters: string): (site: Site) => Promise<void> {
  return async (site) => {
    await restartWith(masters, "masterd.flink.unresponsive-timeout: 15 s")(site);
    await sh(`touch stuck-${(await jobManager(site, "leader")).supervisor!.pid}`)(site);
  };
}

const restoreConf = sh(
  `masterd stop-cluster; cp conf.original/* conf; rm -r conf.original; ${START}`,
);
const failJob = inApplication(sh("echo 163 >new; mv new exit"));
const replaceJar = inApplication(sh("cp usrlib/job.jar previous; echo changed >>usrlib/job.jar"));
const installFlink2 = sh("mv lib/flink-dist-1.jar lib/flink-dist-2.3.0.jar");
const repairReplies = sh("rm replies.json");

export const FLINK_ROWS: readonly Row<Site>[] = [
  { finding: "flink-stopped", isSlow: true, cause: sh("masterd stop-cluster"), follow: [START] },
  {
    finding: "jobmanagers-unreachable",
    isSlow: true,
    cause: async (site) => {
      const { port } = await jobManager(site, "standby");
      await sh(
        `masterd flink-daemon stop-all jobmanager; masterd flink-daemon start jobmanager --instance ${port}`,
      )(site);
    },
    follow: [START],
  },
  ...(["leader", "standby"] as const).map((role): Row<Site> => ({
    finding: role === "leader" ? "merged-clusters" : "unlisted-masters",
    isSlow: true,
    cause: async (site) => {
      const { port } = await jobManager(site, role);
      await sh(`cp -r conf conf.original; sed -i /:${port}/d conf/masters`)(site);
    },
    follow: ["masterd stop-cluster", START],
    afterwards: restoreConf,
  })),
  {
    finding: "jobmanagers-outside-election",
    isSlow: true,
    cause: async (site) => {
      await sh("touch outside")(site);
      await restartStandby(site);
    },
    follow: [sh("rm outside")],
  },
  {
    finding: "rest-unreadable",
    cause: replies("/jobs/overview", { jobs: 1 }),
    follow: [repairReplies],
  },
  {
    finding: "rest-unreadable",
    when: "a leader that hangs",
    isSlow: true,
    cause: async (site) =>
      sh(`touch stuck-${(await jobManager(site, "leader")).supervisor!.pid}`)(site),
    follow: ["masterd switchover"],
  },
  {
    finding: "jobmanager-stuck",
    when: "with a standby",
    isSlow: true,
    cause: hangLeader(""),
    follow: ["masterd switchover"],
    afterwards: restoreConf,
  },
  {
    finding: "jobmanager-stuck",
    when: "without a standby",
    isSlow: true,
    cause: hangLeader("2d"),
    follow: ["masterd rolling-restart"],
    afterwards: restoreConf,
  },
  {
    finding: "rest-address-foreign",
    isSlow: true,
    cause: async (site) => {
      await restartWith(
        "1s/localhost/127.0.0.2/; 2s/localhost/127.0.0.3/",
        "rest.address: 127.0.0.2",
      )(site);
      const { name } = (await snapshotOf(site)).jobManagers[1]!;
      await sh(`masterd switchover ${name}`)(site);
    },
    follow: [sh("sed -i /^rest.address/d conf/config.yaml"), "masterd rolling-restart"],
    afterwards: restoreConf,
  },
  {
    finding: "checkpoints-failing",
    cause: replies("/jobs/1/checkpoints", { history: Array(5).fill({ status: "FAILED" }) }),
    follow: [repairReplies],
  },
  {
    finding: "jobs-failed",
    cause: async (site) => sh(`touch failed-${(await jobManager(site, "leader")).port}`)(site),
    follow: ["masterd job dismiss"],
    afterwards: sh("rm failed-*"),
  },
  {
    finding: "recovery-failed",
    isSlow: true,
    cause: async (site) => {
      await site.type(
        `touch unrecoverable-${(await jobManager(site, "standby")).port}; masterd switchover`,
      );
    },
    follow: [
      sh("rm unrecoverable-*"),
      (site) => until(() => jobManager(site, "standby"), Boolean),
      "masterd switchover",
    ],
  },
  {
    finding: "recovery-failed",
    when: "a lost file of one job",
    isSlow: true,
    cause: async (site) => {
      await sh(`masterd stop-cluster; mkdir lost; touch lost/${BLOCKER}`)(site);
      await storeBlocker(site);
      await site.type(START);
    },
    follow: [`masterd job dismiss ${BLOCKER}`, testStandby],
  },
  {
    finding: "recovery-failed",
    when: "a damaged result",
    isSlow: true,
    cause: (site) =>
      site.type(
        `masterd stop-cluster; mkdir results; touch results/${BLOCKER}_DIRTY.json
        echo "job-result-store.storage-path: $PWD/results" >>conf/config.yaml; ${START}`,
      ),
    follow: [
      `masterd job dismiss ${BLOCKER}`,
      sh(`eval "$(masterd doctor | sed -n 's/.*delete the file: //p')"`),
      testStandby,
      sh("sed -i /^job-result-store/d conf/config.yaml"),
    ],
  },
  {
    finding: "status-port-closed",
    isSlow: true,
    cause: async (site) => {
      await restartStandby(
        site,
        `-D masterd.flink.status-port=${freePort()} -D masterd.token-file=missing`,
      );
      await untilOnly(site, "status-port-closed");
    },
    follow: ["masterd rolling-restart"],
  },
  {
    finding: "taskmanagers-missing",
    isSlow: true,
    cause: sh("echo localhost >conf/workers"),
    follow: [START],
  },
  {
    finding: "taskmanagers-unregistered",
    isSlow: true,
    cause: replies("/taskmanagers", { taskmanagers: [] }),
    follow: [repairReplies],
  },
  {
    finding: ["jobmanagers-crashing", "taskmanagers-crashing", "no-leader"],
    isSlow: true,
    cause: (site) =>
      site.type(`masterd stop-cluster; sed -i '1a exit 1' bin/*manager.sh; ${START}`),
    follow: [sh("cp bin.original/*manager.sh bin"), "masterd stop-cluster", START],
  },
  {
    finding: "notify-failing",
    isSlow: true,
    cause: sh(
      `masterd stop-cluster; : >conf/workers; printf '#!/bin/sh\\nfalse' >bin/notify; chmod +x bin/notify
      echo 'masterd.notify: notify' >>conf/config.yaml; ${START}; masterd switchover`,
    ),
    follow: [
      sh("sed -i s/false/true/ bin/notify"),
      "masterd notify",
      sh("masterd rolling-restart"),
    ],
  },
  {
    finding: "application-without-job",
    isSlow: true,
    cause: inApplication(replies("/jobs/overview", { jobs: [] })),
    follow: [repairReplies],
  },
  {
    finding: "jars-differ",
    when: "by mistake",
    isSlow: true,
    cause: replaceJar,
    follow: [sh("cp previous usrlib/job.jar"), "masterd rolling-restart"],
  },
  {
    finding: "jars-differ",
    when: "on purpose",
    isSlow: true,
    cause: replaceJar,
    follow: ["masterd job upgrade"],
  },
  {
    finding: ["job-upgrade-unfinished", "application-without-job"],
    isSlow: true,
    cause: inApplication(
      sh("touch silent-savepoint; masterd job upgrade --timeout 3 || rm silent-savepoint"),
    ),
    follow: ["masterd job upgrade"],
  },
  {
    finding: "application-ended",
    when: "to keep the state",
    isSlow: true,
    cause: failJob,
    follow: ["masterd job resume"],
  },
  {
    finding: "application-ended",
    when: "to start without the state",
    isSlow: true,
    cause: failJob,
    fill: () => ({ ARGUMENTS: "--job-classname Example" }),
    follow: [START],
  },
  {
    finding: "jobs-of-other-version",
    isSlow: true,
    cause: inApplication(installFlink2),
    fill: ({ home }) => ({ PATH: `'${home}/savepoint'` }),
    follow: [
      sh("mv lib/flink-dist-2.3.0.jar lib/flink-dist-1.jar"),
      stopWithSavepoint,
      installFlink2,
      "masterd job resume --from",
    ],
  },
  {
    finding: "application-ended",
    when: "no longer needed",
    isSlow: true,
    cause: failJob,
    follow: ["masterd job dismiss"],
    afterwards: sh(START),
  },
];
