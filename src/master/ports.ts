import type { Configuration } from "../config/configuration.ts";
import { formatHostPort, type HostPort } from "../config/values/host_port.ts";
import { StartError } from "../base/start_error.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import { type ClusterCalls, clusterRoutes } from "../api/cluster_routes.ts";
import { dashboardRoutes } from "../dashboard/routes.ts";
import { flinkRoutes } from "../api/flink_routes.ts";
import { metricsRoutes, type MetricsText } from "../api/metrics.ts";
import { openapiRoutes } from "../api/openapi_routes.ts";
import { jsonResponse, RequestError } from "../net/http/server/responses.ts";
import { withRole } from "../api/role_header.ts";
import { answerBy, type Route } from "../net/http/server/router.ts";
import { HttpServer, type HttpServerOptions } from "../net/http/server/server.ts";
import type { ConnectionLimits } from "../net/http/server/connection_table.ts";
import type { StateCalls } from "../api/state_calls.ts";
import { stateRoutes } from "../api/state_routes.ts";
import { type NodeStatus, type Role, statusRoutes } from "../api/status.ts";
import { switchoverRoutes } from "../switchover/switchover_routes.ts";
import { tokenOf } from "../api/access/token_header.ts";
import { type WorkerCalls, workerRoutes } from "../api/worker_calls.ts";
import type { Logger } from "../base/log/logger.ts";
import { TlsError } from "../net/tls/errors.ts";
import { FILES_PER_TLS_CONNECTION } from "../net/listen.ts";
import { StateError } from "../state/errors.ts";
import type { AccessControl } from "./access/access_control.ts";
import { failsafeRoutes } from "./failsafe_calls.ts";
import type { NodeAddress } from "./possible_addresses.ts";
import { type ProgramCalls, programRoutes } from "./program/routes.ts";
import type { StateService } from "./state/state_service.ts";
import type { SwitchoverService } from "../switchover/switchover_service.ts";
import { openFilesLimit } from "../os/processes.ts";

type Answer = (request: Request) => Promise<Response>;

interface ServerOptions extends Pick<HttpServerOptions, "limits" | "logger"> {
  answer: Answer;
}

export interface WebServerOptions extends ServerOptions {
  configuration: Pick<Configuration, "rest" | "http">;
  addresses: readonly NodeAddress[];
}

/**
 * Binds the first free web UI port of this host's addresses. Two masters on one host differ in it.
 * `rest.bind-port` overrides the ports of the masters file.
 */
export function claimWebServer(options: WebServerOptions): { server: HttpServer; host: string } {
  const { configuration: { rest, http }, addresses, logger } = options;
  const { bindPort, bindAddress: hostname } = rest;
  const choices = bindPort
    ? [...bindPort.ports()].map((port) => ({ host: addresses[0]!.host, port }))
    : addresses.map(({ host, webuiPort: port }) => ({ host, port }));
  return claimPort({
    choices,
    bind: ({ host, port }) => ({
      server: new HttpServer({ ...options, hostname, port, tls: http.restTls?.server }),
      host,
    }),
    server: "web UI",
    exhausted: bindPort
      ? `Cannot serve the web UI on any port of rest.bind-port ${bindPort.text}`
      : addressesMessage(addresses),
    logger,
  });
}

function addressesMessage(addresses: readonly NodeAddress[]): string {
  const names = addresses.map(({ host, webuiPort: port }) => formatHostPort({ host, port }));
  return names.length === 1
    ? `Cannot serve the web UI on ${names[0]}`
    : `Cannot serve the web UI on any address of this host: ${names.join(", ")}`;
}

export interface RpcServerOptions extends ServerOptions {
  configuration: Pick<Configuration, "highAvailability" | "jobmanager" | "http">;
}

/** Binds the port for workers: the first free one of the configured range, or without high availability the only one. */
export function claimRpcServer(options: RpcServerOptions): HttpServer {
  const { configuration: { highAvailability, jobmanager, http }, logger } = options;
  const tls = http.internalTls?.server;
  const isStandalone = highAvailability.mode.kind === "none";
  const range = highAvailability.jobmanagerPort;
  const key = isStandalone ? "jobmanager.rpc.port" : "high-availability.jobmanager.port";
  const text = isStandalone ? String(jobmanager.rpcPort) : range.text;
  return claimPort({
    choices: [...isStandalone ? [jobmanager.rpcPort] : range.ports()].map((port) => ({ port })),
    bind: ({ port }) => new HttpServer({ ...options, hostname: jobmanager.bindHost, port, tls }),
    server: "RPC server",
    exhausted: `Cannot start the RPC server on any port of ${key} ${text}`,
    logger,
  });
}

/**
 * If the RPC port uses TLS, serves the state without it on the loopback interface, so that the leader's command
 * needs only its token, and no access to the key of the host.
 */
export function openCommandServer(
  { configuration: { http, jobmanager }, answer, limits, logger }: Required<RpcServerOptions>,
): HttpServer | undefined {
  if (http.internalTls === undefined || jobmanager.command === undefined) return undefined;
  return new HttpServer({
    hostname: "127.0.0.1",
    port: 0,
    answer: (request) =>
      /^http:\/\/[^/]+\/rpc\/v1\/leaderships\//.test(request.url)
        ? answer(request)
        : jsonResponse(404, { error: "This port serves only the state" }),
    limits: { ...limits, maxConnections: Math.ceil(limits.maxConnections / 4) },
    logger,
  });
}

/** Files that a master needs besides its clients: ZooKeeper, guards, logs and the runtime. */
const RESERVED_FILES = 64;

/** The configured limits of each port, reduced so that clients cannot use up the file descriptors. */
export function connectionLimits(
  { maxConnections, maxConnectionsPerAddress, restTls, internalTls }: Configuration["http"],
): ConnectionLimits {
  const filesEach = restTls ?? internalTls ? FILES_PER_TLS_CONNECTION : 1;
  const share = Math.max(
    8,
    Math.floor((openFilesLimit() - RESERVED_FILES) * 0.4 / filesEach),
  );
  return { maxConnections: Math.min(maxConnections, share), maxConnectionsPerAddress };
}

export interface PortClaim<C extends { port: number }, T> {
  /** Tried in this order; port 0 lets the system choose a port. */
  choices: Iterable<C>;
  /** Binds the port, and keeps it bound. */
  bind: (choice: C) => T;
  /** The server in messages: `RPC server`. */
  server: string;
  /** The error if no port is free; the cause of the last failure is added. */
  exhausted: string;
  logger: Logger;
}

/** Binds the first free port. Two processes that do this at the same time never get the same one. */
export function claimPort<C extends { port: number }, T>(claim: PortClaim<C, T>): T {
  const { choices, bind, server, exhausted, logger } = claim;
  let cause: unknown;
  for (const choice of choices) {
    const { port } = choice;
    logger.info("trying port", { server, port });
    try {
      return bind(choice);
    } catch (error) {
      if (error instanceof TlsError) {
        throw new StartError(`Cannot use TLS for the ${server}`, { cause: error });
      }
      if (!isUnavailable(error)) {
        throw new StartError(`Cannot bind the ${server} to port ${port}`, { cause: error });
      }
      cause = error;
    }
  }
  throw new StartError(exhausted, { cause });
}

// PermissionDenied: the user has no permission for ports below 1024.
function isUnavailable(error: unknown): boolean {
  return error instanceof Deno.errors.AddrInUse || error instanceof Deno.errors.PermissionDenied;
}

export interface WebCalls {
  status: (options?: { maxWorkers?: number }) => NodeStatus;
  role: () => Role;
  /** The page of a master. */
  link?: (master: HostPort) => string | undefined;
  cluster: ClusterCalls;
  metrics: () => Promise<MetricsText>;
  /** Undefined if switchovers cannot be requested over HTTP. */
  switchovers: Pick<SwitchoverService, "switchOver"> | undefined;
  /** Undefined if the program cannot be controlled over HTTP. */
  program?: ProgramCalls;
  /** Undefined if ZooKeeper is not used. */
  member?: () => FailsafeMember | undefined;
  access: AccessControl;
}

/** Answers the requests to the web UI port. */
export function webAnswer(calls: WebCalls): Answer {
  return withRole(answerBy(calls.access.protect(webRoutes(calls))), calls.role);
}

/** All routes of the web UI port. */
export function webRoutes(
  { status, link, cluster, metrics, switchovers, program, member, access }: WebCalls,
): Route[] {
  return [
    ...statusRoutes(status),
    ...dashboardRoutes(access.isOpen("status") ? () => withLeaderLink(status(), link) : undefined),
    ...clusterRoutes(cluster),
    ...metricsRoutes(metrics),
    ...openapiRoutes(),
    ...switchoverRoutes(
      switchovers && {
        switchOver: (to, request, options) =>
          switchovers.switchOver(to, access.actorOf(request), options),
      },
    ),
    ...programRoutes(program, (request) => access.actorOf(request)),
    ...failsafeRoutes(member),
    ...flinkRoutes(),
  ];
}

/** The page links to the address of the leader, which browsers behind a proxy cannot reach. */
function withLeaderLink(status: NodeStatus, link: WebCalls["link"]): NodeStatus {
  const { leader } = status;
  const [, host, port] = /^https?:\/\/\[?([^\]/]+)\]?:(\d+)$/.exec(leader?.address ?? "") ?? [];
  const address = host && link?.({ host, port: Number(port) });
  return leader?.epoch && address ? { ...status, leader: { ...leader, address } } : status;
}

export interface RpcCalls {
  configuration: Pick<Configuration, "highAvailability" | "state">;
  workers: WorkerCalls;
  /** Undefined while the master is starting, or if no state is stored. */
  state: () => StateService | undefined;
  access: AccessControl;
}

/** How long an upload may make no progress. */
const IDLE_LIMIT_MS = 30_000;

/** Answers the requests of workers, commands and operators to the RPC port. */
export function rpcAnswer(options: RpcCalls): Answer {
  const { access, state } = options;
  const answer = answerBy(access.protect(rpcRoutes(options)));
  // Without state, its routes only tell everybody why there is none.
  const stateless = rpcRoutes({ ...options, state: () => undefined })
    .map((route): Route =>
      route.access.endsWith("-state") ? { ...route, access: "public" } : route
    );
  const answerWithoutState = answerBy(access.protect(stateless));
  return (request) => state() === undefined ? answerWithoutState(request) : answer(request);
}

/** All routes of the RPC port. */
export function rpcRoutes(options: RpcCalls): Route[] {
  const { configuration: { state: { maxBytes } }, workers } = options;
  return [
    ...workerRoutes(workers),
    ...stateRoutes({
      callsFor: (request) => stateCallsFor(request, options),
      limits: { maxBytes, idleMs: IDLE_LIMIT_MS },
    }),
  ];
}

function stateCallsFor(request: Request, { configuration, state }: RpcCalls): StateCalls {
  if (configuration.highAvailability.mode.kind !== "zookeeper") {
    throw new RequestError(
      404,
      "This cluster stores no state: this requires high-availability: zookeeper",
    );
  }
  const service = state();
  if (service === undefined) throw new StateError("unavailable", "This master is starting");
  return service.callsFor(tokenOf(request)!);
}
