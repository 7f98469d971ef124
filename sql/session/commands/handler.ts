/**
 * HANDLER … OPEN, READ and CLOSE, which read a table row by row in index order. Each READ is a separate query that
 * continues after the last row of the previous one.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import { type Batch, type Datum, type IndexInfo, SqlError, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { type HandlerRead, type HandlerStatement, quoteIdentifier, quoteQualified } from '../../../parser/index.ts';
import type { BoundParameter, ResultWriter } from '../../protocol/mysql/session-port.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { ResultColumn } from '../../statement/result.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { HandlerPosition, OpenTable, OrderColumn } from '../state/open-handlers.ts';
import type { ResultDestination, Session } from '../state/session.ts';

const ROW_ID = '_tidb_rowid';
const UNKNOWN_COLUMN = 1054;

export function runHandler(
  session: Session,
  statement: HandlerStatement,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const { action, alias, read, table } = statement;
  const name = (alias ?? table.name).name;
  if (read !== undefined) return readRows(session, session.handlers.get(name, session.planner), { name, read }, answer);
  if (action === 'close') session.handlers.close(name, session.planner);
  else {
    const database = givenOrCurrentDatabase(table.schema, session.state.database);
    session.handlers.open(name, database, session.planner.storedTable(database, table.name.name));
  }
  return session.ok(answer);
}

async function readRows(
  session: Session,
  open: OpenTable,
  { name, read }: { readonly name: string; readonly read: HandlerRead },
  answer: ResultDestination,
): Promise<void> {
  const index = indexOf(open.table, name, read);
  if (open.order === undefined || open.indexId !== index?.id) {
    open.order = sortColumnsOf(open.table, index);
    open.indexId = index?.id;
    open.position = 'start';
    // After switching to another index, NEXT starts at the beginning and PREV at the end.
    if (read.to === 'prev') open.position = 'end';
  }
  const { order } = open;
  const { isBackward, condition } = await seekConditionOf(session, open.position, order, index, read);
  const alias = quoteIdentifier(name);
  const keys = order.map((column) => `${alias}.${quoteIdentifier(column.name)}`);
  const conditions = [condition.text, ...(read.where === undefined ? [] : [`(${read.where})`])];
  const sorted = order.map(({ descending }, i) => `${keys[i]}${descending === isBackward ? '' : ' DESC'}`);
  const text = `SELECT ${alias}.*, ${keys.join(', ')} FROM ${quoteQualified(open.database, open.table.name)} AS ${alias}
    WHERE ${conditions.join(' AND ')} ORDER BY ${sorted.join(', ')} LIMIT ${read.limit ?? 1}`;
  session.statements.unbound = [...condition.parameters, ...session.statements.unbound];
  const writer = new HandlerWriter(answer.writer, order.length);
  await session.statements.runText(text, { writer, more: answer.more });
  open.position = writer.last ?? (isBackward ? 'start' : 'end');
}

/** Throws 1176. */
function indexOf(table: TableInfo, alias: string, { index }: HandlerRead): IndexInfo | undefined {
  if (index === undefined) return undefined;
  const wanted = index.name.toLowerCase();
  const found = table.indexes.find(
    ({ name, state, kind }) =>
      state === 'public' && kind !== 'array' && kind !== 'vector' && name.toLowerCase() === wanted,
  );
  if (found === undefined) throw sqlErrors.keyDoesNotExist(index.name, alias);
  return found;
}

/** Returns the sort order: the index columns, followed by the primary key or row id to break ties. */
function sortColumnsOf(table: TableInfo, index: IndexInfo | undefined): readonly OrderColumn[] {
  const primary = table.indexes.find((candidate) => candidate.primary);
  const parts = [...(index?.columns ?? []), ...(primary?.columns ?? [])];
  const order = new Map<number, OrderColumn>();
  for (const { columnOffset, descending } of parts) {
    const name = table.columns[columnOffset]?.name;
    if (name !== undefined && !order.has(columnOffset)) order.set(columnOffset, { name, descending });
  }
  return primary === undefined ? [...order.values(), { name: ROW_ID, descending: false }] : [...order.values()];
}

/* ------------------------------------------------------------------ read position */

interface Condition {
  readonly text: string;
  readonly parameters: readonly BoundParameter[];
}

const TRUE_CONDITION: Condition = { text: 'TRUE', parameters: [] };
const FALSE_CONDITION: Condition = { text: 'FALSE', parameters: [] };

async function seekConditionOf(
  session: Session,
  position: HandlerPosition,
  order: readonly OrderColumn[],
  index: IndexInfo | undefined,
  { to }: HandlerRead,
): Promise<{ readonly isBackward: boolean; readonly condition: Condition }> {
  if (typeof to === 'string') {
    const isBackward = to === 'prev' || to === 'last';
    if (to === 'first' || to === 'last') return { isBackward, condition: TRUE_CONDITION };
    if (typeof position !== 'string') return { isBackward, condition: afterKey(order, position, isBackward) };
    return { isBackward, condition: position === (isBackward ? 'end' : 'start') ? TRUE_CONDITION : FALSE_CONDITION };
  }
  const count = index?.columns.length ?? 0;
  if (to.values.length > count) throw sqlErrors.tooManyKeyParts(count);
  const values = await evaluateKeyValues(session, to.values);
  const isBackward = to.operator.startsWith('<');
  const same = keyEqualsCondition(order, values);
  if (to.operator === '=') return { isBackward, condition: same };
  const others = afterKey(order, values, isBackward);
  return { isBackward, condition: to.operator.endsWith('=') ? orConditions([same, others]) : others };
}

async function evaluateKeyValues(session: Session, texts: readonly string[]): Promise<readonly BoundParameter[]> {
  const writer = new CapturingWriter();
  try {
    await session.statements.runText(`SELECT ${texts.join(', ')}`, { writer, more: false });
  } catch (error) {
    // Key values must not refer to columns.
    if (error instanceof SqlError && error.errno === UNKNOWN_COLUMN) throw sqlErrors.wrongArguments('HANDLER ... READ');
    throw error;
  }
  return boundValues(writer.resultColumns, writer.resultRows[0] ?? []);
}

function boundValues(columns: readonly ResultColumn[], row: readonly Datum[]): readonly BoundParameter[] {
  return columns.map(({ type }, i) => ({ type, value: row[i] ?? null }));
}

function keyEqualsCondition(order: readonly OrderColumn[], values: readonly BoundParameter[]): Condition {
  const texts = values.map((_, i) => `${quoteIdentifier((order[i] as OrderColumn).name)} <=> ?`);
  return { text: texts.length === 0 ? 'TRUE' : `(${texts.join(' AND ')})`, parameters: values };
}

function orConditions(conditions: readonly Condition[]): Condition {
  return {
    text: `(${conditions.map(({ text }) => text).join(' OR ')})`,
    parameters: conditions.flatMap(({ parameters }) => parameters),
  };
}

/** Returns the condition for rows after `values`, in forward or backward order. NULL sorts before all other values. */
function afterKey(order: readonly OrderColumn[], values: readonly BoundParameter[], isBackward: boolean): Condition {
  const conditions = values.map((bound, i): Condition => {
    const { name, descending } = order[i] as OrderColumn;
    const before = keyEqualsCondition(order, values.slice(0, i));
    const column = quoteIdentifier(name);
    if (bound.value === null) {
      const text = descending === isBackward ? `${column} IS NOT NULL` : 'FALSE';
      return { text: `(${before.text} AND ${text})`, parameters: before.parameters };
    }
    const text = descending === isBackward ? `${column} > ?` : `(${column} < ? OR ${column} IS NULL)`;
    return { text: `(${before.text} AND ${text})`, parameters: [...before.parameters, bound] };
  });
  return orConditions(conditions);
}

/* ------------------------------------------------------------------ result */

/** Forwards rows without the extra key columns at their end, and remembers the last row's key as the read position. */
class HandlerWriter implements ResultWriter {
  last: readonly BoundParameter[] | undefined;
  readonly #target: ResultWriter;
  readonly #extraColumns: number;
  #keys: readonly ResultColumn[] = [];

  constructor(to: ResultWriter, extra: number) {
    this.#target = to;
    this.#extraColumns = extra;
  }

  ok(...result: Parameters<ResultWriter['ok']>): void {
    this.#target.ok(...result);
  }

  columns(columns: readonly ResultColumn[], moreResults: boolean): void {
    this.#keys = columns.slice(-this.#extraColumns);
    this.#target.columns(columns.slice(0, -this.#extraColumns), moreResults);
  }

  rows({ length, columns }: Batch): ValueOrPromise<void> {
    const keys = columns.slice(-this.#extraColumns).map(({ values }) => values[length - 1] ?? null);
    if (length > 0) this.last = boundValues(this.#keys, keys);
    return this.#target.rows({ length, columns: columns.slice(0, -this.#extraColumns) });
  }

  end(warnings: number, moreResults: boolean): void {
    this.#target.end(warnings, moreResults);
  }
}
