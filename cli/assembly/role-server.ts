/**
 * What the roles in one process share: the gRPC port with its TLS and its check of the cluster id, and the service that
 * reports on them. A separate role has one to itself, and a node runs PD, the store and the binlog on the same one.
 */

import { type Address, defined, ResourceStack } from '../../base/index.ts';
import { GrpcServer, IdentityGuard, StallProbe } from '../../base/rpc/index.ts';
import type { ReportProviders } from '../../dashboard/index.ts';
import type { ReplicatedPd } from '../../pd/rpc/index.ts';
import type { FailureDetector } from '../../raft/index.ts';
import type { StoreAdapter, StoreNode } from '../../tikv-lite/index.ts';
import { INTERNAL_METHODS } from '../../tikv-lite/server/index.ts';
import type { AccessKeeper } from '../access/access-keeper.ts';
import { openSecurity, type ProcessSecurity } from '../certificates/cluster-security.ts';
import { checkExposure, type TlsStatus } from '../certificates/exposure.ts';
import type { ClientOptions } from '../cluster-clients.ts';
import { addressText, parseAddress } from '../cluster-options.ts';
import { addMemberService } from '../members/member-service.ts';
import type { LocalClusterMember } from '../members/own-report.ts';
import { addReleaseService } from '../roles/earlier-releases.ts';
import { healthFailure } from '../status/health-check.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { MetricHistory } from '../status/metric-history.ts';
import { registerProcessMetrics } from '../status/process-metrics.ts';
import type { StatusSource } from '../status/status-server.ts';
import type { ProcessDescription } from './description.ts';
import type { ProcessContext } from './process.ts';

/** A report does not wait longer for the health check, so that the process still counts as responding. */
const MEMBER_REPORT_TIMEOUT_MS = 500;

export interface ReportedRole extends StatusSource {
  readonly type: LocalClusterMember['type'];
  /** The sections of the configuration that only this role uses. */
  readonly tables: LocalClusterMember['tables'];
  readonly topics?: ReportProviders;
}

export class RoleServer {
  readonly process: ProcessContext;
  readonly links: ClientOptions;
  readonly tlsStatus: TlsStatus;
  readonly keeper: AccessKeeper | undefined;
  readonly grpc: GrpcServer;
  readonly failureDetector: FailureDetector<string>;
  /** Calls for another cluster or another store are refused once these are set. */
  cluster: { readonly clusterId: bigint | undefined } | undefined;
  store: StoreNode | undefined;
  /** The PD member that was opened last. It may have closed. */
  pdMember: ReplicatedPd | undefined;
  readonly #description: ProcessDescription;
  readonly #advertisedAddress: string;
  readonly #guard: IdentityGuard;
  readonly #members = new Set<() => LocalClusterMember>();
  #address: Address;
  /** Set once the port listens. */
  #behindPort: ResourceStack | undefined;

  private constructor(process: ProcessContext, description: ProcessDescription, { security, keeper }: ProcessSecurity) {
    const { env, log: logger } = process;
    const { address, advertisedAddress } = defined(description.listeners.rpc, 'the process has a gRPC port');
    this.process = process;
    this.links = { clock: env.clock, timers: env.timers, random: env.random, security, logger };
    this.#description = description;
    this.#advertisedAddress = advertisedAddress;
    this.#address = parseAddress(address);
    this.tlsStatus = checkExposure(security, logger);
    this.keeper = keeper;
    keeper?.watch(this);
    this.#guard = new IdentityGuard({
      own: () => ({ clusterId: this.cluster?.clusterId, storeId: this.store?.storeId }),
      isRequired: (path) => INTERNAL_METHODS.has(path) && this.store !== undefined,
      clock: env.clock,
      logger,
    });
    const Server = description.adapters?.GrpcServer ?? GrpcServer;
    this.grpc = new Server({ security, guard: this.#guard, logger, directStreams: env.timers });
    const { 'election-timeout-ms': electionTimeoutMs, 'stall-grace-ms': graceMs } = process.config.raft;
    // Only on a node can SQL stall Raft.
    const probe = this.#hasGateway && graceMs > 0 ? new StallProbe(this.links) : undefined;
    this.grpc.onClose(() => probe?.close());
    this.failureDetector = {
      electionTimeoutMs,
      stallGraceMs: (peer) => (probe?.isStalled(peer) === true ? graceMs : 0),
    };
    addReleaseService(this.grpc);
    addMemberService(this.grpc, () => [...this.#members].map((describe) => describe()));
  }

  static async open(
    process: ProcessContext,
    description: ProcessDescription,
    opened: ResourceStack,
  ): Promise<RoleServer> {
    return new RoleServer(process, description, await openSecurity(process, description, opened));
  }

  /** The address that other processes connect to. If the configured port is 0, it is known only after `listen`. */
  get advertisedAddress(): string {
    return this.#advertisedAddress || addressText(this.#address);
  }

  get storeAdapter(): StoreAdapter | undefined {
    return this.#description.adapters?.store;
  }

  /** Empty if the port is chosen at startup. */
  get statusAddress(): string {
    const { status, advertisedHost: host = status.host } = this.#description.listeners;
    return status.port === 0 ? '' : addressText({ host, port: status.port });
  }

  /** False for a node whose directory lock covers its whole cluster: a former single server, or local nodes without `--addr`. */
  mayHaveRemotePeers(wasSingleServer: boolean): boolean {
    const { peers } = this.#description;
    return peers.kind !== 'nodes' || (!wasSingleServer && peers.machine?.isInCluster !== false);
  }

  /** A gateway reports the CPU and memory of the process. */
  get #hasGateway(): boolean {
    return this.#description.roles.includes('gateway');
  }

  /** Opens the port, unless an earlier role has. */
  async listen(opened: ResourceStack): Promise<Address> {
    if (this.#behindPort !== undefined) return this.#address;
    this.#behindPort = opened.add(new ResourceStack());
    this.#address = await opened.add(this.grpc).listen(this.#address);
    return this.#address;
  }

  /** Returns the stack for something that must close after the port, whether or not that already listens. */
  behindPort(opened: ResourceStack): ResourceStack {
    return this.#behindPort ?? opened;
  }

  /** Includes a role in the reports of this process, until `opened` closes. */
  addMember(describe: () => LocalClusterMember, opened: ResourceStack): void {
    this.#members.add(opened.add(describe, (it) => void this.#members.delete(it)));
  }

  /** Adds the metrics that all roles have, records them, and includes the role in the reports of this process. */
  registerRole(role: ReportedRole, opened: ResourceStack): StatusSource {
    const { env, config, memory } = this.process;
    const { advertisedAddress: instance, statusAddress } = this;
    const { security } = this.links;
    const { type, metrics } = role;
    registerProcessMetrics(metrics, this.process, this.#description.directories.data, { security });
    exportMetric(metrics, 'shoal_foreign_cluster_requests', () => this.#guard.foreignRequests);
    const sharesProcess = this.#hasGateway;
    const history = opened.add(new MetricHistory(env, { sharesProcess }));
    history.start(metrics, () => healthFailure(role, MEMBER_REPORT_TIMEOUT_MS, () => undefined));
    const tables = [...role.tables, 'limits', 'security', 'log'] as const;
    const topics: ReportProviders = { metrics: (sinceMs) => history.report(sinceMs), ...role.topics };
    const member = { type, instance, statusAddress, config, memory, tables, topics, sharesProcess };
    this.addMember(() => member, opened);
    return role;
  }
}
