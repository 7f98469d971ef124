/**
 * Change data capture (CDC) for an embedded database, for outboxes, caches and search indexes. It uses the binlog's
 * transaction merge, so transactions arrive in commit order and their rows in statement order.
 */

import { pause, realEnv, reportIfBug, TemporaryFiles, type Ts, withResolvers } from '../base/index.ts';
import {
  type CommittedTransaction,
  type KeyChange,
  parseSchemaRecordChange,
  type SchemaRecordChange,
  TrackedSchema,
  TransactionMerge,
} from '../binlog/index.ts';
import { isRecordKey, type TimeZone, tableIdOfKey } from '../engine/index.ts';
import { databasesAt } from '../sql/index.ts';
import { readRetention } from '../tikv-lite/index.ts';
import { feedCatchUp } from './catch-up.ts';
import type { Change, ChangeToken, TableChange, TableChangesOptions } from './change-events.ts';
import { applyDefinitions, type RowEvent, rowEvents, tableEvents } from './ddl-changes.ts';
import { hostApplicationTask, keepAlive, unfakedTimers } from './environment.ts';
import { type Instance, uniqueTempDirectory } from './instance.ts';
import { readerOf } from './stored-rows.ts';

const MAX_BUFFERED_BYTES = 16 << 20;
const CATCH_UP_INTERVAL_MS = 20;
const CHANGE_TOKEN_PATTERN = /^(\d+)-(\d+)-(\d+)(-ddl)?$/;

interface ChangePosition {
  readonly commitTs: Ts;
  readonly startTs: Ts;
  /** The number of the transaction's changes that were already delivered. */
  readonly count: number;
  /** The count is that of a schema change with the `ddl` option, which yields other events than without it. */
  readonly countsTableEvents: boolean;
}

interface StreamOptions {
  readonly instance: Pick<Instance, 'storage' | 'feed' | 'statementListeners'>;
  readonly zone: TimeZone;
  readonly from: ChangeToken;
  readonly ddl: boolean;
  readonly closed: Promise<void>;
}

function parseToken(token: ChangeToken): ChangePosition {
  const [, commitTs, startTs, count, suffix] = CHANGE_TOKEN_PATTERN.exec(token) ?? [];
  if (commitTs === undefined) throw new TypeError(`${token} is not a valid change token`);
  return {
    commitTs: BigInt(commitTs) as Ts,
    startTs: BigInt(startTs ?? 0) as Ts,
    count: Number(count),
    countsTableEvents: suffix !== undefined,
  };
}

/**
 * Yields the changes after `from` until `closed` resolves. Throws if GC has removed changes since the token; at least
 * ten minutes are kept. @internal
 */
export async function* streamChanges(options: StreamOptions): AsyncGenerator<Change | TableChange> {
  // Changes with the token's own commit timestamp are read again, and those already delivered are skipped.
  const progress = { deliveredTs: (parseToken(options.from).commitTs - 1n) as Ts, isClosed: false };
  void options.closed.then(() => {
    progress.isClosed = true;
  });
  // The rows of a schema change are read only when the consumer gets there, so GC must wait for it.
  const unpin = options.instance.storage.garbage?.pinMovingTs(() => progress.deliveredTs);
  try {
    yield* followFeed(options, progress);
  } catch (error) {
    // Closing the database fails the reads that are under way.
    if (!progress.isClosed) throw error;
    reportIfBug(error);
  } finally {
    unpin?.();
  }
}

/** Throws unless all changes after `ts` are still stored. */
async function schemaAt(storage: Instance['storage'], ts: Ts): Promise<TrackedSchema> {
  const isKept = ts >= (await readRetention(storage)).floorTs && ts >= ((await storage.garbage?.safePoint()) ?? ts);
  const databases = isKept ? await databasesAt(storage, unfakedTimers, ts) : undefined;
  if (databases === undefined)
    throw new Error('cannot resume from this token: the changes after it are not kept any more');
  return new TrackedSchema(databases.values());
}

async function* followFeed(
  options: StreamOptions,
  progress: { deliveredTs: Ts; readonly isClosed: boolean },
): AsyncGenerator<Change | TableChange> {
  const { storage, feed, statementListeners } = options.instance;
  const from = parseToken(options.from);
  const after = progress.deliveredTs;
  const schema = await keepAlive.during(schemaAt(storage, after));
  const files = new TemporaryFiles(realEnv.disk, {
    directory: uniqueTempDirectory(realEnv.random),
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
  const merge = new TransactionMerge({ files, maxBytes: MAX_BUFFERED_BYTES });
  // If it is resolved while the loop below is busy, the next wait returns immediately.
  let wakeUp = withResolvers();
  let resolvedTs = after;
  let failure: Error | undefined;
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
  const catchUp = feedCatchUp(subscription, storage, () => pause(unfakedTimers, CATCH_UP_INTERVAL_MS));
  statementListeners.add(catchUp);
  void options.closed.then(() => {
    subscription.close();
    wakeUp.resolve();
  });
  try {
    catchUp();
    while (!progress.isClosed) {
      if (failure !== undefined) throw failure;
      const upTo = resolvedTs;
      const transaction = await merge.next(upTo);
      progress.deliveredTs = transaction === undefined ? upTo : ((transaction.commitTs - 1n) as Ts);
      if (transaction === undefined) {
        await wakeUp.promise;
        wakeUp = withResolvers();
      } else yield* changesInTransaction(transaction, schema, from, options);
    }
  } finally {
    statementListeners.delete(catchUp);
    subscription.close();
    await merge.close();
    await files.close();
  }
}

async function* changesInTransaction(
  transaction: CommittedTransaction,
  schema: TrackedSchema,
  from: ChangePosition,
  { instance, zone, ddl }: StreamOptions,
): AsyncGenerator<Change | TableChange> {
  schema.releaseIfHeapIsTight(realEnv.host);
  const { commitTs, startTs } = transaction;
  const isKnown = commitTs === from.commitTs && startTs === from.startTs;
  const isBehind = commitTs === from.commitTs && startTs < from.startTs;
  const definitions: SchemaRecordChange[] = [];
  const id = `${commitTs}-${startTs}`;
  const delivered = isBehind ? Number.POSITIVE_INFINITY : isKnown ? from.count : 0;
  let count = 0;
  for (let items = await transaction.next(); items.length > 0; items = await transaction.next()) {
    for (const item of items) {
      if (item.kind === 'note') continue;
      const definition = parseSchemaRecordChange(item);
      if (definition !== undefined) definitions.push(definition);
      const row = changeOf(item, schema, zone);
      if (row !== undefined && ++count > delivered) yield { ...row, transaction: id, token: `${id}-${count}` };
    }
  }
  if (definitions.length === 0) return;
  // A schema change is finished with the kinds of events that its token has counted.
  const [eventsOf, suffix] = (delivered > count ? from.countsTableEvents : ddl)
    ? [tableEvents, '-ddl']
    : [rowEvents, ''];
  const source = { storage: instance.storage, task: hostApplicationTask, commitTs, zone };
  for (const transition of applyDefinitions(schema, definitions)) {
    for await (const event of eventsOf(transition, source))
      if (++count > delivered) yield { ...event, transaction: id, token: `${id}-${count}${suffix}` };
  }
}

/** Returns undefined if the key is not a table row or its value did not change. */
function changeOf({ key, before, after }: KeyChange, schema: TrackedSchema, zone: TimeZone): RowEvent | undefined {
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

/** Validates the token of the options, or returns one that stands for the present. @internal */
export async function resolveStartToken(
  { storage }: Pick<Instance, 'storage'>,
  { from, ddl }: Partial<TableChangesOptions>,
): Promise<ChangeToken> {
  if (from === undefined) return `${(await storage.currentTs()) + 1n}-0-0`;
  if (parseToken(from).countsTableEvents && ddl !== true)
    throw new TypeError('resuming from this token requires the option ddl: true');
  return from;
}
