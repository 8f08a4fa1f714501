import type { Configuration } from "../config/configuration.ts";
import type { HostPort } from "../config/values/host_port.ts";
import { leaderAddress } from "../election/leadership.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import { type ClusterCalls, clusterRoutes } from "../api/cluster_routes.ts";
import { dashboardRoutes } from "../dashboard/routes.ts";
import { findingRoutes } from "../api/finding_routes.ts";
import { flinkRoutes } from "../api/flink_routes.ts";
import { metricsRoutes, type MetricsText } from "../api/metrics.ts";
import { openapiRoutes } from "../api/openapi_routes.ts";
import { RequestError } from "../net/http/server/responses.ts";
import { withRole } from "../api/role_header.ts";
import { answerBy, type Route } from "../net/http/server/router.ts";
import type { StateCalls } from "../api/state_calls.ts";
import { stateRoutes } from "../api/state_routes.ts";
import { HEALTH_PATHS, type NodeStatus, type Role, statusRoutes } from "../api/status.ts";
import { switchoverRoutes } from "../switchover/switchover_routes.ts";
import { tokenOf } from "../api/access/token_header.ts";
import { type WorkerCalls, workerRoutes } from "../api/worker_calls.ts";
import { StateError } from "../state/errors.ts";
import type { AccessControl } from "./access/access_control.ts";
import type { Holding } from "../supervisor/fencing/rule.ts";
import { HOLDING_PATH, holdingRoutes } from "./claims/holder_calls.ts";
import { FAILSAFE_PATH, failsafeRoutes } from "./failsafe_calls.ts";
import type { Standing } from "./memory/question.ts";
import { type ProgramCalls, programRoutes } from "./program/routes.ts";
import { type TakeoverCalls, takeoverRoutes } from "./takeover_calls.ts";
import type { StateService } from "./state/state_service.ts";
import type { SwitchoverService } from "../switchover/switchover_service.ts";
import type { ConfigurationReport } from "../api/configuration_report.ts";
import { ownService } from "../diagnosis/service.ts";

export type Answer = (request: Request) => Promise<Response>;

export interface WebCalls {
  status: (options?: { maxWorkers?: number }) => NodeStatus;
  role: () => Role;
  configuration?: () => Promise<ConfigurationReport | undefined>;
  /** The page of a master. */
  link?: (master: HostPort) => string | undefined;
  cluster: ClusterCalls;
  metrics: () => Promise<MetricsText>;
  /** Undefined if switchovers cannot be requested over HTTP. */
  switchovers: Pick<SwitchoverService, "switchOver" | "issueTicket"> | undefined;
  /** Undefined if the program cannot be controlled over HTTP. */
  program?: ProgramCalls;
  /** Undefined if ZooKeeper is not used. */
  member?: () => FailsafeMember | undefined;
  standing?: (options: { withFiles: boolean }) => Standing;
  holding?: () => Holding | undefined;
  takeover?: TakeoverCalls;
  access: AccessControl;
}

/** A late answer on these paths of the web UI port would interrupt the service. */
export const URGENT_PATHS: readonly string[] = [FAILSAFE_PATH, HOLDING_PATH, ...HEALTH_PATHS];

/** Answers the requests to the web UI port. */
export function webAnswer(calls: WebCalls): Answer {
  return withRole(calls.access.answerBy(webRoutes(calls)), calls.role);
}

/** Answers requests for promises before the other routes exist. They need no token. */
export function firstPromiseAnswer(member: FailsafeMember | undefined): Answer {
  const routes = failsafeRoutes(() => member).filter(({ access }) => access === "public");
  return withRole(answerBy(routes), () => "starting");
}

/** All routes of the web UI port. */
export function webRoutes(calls: WebCalls): Route[] {
  const { status, configuration, link, cluster, metrics, switchovers, program, access } = calls;
  // Load balancers poll the page, so it asks no other master.
  const pageStatus = () => {
    const own = status();
    return { ...withLeaderLink(own, link), service: ownService(own) };
  };
  return [
    ...statusRoutes(status, configuration),
    ...dashboardRoutes(() => access.isOpen("status") ? pageStatus() : undefined, {
      takesToken: (request) => access.takesToken(request),
      httpsUrl: () => leaderAddress({ ...status({ maxWorkers: 0 }).node, scheme: "https" }),
    }),
    ...clusterRoutes(cluster),
    ...metricsRoutes(metrics),
    ...openapiRoutes(),
    ...findingRoutes(),
    ...switchoverRoutes(
      switchovers && {
        switchOver: (to, request, options) =>
          switchovers.switchOver(to, access.actorOf(request), options),
        issueTicket: () => switchovers.issueTicket(),
      },
    ),
    ...programRoutes(program, (request) => access.actorOf(request)),
    ...failsafeRoutes(calls.member, calls.standing),
    ...holdingRoutes(calls),
    ...takeoverRoutes(calls.takeover),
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
  const answer = access.answerBy(rpcRoutes(options));
  // Without state, its routes only tell everybody why there is none.
  const stateless = rpcRoutes({ ...options, state: () => undefined })
    .map((route): Route =>
      route.access.endsWith("-state") ? { ...route, access: "public" } : route
    );
  const answerWithoutState = access.answerBy(stateless);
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
