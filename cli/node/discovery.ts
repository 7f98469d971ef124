/**
 * Cluster discovery: finds the cluster of a starting node, or establishes that the node may create one. It changes
 * nothing. An obstacle that may pass, such as an unreachable address, is logged and waited for.
 */

import { ConfigError, pause, recoverWith } from '../../base/index.ts';
import { callOnce, type GrpcServer, MAX_RECONNECT_MS, nodepb, type pdpb, RpcError } from '../../base/rpc/index.ts';
import { addressOfMember, membersAt } from '../../pd/rpc/index.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import { checkAddress, identityAt, PROBE_TIMEOUT_MS } from './admission.ts';
import type { StartPlan } from './start-plan.ts';

const RETRY_MS = 500;
const LOG_INTERVAL_MS = 10_000;
/** A running cluster reconnects to a lost member within this time. */
const PEER_RECONNECT_WAIT_MS = MAX_RECONNECT_MS + 1000;
/** A restart does not wait longer for the addresses in `--join`, which may be gone. */
const CHECK_TIMEOUT_MS = 1000;

function clusterMismatchError(address: string, theirs: bigint, own: bigint): ConfigError {
  return new ConfigError(
    `--join ${address} belongs to cluster ${theirs}, but the data directory to cluster ${own}. Correct --join, or use an empty --data-dir`,
  );
}

function copiedDirectoryError(evidence: string): ConfigError {
  return new ConfigError(`the data directory is a copy or is outdated: ${evidence}. Join with an empty --data-dir`);
}

/** gRPC takes the greeting of a MySQL port for a broken HTTP/2 frame, and TLS for a server without encryption. */
function joinFailure({ message }: RpcError): string {
  const remedy = '--join takes the --addr of a node, not its MySQL or status port';
  if (message.includes('Protocol error')) return `this port speaks another protocol; ${remedy}`;
  return message.includes('does not use TLS') ? `${message}; ${remedy}` : message;
}

export class Discovery {
  readonly #grpc: GrpcServer;
  readonly #keeper: RoleServer['keeper'];
  readonly #rpcOptions: RoleServer['links'];
  readonly #admitRequest: nodepb.AdmitRequest;
  #waitReason = '';

  /** `token` is unique to this process. */
  constructor(
    {
      grpc,
      links,
      keeper,
      advertisedAddress: reachedAt,
    }: Pick<RoleServer, 'grpc' | 'links' | 'advertisedAddress'> & Partial<Pick<RoleServer, 'keeper'>>,
    token: string,
  ) {
    this.#grpc = grpc;
    this.#keeper = keeper;
    this.#rpcOptions = links;
    this.#admitRequest = { address: reachedAt, token };
    grpc.add(nodepb.NodeDefinition, { identify: () => ({ token, waitsFor: this.#waitReason }) });
  }

  /** Returns the plan to follow, which for 'join' has the cluster and its PD members. Rejects with ConfigError. */
  async resolveStartPlan(given: StartPlan): Promise<StartPlan> {
    if (given.kind === 'resume') return given;
    await this.#retry(() => checkAddress('this machine', this.#admitRequest, this.#rpcOptions));
    if (given.clusterId === undefined) this.#waitReason = given.peers[0] ?? '';
    const plan = given.kind === 'join' ? await this.#retry(() => this.#findCluster(given)) : given;
    this.#waitReason = '';
    if (plan.kind === 'create') await this.#refuseIfDirectoryLost();
    return plan;
  }

  /**
   * Rejects with ConfigError if one of the addresses responds for another cluster. A copied directory has the cluster id of
   * its original, so if the directory has a PD, `memberIds` lists its members, and the others must know one of them.
   */
  async refuseOtherClusters(
    addresses: readonly string[],
    clusterId: bigint,
    memberIds?: readonly number[],
  ): Promise<void> {
    const checks = addresses.map(async (address) => {
      const { header, members = [] } = (await this.#pdMembersAt(address)) ?? {};
      const theirs = header?.clusterId ?? 0n;
      if (theirs === 0n) return;
      if (theirs !== clusterId) throw clusterMismatchError(address, theirs, clusterId);
      if (memberIds === undefined || members.length === 0) return;
      if (!members.some(({ memberId }) => memberIds.includes(Number(memberId))))
        throw copiedDirectoryError(`the cluster at ${address} has the same id, but other PD members`);
    });
    await Promise.all(checks);
  }

  /** Rejects with ConfigError if the node of this directory has not moved, but still runs at its former address. */
  async refuseIfRunningAt(formerAddress: string, clusterId: bigint): Promise<void> {
    if (formerAddress === this.#admitRequest.address) return;
    if ((await this.#pdMembersAt(formerAddress))?.header?.clusterId === clusterId)
      throw copiedDirectoryError(`a node of this cluster still runs at its former address ${formerAddress}`);
  }

  #pdMembersAt(address: string): Promise<pdpb.GetMembersResponse | undefined> {
    return membersAt(address, this.#rpcOptions, CHECK_TIMEOUT_MS).catch(recoverWith(() => undefined));
  }

  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const { clock, timers, logger } = this.#rpcOptions;
    for (let logAtMs = 0; ; await pause(timers, RETRY_MS)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (clock.monotonicMs() < logAtMs) continue;
        logAtMs = clock.monotonicMs() + LOG_INTERVAL_MS;
        logger.warn(`this node cannot start yet and will retry: ${error.message}`);
      }
    }
  }

  async #findCluster({ peers, clusterId }: StartPlan): Promise<StartPlan> {
    const others = peers.filter((peer) => peer !== this.#admitRequest.address);
    const results = await Promise.allSettled(others.map((peer) => this.#askToJoin(peer, clusterId)));
    const failures = results.flatMap((result, at) => {
      if (result.status === 'fulfilled') return [];
      if (!(result.reason instanceof RpcError)) throw result.reason;
      return [`cannot join through ${others[at]}: ${joinFailure(result.reason)}`];
    });
    const [found, ...more] = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    if (more.some((plan) => plan.clusterId !== found?.clusterId))
      throw new ConfigError(`--join ${peers.join(',')}: these addresses belong to different clusters`);
    if (found !== undefined) return found;
    if (await this.#mayCreateCluster(others)) return { kind: 'create', clusterId: undefined, peers: [] };
    throw new RpcError('unavailable', failures.join('; '));
  }

  /** The first node in a shared list creates the cluster, once all others confirm that they are empty and wait for it. */
  async #mayCreateCluster(others: readonly string[]): Promise<boolean> {
    const { address } = this.#admitRequest;
    if (this.#waitReason !== address) return false;
    const identities = others.map((peer) => identityAt(peer, this.#rpcOptions).catch(recoverWith(() => undefined)));
    return (await Promise.all(identities)).every((identity) => identity?.waitsFor === address);
  }

  async #askToJoin(peer: string, own: bigint | undefined): Promise<StartPlan> {
    try {
      const { header, members, leader } = await membersAt(peer, this.#rpcOptions, PROBE_TIMEOUT_MS);
      const clusterId = header?.clusterId ?? 0n;
      if (clusterId === 0n || leader === undefined) throw new RpcError('unavailable', 'its cluster has no PD leader');
      if (own !== undefined && own !== clusterId) throw clusterMismatchError(peer, clusterId, own);
      // Calling the leader at its advertised address tests that direction too.
      const address = (leader.clientUrls[0] ?? addressOfMember(leader)).replace(/^https?:\/\//, '');
      await callOnce({ ...this.#rpcOptions, address, expects: { clusterId } }, nodepb.AdmissionDefinition, (pd) =>
        pd.admit(this.#admitRequest, { timeoutMs: 2 * PROBE_TIMEOUT_MS }),
      );
      return { kind: 'join', clusterId, peers: [...new Set([address, ...members.map(addressOfMember)])] };
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== 'unimplemented') throw error;
      throw new ConfigError(
        `--join ${peer}: this is not a node or a PD member that accepts nodes. A cluster of a release before 0.19.0 must be upgraded first, and TiKV works only with separate roles`,
      );
    }
  }

  /** Detects a first node that has lost its directory, by the calls that the rest of its cluster keeps making. */
  async #refuseIfDirectoryLost(): Promise<void> {
    await pause(this.#rpcOptions.timers, PEER_RECONNECT_WAIT_MS);
    const caller = this.#grpc.guard?.expectedBy ?? this.#keeper?.access.foreignMember;
    if (caller === undefined) return;
    throw new ConfigError(
      `the data directory is empty, but a running cluster (${caller}) expects one of its nodes at ${this.#admitRequest.address}. Correct --data-dir, or replace the lost node by adding a token, and --join with the address of another node`,
    );
  }
}
