/**
 * A table's rules for row values: defaults, generated columns and CHECK constraints. They are compiled once per schema
 * version.
 */

import { SoftMap } from '../../../base/index.ts';
import {
  asTruthValue,
  type ColumnInfo,
  columnAssigner,
  compileExpression,
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  type Expression,
  generatesIds,
  implicitDefault,
  isJsonObject,
  type Json,
  jsonType,
  SqlError,
  sqlErrors,
  type TableInfo,
  timestampFromUtc,
  truthOf,
  zeroValue,
} from '../../../engine/index.ts';
import { arrayExpressionText, arrayValue } from './array-index.ts';
import { indexExpression } from './index-expression.ts';
import { dependsOnTimeZone } from './zone-dependence.ts';
import { hasZonedDefault } from './zoned-default.ts';

/** Binds an expression's stored text over one row of a table. The binder, in a higher layer, supplies this function. */
export type RowBinder = (table: TableInfo, text: string) => Expression;

/** `row[i]` is the value of table column i so far. */
export type RowValue = (row: readonly Datum[], context: EvaluationContext, rowNumber: number) => Datum;

export interface GeneratedColumn {
  readonly offset: number;
  readonly value: RowValue;
}

export interface RowCheck {
  readonly name: string;
  /** False only when the check is false; NULL passes. */
  readonly holds: (row: readonly Datum[], context: EvaluationContext) => boolean;
  readonly dependsOnZone?: boolean;
  /** The error to throw. The default is 3819. */
  readonly violation?: SqlError | undefined;
}

export interface TableRules {
  /**
   * Computes the value of an omitted column, by column offset. Throws error 1364 in strict mode if there is no default.
   */
  readonly defaults: readonly RowValue[];
  /** A row of the constant defaults, with zeros and empty strings for NOT NULL columns without one. */
  readonly initial: readonly Datum[];
  /** Columns whose defaults are expressions, or depend on the time zone. */
  readonly computedDefaults: readonly number[];
  /** The columns without a default. Omitting one is an error in strict mode, and a warning otherwise. */
  readonly required: readonly number[];
  /**
   * Computes the value of a column whose field is missing from a file, by column offset. It is zero, '' or the current
   * time, not the default.
   */
  readonly missing: readonly RowValue[];
  readonly generated: readonly GeneratedColumn[];
  readonly checks: readonly RowCheck[];
  /** The AUTO_INCREMENT or AUTO_RANDOM column. */
  readonly autoIncrement: ColumnInfo | undefined;
  /** Columns that every UPDATE sets to the current time. */
  readonly onUpdateNow: readonly GeneratedColumn[];
}

const rulesByTable = new SoftMap<TableInfo, TableRules>();

export function tableRules(table: TableInfo, bind: RowBinder): TableRules {
  let rules = rulesByTable.get(table);
  if (rules === undefined) {
    rules = compileRules(table, bind);
    rulesByTable.set(table, rules);
  }
  return rules;
}

function compileRules(table: TableInfo, bind: RowBinder): TableRules {
  const fromText = (text: string, column: ColumnInfo): RowValue => {
    const bound = bind(table, text);
    const { evaluateRow } = compileExpression(bound);
    const assign = columnAssigner(bound.type, column);
    const value: RowValue = (row, context, rowNumber) => assign(context, evaluateRow(row, context), rowNumber);
    return column.type.name === 'timestamp' && /^current_timestamp\b/i.test(text)
      ? withoutTimeZoneTracking(value)
      : value;
  };
  const defaults = table.columns.map((column) => defaultOf(column, fromText));
  const initial = table.columns.map(initialValue);
  return {
    defaults,
    initial,
    computedDefaults: offsetsOf(table, (column) => column.default.kind === 'expression' || hasZonedDefault(column)),
    required: offsetsOf(table, isRequired),
    missing: table.columns.map((column) => {
      if (column.type.name === 'timestamp' && !column.type.nullable)
        return fromText(currentTimestampText(column), column);
      const value = initial[column.offset] === null ? null : zeroValue(column.type);
      return () => value;
    }),
    generated: table.columns.flatMap((column) => {
      if (column.generated === undefined) return [];
      const { offset, elementType } = column;
      if (elementType !== undefined) {
        const document = fromText(`cast(${arrayExpressionText(column)} as json)`, column);
        return [{ offset, value: arrayValue(table, column, elementType, document) }];
      }
      const value = fromText(column.generated.text, column);
      return [{ offset, value: column.isIndexExpression === true ? indexExpression(table, column, value) : value }];
    }),
    checks: table.checks
      .filter((check) => check.enforced)
      .map((check) => {
        const condition = asTruthValue(bind(table, check.text));
        const truth = truthOf(condition.type);
        const { evaluateRow } = compileExpression(condition);
        const explain = jsonSchemaViolationReporter(condition);
        return {
          name: check.name,
          dependsOnZone: dependsOnTimeZone(table, check.text),
          holds: (row, context) => {
            if (truth(evaluateRow(row, context)) !== 0) return true;
            explain?.(row, context);
            return false;
          },
        };
      }),
    autoIncrement: table.columns.find(generatesIds),
    onUpdateNow: table.columns
      .filter((column) => column.onUpdateNow)
      .map((column) => ({ offset: column.offset, value: fromText(currentTimestampText(column), column) })),
  };
}

/**
 * For a check that consists only of JSON_SCHEMA_VALID, returns a function that adds a warning explaining the violation.
 */
function jsonSchemaViolationReporter(
  condition: Expression,
): ((row: readonly Datum[], context: EvaluationContext) => void) | undefined {
  if (condition.kind !== 'call' || condition.name !== 'json_schema_valid') return undefined;
  const { evaluateRow } = compileExpression({ ...condition, name: 'json_schema_validation_report', type: jsonType() });
  return (row, context) => {
    const { root } = evaluateRow(row, context) as Json;
    const reason = isJsonObject(root) ? root.get('reason') : undefined;
    context.warn({ level: 'Error', errno: 3934, message: `${reason}.` });
  };
}

/** The current time as a TIMESTAMP is the same in all zones, so it does not count as using the time zone. */
function withoutTimeZoneTracking(value: RowValue): RowValue {
  return (row, context, rowNumber) => {
    const { usesTimeZone = false } = context;
    const now = value(row, context, rowNumber);
    context.usesTimeZone = usesTimeZone;
    return now;
  };
}

function currentTimestampText(column: ColumnInfo): string {
  return `CURRENT_TIMESTAMP(${column.type.scale})`;
}

function defaultOf(column: ColumnInfo, fromText: (text: string, column: ColumnInfo) => RowValue): RowValue {
  const given = column.default;
  if (given.kind === 'value') {
    const { value, utc } = given;
    return utc === undefined ? () => value : (_row, context) => timestampFromUtc(utc, context.timeZone);
  }
  if (given.kind === 'expression') return fromText(given.text, column);
  if (column.type.nullable && given.dropped !== true) return () => null;
  const implicit = column.type.nullable ? null : implicitDefault(column.type);
  if (hasImplicitDefault(column)) return () => implicit;
  return (_row, context) => {
    const error = sqlErrors.noDefaultForField(column.name);
    // The implicit default of a spatial column would not be a geometry.
    if ((context.sqlMode.strict && !context.ignoreErrors) || (column.type.geometry !== undefined && implicit !== null))
      throw error;
    context.warn({ level: 'Warning', errno: error.errno, message: error.message });
    return implicit;
  };
}

function initialValue({ type, default: given }: ColumnInfo): Datum {
  if (given.kind === 'value') return given.value;
  return type.nullable ? null : implicitDefault(type);
}

function offsetsOf(table: TableInfo, isWanted: (column: ColumnInfo) => boolean): number[] {
  return table.columns.filter(isWanted).map((column) => column.offset);
}

function isRequired(column: ColumnInfo): boolean {
  const { default: given, type } = column;
  return given.kind === 'none' && (!type.nullable || given.dropped === true) && !hasImplicitDefault(column);
}

/** Returns whether the column can be omitted without an error or warning. */
function hasImplicitDefault(column: ColumnInfo): boolean {
  return generatesIds(column) || column.type.class === 'enum' || column.generated !== undefined;
}

const BAD_NULL_ERRNO = 1048;

/**
 * Computes the generated columns of a row that triggers may still change. It raises no warnings, and allows NULL in a
 * NOT NULL column.
 */
export function previewGeneratedColumns(
  table: TableInfo,
  rules: TableRules,
  values: Datum[],
  context: EvaluationContext,
  rowNumber: number,
): void {
  if (rules.generated.length === 0) return;
  const quiet = deriveEvaluation(context, { hear: () => undefined });
  for (const { offset, value } of rules.generated) {
    if (table.columns[offset]?.isIndexExpression === true) continue;
    try {
      values[offset] = value(values, quiet, rowNumber);
    } catch (error) {
      if (!(error instanceof SqlError) || error.errno !== BAD_NULL_ERRNO) throw error;
      values[offset] = null;
    }
  }
}

/** Computes generated columns and tests checks. `values` is complete otherwise. */
export function finishRow(rules: TableRules, values: Datum[], context: EvaluationContext, rowNumber: number): void {
  for (const { offset, value } of rules.generated) values[offset] = value(values, context, rowNumber);
  for (const check of rules.checks) {
    if (check.holds(values, context)) continue;
    const error = check.violation ?? sqlErrors.checkConstraintViolated(check.name);
    if (!context.ignoreErrors) throw error;
    context.warnError(error);
    throw new RowSkipped();
  }
}

/**
 * Like `finishRow`, for a row that another server has stored. The generated values that it supplies are kept. Checks that
 * depend on the time zone are not repeated, because the zone in which they held is not always known.
 */
export function computeAndCheckCopiedRow(
  rules: TableRules,
  values: Datum[],
  isSupplied: (offset: number) => boolean,
  context: EvaluationContext,
  rowNumber: number,
): void {
  for (const { offset, value } of rules.generated)
    if (!isSupplied(offset)) values[offset] = value(values, context, rowNumber);
  for (const check of rules.checks)
    if (check.dependsOnZone !== true && !check.holds(values, context))
      throw sqlErrors.checkConstraintViolated(check.name);
}

/** Thrown under IGNORE to skip the current row. The statement continues. */
export class RowSkipped extends Error {
  override readonly name = 'RowSkipped';
}
