/** Decides whether a MySQL replica that runs an ALTER TABLE computes the same values for existing rows as Shoal does. */

import { type ColumnInfo, DateTime, type FieldType, type TableInfo } from '../../../engine/index.ts';
import { tableCodec } from '../../table/table-codec.ts';
import { eachPage, scanRecords } from '../../table/table-scan.ts';
import { hasZoneDependentRules } from '../../table/zone-dependence.ts';
import type { DdlContext } from '../ddl-context.ts';
import { isVolatileDefault, sameStoredFormat } from '../stored-form.ts';
import { mysqlCopiesRows } from './mysql-copies.ts';
import { addedColumns, keptColumns } from './table-checks.ts';

/** Functions whose results are random or depend on the server. */
const UNSAFE_CALL = /\b(uuid|uuid_short|rand|random_bytes|sysdate|user|current_user|session_user|system_user)\(/i;
const DEFAULT_DIVISION_DIGITS = 4;

export function hasUnsafeDefault({ default: given }: ColumnInfo): boolean {
  return given.kind === 'expression' && UNSAFE_CALL.test(given.text);
}

/** Returns whether a replica would compute different values. The table's rows are then logged after the statement. */
export function fillsRowsDifferently({ statement }: DdlContext, before: TableInfo, after: TableInfo): boolean {
  // The binlog does not carry div_precision_increment.
  const dividesOtherwise = statement.variable('div_precision_increment').value !== DEFAULT_DIVISION_DIGITS;
  const isQuotient = ({ default: given }: ColumnInfo): boolean =>
    dividesOtherwise && given.kind === 'expression' && given.text.includes('/');
  const isAddedDifferently = (column: ColumnInfo): boolean =>
    hasUnsafeDefault(column) || isQuotient(column) || (column.type.geometry !== undefined && !column.type.nullable);
  const isChangedDifferently = ([old, column]: readonly [ColumnInfo, ColumnInfo]): boolean => {
    // A replica computes generated columns itself, whatever row events say.
    if (column.generated !== undefined) return false;
    const replacesNull = old.type.nullable && !column.type.nullable;
    if (replacesNull && column.type.name === 'timestamp') return true;
    if (replacesNull && !statement.evaluation.sqlMode.strict && /^(json|enum)$/.test(column.type.class)) return true;
    return !sameStoredFormat(old.type, column.type) && !convertsAlike(old.type, column.type);
  };
  return addedColumns(before, after).some(isAddedDifferently) || keptColumns(before, after).some(isChangedDifferently);
}

type Family = 'exact' | 'real' | 'text' | 'bytes' | 'member' | 'date' | 'time' | 'json' | 'other';

function familyOf(type: FieldType): Family {
  if (type.name === 'bit' || type.name === 'year' || type.geometry !== undefined) return 'other';
  switch (type.class) {
    case 'int':
    case 'decimal':
      return 'exact';
    case 'string':
      return 'text';
    case 'enum':
    case 'set':
      return 'member';
    case 'datetime':
      return 'date';
    case 'null':
      return 'other';
    default:
      return type.class;
  }
}

/** The conversions that are known to agree with MySQL's. The `replica` suite checks them with random tables. */
const ALIKE: Readonly<Record<Family, readonly Family[]>> = {
  exact: ['exact', 'real', 'text'],
  real: ['real', 'exact'],
  text: ['text', 'bytes', 'member', 'json', 'exact'],
  bytes: ['bytes', 'text'],
  member: ['member', 'text'],
  date: ['date', 'text'],
  time: ['time', 'text'],
  json: ['text'],
  other: [],
};

function convertsAlike(from: FieldType, to: FieldType): boolean {
  return ALIKE[familyOf(from)].includes(familyOf(to));
}

/** Whether new values depend on the session's time zone or on the statement's time, which the replica then has to know. */
export function dependsOnClock(before: TableInfo, after: TableInfo): boolean {
  return (
    hasZoneDependentRules(after) ||
    addedColumns(before, after).some(isVolatileDefault) ||
    keptColumns(before, after).some(
      ([{ type: old }, { type }]) =>
        (old.name === 'timestamp') !== (type.name === 'timestamp') ||
        (old.nullable && !type.nullable && type.name === 'timestamp'),
    )
  );
}

/**
 * Whether MySQL may refuse the change for zero dates that were there before and that Shoal leaves alone. MySQL checks every
 * default in each ALTER TABLE, and every value when it copies the table.
 */
export function checksOldDates(
  context: DdlContext,
  before: TableInfo,
  after: TableInfo,
  mayHaveZeros: boolean,
): boolean {
  const dates = keptColumns(before, after).filter(([, { type }]) => type.class === 'datetime');
  const hasZeroDefault = dates.some(
    ([, { default: given }]) => given.kind === 'value' && given.value instanceof DateTime && given.value.hasZeroPart,
  );
  // Some CHECKs make MySQL copy the table even for RENAME COLUMN.
  const mayCopy =
    after.checks.length > 0 ||
    after.foreignKeys.length > before.foreignKeys.length ||
    mysqlCopiesRows(context, before, after);
  return hasZeroDefault || (mayHaveZeros && dates.length > 0 && mayCopy);
}

const MAX_INSPECTED_ROWS = 1000;

/**
 * Inspects the rows of a small table, so that its DDL can be logged unchanged where possible. The table must have no
 * writers.
 */
export async function inspectRows(
  { catalog: { storage }, statement }: DdlContext,
  table: TableInfo,
): Promise<'none' | 'without-zero-dates' | undefined> {
  const codec = tableCodec(table);
  const decoder = codec.decoder(
    table.columns.flatMap(({ type, offset }) => (type.class === 'datetime' ? [offset] : [])),
  );
  const scanner = scanRecords(storage.snapshot(await storage.currentTs()), table, { limit: MAX_INSPECTED_ROWS });
  let count = 0;
  let hasZeros = false;
  await eachPage(scanner, statement.evaluation, (page) => {
    count += page.length;
    hasZeros ||= page
      .flatMap(({ key, value }) => decoder.decode(codec.handleOf(key), value, statement.evaluation.timeZone))
      .some((value) => value instanceof DateTime && value.hasZeroPart);
  });
  if (count === 0) return 'none';
  return hasZeros || count >= MAX_INSPECTED_ROWS ? undefined : 'without-zero-dates';
}
