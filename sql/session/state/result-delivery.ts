/**
 * Drives an operator and delivers its rows: it opens, drains and closes it. The loop stays synchronous until the
 * operator waits, the client applies backpressure or the statement must yield, and then continues asynchronously.
 */

import {
  chain,
  isPromise,
  reportIfBug,
  runInSlices,
  type ValueOrPromise,
  type YieldPoint,
} from '../../../base/index.ts';
import { type Batch, batchBytes, LargeJson, type Operator, StoredBatch } from '../../../engine/index.ts';
import type { EncodedRows } from '../../protocol/mysql/session-port.ts';

export type BatchSink = (batch: Batch) => ValueOrPromise<void>;

/** Returns a promise if the statement should yield. See `EvaluationContext.yieldIfDue`. */
export type Pause = () => Promise<void> | undefined;

/** A smaller first batch skips the check for yielding, which reads the clock. Most statements return only one such batch. */
const MIN_ROWS_BEFORE_YIELD = 64;

/** Returns the number of rows. The operator is always closed. */
export function drain(source: Operator, sink: BatchSink, pause: Pause): ValueOrPromise<number> {
  let rows = 0;
  let waiting: Promise<unknown> | undefined;
  let pending: ValueOrPromise<Batch | null> | undefined;
  try {
    const opened = source.open();
    if (isPromise(opened)) return drainAsync(source, sink, pause, opened, 0, undefined);
    for (;;) {
      const next = source.next();
      if (isPromise(next)) {
        pending = next;
        break;
      }
      if (next === null) break;
      const isSmall = rows === 0 && next.length < MIN_ROWS_BEFORE_YIELD;
      rows += next.length;
      const sent = sink(next);
      waiting = isPromise(sent) ? sent : isSmall ? undefined : pause();
      if (waiting !== undefined) break;
    }
  } catch (error) {
    return closeAndThrow(source, error);
  }
  if (waiting !== undefined || pending !== undefined) return drainAsync(source, sink, pause, waiting, rows, pending);
  const closed = source.close();
  return isPromise(closed) ? closed.then(() => rows) : rows;
}

async function drainAsync(
  source: Operator,
  sink: BatchSink,
  pause: Pause,
  waiting: Promise<unknown> | undefined,
  rowsBefore: number,
  pending: ValueOrPromise<Batch | null> | undefined,
): Promise<number> {
  let rows = rowsBefore;
  try {
    await waiting;
    let batch = pending === undefined ? await source.next() : await pending;
    while (batch !== null) {
      rows += batch.length;
      const sent = sink(batch);
      const waits = isPromise(sent) ? sent : pause();
      if (waits !== undefined) await waits;
      const next = source.next();
      batch = isPromise(next) ? await next : next;
    }
  } catch (error) {
    await closeQuietly(source);
    throw error;
  }
  await source.close();
  return rows;
}

function closeAndThrow(source: Operator, error: unknown): ValueOrPromise<number> {
  return chain(closeQuietly(source), () => {
    throw error;
  });
}

/** Ignores errors from closing, so that the original error is reported. */
function closeQuietly(source: Operator): ValueOrPromise<void> {
  try {
    const closed = source.close();
    return isPromise(closed) ? closed.catch(reportIfBug) : undefined;
  } catch (error) {
    reportIfBug(error);
    return undefined;
  }
}

/** Returns about the size of the rows, without decoding them. */
export function resultBytes(batch: Batch): number {
  if (batch instanceof StoredBatch) return batch.sizeBytes;
  return (batch as Partial<EncodedRows>).packets?.length ?? batchBytes(batch);
}

/** Calls `sink`, after formatting the batch's large JSON documents in time slices. */
export function withJsonFormatted(batch: Batch, sink: BatchSink, yieldPoint: YieldPoint): ValueOrPromise<void> {
  // A scan decodes large rows itself, so these have no large documents.
  if (batch instanceof StoredBatch) return sink(batch);
  let documents: LargeJson[] | undefined;
  for (const column of batch.columns) {
    if (column.type.class !== 'json' || column.kind !== 'plain') continue;
    for (const value of column.values) if (value instanceof LargeJson) (documents ??= []).push(value);
  }
  return documents === undefined ? sink(batch) : formatAndSend(documents, () => sink(batch), yieldPoint);
}

async function formatAndSend(
  documents: readonly LargeJson[],
  send: () => ValueOrPromise<void>,
  yieldPoint: YieldPoint,
): Promise<void> {
  try {
    for (const document of documents) document.text ??= await runInSlices(document.formatInSteps(), yieldPoint);
    await send();
  } finally {
    for (const document of documents) document.text = undefined;
  }
}
