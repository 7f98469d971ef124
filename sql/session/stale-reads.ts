/**
 * Stale reads, with TiDB's syntax: SELECT … AS OF TIMESTAMP, START and SET TRANSACTION READ ONLY AS OF TIMESTAMP,
 * `tidb_snapshot` and `tidb_read_staleness`. Each chooses one timestamp per statement, at which both data and schema
 * are read.
 */

import { composeTs, MAX_TS, type Ts } from '../../base/index.ts';
import { type Datum, sqlErrors } from '../../engine/index.ts';
import type { Expression, Statement } from '../../parser/index.ts';
import type { Session } from './session.ts';

/** Matching the text is cheaper than searching every AST. */
const WORDS = /\bas\s+of\s+timestamp\b/i;
const BOUNDED = /^tidb_bounded_staleness$/i;
const MICROS_PER_MS = 1000;

/** Returns whether the statement has an AS OF TIMESTAMP clause. */
export function namesTime(statement: Statement, source: Buffer): boolean {
  const isQuery = statement.kind === 'query' || statement.kind === 'explain';
  return isQuery && WORDS.test(source.toString('latin1', statement.start, statement.end));
}

/**
 * Returns the timestamp at which the statement reads, or undefined for current data. Throws error 8135 if AS OF is not
 * allowed or has conflicting times, 9006 for a future time, and 1105 for a write while `tidb_snapshot` is set.
 */
export async function pastTimestamp(session: Session, statement: Statement, source: Buffer): Promise<Ts | undefined> {
  const { transaction, state } = session;
  const times = namesTime(statement, source) ? timesIn(statement) : [];
  const isQuery = statement.kind === 'query' || statement.kind === 'explain';
  if (transaction.inTransaction) {
    if (times.length > 0) throw sqlErrors.invalidAsOf("as of timestamp can't be set in transaction.");
    return transaction.asOf;
  }
  if (transaction.asOf !== undefined && isQuery) {
    if (times.length > 0) throw sqlErrors.invalidAsOf("can't use select as of while already set transaction as of");
    return transaction.asOf;
  }
  if (times.length > 0) return await commonTime(session, times, source);
  if (!isQuery) {
    if (state.snapshotTs !== undefined) throw sqlErrors.writeWithSnapshotSet();
    return undefined;
  }
  if (state.snapshotTs !== undefined) return state.snapshotTs;
  if (state.readStalenessSeconds === 0) return undefined;
  const nowMs = session.env.clock.nowMs() + session.server.clockHistory.skew.largeSkewMs;
  return composeTs(nowMs + state.readStalenessSeconds * 1000, 0);
}

async function commonTime(session: Session, times: readonly Expression[], source: Buffer): Promise<Ts> {
  let common: Ts | undefined;
  for (const time of times) {
    const ts = await timestampOf(session, time, source);
    if (common !== undefined && ts !== common) {
      throw sqlErrors.invalidAsOf('can not set different time in the as of');
    }
    common = ts;
  }
  return common ?? MAX_TS;
}

/** The timestamp an expression stands for. Throws 8135 for NULL, 9006 for the future. */
export async function timestampOf(session: Session, time: Expression, source: Buffer): Promise<Ts> {
  if (time.kind === 'call' && BOUNDED.test(time.name)) return await boundedTimestamp(session, time.args, source);
  const ts = await timeOf(session, source.toString('utf8', time.start, time.end));
  if (ts > (await session.server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return ts;
}

/** TIDB_BOUNDED_STALENESS(from, to), which is the latest time in the range that is not in the future. */
async function boundedTimestamp(session: Session, bounds: readonly Expression[], source: Buffer): Promise<Ts> {
  const [from, to] = bounds;
  if (from === undefined || to === undefined || bounds.length !== 2) {
    throw sqlErrors.wrongParamcountToNativeFct('TIDB_BOUNDED_STALENESS');
  }
  const [low, high] = [
    await timeOf(session, source.toString('utf8', from.start, from.end)),
    await timeOf(session, source.toString('utf8', to.start, to.end)),
  ];
  const now = await session.server.storage.currentTs();
  if (low > high || low > now) throw sqlErrors.readTimestampInFuture();
  return high < now ? high : now;
}

/** Parses a value of tidb_snapshot, which is a time or a TSO. */
export async function snapshotTimestamp(session: Session, value: Datum): Promise<Ts | undefined> {
  const text = value === null ? '' : String(value).trim();
  if (text === '') return undefined;
  const isNumber = /^\d{15,20}$/.test(text) && BigInt(text) <= MAX_TS;
  const ts = isNumber ? (BigInt(text) as Ts) : await timeOf(session, `'${text.replaceAll(/['\\]/g, '')}'`);
  if (ts > (await session.server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return ts;
}

/** Evaluates a wall clock time in the session's time zone, and converts it to a timestamp. */
async function timeOf(session: Session, text: string): Promise<Ts> {
  const { value } = await session.statements.evaluate(
    `CAST(UNIX_TIMESTAMP(CAST((${text}) AS DATETIME(6))) * 1000000 AS SIGNED)`,
  );
  if (value === null) throw sqlErrors.invalidAsOf('as of timestamp cannot be NULL');
  return session.server.clockHistory.timestampAt(Math.floor(Number(value) / MICROS_PER_MS));
}

/** The AS OF expressions of all tables, those of subqueries included. */
function timesIn(node: unknown): Expression[] {
  if (Array.isArray(node)) return node.flatMap(timesIn);
  if (node === null || typeof node !== 'object' || node instanceof Uint8Array) return [];
  const own =
    'kind' in node && node.kind === 'table' && 'asOf' in node && node.asOf !== undefined
      ? [node.asOf as Expression]
      : [];
  return [...own, ...Object.values(node).flatMap(timesIn)];
}
