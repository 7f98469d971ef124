/**
 * The limits of MySQL 8.0's storage engines that Shoal does not have. A table beyond them cannot exist on a MySQL replica.
 * Source: the reference manual, "Limits on Table Column Count and Row Size" and "InnoDB Limits", checked against a server.
 */

import { sum } from '../../../../base/index.ts';
import {
  type ColumnInfo,
  type IndexColumn,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import { parseStoredExpression } from '../../../../parser/index.ts';
import { inlineStorageBytes } from '../../../schema/partition/mysql-format.ts';
import { implicitPrimaryKey } from '../../../schema/table/promoted-key.ts';
import { readsLaterDefault } from '../expression-rules.ts';
import { isLongString } from '../index-definition.ts';
import { engineOf, rowFormatOf } from '../table-options.ts';
import { vectorFunctionError } from './logged-vectors.ts';

const MAX_ROW_BYTES = 65_535;
const MAX_KEYS = 64;
const MAX_INNODB_COLUMNS = 1017;
const MAX_INNODB_KEY_BYTES = 3072;
const MAX_COMPACT_KEY_PART_BYTES = 767;
const MAX_MYISAM_KEY_BYTES = 1000;
/** Half of the free space of a 16 KB page. */
const MAX_RECORD_BYTES = 8126;
const MAX_REDUNDANT_RECORD_BYTES = 8123;
/** The COMPACT and REDUNDANT formats keep this many bytes of a long column in the record. */
const INLINE_PREFIX_BYTES = 768;
const OFF_PAGE_POINTER_BYTES = 20;
const KEY_BLOCK_SIZES: ReadonlySet<string> = new Set(['1', '2', '4', '8', '16']);

/** Returns the error with which MySQL refuses to create the table, if it does. */
export function mysqlCreateTableError(table: TableInfo): SqlError | undefined {
  if (table.indexes.length > MAX_KEYS) return sqlErrors.tooManyKeys(MAX_KEYS);
  const ofEngine = engineOf(table) === 'InnoDB' ? innoDbLimitError : nonInnoDbLimitError;
  return (
    unsupportedExpressionError(table) ??
    (readsLaterDefault(table) ? sqlErrors.generatedColumnNonPrior() : undefined) ??
    virtualColumnKeyError(table) ??
    keyLengthError(table) ??
    rowSizeError(table) ??
    ofEngine(table)
  );
}

function unsupportedExpressionError({ columns, checks }: TableInfo): SqlError | undefined {
  const expressions = columns.flatMap(
    (column) => column.generated ?? (column.default.kind === 'expression' ? column.default : []),
  );
  return [...expressions, ...checks].map(({ text }) => vectorFunctionError(parseStoredExpression(text))).find(Boolean);
}

export function isVirtual(column: ColumnInfo | undefined): boolean {
  return column?.generated?.stored === false;
}

function virtualColumnKeyError({ indexes, columns }: TableInfo): SqlError | undefined {
  for (const { primary, kind, columns: parts } of indexes) {
    if (!parts.some(({ columnOffset }) => isVirtual(columns[columnOffset]))) continue;
    const refuse = sqlErrors.unsupportedActionOnGeneratedColumn;
    if (primary) return refuse('Defining a virtual generated column as primary key');
    if (kind === 'fulltext') return refuse('Fulltext index on virtual generated column');
    if (kind === 'spatial') return refuse('Spatial index on virtual generated column');
  }
  return undefined;
}

function keyLengthError(table: TableInfo): SqlError | undefined {
  const engine = engineOf(table);
  const keyLimit = engine === 'MyISAM' ? MAX_MYISAM_KEY_BYTES : MAX_INNODB_KEY_BYTES;
  const partLimit = engine === 'InnoDB' && storesBlobPrefixInline(table) ? MAX_COMPACT_KEY_PART_BYTES : keyLimit;
  for (const index of table.indexes) {
    if (index.kind !== 'btree') continue;
    const sizes = index.columns.map((part) => keyPartBytes(table, part));
    if (sizes.some((size) => size > partLimit)) return sqlErrors.tooLongKey(partLimit);
    if (sum(sizes) > keyLimit) return sqlErrors.tooLongKey(keyLimit);
  }
  return undefined;
}

function rowSizeError({ columns }: TableInfo): SqlError | undefined {
  const bytes = sum(columns.map((column) => valueBytes(column) + lengthPrefixBytes(column))) + nullBitmapBytes(columns);
  return bytes > MAX_ROW_BYTES ? sqlErrors.tooBigRowSize(MAX_ROW_BYTES) : undefined;
}

function innoDbLimitError(table: TableInfo): SqlError | undefined {
  if (table.columns.length > MAX_INNODB_COLUMNS) return sqlErrors.tooManyFields();
  const reserved = table.columns.find(hasReservedName);
  if (reserved !== undefined) return sqlErrors.wrongColumnName(reserved.name);
  const format = table.options['row_format']?.toLowerCase() ?? 'default';
  const blockSize = table.options['key_block_size'] ?? '0';
  if (!/^(default|dynamic|compact|redundant|compressed|fixed)$/.test(format))
    return sqlErrors.syntaxOfShoalOnly(`ROW_FORMAT=${format.toUpperCase()}`);
  const mayCompress = KEY_BLOCK_SIZES.has(blockSize) && (format === 'default' || format === 'compressed');
  if (format === 'fixed' || (blockSize !== '0' && !mayCompress)) return sqlErrors.illegalHa(table.name);
  const limit = format === 'redundant' ? MAX_REDUNDANT_RECORD_BYTES : MAX_RECORD_BYTES;
  if (recordBytes(table) < limit) return undefined;
  return sqlErrors.tooBigRecord(limit, storesBlobPrefixInline(table) ? INLINE_PREFIX_BYTES : 0);
}

/** InnoDB has hidden columns of these names. A table may define FTS_DOC_ID itself, as BIGINT NOT NULL. */
function hasReservedName({ name, type }: ColumnInfo): boolean {
  if (/^FTS_DOC_ID$/i.test(name)) return name !== 'FTS_DOC_ID' || type.name !== 'bigint' || type.nullable;
  return /^DB_(ROW_ID|TRX_ID|ROLL_PTR)$/i.test(name);
}

function nonInnoDbLimitError(table: TableInfo): SqlError | undefined {
  const { columns, indexes } = table;
  const engine = engineOf(table);
  if (indexes.some((index) => index.columns.some(({ descending }) => descending)))
    return sqlErrors.checkNotImplemented('descending indexes');
  if (engine !== 'MyISAM' && indexes.some(({ kind }) => kind === 'fulltext'))
    return sqlErrors.tableCantHandleFulltext();
  if (engine === 'MEMORY' && columns.some(isStoredAsBlob)) return sqlErrors.tableCantHandleBlob();
  if (engine === 'MEMORY' && columns.some(({ generated }) => generated !== undefined))
    return sqlErrors.unsupportedActionOnGeneratedColumn('Specified storage engine');
  if (indexes.some((index) => index.columns.some(({ columnOffset }) => isVirtual(columns[columnOffset]))))
    return sqlErrors.illegalHaCreateOption(engine, 'Index on virtual generated column');
  if (engine === 'CSV' && indexes.length > 0) return sqlErrors.tooManyKeys(0);
  if (engine === 'CSV' && columns.some(({ type }) => type.nullable))
    return sqlErrors.checkNotImplemented('nullable columns');
  if (engine !== 'ARCHIVE') return undefined;
  if (indexes.length > 1) return sqlErrors.tooManyKeys(1);
  const isOtherKey = indexes[0]?.columns.some(({ columnOffset }) => columns[columnOffset]?.autoIncrement !== true);
  return isOtherKey === true ? sqlErrors.unknownEngineError() : undefined;
}

/* ------------------------------------------------------------------ sizes */

function storesBlobPrefixInline(table: TableInfo): boolean {
  return /^(Compact|Redundant)$/.test(rowFormatOf(table));
}

function isStoredAsBlob(column: ColumnInfo): boolean {
  return column.type.class === 'json' || isLongString(column);
}

function nullBitmapBytes(columns: readonly ColumnInfo[]): number {
  return Math.ceil(columns.filter(({ type }) => type.nullable).length / 8);
}

function keyPartBytes({ columns }: TableInfo, { columnOffset, prefixLength }: IndexColumn): number {
  const column = columns[columnOffset] as ColumnInfo;
  return prefixLength >= 0 ? prefixLength * column.type.charset.maxBytes : valueBytes(column);
}

/** Returns the size of the length prefix of a variable-length value. */
function lengthPrefixBytes(column: ColumnInfo): number {
  const { name } = column.type;
  if (name === 'varchar' || name === 'varbinary') return valueBytes(column) > 255 ? 2 : 1;
  if (!isStoredAsBlob(column)) return 0;
  if (name.startsWith('tiny')) return 1;
  return name === 'text' || name === 'blob' ? 2 : name.startsWith('medium') ? 3 : 4;
}

/** The largest size of a value in the server's row buffer, which holds only a pointer to a BLOB. */
function valueBytes(column: ColumnInfo): number {
  return isStoredAsBlob(column) ? 8 : inlineStorageBytes(column.type);
}

/** The largest size of an InnoDB record whose long columns are all stored off-page. */
function recordBytes(table: TableInfo): number {
  const stored = table.columns.filter((column) => !isVirtual(column));
  const isRedundant = rowFormatOf(table) === 'Redundant';
  const inlineLimit = storesBlobPrefixInline(table)
    ? INLINE_PREFIX_BYTES + OFF_PAGE_POINTER_BYTES
    : 2 * OFF_PAGE_POINTER_BYTES;
  const hasKey = table.indexes.some(({ primary }) => primary) || implicitPrimaryKey(table) !== undefined;
  // The transaction id, the roll pointer and, without a key, the row id.
  const system = hasKey ? [6, 7] : [6, 7, 6];
  const values = stored.map((column) => {
    const { name, charset } = column.type;
    const bytes = isStoredAsBlob(column) ? Number.POSITIVE_INFINITY : valueBytes(column);
    const isVariable = lengthPrefixBytes(column) > 0 || (name === 'char' && charset.maxBytes > 1 && !isRedundant);
    if (!isVariable && bytes <= INLINE_PREFIX_BYTES) return bytes;
    return Math.min(bytes, inlineLimit) + (isRedundant ? 0 : 1);
  });
  const header = isRedundant ? 6 + 2 * (stored.length + system.length) : 5 + nullBitmapBytes(stored);
  return header + sum(system) + sum(values);
}
