/** Converts change feed events to and from cdcpb messages. */

import { appendTo, type Key, keyFromBytes, keyToBytes, type RegionId, type Ts } from '../../../base/index.ts';
import { cdcpb, errorpb } from '../../../base/rpc/index.ts';
import type { CommittedChange } from '../../feed/change-feed.ts';
import type { FeedEvent, FeedRow, OpenTransaction } from '../../feed/region-feed.ts';
import { RegionError } from '../../raftstore/region-kv.ts';
import type { ResolvedTsDeltas } from '../resolved-ts-deltas.ts';
import { NO_BYTES } from './basics.ts';
import { regionErrorFromProto, regionErrorToProto } from './region-error.ts';

/** How a registration is named on the wire. */
export interface WireRegistration {
  readonly wireId: bigint;
  readonly regionId: RegionId;
  readonly withOldValues: boolean;
}

const { COMMIT, COMMITTED, INITIALIZED, PREWRITE, ROLLBACK } = cdcpb.Event_LogType;
const LOG_TYPES = { prewrite: PREWRITE, commit: COMMIT, rollback: ROLLBACK, committed: COMMITTED } as const;
const ROW_TYPES = new Map<cdcpb.Event_LogType, FeedRow['type']>(
  Object.entries(LOG_TYPES).map(([name, type]) => [type, name as FeedRow['type']]),
);
const { PUT, DELETE, UNKNOWN } = cdcpb.Event_Row_OpType;
/** A message is sent once it reaches this size. */
const TARGET_MESSAGE_BYTES = 1 << 20;
const ROW_OVERHEAD = 64;

const INITIALIZED_ROW = cdcpb.Event_Row.create({ type: INITIALIZED, opType: UNKNOWN });

function rowToProto(change: CommittedChange, withOldValues: boolean): cdcpb.Event_Row {
  const { key, startTs, commitTs, value, oldValue, order } = change;
  const hasOldValue = withOldValues && oldValue !== undefined;
  return {
    startTs,
    commitTs,
    type: COMMITTED,
    opType: value === undefined ? DELETE : PUT,
    key: keyToBytes(key),
    value: value ?? NO_BYTES,
    oldValue: hasOldValue ? oldValue : NO_BYTES,
    expireTsUnixSecs: 0n,
    txnSource: 0n,
    generation: 0n,
    statementOrder: order === undefined ? 0n : BigInt(order + 1),
    hasOldValue,
  };
}

function tikvRowToProto(row: FeedRow, withOldValues: boolean): cdcpb.Event_Row {
  const proto = { ...rowToProto(row, withOldValues), type: LOG_TYPES[row.type], generation: BigInt(row.generation) };
  return row.type === 'rollback' ? { ...proto, opType: UNKNOWN } : proto;
}

/** Converts the rows of an event. The row that marks the end of the incremental scan is always the last. */
export function eventsFromEntries(
  requestId: number,
  entries: readonly cdcpb.Event_Row[],
  isTikv: boolean,
): FeedEvent[] {
  const isInitialized = entries.at(-1)?.type === INITIALIZED;
  const rows = isInitialized ? entries.slice(0, -1) : entries;
  const events: FeedEvent[] = [];
  if (isTikv) events.push({ kind: 'rows', requestId, rows: rows.flatMap(tikvRowFromProto) });
  else events.push({ kind: 'changes', requestId, changes: rows.map(changeFromProto) });
  if (isInitialized) events.push({ kind: 'initialized', requestId });
  return events;
}

/** Skips a row without a type, which TiKV sends for a key that a transaction only locked. */
function tikvRowFromProto(row: cdcpb.Event_Row): readonly FeedRow[] {
  const type = ROW_TYPES.get(row.type);
  return type === undefined ? [] : [{ type, generation: Number(row.generation), ...changeFromProto(row) }];
}

/** A row with a value of its own, or none. */
function changeFromProto(row: cdcpb.Event_Row): CommittedChange {
  return {
    key: keyFromBytes(row.key),
    startTs: row.startTs as Ts,
    commitTs: row.commitTs as Ts,
    value: row.opType === DELETE ? undefined : row.value,
    oldValue: row.hasOldValue || row.oldValue.length > 0 ? row.oldValue : undefined,
    order: row.statementOrder === 0n ? undefined : Number(row.statementOrder) - 1,
  };
}

/**
 * Yields the messages for `events` in order, skipping the events of unknown registrations. With `deltas`, resolved
 * timestamps share the message of the changes before them.
 */
export function* feedEventsToProto(
  events: readonly FeedEvent[],
  nameOf: (requestId: number) => WireRegistration | undefined,
  deltas?: ResolvedTsDeltas,
): Generator<cdcpb.ChangeDataEvent> {
  const resolved: cdcpb.ResolvedTs[] = [];
  let pending: cdcpb.Event[] = [];
  let sizeBytes = 0;
  const message = (): cdcpb.ChangeDataEvent => {
    const full = { events: pending, resolvedTs: undefined, resolvedBatch: resolved.splice(0) };
    pending = [];
    sizeBytes = 0;
    return full;
  };
  for (const event of events) {
    if (event.kind === 'resolved') {
      const parts = resolvedTsToProto(event, nameOf);
      if (deltas !== undefined) resolved.push(...parts.map((part) => deltas.encode(part)));
      else {
        if (pending.length > 0) yield message();
        yield* parts.map((resolvedTs) => ({ events: [], resolvedTs, resolvedBatch: [] }));
      }
      continue;
    }
    if (resolved.length > 0) yield message();
    const name = nameOf(event.requestId);
    if (name === undefined) continue;
    if (event.kind !== 'changes' && event.kind !== 'rows') {
      pending.push(newRegionEvent(name, eventPayloadToProto(event)));
      continue;
    }
    let entries: cdcpb.Event_Row[] = [];
    const rows =
      event.kind === 'rows'
        ? event.rows.map((row) => tikvRowToProto(row, name.withOldValues))
        : event.changes.map((change) => rowToProto(change, name.withOldValues));
    for (const row of rows) {
      entries.push(row);
      sizeBytes += ROW_OVERHEAD + row.key.length + row.value.length + row.oldValue.length;
      if (sizeBytes < TARGET_MESSAGE_BYTES) continue;
      pending.push(newRegionEvent(name, { $case: 'entries', value: { entries } }));
      entries = [];
      yield message();
    }
    if (entries.length > 0) pending.push(newRegionEvent(name, { $case: 'entries', value: { entries } }));
  }
  if (pending.length + resolved.length > 0) yield message();
}

function newRegionEvent({ wireId, regionId }: WireRegistration, event: cdcpb.Event['event']): cdcpb.Event {
  return { regionId: BigInt(regionId), index: 0n, requestId: wireId, event };
}

function eventPayloadToProto(
  event: Exclude<FeedEvent, { kind: 'changes' | 'rows' | 'resolved' }>,
): cdcpb.Event['event'] {
  switch (event.kind) {
    case 'initialized':
      return { $case: 'entries', value: { entries: [INITIALIZED_ROW] } };
    case 'held-up': {
      const { transaction } = event;
      const txnInfo = transaction && { startTs: transaction.startTs, primary: keyToBytes(transaction.primary) };
      return { $case: 'longTxn', value: { txnInfo: txnInfo === undefined ? [] : [txnInfo] } };
    }
    case 'failed':
      return { $case: 'error', value: errorToProto(event.error) };
  }
}

/** One message for all regions of a request. */
function resolvedTsToProto(
  { requestIds, ts }: Extract<FeedEvent, { kind: 'resolved' }>,
  nameOf: (requestId: number) => WireRegistration | undefined,
): readonly cdcpb.ResolvedTs[] {
  const regions = new Map<bigint, bigint[]>();
  for (const requestId of requestIds) {
    const name = nameOf(requestId);
    if (name !== undefined) appendTo(regions, name.wireId, BigInt(name.regionId));
  }
  return Array.from(regions, ([requestId, own]) => ({ regions: own, ts, requestId, baseList: 0 }));
}

/** A subscriber that lags is reported as congested. Other retryable errors are reported as server-is-busy. */
function errorToProto(error: RegionError): cdcpb.Error {
  const { regionId } = error;
  if (error.kind === 'server-is-busy') return { congested: { regionId: BigInt(regionId) } };
  const { notLeader, regionNotFound, epochNotMatch } = regionErrorToProto(error);
  if (notLeader !== undefined) return { notLeader };
  if (regionNotFound !== undefined) return { regionNotFound };
  if (epochNotMatch !== undefined) return { epochNotMatch };
  return { serverIsBusy: { reason: error.message, backoffMs: 0n, estimatedWaitMs: 0, appliedIndex: 0n } };
}

/** Throws for errors that apply to the whole store and cannot be retried. */
export function errorFromProto(error: cdcpb.Error, regionId: RegionId): RegionError {
  const { notLeader, regionNotFound, epochNotMatch, serverIsBusy, congested, clusterIdMismatch, compatibility } = error;
  if (clusterIdMismatch !== undefined) throw new Error(`the store belongs to cluster ${clusterIdMismatch.current}`);
  if (compatibility !== undefined)
    throw new Error(`the change feed of the store requires version ${compatibility.requiredVersion}`);
  if (congested !== undefined) return new RegionError('server-is-busy', regionId, 'the change feed is congested');
  const known = errorpb.Error.create({ notLeader, regionNotFound, epochNotMatch, serverIsBusy });
  return regionErrorFromProto(known, regionId);
}

export function transactionFromProto({ txnInfo }: cdcpb.Event_LongTxn): OpenTransaction | undefined {
  const [first] = txnInfo;
  return first && { startTs: first.startTs as Ts, primary: keyFromBytes(first.primary) as Key };
}
