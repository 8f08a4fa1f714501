import type { Problem } from "../base/config_error.ts";
import { KEYS } from "../config/keys.ts";
import type { TlsErrorKind } from "../net/tls/errors.ts";
import type { FlinkInstallation } from "./installation.ts";
import { whyNoLease } from "./lease_terms.ts";
import {
  bindsToNuma,
  CHECKPOINT_DIR_KEY,
  type FlinkMode,
  hasRestTls,
  javaProperty,
  needsServerNames,
  RETENTION,
  storage,
  usesRelay,
} from "./settings.ts";

/** The cipher suites that masterd's TLS offers. */
const USABLE_SUITE = /\bTLS_(?:ECDHE_\w+_WITH_)?(?:AES_\d+_GCM|CHACHA20)/;

const SET_ALGORITHMS =
  "set security.ssl.algorithms: TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, or add that suite to its list";
const SET_CA_FILE =
  `export the certificate of the truststore (keytool -exportcert -rfc), and name the file in ${KEYS.restCaFile.name}`;
const SET_CLIENT_CERTIFICATE =
  `name PEM files that Flink trusts in ${KEYS.restCertFile.name} and ${KEYS.restKeyFile.name}`;
export const SHARE_PRINCIPAL =
  "give the servers one principal, and name it with -Dzookeeper.server.principal in env.java.opts.all";

/** The settings that would not work as they do with Flink's scripts, and what to do about them. */
export function warningsOf(flink: FlinkInstallation): Problem[] {
  return [
    ...flink.warnings,
    ...[...restTlsWarnings(flink), ...daemonWarnings(flink)].map(placed(flink)),
  ];
}

/** Why a job that fails would lose its state in spite of the settings that masterd adds. */
export function* retentionWarnings(flink: FlinkInstallation, mode?: FlinkMode): Generator<Problem> {
  if (!storage(flink).some(({ key }) => key.includes("checkpoint"))) {
    yield {
      key: CHECKPOINT_DIR_KEY,
      message:
        "is missing, so a job that fails loses its state unless it sets this itself; write a directory that all hosts share",
    };
  }
  // The process that runs the main method decides, and bin/flink reads only the file. A weaker value in that file would
  // also apply to applications.
  if (mode !== "application" && !flink.values.has(RETENTION.key)) {
    yield {
      key: RETENTION.key,
      message:
        `is missing, so a job of bin/flink run that fails loses its state; write ${RETENTION.always} in Flink's configuration file`,
    };
  }
}

/** The lines and missing settings with which Flink's daemons exit at their start. */
export function problemsOf(flink: FlinkInstallation): Problem[] {
  const hasAny = (...keys: string[]) => keys.some((key) => flink.values.has(key));
  const hasMemory = (kind: string) =>
    hasAny(
      ...[
        "memory.process.size",
        "memory.flink.size",
        "memory.heap.size",
        "memory.task.heap.size",
        "heap.size",
        "heap.mb",
      ]
        .map((name) => `${kind}.${name}`),
    );
  const kinds = ["jobmanager", ...flink.workerHosts.length > 0 ? ["taskmanager"] : []];
  return [
    ...flink.refusals,
    ...storage(flink).some(({ key }) => key.endsWith(".storageDir")) ? [] : [{
      key: KEYS.storageDir.name,
      message: "is missing; write a directory that all JobManagers share, such as hdfs:///flink/ha",
    }],
    ...kinds.filter((kind) => !hasMemory(kind)).map((kind) => ({
      key: `${kind}.memory.process.size`,
      message: "is missing, and Flink has no default; write for example 1600m",
    })),
  ];
}

/** What to do if TLS with Flink's REST API fails. A refusal does not say whether it is due to the suites or the client. */
export function tlsRemedy(kind: TlsErrorKind, flink: FlinkInstallation): string {
  if (kind === "unknown-ca") return SET_CA_FILE;
  if (kind === "wrong-name") {
    return `add the names of conf/masters to the certificate, or set ${KEYS.verifyHostName.name}: false`;
  }
  if (kind === "not-tls") return `use the same ${KEYS.restTls.name} as the running JobManagers`;
  if (kind !== "refused" && kind !== "closed") {
    return "check the files of masterd.rest.tls.*, and the certificate in Flink's keystore";
  }
  return needsClientCertificate(flink) && hasUsableSuites(flink)
    ? SET_CLIENT_CERTIFICATE
    : SET_ALGORITHMS;
}

function placed({ valuePlaces }: FlinkInstallation): (problem: Problem) => Problem {
  return (problem) => ({ ...valuePlaces.get(problem.key!), ...problem });
}

function* restTlsWarnings(flink: FlinkInstallation): Generator<Problem> {
  if (!hasRestTls(flink)) return;
  const { values, configuration: { http: { restTls }, flinkStatusPort } } = flink;
  const unreadable = "masterd cannot read Flink's REST API";
  const algorithms = values.get("security.ssl.algorithms");
  if (!hasUsableSuites(flink)) {
    yield {
      key: "security.ssl.algorithms",
      message: `${unreadable} if it offers only ${
        algorithms
          ? "these cipher suites"
          : "TLS_RSA_WITH_AES_128_CBC_SHA, the default of older releases"
      }; ${SET_ALGORITHMS}`,
    };
  }
  if (restTls?.client.caFile === undefined) {
    yield {
      key: KEYS.restCaFile.name,
      message: `is missing, so ${unreadable} unless this host trusts its CA; ${SET_CA_FILE}`,
    };
  }
  if (restTls?.server.certFile !== undefined) return;
  if (needsClientCertificate(flink)) {
    yield {
      key: KEYS.restClientAuth.name,
      message: `${unreadable} without a client certificate; ${SET_CLIENT_CERTIFICATE}`,
    };
  }
  if (flinkStatusPort) {
    yield {
      key: KEYS.flinkStatusPort.name,
      message:
        `uses TLS like the REST port, and stays closed without ${KEYS.restCertFile.name} and ${KEYS.restKeyFile.name}`,
    };
  }
}

function needsClientCertificate({ values }: FlinkInstallation): boolean {
  return values.get(KEYS.restClientAuth.name)?.toLowerCase() === "true";
}

function hasUsableSuites({ values, version: [major, minor, patch] }: FlinkInstallation): boolean {
  const algorithms = values.get("security.ssl.algorithms");
  if (algorithms !== undefined) return USABLE_SUITE.test(algorithms);
  // The releases that are known to have ECDHE suites by default.
  return major > 2 || major === 2 && minor >= 3 || major === 1 && minor === 20 && patch >= 5;
}

function* daemonWarnings(flink: FlinkInstallation): Generator<Problem> {
  if (needsServerNames(flink)) {
    yield {
      key: flink.configuration.zookeeper.sasl!.jaasFile
        ? "java.security.auth.login.config"
        : KEYS.kerberosContexts.name,
      message:
        (usesRelay(flink)
          ? "with Kerberos, the JobManagers cannot log in to ZooKeeper through the relay, which adds TLS; "
          : "with Kerberos, the JobManagers bypass the relay, so a failover waits for the session timeout; ") +
        SHARE_PRINCIPAL,
    };
  }
  const reason = flink.places.has(KEYS.flinkLease.name) && whyNoLease(flink);
  if (reason && flink.configuration.flinkLeaseMs > 0) {
    yield { key: KEYS.flinkLease.name, message: `has no effect, because ${reason}` };
  }
  if (bindsToNuma(flink)) {
    yield {
      key: "taskmanager.compute.numa",
      message:
        "masterd starts one TaskManager for each line of conf/workers, and binds those of a host to its " +
        "NUMA nodes in turn; list each host once for each node that numactl --show prints",
    };
  }
  const directory = javaProperty("java.io.tmpdir", { kind: "taskmanager", flink });
  if (directory?.match(/[$`]/) && !flink.values.has("io.tmp.dirs")) {
    yield {
      key: "io.tmp.dirs",
      message:
        `is missing, so masterd cannot remove what dead daemons leave in ${directory}; write the directory`,
    };
  }
}
