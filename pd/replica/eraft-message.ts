/**
 * Converts Raft messages, entries and snapshots to and from eraftpb, for all Raft groups that use the network. Messages
 * to a node's own storage threads have no wire format, because they never leave the node.
 */

import { assert } from '../../base/index.ts';
import { eraftpb } from '../../base/rpc/index.ts';
import {
  type ConfState,
  EMPTY_CONF_STATE,
  type Entry,
  type EntryType,
  type Message,
  type MessageType,
  newMessage,
  type Snapshot,
} from '../../raft/index.ts';

const WIRE_TYPES: Readonly<Partial<Record<MessageType, eraftpb.MessageType>>> = {
  MsgProp: eraftpb.MessageType.MsgPropose,
  MsgApp: eraftpb.MessageType.MsgAppend,
  MsgAppResp: eraftpb.MessageType.MsgAppendResponse,
  MsgVote: eraftpb.MessageType.MsgRequestVote,
  MsgVoteResp: eraftpb.MessageType.MsgRequestVoteResponse,
  MsgPreVote: eraftpb.MessageType.MsgRequestPreVote,
  MsgPreVoteResp: eraftpb.MessageType.MsgRequestPreVoteResponse,
  MsgSnap: eraftpb.MessageType.MsgSnapshot,
  MsgHeartbeat: eraftpb.MessageType.MsgHeartbeat,
  MsgHeartbeatResp: eraftpb.MessageType.MsgHeartbeatResponse,
  MsgTransferLeader: eraftpb.MessageType.MsgTransferLeader,
  MsgTimeoutNow: eraftpb.MessageType.MsgTimeoutNow,
  MsgReadIndex: eraftpb.MessageType.MsgReadIndex,
  MsgReadIndexResp: eraftpb.MessageType.MsgReadIndexResp,
};
const MESSAGE_TYPES_BY_WIRE = new Map(Object.entries(WIRE_TYPES).map(([type, wire]) => [wire, type as MessageType]));
const ENTRY_TYPES: readonly EntryType[] = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2'];
const NO_BYTES = new Uint8Array(0);

function confStateToProto(state: ConfState): eraftpb.ConfState {
  return {
    voters: state.voters.map(BigInt),
    learners: state.learners.map(BigInt),
    votersOutgoing: state.votersOutgoing.map(BigInt),
    learnersNext: state.learnersNext.map(BigInt),
    autoLeave: state.autoLeave,
  };
}

function confStateFromProto(state: eraftpb.ConfState | undefined): ConfState {
  if (state === undefined) return EMPTY_CONF_STATE;
  return {
    voters: state.voters.map(Number),
    learners: state.learners.map(Number),
    votersOutgoing: state.votersOutgoing.map(Number),
    learnersNext: state.learnersNext.map(Number),
    autoLeave: state.autoLeave,
  };
}

export function snapshotToProto(snapshot: Snapshot): eraftpb.Snapshot {
  const { index, term, confState, data } = snapshot;
  const metadata = { confState: confStateToProto(confState), index: BigInt(index), term: BigInt(term) };
  return { data, metadata };
}

export function snapshotFromProto({ data, metadata }: eraftpb.Snapshot): Snapshot {
  return {
    index: Number(metadata?.index ?? 0n),
    term: Number(metadata?.term ?? 0n),
    confState: confStateFromProto(metadata?.confState),
    data: copyOutOfFrame(data),
  };
}

export function entryToProto(entry: Entry): eraftpb.Entry {
  return {
    entryType: ENTRY_TYPES.indexOf(entry.type) as eraftpb.EntryType,
    term: BigInt(entry.term),
    index: BigInt(entry.index),
    data: entry.data,
    context: NO_BYTES,
    syncLog: false,
  };
}

export function entryFromProto(entry: eraftpb.Entry): Entry {
  return {
    type: ENTRY_TYPES[entry.entryType] ?? 'EntryNormal',
    term: Number(entry.term),
    index: Number(entry.index),
    data: copyOutOfFrame(entry.data),
  };
}

/** Copies bytes, so that keeping them does not retain the whole network frame. */
export function copyOutOfFrame(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? NO_BYTES : new Uint8Array(bytes);
}

export function messageToProto(message: Message): eraftpb.Message {
  const { snapshot } = message;
  const msgType = WIRE_TYPES[message.type];
  assert(msgType !== undefined, 'a local Raft message must not be sent over the network');
  return {
    msgType,
    to: BigInt(message.to),
    from: BigInt(message.from),
    term: BigInt(message.term),
    logTerm: BigInt(message.logTerm),
    index: BigInt(message.index),
    entries: message.entries.map(entryToProto),
    commit: BigInt(message.commit),
    commitTerm: 0n,
    snapshot: snapshot === undefined ? undefined : snapshotToProto(snapshot),
    requestSnapshot: 0n,
    reject: message.reject,
    rejectHint: BigInt(message.rejectHint),
    context: message.context ?? NO_BYTES,
    deprecatedPriority: 0n,
    priority: 0n,
  };
}

/** Returns undefined for an unknown message type. */
export function messageFromProto(message: eraftpb.Message): Message | undefined {
  const type = MESSAGE_TYPES_BY_WIRE.get(message.msgType);
  if (type === undefined) return undefined;
  return newMessage(type, Number(message.to), {
    from: Number(message.from),
    term: Number(message.term),
    logTerm: Number(message.logTerm),
    index: Number(message.index),
    entries: message.entries.map(entryFromProto),
    commit: Number(message.commit),
    snapshot: message.snapshot === undefined ? undefined : snapshotFromProto(message.snapshot),
    reject: message.reject,
    rejectHint: Number(message.rejectHint),
    context: message.context.length === 0 ? undefined : copyOutOfFrame(message.context),
  });
}
