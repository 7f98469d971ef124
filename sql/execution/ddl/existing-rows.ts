/** Validates a table's existing rows against new CHECK and FOREIGN KEY constraints. */

import { type Key, type KeyRange, LruCache, prefixRange } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  encodeHandleValues,
  encodeIntHandle,
  type ForeignKeyInfo,
  type IndexInfo,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import { findNamed } from '../../schema/find-named.ts';
import { describeForeignKey, namedOffsets } from '../../schema/table/foreign-keys.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { tableRules } from '../../schema/table/table-rules.ts';
import { isEmptyRange } from '../../schema/table/table-scan.ts';
import { checksForeignKeys } from '../../schema/table/write-session.ts';
import { unverifiedChecks } from './column-dependents.ts';
import { addedColumns, newForeignKeys } from './compatibility/table-checks.ts';
import type { DdlContext, TableChange } from './ddl-context.ts';
import { findIndex } from './reference-check.ts';
import { scanRows } from './scan-rows.ts';

/** The size limit of the cache of parent keys that were found. */
const MAX_CACHED_PARENT_KEYS = 10_000;

/**
 * Validates the constraints that `before` did not have, and returns the number of rows read. Throws 3819 for a row that
 * violates a CHECK and 1452 for one without a parent. Writers must be blocked or enforce the constraints, and `after`
 * must describe the rows as stored.
 */
export async function checkExistingRows(
  context: DdlContext,
  change: TableChange,
  report?: (rowCount: number) => Promise<void>,
): Promise<number> {
  const { before, after: table } = change;
  const keys = checksForeignKeys(context.statement) ? newForeignKeys(table, before) : [];
  const tests = [
    ...newCheckValidators(context, before, table),
    ...keys.map((key) => foreignKeyValidator(context, change, key)),
  ];
  if (tests.length === 0) return 0;
  let count = 0;
  await scanRows(context, table, table.columns, async (rows, reader) => {
    count += rows.length;
    for (const row of rows) for (const test of tests) await test(row, reader);
    await report?.(count);
  });
  return count;
}

/** Validates the new foreign keys of the copy `after`. Its checks were evaluated when the rows were copied. */
export async function checkCopiedRows(context: DdlContext, { database, before, after }: TableChange): Promise<void> {
  const nullColumns = addedColumns(before, after).filter(isNullInExistingRows);
  const satisfied = after.foreignKeys.filter(({ columns }) => columns.some((name) => findNamed(nullColumns, name)));
  const foreignKeys = [...before.foreignKeys, ...satisfied];
  await checkExistingRows(context, { database, before: { ...after, foreignKeys }, after });
}

function isNullInExistingRows({ type, generated, autoIncrement, default: given }: ColumnInfo): boolean {
  const hasNoValue = given.kind === 'none' || (given.kind === 'value' && given.value === null);
  return type.nullable && hasNoValue && generated === undefined && !autoIncrement;
}

type RowValidator = (row: readonly Datum[], reader: Reader) => Promise<void> | undefined;

function newCheckValidators(context: DdlContext, before: TableInfo, table: TableInfo): RowValidator[] {
  const { evaluation } = context.statement;
  const added = new Set(unverifiedChecks(before, table).map(({ name }) => name));
  const { checks } = tableRules(table, rowBinder(context.environment));
  return checks
    .filter(({ name }) => added.has(name))
    .map(({ name, holds }) => (row) => {
      if (!holds(row, evaluation)) throw sqlErrors.checkConstraintViolated(name);
      return undefined;
    });
}

function foreignKeyValidator(context: DdlContext, change: TableChange, key: ForeignKeyInfo): RowValidator {
  const { database, after: table } = change;
  const isSelf = key.referencedTable === table.name && key.referencedDatabase === database;
  const parent = isSelf ? table : context.catalog.snapshot().table(key.referencedDatabase, key.referencedTable);
  const own = namedOffsets(table, key.columns);
  const index = parent && findIndex(parent, namedOffsets(parent, key.referencedColumns));
  const known = new LruCache<Key, true>(MAX_CACHED_PARENT_KEYS);
  return async (row, reader) => {
    const wanted = own.map((offset) => row[offset] ?? null);
    if (wanted.includes(null)) return;
    const range = parent && index && parentKeyRange(context, parent, index, wanted);
    if (range !== undefined && known.entries.has(range.start)) return;
    if (range === undefined || (await isEmptyRange(reader, range))) {
      throw sqlErrors.noReferencedRow2(describeForeignKey(database, table, key));
    }
    known.set(range.start, true);
  };
}

/** Returns the key range of the parent's rows or index entries with these values. */
function parentKeyRange(context: DdlContext, parent: TableInfo, index: IndexInfo, wanted: readonly Datum[]): KeyRange {
  const zone = context.statement.evaluation.timeZone;
  const codec = tableCodec(parent);
  if (index.primary && parent.pkIsHandle) {
    return prefixRange(codec.recordKey(encodeIntHandle(wanted[0] as number | bigint)));
  }
  return prefixRange(
    index.primary && parent.isCommonHandle
      ? ((codec.recordPrefix + encodeHandleValues(parent, wanted, zone)) as Key)
      : codec.indexCodec(index).encodePrefix(wanted, zone),
  );
}
