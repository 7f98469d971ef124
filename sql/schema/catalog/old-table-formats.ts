/**
 * The reader of table definitions that earlier releases have stored. It is the only code that knows how their keys differ
 * from today's.
 *
 * Rows have one format, so such a table can be scanned. It is given its current definition, in which the indexes and the
 * partitioning that do not match their stored keys are marked `isOutdated`. Queries do not use those, and writers wait
 * until `sql/migrations/` has copied the table. Until then, the definition is stored as it was found, because a gateway
 * of the previous release may still write the table.
 */

import {
  type Collation,
  type ColumnInfo,
  type Datum,
  type FieldType,
  type IndexInfo,
  isOrderedIndex,
  isPadded,
  jsonValueCollation,
  type PartitionRule,
  rootOrderOf,
  STRING_KEY_FORMAT,
  type TableInfo,
  takeCodePoints,
} from '../../../engine/index.ts';
import { parseExpression } from '../../../parser/index.ts';
import type { JobWork } from './ddl-job.ts';
import { UNION_OPTION } from './merged-tables.ts';
import type { TableJson } from './meta-json.ts';
import type { PartitionRuleJson } from './partition-json.ts';

/** The names of the migrations that copy tables. `sql/migrations/migrations.ts` describes them. */
export type TableMigrationName =
  | 'fulltext-entries'
  | 'spatial-entries'
  | 'language-orders'
  | 'padded-partition-bounds'
  | 'string-keys'
  | 'json-value-keys';

/** Keys of format 1 kept the trailing weights of characters that equal a space, such as a no-break space. */
export function dependsOnKeyFormat(type: FieldType): boolean {
  return type.class === 'string' && type.collation.untrimmedSortKey !== undefined;
}

export function hasFormatDependentKeys({ columns }: Pick<TableInfo, 'columns'>, index: IndexInfo): boolean {
  if (!hasValueKeys(index)) return false;
  return index.columns.some(({ columnOffset }) => {
    const column = columns[columnOffset];
    return column !== undefined && dependsOnKeyFormat(column.type);
  });
}

function hasValueKeys(index: IndexInfo): boolean {
  return isOrderedIndex(index) || index.kind === 'array';
}

/** The column has its keys in the root order, because its language had no order of its own yet. */
function hasRootOrder(json: TableJson, { offset, type }: ColumnInfo): boolean {
  return type.class === 'string' && type.collation.root !== undefined && json.cols[offset]?.type.OwnOrder !== true;
}

/** JSON_VALUE returned another collation before 0.19.0. */
function hasOldJsonValueCollation({ type, generated, isIndexExpression }: ColumnInfo): boolean {
  const text = isIndexExpression === true && type.collation !== jsonValueCollation ? (generated?.text ?? '') : '';
  const node = /json_value/i.test(text) ? parseExpression(text) : undefined;
  return node?.kind === 'json-value' && node.returning?.name === 'char' && node.returning.charset === undefined;
}

function indexMigrations(json: TableJson, table: TableInfo, index: IndexInfo, at: number): TableMigrationName[] {
  if (index.kind === 'fulltext') return json.shoal.words?.includes(index.id) === true ? [] : ['fulltext-entries'];
  if (index.kind === 'spatial') return json.shoal.spatial?.[index.id] === undefined ? ['spatial-entries'] : [];
  const names: TableMigrationName[] = [];
  if (!hasValueKeys(index)) return names;
  const columns = index.columns.map(({ columnOffset }) => table.columns[columnOffset]!);
  if (columns.some((column) => hasRootOrder(json, column))) names.push('language-orders');
  if (json.index_info[at]?.key_format === undefined && hasFormatDependentKeys(table, index)) names.push('string-keys');
  if (columns.some(hasOldJsonValueCollation)) names.push('json-value-keys');
  return names;
}

/** Returns the columns of KEY or COLUMNS partitioning. An expression returns an integer, and has none. */
export function partitionColumnsOf({ columns, indexes }: TableInfo, rule: PartitionRule): readonly ColumnInfo[] {
  if (rule.expression !== undefined) return [];
  if (rule.columns.length > 0)
    return rule.columns.flatMap((name) => columns.find((each) => each.name.toLowerCase() === name.toLowerCase()) ?? []);
  const key = indexes.find(({ primary }) => primary) ?? indexes.find(({ unique }) => unique);
  return key?.columns.map(({ columnOffset }) => columns[columnOffset]!) ?? [];
}

function ruleMigrations(
  json: TableJson,
  table: TableInfo,
  rule: PartitionRule | undefined,
  stored: PartitionRuleJson | undefined,
): TableMigrationName[] {
  const names: TableMigrationName[] = [];
  if (rule === undefined || stored === undefined) return names;
  const columns = partitionColumnsOf(table, rule);
  if (columns.some((column) => hasRootOrder(json, column))) names.push('language-orders');
  if (rule.method === 'range' && stored.pads_strings !== true && columns.some(({ type }) => isPadded(type)))
    names.push('padded-partition-bounds');
  if (rule.method === 'key' && stored.key_format === undefined && columns.some(({ type }) => dependsOnKeyFormat(type)))
    names.push('string-keys');
  return names;
}

/** `table` is `json` as the current release reads it. Returns it unchanged if its keys are current. */
export function withOldFormatsMarked(json: TableJson, table: TableInfo): TableInfo {
  const { partitioning } = table;
  const ofIndexes = table.indexes.map((index, at) => indexMigrations(json, table, index, at));
  const ofPartitions = [
    ...ruleMigrations(json, table, partitioning, json.partition),
    ...ruleMigrations(json, table, partitioning?.subpartitions, json.partition?.subpartition),
  ];
  const migrations = [...ofIndexes.flat(), ...ofPartitions];
  // A MERGE table has no rows of its own.
  if (migrations.length === 0 || table.options[UNION_OPTION] !== undefined) return table;
  // Every index entry has its row's primary key and partition.
  const affectsAll = ofPartitions.length > 0 || table.indexes.some(({ primary }, at) => primary && ofIndexes[at]?.[0]);
  return {
    ...table,
    columns: table.columns.map((column) =>
      hasOldJsonValueCollation(column)
        ? { ...column, type: { ...column.type, collation: jsonValueCollation } }
        : column,
    ),
    indexes: table.indexes.map((index, at) =>
      affectsAll || ofIndexes[at]?.[0] ? { ...index, isOutdated: true } : index,
    ),
    ...(partitioning && ofPartitions.length > 0 && { partitioning: { ...partitioning, isOutdated: true } }),
    oldFormat: { migrations: [...new Set(migrations)], stored: json },
  };
}

/** Returns `json`, which encodes `table`, with the formats in which its keys are still stored. */
export function withOldFormatsKept(json: TableJson, { oldFormat }: TableInfo): TableJson {
  if (oldFormat === undefined) return json;
  const old = oldFormat.stored as TableJson;
  const formatOf = (rule: PartitionRuleJson | undefined): Pick<PartitionRuleJson, 'pads_strings' | 'key_format'> => ({
    pads_strings: rule?.pads_strings,
    key_format: rule?.key_format,
  });
  const { partition } = json;
  const subpartition = partition?.subpartition && {
    ...partition.subpartition,
    ...formatOf(old.partition?.subpartition),
  };
  return {
    ...json,
    cols: json.cols.map((column) => ({
      ...column,
      type: old.cols.find(({ id }) => id === column.id)?.type ?? column.type,
    })),
    index_info: json.index_info.map((index) => ({
      ...index,
      key_format: (old.index_info.find(({ id }) => id === index.id) ?? index).key_format,
    })),
    ...(partition && { partition: { ...partition, ...formatOf(old.partition), subpartition } }),
    shoal: { ...json.shoal, words: old.shoal.words, spatial: old.shoal.spatial },
  };
}

/** Returns whether the keys that a DDL job has written so far are current. `before` is its table, decoded. */
export function hasWrittenCurrentKeys(work: JobWork, before: TableInfo): boolean {
  const hasOldOrder = before.columns.some((column) => hasRootOrder(work.before as TableJson, column));
  return work.keyFormat === STRING_KEY_FORMAT && before.oldFormat === undefined && !hasOldOrder;
}

/** Returns the definition for a table whose keys are all still to be written. */
export function inCurrentFormat(table: TableInfo): TableInfo {
  if (table.oldFormat === undefined) return table;
  const { oldFormat: _, partitioning, ...rest } = table;
  const current = <T extends { readonly isOutdated?: true | undefined }>({ isOutdated: _, ...part }: T) => part;
  return { ...rest, indexes: table.indexes.map(current), ...(partitioning && { partitioning: current(partitioning) }) };
}

/** Returns whether an earlier release may have accepted rows that are now duplicates in the index. */
export function mayHaveHeldDuplicates({ columns }: TableInfo, index: IndexInfo): boolean {
  return index.columns.some(({ columnOffset }) => {
    const { type } = columns[columnOffset]!;
    return dependsOnKeyFormat(type) || (type.class === 'string' && type.collation.root !== undefined);
  });
}

/** Returns whether two rows that are duplicates in the index had different keys in an earlier release. */
export function hadDifferentKeys(
  { columns }: TableInfo,
  index: IndexInfo,
  rows: readonly [readonly Datum[], readonly Datum[]],
): boolean {
  return index.columns.some(({ columnOffset, prefixLength }) => {
    const { type } = columns[columnOffset]!;
    if (type.class !== 'string') return false;
    const [left = '', right = ''] = rows
      .map((row) => row[columnOffset] as string)
      .map((text) => (prefixLength < 0 ? text : takeCodePoints(text, prefixLength)));
    const differs = ({ sortKey, untrimmedSortKey: key = sortKey }: Collation): boolean => key(left) !== key(right);
    return differs(type.collation) || differs(rootOrderOf(type.collation));
  });
}
