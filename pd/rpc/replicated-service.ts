/**
 * Registers the gRPC services of one member of a PD group, including membership changes and the Raft stream between
 * members.
 */

import { BASELINE_FEATURE_VERSION, NO_TS, pause, version, whyRetired } from '../../base/index.ts';
import {
  addHealthService,
  etcdserverpb,
  type GrpcChannel,
  type GrpcServer,
  type IdentityGuard,
  type MessageStream,
  pdmemberpb,
  pdpb,
  type RpcContext,
  RpcError,
} from '../../base/rpc/index.ts';
import { PdError } from '../protocol/messages.ts';
import { messageFromProto } from '../replica/eraft-message.ts';
import { addressOfUrl } from '../replica/member.ts';
import { MEMBER_FAULTS } from '../replica/member-health.ts';
import type { ReplicatedPd } from '../replica/replicated-pd.ts';
import { decodePdState } from '../replica/shared-state.ts';
import { LeaderForwardingService } from './leading-service.ts';
import {
  etcdHeader,
  etcdMembers,
  keyHandlers,
  listHandlers,
  memberHandlers,
  type PdMembership,
} from './member-services.ts';

/** The time limit for a membership change, including any election. */
const MEMBERSHIP_CHANGE_DEADLINE_MS = 8000;
const MEMBERSHIP_RPC_TIMEOUT_MS = 5000;
const RETRY_MS = 100;

/**
 * Registers the services. Call this before the server listens. Closing the result closes the connection to the leader.
 */
export function addReplicatedService(server: GrpcServer, member: ReplicatedPd, options: RpcContext): { close(): void } {
  const isSecure = options.security?.outgoing !== undefined;
  const group = membershipOf(member);
  const leading = new LeaderForwardingService(server, member, options);
  server.add(pdpb.PDDefinition, { ...leading.handlers, ...memberHandlers(group, isSecure) });
  addMemberChanges(server, member, leading, options);
  server.add(etcdserverpb.KVDefinition, keyHandlers(group));
  server.add(pdmemberpb.ReplicationDefinition, {
    exchange: (stream) => receiveMemberMessages(member, stream, server.guard),
  });
  addHealthService(server, [pdpb.PDDefinition.fullName]);
  return leading;
}

function membershipOf(member: ReplicatedPd): PdMembership {
  return {
    get clusterId() {
      return member.clusterId ?? 0n;
    },
    selfId: member.self.memberId,
    get members() {
      return member.members;
    },
    get leaderId() {
      return member.leader?.memberId ?? 0;
    },
    get term() {
      return member.replica.term;
    },
    get txnSafePoint() {
      return decodePdState(member.replica.replicatedState)?.gc.txnSafePoint ?? NO_TS;
    },
  };
}

function receiveMemberMessages(
  member: ReplicatedPd,
  stream: MessageStream<pdmemberpb.Messages, never>,
  guard: IdentityGuard | undefined,
): void {
  stream.onMessage(({ clusterId, messages, address, health, featureVersion }) => {
    const own = member.clusterId;
    if (own !== undefined && clusterId !== 0n && clusterId !== own) {
      const logged = guard?.checkClusterId(clusterId, address);
      stream.cancel(
        logged ?? new RpcError('failed-precondition', `this is a member of cluster ${own}, not ${clusterId}`),
      );
      return;
    }
    const stranger = messages.find(
      ({ from, to }) => to !== BigInt(member.self.memberId) || member.isRemoved(Number(from)),
    );
    if (stranger !== undefined) {
      const reason = member.isRemoved(Number(stranger.from))
        ? 'the sender was removed from the cluster'
        : 'the sender was given another --initial-cluster, or another directory';
      stream.cancel(new RpcError('failed-precondition', reason));
      return;
    }
    if (featureVersion < Math.max(member.featureVersion, BASELINE_FEATURE_VERSION)) {
      const reason =
        featureVersion < BASELINE_FEATURE_VERSION
          ? whyRetired([`PD member at ${address}`])
          : `the cluster has feature version ${member.featureVersion}, but the sender supports only ${featureVersion}; start a newer release of Shoal`;
      stream.cancel(new RpcError('failed-precondition', reason));
      return;
    }
    member.receive(
      messages.flatMap((message) => messageFromProto(message) ?? []),
      address,
      health && {
        trouble: MEMBER_FAULTS.find((known) => known === health.trouble),
        syncMs: health.syncMs < 0 ? undefined : health.syncMs,
        isFull: health.isFull,
        clocks: health.wallMs === undefined ? undefined : { wallMs: health.wallMs, groupMs: health.groupMs },
      },
      featureVersion,
    );
  });
  stream.onEnd(() => stream.cancel(new RpcError('cancelled', 'the sending PD member closed the stream')));
}

/**
 * Handles etcd's calls for changing the members and the leader. Any member accepts them and forwards them to the
 * leader.
 */
function addMemberChanges(
  server: GrpcServer,
  pd: ReplicatedPd,
  leading: LeaderForwardingService,
  options: RpcContext,
): void {
  const group = membershipOf(pd);
  const isSecure = options.security?.outgoing !== undefined;
  server.add(etcdserverpb.ClusterDefinition, {
    ...listHandlers(group, isSecure),
    memberAdd: (request) =>
      atLeader(
        async () => {
          const address = addressOfUrl(request.peerURLs[0] ?? '');
          if (address === '' || request.name === '')
            throw new PdError('invalid-value', 'a new PD member must add itself: start it with --join');
          const others = pd.members.filter((one) => one.address !== address);
          if (others.length >= (request.maxMembers || Infinity))
            return { header: etcdHeader(group), member: undefined, members: etcdMembers(group, isSecure) };
          const { memberId } = await pd.addMember(request.name, address);
          const members = etcdMembers(group, isSecure);
          const member = members.find(({ ID }) => ID === BigInt(memberId));
          return { header: etcdHeader(group), member, members };
        },
        (leader) => leader.client(etcdserverpb.ClusterDefinition).memberAdd(request, MEMBERSHIP_CALL_OPTIONS),
      ),
    memberRemove: (request) =>
      atLeader(
        async () => {
          const memberId = Number(request.ID);
          if (!pd.isRemoved(memberId)) await pd.removeMember(memberId);
          return { header: etcdHeader(group), members: etcdMembers(group, isSecure) };
        },
        (leader) => leader.client(etcdserverpb.ClusterDefinition).memberRemove(request, MEMBERSHIP_CALL_OPTIONS),
      ),
  });
  server.add(etcdserverpb.MaintenanceDefinition, {
    status: () => {
      const { replica } = pd;
      return etcdserverpb.StatusResponse.create({
        header: etcdHeader(group),
        version,
        leader: BigInt(group.leaderId),
        raftIndex: BigInt(replica.appliedIndex),
        raftAppliedIndex: BigInt(replica.appliedIndex),
        raftTerm: BigInt(replica.term),
        isLearner: !replica.members.voters.includes(replica.memberId),
      });
    },
    moveLeader: (request) =>
      atLeader(
        async () => {
          await pd.transferLeadership(Number(request.targetID));
          return { header: etcdHeader(group) };
        },
        (leader) => leader.client(etcdserverpb.MaintenanceDefinition).moveLeader(request, MEMBERSHIP_CALL_OPTIONS),
      ),
  });

  /**
   * Runs `here` if this member is the leader, and `there` otherwise. Retries while there is no leader. Rejects with
   * RpcError.
   */
  async function atLeader<T>(here: () => Promise<T>, there: (leader: GrpcChannel) => Promise<T>): Promise<T> {
    const { clock, timers } = options;
    const endMs = clock.monotonicMs() + MEMBERSHIP_CHANGE_DEADLINE_MS;
    for (;;) {
      try {
        return pd.placementDriver === undefined ? await there(leading.leader) : await here();
      } catch (error) {
        const refusal = asRpcError(error);
        if (refusal.code !== 'unavailable' || clock.monotonicMs() >= endMs) throw refusal;
      }
      await pause(timers, RETRY_MS);
    }
  }
}

const MEMBERSHIP_CALL_OPTIONS = { timeoutMs: MEMBERSHIP_RPC_TIMEOUT_MS };

function asRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  if (!(error instanceof PdError)) throw error;
  return new RpcError(error.kind === 'unavailable' ? 'unavailable' : 'failed-precondition', error.message);
}
