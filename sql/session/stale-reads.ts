/**
 * Stale reads, with TiDB's syntax: SELECT … AS OF TIMESTAMP, START and SET TRANSACTION READ ONLY AS OF TIMESTAMP,
 * `tidb_snapshot` and `tidb_read_staleness`. Each chooses one timestamp per statement, at which both data and schema
 * are read. A write that has AS OF clauses reads only the tables with such a clause at that timestamp.
 */

import { composeTs, MAX_TS, type Ts } from '../../base/index.ts';
import { type Datum, sqlErrors } from '../../engine/index.ts';
import type { Expression, Statement } from '../../parser/index.ts';
import { oldestRecoverable } from '../catalog/recycle-bin.ts';
import type { BoundParameter } from '../server/session-port.ts';
import { placeholdersOf } from './binlog-metadata.ts';
import type { Session } from './session.ts';

/** Matching the text is cheaper than searching every AST. */
const WORDS = /\bas\s+of\s+timestamp\b/i;
const BOUNDED = /^tidb_bounded_staleness$/i;
const MICROS_PER_MS = 1000;

/** Returns whether the statement has an AS OF TIMESTAMP or TO TIMESTAMP clause. */
export function namesTime(statement: Statement, source: Buffer): boolean {
  if (statement.kind === 'flashback-to-timestamp') return true;
  const mayHaveClause = isQuery(statement) || copiesRows(statement);
  if (!mayHaveClause || !WORDS.test(source.toString('latin1', statement.start, statement.end))) return false;
  return isQuery(statement) || timesIn(statement).length > 0;
}

function isQuery({ kind }: Statement): boolean {
  return kind === 'query' || kind === 'explain';
}

function copiesRows(statement: Statement): boolean {
  if (statement.kind === 'insert') return statement.source.kind === 'query';
  return statement.kind === 'create-table' && statement.as !== undefined;
}

/**
 * Returns the timestamp of the past that a write reads, or undefined if the statement is no write or names none. Throws
 * like `pastTimestamp`.
 */
export async function sourceTimestamp(
  session: Session,
  statement: Statement,
  source: Buffer,
  parameters: readonly BoundParameter[],
): Promise<Ts | undefined> {
  if (isQuery(statement) || !namesTime(statement, source)) return undefined;
  if (session.state.snapshotTs !== undefined) throw sqlErrors.writeWithSnapshotSet();
  if (statement.kind !== 'flashback-to-timestamp')
    return await commonTime(session, timesIn(statement), source, parameters);
  const { time, tables } = statement;
  const ts =
    typeof time === 'string' ? await tsoOf(session, time) : await commonTime(session, [time], source, parameters);
  if (ts < (await oldestRecoverable(session.server.storage)))
    throw sqlErrors.beyondGcLifeTime(tables.map(({ name }) => name.name).join(', '));
  return ts;
}

async function tsoOf({ server }: Session, digits: string): Promise<Ts> {
  if (BigInt(digits) > (await server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return BigInt(digits) as Ts;
}

/** Returns the timestamp at which SHOW describes the schema, or undefined for the present. */
export function shownTimestamp({ state, transaction }: Session): Ts | undefined {
  return transaction.inTransaction ? transaction.asOf : state.snapshotTs;
}

/**
 * Returns the timestamp at which the statement reads, or undefined for current data. Throws error 8135 if AS OF is not
 * allowed or has conflicting times, 9006 for a future time, and 1105 for a write while `tidb_snapshot` is set.
 */
export async function pastTimestamp(
  session: Session,
  statement: Statement,
  source: Buffer,
  parameters: readonly BoundParameter[],
): Promise<Ts | undefined> {
  const { transaction, state } = session;
  const times = namesTime(statement, source) ? timesIn(statement) : [];
  if (transaction.inTransaction) {
    if (times.length > 0) throw sqlErrors.invalidAsOf("as of timestamp can't be set in transaction.");
    return transaction.asOf;
  }
  if (transaction.asOf !== undefined && isQuery(statement)) {
    if (times.length > 0) throw sqlErrors.invalidAsOf("can't use select as of while already set transaction as of");
    return transaction.asOf;
  }
  if (times.length > 0) return await commonTime(session, times, source, parameters);
  if (!isQuery(statement)) {
    if (state.snapshotTs !== undefined) throw sqlErrors.writeWithSnapshotSet();
    return undefined;
  }
  if (state.snapshotTs !== undefined) return state.snapshotTs;
  if (state.readStalenessSeconds === 0) return undefined;
  const nowMs = session.env.clock.nowMs() + session.server.clockHistory.skew.largeSkewMs;
  return composeTs(nowMs + state.readStalenessSeconds * 1000, 0);
}

async function commonTime(
  session: Session,
  times: readonly Expression[],
  source: Buffer,
  parameters: readonly BoundParameter[],
): Promise<Ts> {
  let common: Ts | undefined;
  const evaluated = new Set<string>();
  for (const time of times) {
    // An expression with NOW() would give a later time if it were evaluated again.
    const text = source.toString('utf8', time.start, time.end);
    if (evaluated.has(text) && placeholdersOf(time).length === 0) continue;
    evaluated.add(text);
    const ts = await timestampOf(session, time, source, parameters);
    if (common !== undefined && ts !== common) {
      throw sqlErrors.invalidAsOf('can not set different time in the as of');
    }
    common = ts;
  }
  return common ?? MAX_TS;
}

/** The timestamp an expression stands for. Throws 8135 for NULL, 9006 for the future. */
export async function timestampOf(
  session: Session,
  time: Expression,
  source: Buffer,
  parameters: readonly BoundParameter[] = [],
): Promise<Ts> {
  const evaluate = (expression: Expression): Promise<Ts> => timeOfExpression(session, expression, source, parameters);
  if (time.kind === 'call' && BOUNDED.test(time.name)) return await boundedTimestamp(session, time.args, evaluate);
  const ts = await evaluate(time);
  if (ts > (await session.server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return ts;
}

/** TIDB_BOUNDED_STALENESS(from, to), which is the latest time in the range that is not in the future. */
async function boundedTimestamp(
  session: Session,
  bounds: readonly Expression[],
  evaluate: (bound: Expression) => Promise<Ts>,
): Promise<Ts> {
  const [from, to] = bounds;
  if (from === undefined || to === undefined || bounds.length !== 2) {
    throw sqlErrors.wrongParamcountToNativeFct('TIDB_BOUNDED_STALENESS');
  }
  const [low, high] = [await evaluate(from), await evaluate(to)];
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

/** The placeholders of the expression are `?` or the variables of a stored program. Their values are in `parameters`. */
function timeOfExpression(
  session: Session,
  time: Expression,
  source: Buffer,
  parameters: readonly BoundParameter[],
): Promise<Ts> {
  const placeholders = parameters.length === 0 ? [] : placeholdersOf(time);
  let [text, copied] = ['', time.start];
  for (const { start, end } of placeholders) {
    text += `${source.toString('utf8', copied, start)}?`;
    copied = end;
  }
  if (placeholders.length > 0)
    session.statements.unbound = placeholders.flatMap(({ index }) => parameters[index] ?? []);
  return timeOf(session, text + source.toString('utf8', copied, time.end));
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
