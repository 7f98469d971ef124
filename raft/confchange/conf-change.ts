/**
 * Raft configuration changes and their encoding in log entries, which is protobuf with eraftpb's field numbers.
 * UpdateNode, which eraftpb lacks, has the value 3.
 */
import { assert, ByteReader, ByteWriter, defined } from '../../base/index.ts';
import { EMPTY_BYTES, type Entry } from '../message.ts';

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
export function encodeConfChange(change: ConfChange | ConfChangeV2): Pick<Entry, 'type' | 'data'> {
  const out = new ByteWriter();
  if (change.kind === 'ConfChange') {
    writeVarintField(out, 2, TYPES.indexOf(change.type));
    writeVarintField(out, 3, change.nodeId);
    if (change.context.length > 0) writeBytesField(out, 4, change.context);
    return { type: 'EntryConfChange', data: Uint8Array.from(out.writtenView) };
  }
  writeVarintField(out, 1, TRANSITIONS.indexOf(change.transition));
  for (const { type, nodeId } of change.changes) {
    const single = new ByteWriter();
    writeVarintField(single, 1, TYPES.indexOf(type));
    writeVarintField(single, 2, nodeId);
    writeBytesField(out, 2, single.writtenView);
  }
  if (change.context.length > 0) writeBytesField(out, 3, change.context);
  return { type: 'EntryConfChangeV2', data: Uint8Array.from(out.writtenView) };
}

type ProtobufField = { readonly number: number; readonly value: number; readonly bytes: Uint8Array };

function readFields(data: Uint8Array): readonly ProtobufField[] {
  const fields: ProtobufField[] = [];
  for (const reader = new ByteReader(data); !reader.atEnd;) {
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

/** As in protobuf, the last occurrence counts, and an absent field is zero or empty. */
function fieldOf(fields: readonly ProtobufField[], number: number): ProtobufField {
  return fields.findLast((field) => field.number === number) ?? { number, value: 0, bytes: EMPTY_BYTES };
}

function decodeSingleChange(fields: readonly ProtobufField[], typeField: number, idField: number): ConfChangeSingle {
  const { value } = fieldOf(fields, typeField);
  const type = defined(TYPES[value], `unexpected conf change type ${value}`);
  return { type, nodeId: fieldOf(fields, idField).value };
}

/** Returns the change in an entry, or undefined for EntryNormal. Throws AssertionError if the data is malformed. */
export function decodeConfChange(entry: Pick<Entry, 'type' | 'data'>): ConfChange | ConfChangeV2 | undefined {
  if (entry.type === 'EntryNormal') return undefined;
  const fields = readFields(entry.data);
  if (entry.type === 'EntryConfChange')
    return { kind: 'ConfChange', ...decodeSingleChange(fields, 2, 3), context: fieldOf(fields, 4).bytes.slice() };
  const { value } = fieldOf(fields, 1);
  const transition = defined(TRANSITIONS[value], `unexpected transition ${value}`);
  const singles = fields.filter(({ number }) => number === 2);
  const changes = singles.map(({ bytes }) => decodeSingleChange(readFields(bytes), 1, 2));
  return { kind: 'ConfChangeV2', transition, changes, context: fieldOf(fields, 3).bytes.slice() };
}
