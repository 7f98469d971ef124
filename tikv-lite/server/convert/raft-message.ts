/**
 * Converts messages between stores to and from raft_serverpb.RaftMessage, with eraftpb inside. Of a Raft message,
 * only TiKV's fields are sent. Nothing is lost, because messages to a node's own storage threads never leave it.
 */

import { encodeUint64, keyToBytes, type RegionId } from '../../../base/index.ts';
import { raft_serverpb } from '../../../base/rpc/index.ts';
import {
  endToProto,
  epochFromProto,
  epochToProto,
  messageFromProto,
  messageToProto,
  peerFromProto,
  peerOrNone,
  peerToProto,
  rangeFromProto,
  regionFromProto,
  regionToProto,
} from '../../../pd/rpc/index.ts';
import type { EntryId } from '../../../raft/index.ts';
import {
  type HealthReport,
  LEADER_HEALTH_PROBLEMS,
  type PeerSignal,
  type RegionMessage,
} from '../../raftstore/transport.ts';
import { NO_BYTES } from './basics.ts';

const WIRE_SIGNALS = {
  'wake-up': raft_serverpb.ExtraMessageType.MsgRegionWakeUp,
  'want-rollback-merge': raft_serverpb.ExtraMessageType.MsgWantRollbackMerge,
  'check-stale-peer': raft_serverpb.ExtraMessageType.MsgCheckStalePeer,
  'check-stale-peer-response': raft_serverpb.ExtraMessageType.MsgCheckStalePeerResponse,
  'hibernate-request': raft_serverpb.ExtraMessageType.MsgHibernateRequest,
  'hibernate-response': raft_serverpb.ExtraMessageType.MsgHibernateResponse,
} as const satisfies Readonly<
  Record<Exclude<PeerSignal, 'tombstone' | 'merged' | 'replica-hash'>, raft_serverpb.ExtraMessageType>
>;
const PEER_SIGNALS_FROM_PROTO = new Map(
  Object.entries(WIRE_SIGNALS).map(([signal, wire]) => [wire as number, signal as keyof typeof WIRE_SIGNALS]),
);

export function regionMessageToProto(message: RegionMessage): raft_serverpb.RaftMessage {
  const { signal, mergeTarget, hash, members = [] } = message;
  return {
    regionId: BigInt(message.regionId),
    fromPeer: peerToProto(message.from),
    toPeer: peerToProto(message.to),
    message: message.message === undefined ? undefined : messageToProto(message.message),
    regionEpoch: epochToProto(message.epoch),
    isTombstone: signal === 'tombstone',
    startKey: keyToBytes(message.range.start),
    endKey: endToProto(message.range.end),
    mergeTarget: mergeTarget === undefined ? undefined : regionToProto(mergeTarget),
    extraMsg:
      signal === undefined || signal === 'tombstone' || signal === 'merged' || signal === 'replica-hash'
        ? undefined
        : raft_serverpb.ExtraMessage.create({ type: WIRE_SIGNALS[signal], checkPeers: members.map(peerToProto) }),
    extraCtx: message.committed === undefined ? NO_BYTES : entryIdToBytes(message.committed),
    health: message.health && healthToProto(message.health),
    replicaHash: hash && { checkId: BigInt(hash.checkId), digest: hash.digest ?? '' },
  };
}

/** Returns undefined if the message has nothing that Shoal handles. */
export function regionMessageFromProto(message: raft_serverpb.RaftMessage): RegionMessage | undefined {
  const inner = message.message === undefined ? undefined : messageFromProto(message.message);
  const signal = signalFromProto(message);
  const hash = message.replicaHash;
  if (inner === undefined && signal === undefined) return undefined;
  return {
    regionId: Number(message.regionId) as RegionId,
    epoch: epochFromProto(message.regionEpoch),
    from: peerOrNone(message.fromPeer),
    to: peerOrNone(message.toPeer),
    range: rangeFromProto(message.startKey, message.endKey),
    message: inner,
    signal,
    ...(signal === 'merged' && message.mergeTarget && { mergeTarget: regionFromProto(message.mergeTarget) }),
    ...(signal === 'check-stale-peer-response' && { members: message.extraMsg?.checkPeers.map(peerFromProto) }),
    ...((signal === 'check-stale-peer-response' || signal === 'tombstone') && {
      committed: entryIdFromBytes(message.extraCtx),
    }),
    ...(message.health && { health: healthFromProto(message.health) }),
    ...(hash && { hash: { checkId: Number(hash.checkId), digest: hash.digest === '' ? undefined : hash.digest } }),
  };
}

function healthToProto({ trouble, hasPd, isFull, syncMs }: HealthReport): raft_serverpb.HealthReport {
  return { trouble: trouble ?? '', hasPd, isFull, syncMs: syncMs ?? -1 };
}

function healthFromProto({ trouble, hasPd, isFull, syncMs }: raft_serverpb.HealthReport): HealthReport {
  return {
    trouble: LEADER_HEALTH_PROBLEMS.find((known) => known === trouble),
    hasPd,
    isFull,
    syncMs: syncMs < 0 ? undefined : syncMs,
  };
}

/** A Shoal extension for which TiKV's message has no field: index and term as big-endian numbers. */
const ENTRY_ID_BYTES = 16;

function entryIdToBytes({ index, term }: EntryId): Buffer {
  return Buffer.from(encodeUint64(index) + encodeUint64(term), 'latin1');
}

function entryIdFromBytes(bytes: Uint8Array): EntryId | undefined {
  if (bytes.byteLength !== ENTRY_ID_BYTES) return undefined;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return { index: Number(buffer.readBigUInt64BE(0)), term: Number(buffer.readBigUInt64BE(8)) };
}

function signalFromProto(message: raft_serverpb.RaftMessage): PeerSignal | undefined {
  if (message.isTombstone) return 'tombstone';
  if (message.replicaHash !== undefined) return 'replica-hash';
  if (message.mergeTarget !== undefined) return 'merged';
  return message.extraMsg === undefined ? undefined : PEER_SIGNALS_FROM_PROTO.get(message.extraMsg.type);
}
