import { childrenWithArgument, descendants } from "../support/process_tree.ts";
import { createAuthority, createCertificate } from "../support/certificates.ts";
import { until } from "../support/until.ts";
import { signalProcess } from "../support/process.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const HOME = "/opt/masterd";
/** They would replace the CAs of the host, or name files that only the test's machine has. */
const CA_VARIABLES = ["DENO_TLS_CA_STORE", "DENO_CERT", "SSL_CERT_FILE", "SSL_CERT_DIR"];
const CONF = {
  "flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.storageDir: state
masterd.jobmanager.virtual-ip: 10.77.0.99/24 on eth0
masterd.jobmanager.command: openssl s_server -quiet -www -accept 10.77.0.99:7000 -cert /opt/app.pem -key /opt/app.key
`,
  "masters": "host1:8081\n",
  "workers": "",
  "zoo.cfg": "clientPort=2181\n",
};

Deno.test({
  name:
    `health checks find a command on the virtual IP address, and trust the CAs of the host${whyNot}`,
  ignore: !rights,
  async fn() {
    await using processes = new AsyncDisposableStack();
    await using network = await Network.start({ hosts: 1 });
    const host = network.host(1);
    await install(host, HOME, { conf: CONF });
    const issuer = await createAuthority(host.path("/opt/ca"));
    await createCertificate(host.path("/opt/app"), { issuer, names: ["10.77.0.99"] });
    await Deno.copyFile(issuer.certFile, host.path("/opt/ca-certificates.crt"));
    await host.root("mount", "--bind", "/opt", "/etc/ssl/certs");
    const start = (...words: string[]) =>
      processes.use(
        host.start(
          "env",
          ...CA_VARIABLES.map((name) => `--unset=${name}`),
          `MASTERD_HOME=${HOME}`,
          `${HOME}/masterd`,
          ...words,
        ),
      );
    start("zookeeper");
    for (const check of ["7000", "https://10.77.0.99:7000/"]) {
      const master = start("jobmanager", "-D", `masterd.jobmanager.ready=${check}`);
      await master.waitForLine("leader address published");
      signalProcess(childrenWithArgument(master.pid, "jobmanager")[0]!, "SIGTERM");
      await until(() => descendants(master.pid), ({ length }) => length === 0);
    }
  },
});
