/**
 * Stale reads, with TiDB's syntax: SELECT … AS OF TIMESTAMP, START and SET TRANSACTION READ ONLY AS OF TIMESTAMP,
 * `tidb_snapshot` and `tidb_read_staleness`. Each makes the transaction historical: see `TransactionMode.past`.
 * A write that has AS OF clauses reads only the tables with such a clause at that timestamp.
 */

import { composeTs, MAX_TS, type Ts } from '../../../base/index.ts';
import {
  DateTime,
  type Datum,
  instantOf,
  laterAmbiguousTime,
  sqlErrors,
  type TypedValue,
} from '../../../engine/index.ts';
import { type BaseTable, type Expression, quoteString, type Statement, treeNodes } from '../../../parser/index.ts';
import type { BoundParameter } from '../../protocol/mysql/session-port.ts';
import { oldestRecoverable } from '../../schema/catalog/recycle-bin.ts';
import { qualifiedTable } from '../../schema/privilege/read-tables.ts';
import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { StatementTraits } from '../../statement/traits.ts';
import { placeholdersOf } from './binlog-metadata.ts';
import { readChosenHere } from './past-privileges.ts';
import type { Session, SessionWith } from './session.ts';
import type { HistoricalRead } from './transaction-mode.ts';

const BOUNDED_STALENESS_FUNCTION = /^tidb_bounded_staleness$/i;
const ZONE_OFFSET_PATTERN = /:\d\d(\.\d*)?[+-]\d\d:\d\d/;

/** The text that a statement's spans refer to, and the values of its placeholders. */
interface BoundText {
  readonly source: Buffer;
  readonly parameters: readonly BoundParameter[];
}

/** Returns whether the statement has an AS OF TIMESTAMP or TO TIMESTAMP clause. */
export function hasAsOfClause(statement: Statement): boolean {
  if (statement.kind === 'flashback-to-timestamp') return true;
  return (isQuery(statement) || isInsertOrCreateFromSelect(statement)) && asOfExpressions(statement).length > 0;
}

function isQuery({ kind }: Statement): boolean {
  return kind === 'query' || kind === 'explain';
}

function isInsertOrCreateFromSelect(statement: Statement): boolean {
  if (statement.kind === 'insert') return statement.source.kind === 'query';
  return statement.kind === 'create-table' && statement.as !== undefined;
}

/**
 * Returns the timestamp of the past that a write reads, or undefined if the statement is no write or names none. Throws
 * like `historicalReadOf`.
 */
export async function sourceTimestamp(
  session: SessionWith<'clockHistory'>,
  statement: Statement,
  sql: BoundText,
): Promise<Ts | undefined> {
  if (isQuery(statement) || !hasAsOfClause(statement)) return undefined;
  if (statement.kind !== 'flashback-to-timestamp')
    return await commonAsOfTimestamp(session, asOfExpressions(statement), sql);
  const { time, tables } = statement;
  const ts = typeof time === 'string' ? await parseTso(session, time) : await commonAsOfTimestamp(session, [time], sql);
  if (ts < (await oldestRecoverable(session.server.storage)))
    throw sqlErrors.beyondGcLifeTime(tables.map(({ name }) => name.name).join(', '));
  return ts;
}

/** Returns the privileges of a write that reads some tables at `ts`. Throws 1046. */
export function accessForSource({ access, state }: Session, statement: Statement, ts: Ts): Promise<SessionAccess> {
  const names =
    statement.kind === 'flashback-to-timestamp'
      ? statement.tables
      : tablesWithAsOf(statement).map(({ table }) => table);
  return access.at(ts, { tables: names.map((name) => qualifiedTable(name, state.database)) });
}

async function parseTso({ server }: Session, digits: string): Promise<Ts> {
  if (BigInt(digits) > (await server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return BigInt(digits) as Ts;
}

/** Throws 1105 or 1792 for a statement that a historical transaction cannot run, because it writes. */
export function checkAllowedInStaleRead(
  { state, transaction }: Session,
  statement: Statement,
  traits: StatementTraits,
): void {
  if (statement.kind === 'backup' && state.snapshot !== undefined)
    throw sqlErrors.invalidAsOf('backups and restores cannot run while tidb_snapshot is set');
  const writes = traits.logged === 'rows' || traits.refusedInReadOnlyTransaction || traits.refusedOnReadOnlyServer;
  if (!writes || traits.endsTransaction || isQuery(statement)) return;
  if (state.snapshot !== undefined) throw sqlErrors.writeWithSnapshotSet();
  if (!traits.commitsImplicitly) throw sqlErrors.cantExecuteInReadOnlyTransaction();
  // The implicit commit ends the historical transaction, even one that has not read anything yet.
  transaction.mode.forgetNext();
}

/**
 * Returns the time at which the statement reads, or undefined for current data. Throws error 8135 if AS OF is not
 * allowed or has conflicting times, and 9006 for a future time.
 */
export async function historicalReadOf(
  session: SessionWith<'clockHistory'>,
  statement: Statement,
  sql: BoundText,
): Promise<HistoricalRead | undefined> {
  const { transaction, state, locks } = session;
  const { past } = transaction.mode;
  if (!isQuery(statement)) return past;
  const times = asOfExpressions(statement);
  if (times.length > 0) {
    if (transaction.inTransaction) throw sqlErrors.invalidAsOf("as of timestamp can't be set in transaction.");
    if (past?.origin === 'transaction')
      throw sqlErrors.invalidAsOf("can't use select as of while already set transaction as of");
    return readChosenHere(session, 'clause', await commonAsOfTimestamp(session, times, sql));
  }
  // A query in a trigger or function belongs to the transaction of the statement that invoked it.
  const isOwnTransaction = transaction.isAutocommit && locks.innerDepth === 0;
  if (past !== undefined || state.readStalenessSeconds === 0 || !isOwnTransaction) return past;
  const nowMs = session.env.clock.nowMs() + session.server.clockHistory.skew.largeSkewMs;
  return { origin: 'tidb_read_staleness', ts: composeTs(nowMs + state.readStalenessSeconds * 1000, 0) };
}

async function commonAsOfTimestamp(
  session: SessionWith<'clockHistory'>,
  times: readonly Expression[],
  sql: BoundText,
): Promise<Ts> {
  let common: Ts | undefined;
  const evaluated = new Set<string>();
  for (const time of times) {
    // An expression with NOW() would give a later time if it were evaluated again.
    const text = sql.source.toString('utf8', time.start, time.end);
    if (evaluated.has(text) && placeholdersOf(time).length === 0) continue;
    evaluated.add(text);
    const ts = await timestampOf(session, time, sql);
    if (common !== undefined && ts !== common) {
      throw sqlErrors.invalidAsOf('can not set different time in the as of');
    }
    common = ts;
  }
  return common ?? MAX_TS;
}

/** The timestamp an expression stands for. Throws 8135 for NULL, 9006 for the future. */
export async function timestampOf(session: SessionWith<'clockHistory'>, time: Expression, sql: BoundText): Promise<Ts> {
  const evaluate = (expression: Expression): Promise<Ts> => timeOfExpression(session, expression, sql);
  if (time.kind === 'call' && BOUNDED_STALENESS_FUNCTION.test(time.name))
    return await boundedStalenessTimestamp(session, time.args, evaluate);
  const ts = await evaluate(time);
  if (ts > (await session.server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return ts;
}

/** TIDB_BOUNDED_STALENESS(from, to), which is the latest time in the range that is not in the future. */
async function boundedStalenessTimestamp(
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
export async function snapshotTimestamp(session: SessionWith<'clockHistory'>, value: Datum): Promise<Ts | undefined> {
  const text = value === null ? '' : String(value).trim();
  if (text === '') return undefined;
  const isNumber = /^\d{15,20}$/.test(text) && BigInt(text) <= MAX_TS;
  const ts = isNumber
    ? (BigInt(text) as Ts)
    : await evaluateTimestamp(session, quoteString(text.replaceAll(/['\\]/g, '')));
  if (ts > (await session.server.storage.currentTs())) throw sqlErrors.readTimestampInFuture();
  return ts;
}

/** The placeholders of the expression are `?` or the variables of a stored program. Their values are in `parameters`. */
function timeOfExpression(
  session: SessionWith<'clockHistory'>,
  time: Expression,
  { source, parameters }: BoundText,
): Promise<Ts> {
  const placeholders = parameters.length === 0 ? [] : placeholdersOf(time);
  let [text, copied] = ['', time.start];
  for (const { start, end } of placeholders) {
    text += `${source.toString('utf8', copied, start)}?`;
    copied = end;
  }
  if (placeholders.length > 0)
    session.statements.unbound = placeholders.flatMap(({ index }) => parameters[index] ?? []);
  return evaluateTimestamp(session, text + source.toString('utf8', copied, time.end));
}

/** Evaluates a wall clock time in the session's time zone, and converts it to a timestamp. */
async function evaluateTimestamp(session: SessionWith<'clockHistory'>, text: string): Promise<Ts> {
  const given = await session.statements.evaluate(`(${text})`);
  const local = given.value instanceof DateTime ? given.value : await toDateTime(session, given);
  if (local === null) throw sqlErrors.invalidAsOf('as of timestamp cannot be NULL');
  const isInstant = given.type.name === 'timestamp' || ZONE_OFFSET_PATTERN.test(`${text} ${given.value}`);
  const micros = local.hasZeroPart
    ? 0
    : instantOf(isInstant ? local : resolveAmbiguousLocalTime(session, local), session.state.timeZone);
  return session.server.clockHistory.timestampAt(Math.max(0, micros));
}

async function toDateTime({ statements }: Session, given: TypedValue): Promise<DateTime | null> {
  statements.unbound = [given, ...statements.unbound];
  return (await statements.evaluate('CAST(? AS DATETIME(6))')).value as DateTime | null;
}

/** Chooses the later occurrence of a repeated local time, so that `NOW() - INTERVAL 1 MINUTE` is not an hour too early. */
function resolveAmbiguousLocalTime({ env, state }: Session, local: DateTime): DateTime {
  const second = local.repeatSeconds === 0 ? laterAmbiguousTime(local, state.timeZone) : undefined;
  if (second === undefined || instantOf(second, state.timeZone) > env.clock.nowMicros()) return local;
  const message = `The local time ${local} occurred twice, and the later one is used. Add a UTC offset to choose`;
  state.warn({ level: 'Warning', errno: 1105, message });
  return second;
}

/** Returns false for a column that is compared with a list of literals, which may be very long. */
function mayContainTable(node: object): boolean {
  const expression = node as Expression;
  const isPlain = (item: Expression): boolean =>
    item.kind === 'row' ? item.items.every(isPlain) : item.kind === 'column' || 'slot' in item;
  return expression.kind !== 'in-list' || !isPlain(expression.operand) || !expression.list.every(isPlain);
}

function asOfExpressions(statement: Statement): Expression[] {
  return tablesWithAsOf(statement).flatMap(({ asOf }) => asOf ?? []);
}

/** Returns the tables that have an AS OF clause, including those of subqueries. */
function tablesWithAsOf(statement: Statement): BaseTable[] {
  const tables: BaseTable[] = [];
  for (const node of treeNodes(statement, mayContainTable)) {
    if ('asOf' in node && node.asOf !== undefined) tables.push(node as BaseTable);
  }
  return tables;
}
