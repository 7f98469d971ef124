/**
 * The gRPC calls that every PD member serves: pdpb's GetMembers and GetClusterInfo, and the parts of PD's embedded etcd
 * that TiKV clients use (the member list, and the transaction safe point under its legacy key).
 */

import { keyFromBytes, type Ts } from '../../base/index.ts';
import { etcdserverpb, type Handlers, mvccpb, pdpb, RpcError } from '../../base/rpc/index.ts';
import { SAVED_SAFE_POINT } from '../cluster/gc.ts';
import type { MemberState } from '../replica/replicated-pd.ts';

/** One member's view of the PD group. */
export interface PdMembership {
  /** The cluster id, or 0 while it is not known. */
  readonly clusterId: bigint;
  readonly selfId: number;
  readonly members: readonly MemberState[];
  /** The leader's member id, or 0 if there is no leader. */
  readonly leaderId: number;
  readonly term: number;
  readonly txnSafePoint: Ts;
}

export function memberHandlers(group: PdMembership, isSecure: boolean): Handlers<typeof pdpb.PDDefinition> {
  return {
    getMembers: () => {
      const { clusterId, selfId, leaderId } = group;
      const members = group.members.map((member) => {
        const peerUrls = [urlOf(member, isSecure)];
        const clientUrls = member.hasStarted ? peerUrls : [];
        return pdpb.Member.create({ name: member.name, memberId: BigInt(member.memberId), peerUrls, clientUrls });
      });
      const leader = members.find(({ memberId }) => memberId === BigInt(leaderId));
      const header = { clusterId };
      const memberId = BigInt(selfId);
      return pdpb.GetMembersResponse.create({ header, members, leader, etcdLeader: leader, memberId });
    },
    getClusterInfo: () =>
      pdpb.GetClusterInfoResponse.create({
        header: { clusterId: group.clusterId },
        serviceModes: [pdpb.ServiceMode.PD_SVC_MODE],
        tsoUrls: [],
      }),
  };
}

export function etcdHeader({ clusterId, selfId, term }: PdMembership): etcdserverpb.ResponseHeader {
  return { clusterId, memberId: BigInt(selfId), revision: 1n, raftTerm: BigInt(term) };
}

export function etcdMembers({ members }: PdMembership, isSecure: boolean): etcdserverpb.Member[] {
  return members.map((member) => {
    const peerURLs = [urlOf(member, isSecure)];
    const { memberId, name, isLearner, hasStarted } = member;
    return { ID: BigInt(memberId), name, peerURLs, clientURLs: hasStarted ? peerURLs : [], isLearner };
  });
}

export function listHandlers(group: PdMembership, isSecure: boolean): Handlers<typeof etcdserverpb.ClusterDefinition> {
  return {
    memberList: () =>
      etcdserverpb.MemberListResponse.create({ header: etcdHeader(group), members: etcdMembers(group, isSecure) }),
  };
}

export function keyHandlers(group: PdMembership): Handlers<typeof etcdserverpb.KVDefinition> {
  return {
    range: ({ key, rangeEnd }) => {
      if (rangeEnd.length > 0)
        throw new RpcError('unimplemented', 'the etcd API of this PD reads only single keys, not key ranges');
      const { txnSafePoint } = group;
      const isKnown = keyFromBytes(key) === SAVED_SAFE_POINT && txnSafePoint > 0n;
      const value = Buffer.from(String(txnSafePoint));
      const pair = mvccpb.KeyValue.create({ key, value, createRevision: 1n, modRevision: 1n, version: 1n });
      const header = etcdHeader(group);
      return etcdserverpb.RangeResponse.create({ header, kvs: isKnown ? [pair] : [], count: isKnown ? 1n : 0n });
    },
  };
}

function urlOf({ address }: MemberState, isSecure: boolean): string {
  return `${isSecure ? 'https' : 'http'}://${address}`;
}
