/** Converts rows from a table's old definition to its new one during ALTER TABLE. */

import {
  type ColumnAssigner,
  type ColumnInfo,
  columnAssigner,
  converter,
  DateTime,
  type Datum,
  Decimal,
  defaultCollation,
  deriveEvaluation,
  type EvaluationContext,
  type FieldType,
  fieldTypes,
  implicitDefault,
  type Json,
  SqlError,
  sqlErrors,
  type TableInfo,
  temporalOf,
  valueFormatterOf,
} from '../../../engine/index.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import { findById } from '../../schema/find-named.ts';
import { sameStoredFormat } from '../../schema/table/stored-type.ts';
import { finishRow, type RowValue, tableRules } from '../../schema/table/table-rules.ts';
import { AutoIncrementAssigner } from './auto-increment.ts';
import type { RowMapping } from './backfill.ts';
import { isCopyInMysql, mysqlCopiesRows } from './compatibility/mysql-copies.ts';
import {
  isFromMysql,
  unreproducibleAutoIncrementError,
  unreproducibleDefaultError,
  withSourceConversionCheck,
} from './compatibility/source-values.ts';
import { keptColumns } from './compatibility/table-checks.ts';
import type { DdlContext } from './ddl-context.ts';

export function asInsertEvaluation(evaluation: EvaluationContext): EvaluationContext {
  return deriveEvaluation(evaluation, { statementKind: 'insert' });
}

export function rowMapping(
  context: DdlContext,
  before: TableInfo,
  after: TableInfo,
  evaluation: EvaluationContext,
): { readonly map: RowMapping; readonly numbering: AutoIncrementAssigner } {
  const rules = tableRules(after, rowBinder(context.environment));
  // MySQL leaves values alone when it alters a table in place. They may come from another time zone or sql_mode.
  const isInPlace = context.copiesAsMysql !== true && !mysqlCopiesRows(context, before, after);
  const unchanged = keptColumns(before, after).filter(
    ([old, column]) => isInPlace && (column.type.nullable || !old.type.nullable),
  );
  const kept = new Set(unchanged.map(([, { offset }]) => offset));
  const generated = rules.generated.filter(({ offset }) => !kept.has(offset));
  const recomputed = { ...rules, generated, checks: isInPlace ? [] : rules.checks };
  const numbering = new AutoIncrementAssigner(context, before, after);
  const sources = after.columns.map((column) => {
    const old = findById(before.columns, column.id);
    if (old === undefined) return undefined;
    const own = convertingAssigner(old.type, column);
    const assign = isFromMysql(context)
      ? withSourceConversionCheck(old.type, column, own, () => assignerViaString(old.type, column))
      : own;
    // A source has accepted its own values, whether or not it has copied the table.
    const isValid = column.type.nullable || context.statement.replicatedStep !== undefined;
    return {
      offset: old.offset,
      assign: sameStoredFormat(old.type, column.type) && isValid ? undefined : assign,
    };
  });
  const defaultSteps = rules.defaultSteps(
    (offset) => kept.has(offset) || (sources[offset] !== undefined && after.columns[offset]?.generated === undefined),
  );
  const isCopy = isCopyInMysql(before, after);
  const map: RowMapping = (stored, number) => {
    const row = context.copiesAsMysql === true ? stored.map(earlierOfAmbiguousTime) : stored;
    const values: Datum[] = [];
    after.columns.forEach((column, i) => {
      const source = sources[i];
      if (source !== undefined && kept.has(i)) values[i] = row[source.offset] ?? null;
      else if (column.generated !== undefined) values[i] = null;
      else if (column === numbering.column) values[i] = numbering.valueOf(source && (row[source.offset] ?? null));
      else if (source === undefined) values[i] = rules.initial[i] ?? null;
      else {
        const value = row[source.offset] ?? null;
        const isMissing = value === null && !column.type.nullable;
        if (isMissing && (isCopy || !evaluation.sqlMode.strict) && column.type.name === 'timestamp')
          values[i] = (rules.missing[i] as RowValue)(values, evaluation, number);
        else if (isMissing) values[i] = nullReplacement(column, evaluation, number, isCopy);
        else values[i] = source.assign === undefined ? value : source.assign(evaluation, value, number);
      }
    });
    for (const { offset, value } of defaultSteps) values[offset] = value(values, evaluation, number);
    finishRow(recomputed, values, evaluation, number);
    return values;
  };
  if (!isFromMysql(context)) return { map, numbering };
  const ofDefaults = unreproducibleDefaultError(before, after);
  const ofNumbering = unreproducibleAutoIncrementError(before);
  const checked: RowMapping = (row, number) => {
    const values = map(row, number);
    const refusal = ofDefaults ?? (numbering.hasGenerated && number > 1 ? ofNumbering : undefined);
    if (refusal !== undefined) throw refusal;
    return values;
  };
  return { map: checked, numbering };
}

function earlierOfAmbiguousTime(value: Datum): Datum {
  return value instanceof DateTime ? value.withRepeatSeconds(0) : value;
}

/**
 * Returns whether the value is converted through its string form. In an INSERT, by contrast, a number selects an ENUM
 * or SET member, a DOUBLE is rounded to fit, and JSON needs a CAST.
 */
function convertsViaString(from: FieldType, to: FieldType): boolean {
  switch (to.class) {
    case 'json':
      return !['json', 'string', 'bytes'].includes(from.class);
    case 'string':
    case 'bytes':
      return from.class === 'real';
    case 'enum':
    case 'set':
      return ['int', 'decimal', 'real'].includes(from.class) && from.name !== 'bit';
    default:
      return false;
  }
}

const BIGINT_TYPE = fieldTypes.bigint();
const ZERO = Decimal.fromInt(0);
const DATA_TOO_LONG = 1406;

function isShortenedString(from: FieldType, to: FieldType): boolean {
  const isSized = ['char', 'varchar', 'binary', 'varbinary'].includes(from.name);
  return isSized && from.name === to.name && from.charset === to.charset && to.length < from.length;
}

/** MySQL copies such a string without converting it, and then raises 1265 instead of 1406 if it does not fit. */
function withTruncationError(assign: ColumnAssigner, { name }: ColumnInfo): ColumnAssigner {
  return (evaluation, value, number) => {
    try {
      return assign(evaluation, value, number);
    } catch (error) {
      throw error instanceof SqlError && error.errno === DATA_TOO_LONG
        ? sqlErrors.warnDataTruncated(name, number)
        : error;
    }
  };
}

function convertingAssigner(from: FieldType, column: ColumnInfo): ColumnAssigner {
  const { type: to } = column;
  // A BIT value is refused as a binary string.
  if (from.name === 'bit' && to.class === 'json') return columnAssigner(fieldTypes.longblob(), column);
  if (
    (to.name === 'bit' && from.class !== 'int' && from.class !== 'decimal') ||
    (to.name === 'year' && from.class === 'real') ||
    // Fractions of seconds are rounded even under TIME_TRUNCATE_FRACTIONAL.
    (to.class === 'int' && to.name !== 'year' && (from.class === 'time' || from.class === 'datetime'))
  ) {
    const toInteger = converter({ kind: 'column', index: 0, type: from, name: column.name }, BIGINT_TYPE);
    const assign = columnAssigner(BIGINT_TYPE, column);
    return (evaluation, value, number) =>
      assign(evaluation, value === null ? null : toInteger(evaluation, value), number);
  }
  if (from.class === 'decimal' && column.type.class === 'int' && column.type.name !== 'bit') {
    // Unlike INSERT, ALTER TABLE rounds before it checks the sign, so -0.01 fits an unsigned column.
    const assign = columnAssigner(from, column);
    return (evaluation, value, number) =>
      assign(evaluation, value instanceof Decimal && value.round(0).sign === 0 ? ZERO : value, number);
  }
  if (from.class === 'json' && to.class === 'int') {
    // Unlike INSERT, ALTER TABLE rounds a JSON double half away from zero.
    const [assign, viaString] = [columnAssigner(from, column), assignerViaString(from, column)];
    return (evaluation, value, number) =>
      (typeof (value as Json | null)?.root === 'number' ? viaString : assign)(evaluation, value, number);
  }
  if (from.class === 'json' && to.class === 'time') return jsonToTimeAssigner(from, column);
  if (isShortenedString(from, column.type)) return withTruncationError(columnAssigner(from, column), column);
  return convertsViaString(from, to) ? assignerViaString(from, column) : columnAssigner(from, column);
}

/** Unlike INSERT, ALTER TABLE reads a JSON number as a time too, and takes the time of day of a JSON date. */
function jsonToTimeAssigner(from: FieldType, column: ColumnInfo): ColumnAssigner {
  const timeType = fieldTypes.time(6);
  const toTime = converter({ kind: 'column', index: 0, type: from, name: column.name }, timeType);
  const assignTime = columnAssigner(timeType, column);
  const assignText = columnAssigner(fieldTypes.longtext(defaultCollation), column);
  return (evaluation, value, number) => {
    if (value === null) return assignTime(evaluation, null, number);
    if (temporalOf(value as Json) !== undefined) return assignTime(evaluation, toTime(evaluation, value), number);
    const { root } = value as Json;
    return assignText(evaluation, typeof root === 'string' && root.trim() !== '' ? root : String(value), number);
  };
}

function assignerViaString(from: FieldType, column: ColumnInfo): ColumnAssigner {
  const text = valueFormatterOf(from);
  const assign = columnAssigner(fieldTypes.longtext(defaultCollation), column);
  return (evaluation, value, number) => assign(evaluation, value === null ? null : text(value), number);
}

/**
 * Returns the replacement for NULL in a column that becomes NOT NULL. In strict mode it throws 1265 if MySQL would copy
 * the table, and 1138 otherwise.
 */
function nullReplacement(
  { name, type }: ColumnInfo,
  evaluation: EvaluationContext,
  number: number,
  isCopy: boolean,
): Datum {
  const truncated = sqlErrors.warnDataTruncated(name, number);
  if (evaluation.sqlMode.strict) throw isCopy ? truncated : sqlErrors.invalidUseOfNull();
  evaluation.warnError(truncated);
  return type.class === 'enum' ? 0 : implicitDefault(type);
}
