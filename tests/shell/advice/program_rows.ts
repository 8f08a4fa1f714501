/**
 * The rows about the program, the configuration and the state.
 * @module
 */
import type { Row } from "./row.ts";
import type { Service } from "./service.ts";

const READY_TIMEOUT = "masterd.jobmanager.ready-timeout";

async function killProgram(service: Service): Promise<void> {
  const { command } = await service.status(await service.portOf("leader"));
  Deno.kill(Number(command!.pid), "SIGKILL");
}

/** The program is not ready until the advice has given it more time. */
function slowStart(finding: string, timeout: string): Row<Service> {
  return {
    finding,
    isSlow: true,
    cause: async (service) => {
      await service.set(READY_TIMEOUT, timeout);
      await service.sh("masterd reload; touch slow");
      await killProgram(service);
    },
    follow: [
      (service) => service.revert(),
      "masterd apply",
      (service) => service.sh("rm slow"),
    ],
    afterwards: (service) => service.sh("masterd program start"),
  };
}

export const PROGRAM_ROWS: readonly Row<Service>[] = [
  {
    finding: "program-stopped",
    cause: (service) => service.sh("masterd program stop"),
    follow: ["masterd program start"],
  },
  {
    finding: "cooling-down",
    isSlow: true,
    cause: async (service) => {
      await service.sh(`touch broken-${await service.portOf("leader")}`);
      await killProgram(service);
    },
    follow: [(service) => service.sh("rm broken-*"), "masterd program start"],
  },
  {
    finding: "cannot-lead",
    isSlow: true,
    cause: (service) => service.sh("chmod -x program"),
    follow: [(service) => service.sh("chmod +x program")],
  },
  slowStart("slow-start", "16 s"),
  slowStart("command-failing", "1 s"),
  {
    finding: "notify-failing",
    isSlow: true,
    cause: async (service) => {
      await service.set("masterd.notify", `test -e ${service.home}/delivers`);
      await service.sh("masterd reload; masterd switchover");
    },
    follow: [(service) => service.sh("touch delivers"), "masterd notify", "masterd reload"],
    afterwards: (service) => service.revert("masterd reload"),
  },
  {
    finding: "configuration-not-applied",
    when: "a key that can be reloaded",
    cause: (service) => service.set(READY_TIMEOUT, "77 s"),
    follow: ["masterd apply"],
    afterwards: (service) => service.revert("masterd reload"),
  },
  {
    finding: "configuration-not-applied",
    when: "a file of the program",
    cause: (service) => service.sh("echo changed >conf/program.conf"),
    follow: ["masterd program reload"],
  },
  {
    finding: "configuration-not-applied",
    when: "a restart during a pause",
    isSlow: true,
    cause: async (service) => {
      await service.sh("masterd pause");
      await service.set("masterd.jobmanager.command", `${service.home}/program`);
    },
    follow: ["masterd resume", "masterd apply"],
  },
  {
    finding: "configuration-not-applied",
    when: "a restart without a standby",
    isSlow: true,
    cause: async (service) => {
      const standby = await service.portOf("standby");
      await service.stop(standby);
      await service.revert(`sed -i /:${standby}/d conf/masters`);
    },
    follow: ["masterd apply --stop"],
    afterwards: (service) => service.revert("masterd start-cluster; masterd reload"),
  },
  {
    finding: "doubtful-configuration",
    cause: (service) => service.set("masterd.jobmanager.comand", "true"),
    follow: [(service) => service.revert()],
  },
  {
    finding: "storage-failing",
    cause: (service) =>
      service.sh(
        "masterd state put other program; for file in storage/*/*/marker; do mv $file $file~; mkdir $file; done",
      ),
    follow: [
      (service) =>
        service.sh("for file in storage/*/*/marker; do rmdir $file; mv $file~ $file; done"),
      "masterd state fsck",
    ],
  },
  // Last, because fsck keeps reporting the old version that this row breaks.
  {
    finding: "state-degraded",
    cause: (service) =>
      service.sh(
        "masterd state put jobs program; find storage -name 'jobs.*' -delete; masterd switchover",
      ),
    fill: () => ({ NAME: "jobs", FILE: "program" }),
    follow: ["masterd state put"],
  },
];
