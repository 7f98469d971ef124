/**
 * Change data capture (CDC) for an embedded database, for outboxes, caches and search indexes. It uses the binlog's
 * transaction merge, so transactions arrive in commit order and their rows in statement order.
 */

import { join } from 'node:path';
import { realEnv, reportIfBug, TemporaryFiles, type Ts, withResolvers } from '../base/index.ts';
import {
  type CommittedTransaction,
  isReplicated,
  type KeyChange,
  parseSchemaRecordChange,
  type SchemaRecordChange,
  TrackedSchema,
  TransactionMerge,
} from '../binlog/index.ts';
import {
  handleOfRecordKey,
  isRecordKey,
  RowDecoder,
  type TableInfo,
  type TimeZone,
  tableIdOfKey,
} from '../engine/index.ts';
import { databasesAt } from '../sql/index.ts';
import { unfakedTimers } from './environment.ts';
import type { Instance } from './instance.ts';
import { type JsValueConverter, jsValueConverter } from './values.ts';

/** A position in the change stream. A consumer stores it together with its own results, to resume from there. */
export type ChangeToken = string;

export interface Change<Row = Record<string, unknown>> {
  readonly kind: 'insert' | 'update' | 'delete';
  readonly database: string;
  readonly table: string;
  /** The row before the change. It is undefined for an insert. */
  readonly before: Row | undefined;
  /** The row after the change. It is undefined for a delete. */
  readonly after: Row | undefined;
  /** An identifier that all changes of one transaction share. */
  readonly transaction: string;
  readonly token: ChangeToken;
}

export interface ChangesOptions {
  /** The token of the last processed change. By default, the stream starts with the next commit. */
  readonly from?: ChangeToken;
}

const MAX_BUFFERED_BYTES = 16 << 20;
const CHANGE_TOKEN_PATTERN = /^(\d+)-(\d+)-(\d+)$/;

interface ChangePosition {
  readonly commitTs: Ts;
  readonly startTs: Ts;
  /** The number of the transaction's changes that were already delivered. */
  readonly count: number;
}

function parseToken(token: ChangeToken): ChangePosition {
  const [, commitTs, startTs, count] = CHANGE_TOKEN_PATTERN.exec(token) ?? [];
  if (commitTs === undefined) throw new TypeError(`${token} is not a valid change token`);
  return { commitTs: BigInt(commitTs) as Ts, startTs: BigInt(startTs ?? 0) as Ts, count: Number(count) };
}

/**
 * Yields the changes after `from` until `closed` resolves. Throws if GC has removed changes since the token; at least
 * ten minutes are kept. @internal
 */
export async function* streamChanges(
  { storage, feed }: Pick<Instance, 'storage' | 'feed'>,
  { zone, from, closed }: { readonly zone: TimeZone; readonly from: ChangePosition; readonly closed: Promise<void> },
): AsyncGenerator<Change> {
  // Changes with the token's own commit timestamp are read again, and those already delivered are skipped.
  const after = (from.commitTs - 1n) as Ts;
  const databases = await databasesAt(storage, unfakedTimers, after);
  if (databases === undefined)
    throw new Error('cannot resume from this token: the changes after it are not kept any more');
  const schema = new TrackedSchema(databases.values());
  const files = new TemporaryFiles(realEnv.disk, {
    directory: join(realEnv.host.temporaryDirectory, `shoal-changes-${process.pid}-${from.commitTs}`),
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
  const merge = new TransactionMerge({ files, maxBytes: MAX_BUFFERED_BYTES });
  // If it is resolved while the loop below is busy, the next wait returns immediately.
  let wakeUp = withResolvers();
  let resolvedTs = after;
  let failure: Error | undefined;
  let isClosed = false;
  const subscription = feed.subscribe({
    ranges: [{ start: '' as KeyChange['key'] }],
    after,
    withoutIndexes: true,
    temporaryFiles: files,
    listener: {
      changes: (changes) => {
        const newest = changes.reduce((most, { commitTs }) => (commitTs > most ? commitTs : most), after);
        // Ask the feed to advance the resolved ts now instead of at its next interval.
        void Promise.resolve().then(() => subscription.waitForResolvedTs(newest).catch(reportIfBug));
        return merge.add(changes);
      },
      resolved: (ts) => {
        resolvedTs = ts;
        wakeUp.resolve();
      },
    },
    failed: (error) => {
      failure = error;
      wakeUp.resolve();
    },
  });
  void closed.then(() => {
    isClosed = true;
    wakeUp.resolve();
  });
  try {
    while (!isClosed) {
      if (failure !== undefined) throw failure;
      const transaction = await merge.next(resolvedTs);
      if (transaction === undefined) {
        await wakeUp.promise;
        wakeUp = withResolvers();
      } else yield* changesInTransaction(transaction, schema, zone, from);
    }
  } finally {
    subscription.close();
    await merge.close();
    await files.close();
  }
}

async function* changesInTransaction(
  transaction: CommittedTransaction,
  schema: TrackedSchema,
  zone: TimeZone,
  from: ChangePosition,
): AsyncGenerator<Change> {
  const { commitTs, startTs } = transaction;
  const isKnown = commitTs === from.commitTs && startTs === from.startTs;
  const isBehind = commitTs === from.commitTs && startTs < from.startTs;
  const definitions: SchemaRecordChange[] = [];
  let count = 0;
  for (let items = await transaction.next(); items.length > 0; items = await transaction.next()) {
    for (const item of items) {
      if (item.kind === 'note') continue;
      const definition = parseSchemaRecordChange(item);
      if (definition !== undefined) definitions.push(definition);
      const row = changeOf(item, schema, zone);
      if (row === undefined) continue;
      count++;
      if (isBehind || (isKnown && count <= from.count)) continue;
      yield { ...row, transaction: `${commitTs}-${startTs}`, token: `${commitTs}-${startTs}-${count}` };
    }
  }
  if (definitions.length > 0) schema.apply(definitions);
}

/** Returns undefined if the key is not a table row or its value did not change. */
function changeOf(
  { key, before, after }: KeyChange,
  schema: TrackedSchema,
  zone: TimeZone,
): Omit<Change, 'transaction' | 'token'> | undefined {
  const tableId = isRecordKey(key) ? tableIdOfKey(key) : undefined;
  const table = tableId === undefined ? undefined : schema.table(tableId);
  if (table === undefined || (before === undefined && after === undefined)) return undefined;
  if (before !== undefined && after !== undefined && Buffer.compare(before, after) === 0) return undefined;
  const reader = readerOf(table.info, zone);
  return {
    kind: before === undefined ? 'insert' : after === undefined ? 'delete' : 'update',
    database: table.database,
    table: table.info.name,
    before: before && reader.read(key, before),
    after: after && reader.read(key, after),
  };
}

/** Caches readers by TableInfo, which is a new object after every schema change. */
const readers = new WeakMap<TableInfo, RowReader>();

function readerOf(table: TableInfo, zone: TimeZone): RowReader {
  let reader = readers.get(table);
  if (reader === undefined || reader.zone !== zone) {
    reader = new RowReader(table, zone);
    readers.set(table, reader);
  }
  return reader;
}

class RowReader {
  readonly zone: TimeZone;
  readonly #decoder: RowDecoder;
  readonly #columns: readonly { readonly name: string; readonly toValue: JsValueConverter }[];

  constructor(table: TableInfo, zone: TimeZone) {
    this.zone = zone;
    const columns = table.columns.filter(isReplicated);
    this.#decoder = new RowDecoder(table, columns);
    this.#columns = columns.map(({ name, type }) => ({ name, toValue: jsValueConverter(type, zone) }));
  }

  read(key: KeyChange['key'], row: Uint8Array): Record<string, unknown> {
    const values = this.#decoder.decode(handleOfRecordKey(key), row, this.zone);
    return Object.fromEntries(
      this.#columns.map(({ name, toValue }, i) => {
        const value = values[i] ?? null;
        return [name, value === null ? null : toValue(value)];
      }),
    );
  }
}

/** @internal */
export async function resolveStartPosition(
  { storage }: Pick<Instance, 'storage'>,
  { from }: ChangesOptions,
): Promise<ChangePosition> {
  if (from !== undefined) return parseToken(from);
  const now = await storage.currentTs();
  return { commitTs: (now + 1n) as Ts, startTs: 0n as Ts, count: 0 };
}
