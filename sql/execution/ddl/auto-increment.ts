/** AUTO_INCREMENT handling in ALTER TABLE: numbering existing rows, and resetting the counter. */

import type { ColumnInfo, Datum, TableInfo } from '../../../engine/index.ts';
import { idAsBigInt, largerId } from '../../coordination/ids/id-series.ts';
import { changeSchema, type DdlContext } from './ddl-context.ts';
import { scanRows } from './scan-rows.ts';

/** Numbers the rows of a column that becomes AUTO_INCREMENT, as inserting them one after the other would. */
export class AutoIncrementAssigner {
  /** Undefined if the table has no new AUTO_INCREMENT column. */
  readonly column: ColumnInfo | undefined;
  readonly #noAutoValueOnZero: boolean;
  /** Whether any row has got a new number. */
  hasGenerated = false;
  readonly #increment: bigint;
  readonly #offset: bigint;
  #lastValue: bigint;

  constructor({ statement }: DdlContext, before: TableInfo, after: TableInfo) {
    const column = after.columns.find(({ autoIncrement }) => autoIncrement);
    const isOld = before.columns.some(({ id, autoIncrement }) => autoIncrement && id === column?.id);
    this.column = isOld ? undefined : column;
    this.#noAutoValueOnZero = statement.evaluation.sqlMode.noAutoValueOnZero;
    this.#increment = idAsBigInt(statement.variable('auto_increment_increment').value);
    const offset = idAsBigInt(statement.variable('auto_increment_offset').value);
    this.#offset = offset > this.#increment ? 1n : offset;
    const isStartGiven = this.column !== undefined && after.autoIncrementStart !== before.autoIncrementStart;
    this.#lastValue = isStartGiven ? BigInt(after.autoIncrementStart - 1) : 0n;
  }

  /** The largest number in use so far. */
  get last(): bigint {
    return this.#lastValue;
  }

  /** Returns the row's number, given its current `value` in the column. */
  valueOf(value: Datum | undefined): Datum {
    const isMissing = value === null || value === undefined || (Number(value) === 0 && !this.#noAutoValueOnZero);
    const number = isMissing ? this.#nextValue() : idAsBigInt(value);
    if (number > this.#lastValue) this.#lastValue = number;
    if (!isMissing) return value;
    this.hasGenerated = true;
    return number <= Number.MAX_SAFE_INTEGER ? Number(number) : number;
  }

  #nextValue(): bigint {
    if (this.#lastValue < this.#offset) return this.#offset;
    return this.#lastValue + this.#increment - ((this.#lastValue - this.#offset) % this.#increment);
  }
}

/** Applies AUTO_INCREMENT = n. The next value is n, or one more than the table's largest value if that is greater. */
export async function resetAutoIncrement(context: DdlContext, table: TableInfo): Promise<void> {
  const column = table.columns.find(({ autoIncrement }) => autoIncrement);
  if (column === undefined) return;
  const asked = BigInt(Math.max(table.autoIncrementStart, 1)) - 1n;
  const { ids } = context.catalog;
  const isLower = asked < (await ids.finalValues(table)).autoIncrement;
  const largest = isLower ? await maxColumnValue(context, table, column) : 0n;
  await changeSchema(context, (schema) => ids.set(schema, table, { autoIncrement: largerId(largest, asked) }));
}

async function maxColumnValue(context: DdlContext, table: TableInfo, column: ColumnInfo): Promise<bigint> {
  let largest = 0n;
  await scanRows(context, table, [column], (rows) => {
    for (const [number = null] of rows)
      if (number !== null && idAsBigInt(number) > largest) largest = idAsBigInt(number);
  });
  return largest;
}
