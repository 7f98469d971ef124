/**
 * Compiles a value that INSERT or UPDATE assigns to a column: its evaluation, and its conversion to the column's type.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  binaryCollation,
  type ColumnAssigner,
  type ColumnInfo,
  type CompiledExpression,
  castTo,
  columnAssigner,
  compileExpression,
  type Datum,
  Decimal,
  defaultCollation,
  type Expression,
  type FieldType,
  fieldTypes,
  LARGE_JSON_BYTES,
  type TableInfo,
} from '../../../engine/index.ts';
import { isVolatile } from '../../planning/plan/expressions.ts';
import type { RowSubqueryEvaluator } from '../executor/row-subqueries.ts';

export interface AssignedValue {
  /** Undefined for the column's default. The function returns undefined if the field is missing from a loaded file. */
  readonly value: ((...args: Parameters<CompiledExpression['evaluateRow']>) => Datum | undefined) | undefined;
  readonly assign: ColumnAssigner;
  /** The slot of the subquery that must run before the value is evaluated. */
  readonly subquery?: number | undefined;
  /** The value must be evaluated exactly once, so it cannot be predicted. */
  readonly isVolatile?: boolean | undefined;
}

/** A column, with its table name for error messages. */
type AssignedColumn = ColumnInfo & { readonly table: string };

export function assignedColumn(table: TableInfo, offset: number): AssignedColumn {
  const column = table.columns[offset];
  if (column === undefined) throw new Error(`table ${table.name} has no column ${offset}`);
  return { ...column, table: table.name };
}

/**
 * Rows of one INSERT mostly have the same types, so assigners are cached in `assigners`. For `refusesNull`, see
 * `AssignmentOptions`.
 */
export function assignedValue(
  given: Expression | undefined,
  column: AssignedColumn,
  assigners: Map<string, ColumnAssigner>,
  refusesNull: boolean,
): AssignedValue {
  if (given === undefined)
    return { value: undefined, assign: (_context, value) => value, isVolatile: hasExpressionDefault(column) };
  const item = column.type.name === 'year' ? asSourceOfYear(given) : given;
  const isHexLiteral = item.kind === 'constant' && item.isHexLiteral === true;
  const type = (item.kind === 'constant' ? item.meantAs : undefined) ?? item.type;
  const isAnyLiteral = item.kind === 'parameter' && item.isAnyLiteral === true;
  const key = `${column.offset}/${isAnyLiteral ? '' : assignerCacheKey(type, isHexLiteral)}`;
  let assign = assigners.get(key);
  if (assign === undefined) {
    const assignerFor = (from: FieldType): ColumnAssigner =>
      columnAssigner(from, column, { isHexLiteral, refusesNull, notesPackedFloats: true, dropsZerofill: true });
    assign = isAnyLiteral ? literalAssigner(type, assignerFor) : assignerFor(type);
    assigners.set(key, assign);
  }
  const subquery = item.kind === 'parameter' && item.isPerRow === true ? item.index : undefined;
  return { value: compileValue(item), assign, subquery, isVolatile: isVolatile(item) };
}

const CHOOSING_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'ifnull', 'coalesce', 'greatest', 'least']);

/**
 * As in MySQL, a YEAR takes the year only of a temporal literal or function. It reads a temporal column as a number, and
 * a choice between temporal values as a string.
 */
function asSourceOfYear(item: Expression): Expression {
  if (item.type.class !== 'datetime' && item.type.class !== 'time') return item;
  if (item.kind === 'column' && item.isStored === true) return castTo(item, 'int', binaryCollation);
  return item.kind === 'call' && CHOOSING_FUNCTIONS.has(item.name) ? castTo(item, 'text', defaultCollation) : item;
}

/**
 * Like `assignedValue`, for a change of an existing row that has the column at `position` of the input. As in MySQL,
 * `SET c = c` keeps a value that sql_mode refuses, such as a zero date.
 */
export function updatedValue(
  item: Expression | undefined,
  column: AssignedColumn,
  position: number,
  refusesNull: boolean,
): AssignedValue {
  const assigned = assignedValue(item, column, new Map(), refusesNull);
  if (item?.kind !== 'column' || item.index !== position || column.type.class !== 'datetime') return assigned;
  const { assign } = assigned;
  return { ...assigned, assign: (context, value, row) => value ?? assign(context, value, row) };
}

/** Converts each value from the type that it has as a literal. */
function literalAssigner(textType: FieldType, assignerFor: (from: FieldType) => ColumnAssigner): ColumnAssigner {
  let [text, signed, unsigned]: (ColumnAssigner | undefined)[] = [];
  const decimalsByScale: ColumnAssigner[] = [];
  const choose = (value: Datum): ColumnAssigner => {
    if (typeof value === 'string' || value === null) return (text ??= assignerFor(textType));
    if (value instanceof Decimal)
      return (decimalsByScale[value.scale] ??= assignerFor(fieldTypes.decimal(MAX_DECIMAL_DIGITS, value.scale)));
    if (typeof value === 'number' || BigInt.asIntN(64, value as bigint) === value)
      return (signed ??= assignerFor(fieldTypes.bigint()));
    return (unsigned ??= assignerFor(fieldTypes.bigint({ unsigned: true })));
  };
  return (context, value, row) => choose(value)(context, value, row);
}

const MAX_DECIMAL_DIGITS = 65;

/** Calls `assign` for each value in turn, after running the value's subquery, if it has one, on `row`. */
export async function assignInOrder<T extends AssignedValue>(
  values: readonly T[],
  row: readonly Datum[],
  evaluateSubquery: RowSubqueryEvaluator | undefined,
  assign: (value: T, index: number) => ValueOrPromise<void>,
): Promise<void> {
  for (const [index, value] of values.entries()) {
    if (value.subquery !== undefined) await evaluateSubquery?.(value.subquery, row);
    await assign(value, index);
  }
}

/** Returns whether the value is assigned to the column with `assignLargeJson`, which yields. */
export function isLargeJsonText(value: Datum, table: TableInfo, offset: number): value is string {
  return typeof value === 'string' && value.length >= LARGE_JSON_BYTES && table.columns[offset]?.type.class === 'json';
}

/** A default in parentheses may call a volatile function. */
export function hasExpressionDefault(column: ColumnInfo): boolean {
  return column.default.kind === 'expression' && column.default.text.startsWith('(');
}

function assignerCacheKey(type: FieldType, isHex: boolean): string {
  return `${type.name}/${type.vector && (type.vector.format ?? 'vector')}/${type.unsigned}/${type.zerofill}/${type.length}/${type.scale}/${type.collation.name}/${type.collation.root === undefined}/${isHex}`;
}

function compileValue(item: Expression): CompiledExpression['evaluateRow'] {
  if (item.kind !== 'constant') return compileExpression(item).evaluateRow;
  const { value } = item;
  return () => value;
}

/** A compact representation of a constant, because an INSERT may have thousands of them. */
class AssignedConstant implements AssignedValue {
  readonly assign: ColumnAssigner;
  readonly #constant: Datum;

  constructor(constant: Datum, assign: ColumnAssigner) {
    this.#constant = constant;
    this.assign = assign;
  }

  value(): Datum {
    return this.#constant;
  }
}

/** The cache limit. With more distinct types than this, few values share an assigner. */
const MAX_CACHED_TYPES = 1024;

/** Compiles the values that many rows assign to one column. */
export class ColumnAssignerCache {
  readonly #column: AssignedColumn;
  readonly #refusesNull: boolean;
  readonly #assigners = new Map<string, ColumnAssigner>();
  /** Similar literals share one type object, so assigners can be cached by its identity. */
  readonly #assignersByTypeObject = new Map<FieldType, ColumnAssigner>();

  constructor(table: TableInfo, offset: number, refusesNull: boolean) {
    this.#column = assignedColumn(table, offset);
    this.#refusesNull = refusesNull;
  }

  of(item: Expression | undefined): AssignedValue {
    if (item?.kind === 'constant' && item.isHexLiteral !== true && item.meantAs === undefined) {
      const known = this.#assignersByTypeObject.get(item.type);
      if (known !== undefined) return new AssignedConstant(item.value, known);
      const made = assignedValue(item, this.#column, this.#assigners, this.#refusesNull);
      if (this.#assignersByTypeObject.size < MAX_CACHED_TYPES) this.#assignersByTypeObject.set(item.type, made.assign);
      return made;
    }
    return assignedValue(item, this.#column, this.#assigners, this.#refusesNull);
  }
}
