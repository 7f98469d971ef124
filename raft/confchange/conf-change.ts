/**
 * Raft configuration changes and their encoding in log entries, which is protobuf with eraftpb's field numbers.
 * UpdateNode, which eraftpb lacks, has the value 3.
 */
import { assert, ByteReader, ByteWriter, defined } from '../../base/index.ts';
import { EMPTY_BYTES, type Entry, type EntryType } from '../message.ts';

export type ConfChangeType = 'AddNode' | 'RemoveNode' | 'AddLearnerNode' | 'UpdateNode';

/**
 * - `Auto`: the simple protocol when one change suffices, else joint with automatic leave.
 * - `JointImplicit`: always joint, left automatically as soon as it is applied.
 * - `JointExplicit`: always joint, left by proposing an empty ConfChangeV2.
 */
export type ConfChangeTransition = 'Auto' | 'JointImplicit' | 'JointExplicit';

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: number;
}

/** The older form, with one change and the simple protocol. */
export interface ConfChange extends ConfChangeSingle {
  readonly kind: 'ConfChange';
  readonly context: Uint8Array;
}

/** A ConfChangeV2 without changes leaves the joint configuration. `context` is opaque data of the host. */
export interface ConfChangeV2 {
  readonly kind: 'ConfChangeV2';
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

const TYPES: readonly ConfChangeType[] = ['AddNode', 'RemoveNode', 'AddLearnerNode', 'UpdateNode'];
const TRANSITIONS: readonly ConfChangeTransition[] = ['Auto', 'JointImplicit', 'JointExplicit'];

export function asConfChangeV2(change: ConfChange | ConfChangeV2): ConfChangeV2 {
  if (change.kind === 'ConfChangeV2') return change;
  const { type, nodeId, context } = change;
  return { kind: 'ConfChangeV2', transition: 'Auto', changes: [{ type, nodeId }], context };
}

export type ChangeProtocol = 'simple' | 'jointAutoLeave' | 'jointExplicit' | 'leaveJoint';

/** Returns whether the change is made directly, enters joint consensus or leaves it. */
export function protocolOf(change: ConfChangeV2): ChangeProtocol {
  if (change.transition === 'Auto' && change.changes.length === 0) return 'leaveJoint';
  if (change.transition === 'JointExplicit') return 'jointExplicit';
  return change.transition === 'JointImplicit' || change.changes.length > 1 ? 'jointAutoLeave' : 'simple';
}

function writeVarintField(out: ByteWriter, field: number, value: number): void {
  if (value !== 0) out.u8(field << 3).uvarint(value);
}

function writeBytesField(out: ByteWriter, field: number, value: Uint8Array): void {
  out.u8((field << 3) | 2).sizedBytes(value);
}

/** Returns the entry type and data for proposing a change. Leaving a joint configuration has empty data. */
export function encodeConfChange(change: ConfChange | ConfChangeV2): {
  readonly type: EntryType;
  readonly data: Uint8Array;
} {
  const out = new ByteWriter();
  if (change.kind === 'ConfChange') {
    writeVarintField(out, 2, TYPES.indexOf(change.type));
    writeVarintField(out, 3, change.nodeId);
    if (change.context.length > 0) writeBytesField(out, 4, change.context);
    return { type: 'EntryConfChange', data: Uint8Array.from(out.written) };
  }
  writeVarintField(out, 1, TRANSITIONS.indexOf(change.transition));
  for (const { type, nodeId } of change.changes) {
    const single = new ByteWriter();
    writeVarintField(single, 1, TYPES.indexOf(type));
    writeVarintField(single, 2, nodeId);
    writeBytesField(out, 2, single.written);
  }
  if (change.context.length > 0) writeBytesField(out, 3, change.context);
  return { type: 'EntryConfChangeV2', data: Uint8Array.from(out.written) };
}

type ProtobufField = { readonly number: number; readonly value: number; readonly bytes: Uint8Array };

function readFields(data: Uint8Array): readonly ProtobufField[] {
  const fields: ProtobufField[] = [];
  for (const reader = new ByteReader(data); !reader.atEnd; ) {
    const tag = reader.uvarintNumber();
    const value = reader.uvarintNumber();
    const isBytes = (tag & 7) === 2;
    assert(isBytes || (tag & 7) === 0, `conf change has a field of wire type ${tag & 7}`);
    const start = reader.position;
    const bytes = isBytes ? data.subarray(start, reader.skip(value).position) : EMPTY_BYTES;
    fields.push({ number: tag >>> 3, value, bytes });
  }
  return fields;
}

function typeOf(value: number): ConfChangeType {
  return defined(TYPES[value], `unexpected conf change type ${value}`);
}

function decodeSingleChange(data: Uint8Array): ConfChangeSingle {
  let type: ConfChangeType = 'AddNode';
  let nodeId = 0;
  for (const field of readFields(data)) {
    if (field.number === 1) type = typeOf(field.value);
    else if (field.number === 2) nodeId = field.value;
  }
  return { type, nodeId };
}

function decodeV1(data: Uint8Array): ConfChange {
  let { type, nodeId, context }: Omit<ConfChange, 'kind'> = { type: 'AddNode', nodeId: 0, context: EMPTY_BYTES };
  for (const field of readFields(data)) {
    if (field.number === 2) type = typeOf(field.value);
    else if (field.number === 3) nodeId = field.value;
    else if (field.number === 4) context = field.bytes.slice();
  }
  return { kind: 'ConfChange', type, nodeId, context };
}

function decodeV2(data: Uint8Array): ConfChangeV2 {
  let transition: ConfChangeTransition = 'Auto';
  let context: Uint8Array = EMPTY_BYTES;
  const changes: ConfChangeSingle[] = [];
  for (const field of readFields(data)) {
    if (field.number === 1) transition = defined(TRANSITIONS[field.value], `unexpected transition ${field.value}`);
    else if (field.number === 2) changes.push(decodeSingleChange(field.bytes));
    else if (field.number === 3) context = field.bytes.slice();
  }
  return { kind: 'ConfChangeV2', transition, changes, context };
}

/** Returns the change in an entry, or undefined for EntryNormal. Throws AssertionError if the data is malformed. */
export function decodeConfChange(entry: Pick<Entry, 'type' | 'data'>): ConfChange | ConfChangeV2 | undefined {
  if (entry.type === 'EntryNormal') return undefined;
  return entry.type === 'EntryConfChange' ? decodeV1(entry.data) : decodeV2(entry.data);
}
