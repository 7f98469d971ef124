/** Builds and validates the index definitions of CREATE and ALTER TABLE: columns, names and size limits. */

import type { IndexId } from '../../../base/index.ts';
import {
  type ColumnInfo,
  findCharset,
  type IndexColumn,
  type IndexInfo,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { findNamed } from '../../schema/find-named.ts';
import { inlineStorageBytes } from '../../schema/partition/mysql-format.ts';
import { type DdlContext, reportAsWarning } from './ddl-context.ts';
import { addExpressionColumn, FUNCTIONAL_INDEX, type IndexedTable, unusedName } from './functional-index.ts';
import { buildVectorIndex, isVectorRequest } from './vector-index.ts';

const MAX_KEY_BYTES = 3072;
export const MAX_KEY_PARTS = 16;
export const MAX_NAME_LENGTH = 64;

export interface IndexRequest {
  readonly type: 'primary' | 'unique' | 'index' | 'fulltext' | 'spatial' | 'vector';
  readonly name: string | undefined;
  readonly parts: readonly ddl.KeyPart[];
  readonly options: Partial<ddl.IndexOptions> | undefined;
  /** True for the implicit index of a foreign key. */
  readonly implied?: boolean;
}

export function buildIndex(
  request: IndexRequest,
  table: IndexedTable,
  existing: readonly IndexInfo[],
  id: number,
  context: DdlContext,
): IndexInfo {
  const { columns } = table;
  if (isVectorRequest(request))
    return buildVectorIndex(context, request, columns, { id, name: indexName(request, existing) });
  const { indexesStopwords = false } = context;
  const maxParts = request.type === 'spatial' ? 1 : MAX_KEY_PARTS;
  if (request.parts.length > maxParts) throw sqlErrors.tooManyKeyParts(maxParts);
  const isText = request.type === 'fulltext' || request.type === 'spatial';
  if ((isText || request.options?.using === 'hash') && request.parts.some(({ descending }) => descending)) {
    throw sqlErrors.wrongUsage('spatial/fulltext/hash index', 'explicit index order');
  }
  const name = request.type === 'primary' ? 'PRIMARY' : indexName(request, existing);
  const seen = new Set<number>();
  const parts = request.parts.map((part, position) => {
    if (part.kind === 'expression') {
      if (request.type === 'primary') throw sqlErrors.functionalIndexPrimaryKey();
      if (request.type === 'fulltext') throw sqlErrors.fulltextFunctionalIndex();
      if (request.type === 'spatial') throw sqlErrors.spatialFunctionalIndex();
      const columnOffset = addExpressionColumn(context, table, part.expression, name, position);
      return { columnOffset, prefixLength: -1, descending: part.descending };
    }
    if (seen.has(findNamed(columns, part.name.name)?.offset ?? -1)) throw sqlErrors.dupFieldName(part.name.name);
    const built = buildKeyPart(part, columns, request.type);
    seen.add(built.columnOffset);
    return built;
  });
  const isOfGeometries = parts.every(({ columnOffset }) => columns[columnOffset]?.type.geometry !== undefined);
  if (request.options?.using === 'rtree' && !isOfGeometries) throw sqlErrors.spatialMustHaveGeometry();
  const arrays = parts.filter(({ columnOffset }) => columns[columnOffset]?.elementType !== undefined);
  if (arrays.length > 1) throw sqlErrors.notSupportedYet('more than one multi-valued key part per index');
  if (arrays.length > 0 && parts.some(({ descending }) => descending))
    throw sqlErrors.wrongUsage('multi-valued index', 'explicit index order');
  if (request.type === 'primary') {
    if (existing.some((index) => index.primary)) throw sqlErrors.multiplePriKey();
    if (parts.some(({ columnOffset }) => columns[columnOffset]?.type.nullable)) throw sqlErrors.primaryCantHaveNull();
    if (request.options?.visible === false) throw sqlErrors.pkIndexCantBeInvisible();
  }
  return {
    id: id as IndexId,
    name,
    columns: parts,
    unique: request.type === 'primary' || request.type === 'unique',
    primary: request.type === 'primary',
    invisible: request.options?.visible === false,
    kind: isText ? request.type : arrays.length > 0 ? 'array' : 'btree',
    comment: request.options?.comment ?? '',
    state: 'public',
    ...(request.options?.global === true && request.options.clustered !== true ? { global: true } : {}),
    ...(request.implied === true ? { implied: true } : {}),
    ...(request.options?.using === 'btree' ? { namesBtree: true } : {}),
    ...(request.type === 'fulltext' && indexesStopwords ? { hasStopwords: true } : {}),
    ...(fulltextParserOf(request) === undefined ? {} : { parser: fulltextParserOf(request) }),
  };
}

/** Returns the full-text parser. Throws 1128 if it is unknown. */
function fulltextParserOf({ type, options }: IndexRequest): IndexInfo['parser'] {
  const name = type === 'fulltext' ? options?.parser : undefined;
  if (name === undefined) return undefined;
  if (name.toLowerCase() !== 'ngram') throw sqlErrors.functionNotDefined(name);
  return 'ngram';
}

function buildKeyPart(
  part: Extract<ddl.KeyPart, { kind: 'column' }>,
  columns: readonly ColumnInfo[],
  indexType: IndexRequest['type'],
): IndexColumn {
  const column = findNamed(columns, part.name.name);
  if (column === undefined || column.isIndexExpression === true) throw sqlErrors.keyColumnDoesNotExist(part.name.name);
  if (part.length === 0) throw sqlErrors.keyPart0(column.name);
  const { type } = column;
  const isText = indexType === 'fulltext' || indexType === 'spatial';
  if (!isText || type.class === 'json') checkKeyColumn(column, part.length !== undefined);
  if (indexType === 'fulltext' && type.class !== 'string') throw sqlErrors.badFtColumn(column.name);
  if (indexType === 'spatial') checkSpatialColumn(column);
  const isString = type.class === 'string' || type.class === 'bytes';
  const isBlob = isLongString(column);
  if (isString && !isBlob && type.length === 0) throw sqlErrors.wrongKeyColumn(column.name);
  if (part.length !== undefined && (!isString || (!isBlob && part.length > type.length))) throw sqlErrors.wrongSubKey();
  const isWhole = part.length === undefined || (!isBlob && part.length === type.length) || isText;
  return {
    columnOffset: column.offset,
    prefixLength: isWhole ? -1 : (part.length ?? -1),
    descending: part.descending,
  };
}

/** A vector is stored as bytes like a geometry, but cannot have a spatial index. */
function checkSpatialColumn({ declaredType, type }: ColumnInfo): void {
  if (declaredType === undefined || declaredType === 'vector') throw sqlErrors.spatialMustHaveGeometry();
  if (type.nullable) throw sqlErrors.spatialCantHaveNull();
}

export function isLongString({ type }: ColumnInfo): boolean {
  const isString = type.class === 'string' || type.class === 'bytes';
  return isString && !['char', 'varchar', 'binary', 'varbinary'].includes(type.name);
}

/** Throws 3152 for JSON and 1170 for TEXT and BLOB without a length: such columns cannot be part of a key. */
export function checkKeyColumn(column: ColumnInfo, hasLength: boolean): void {
  if (column.type.class === 'json') throw sqlErrors.jsonUsedAsKey(column.name);
  if (column.type.vector !== undefined) throw sqlErrors.wrongKeyColumn(column.name);
  if (!hasLength && isLongString(column)) throw sqlErrors.blobKeyWithoutLength(column.name);
}

export function keyLengthError(
  { kind, columns: parts }: IndexInfo,
  columns: readonly ColumnInfo[],
): SqlError | undefined {
  if (kind === 'fulltext' || kind === 'spatial' || kind === 'vector') return undefined;
  let total = 0;
  for (const part of parts) {
    const column = columns[part.columnOffset];
    const type = column?.elementType ?? column?.type;
    if (type === undefined || (type.class !== 'string' && type.class !== 'bytes')) {
      total += type === undefined || type.class === 'json' ? 0 : inlineStorageBytes(type);
      continue;
    }
    const perCharacter = type.class === 'string' ? (findCharset(type.charset.name)?.maxBytes ?? 1) : 1;
    total += (part.prefixLength >= 0 ? part.prefixLength : type.length) * perCharacter;
  }
  return total > MAX_KEY_BYTES ? sqlErrors.tooLongKey(MAX_KEY_BYTES) : undefined;
}

/** Checks the name of an index that is not the primary key. */
export function indexNameError(name: string): SqlError | undefined {
  if (name.length > MAX_NAME_LENGTH) return sqlErrors.tooLongIdent(name);
  return /^$|^primary$| $/i.test(name) ? sqlErrors.wrongNameForIndex(name) : undefined;
}

/**
 * Marks the unique indexes that ALTER TABLE adds without rebuilding the table. InnoDB checks them after the older ones,
 * whatever their place in the definition, and that order decides which row an upsert finds. A rebuild resets it.
 */
export function withUniqueCheckOrder(
  before: TableInfo,
  after: TableInfo,
  { isRebuilt }: { isRebuilt: boolean },
): TableInfo {
  const hasOlder = before.indexes.some(({ unique, primary }) => unique && !primary);
  const indexes = after.indexes.map((index) => {
    if (isRebuilt) return index.checkOrder === undefined ? index : withoutCheckOrder(index);
    const isLater = hasOlder && index.unique && !index.primary && before.indexes.every(({ id }) => id !== index.id);
    return isLater ? { ...index, checkOrder: before.nextIndexId } : index;
  });
  return { ...after, indexes };
}

export function withoutCheckOrder({ checkOrder: _, ...index }: IndexInfo): IndexInfo {
  return index;
}

/** Returns the given name, or else the first column's name, with a numeric suffix if that is taken. */
function indexName(request: IndexRequest, existing: readonly IndexInfo[]): string {
  if (request.name !== undefined) {
    if (/^primary$/i.test(request.name)) throw sqlErrors.wrongNameForIndex(request.name);
    if (findNamed(existing, request.name) !== undefined) throw sqlErrors.dupKeyName(request.name);
    return request.name;
  }
  const [first] = request.parts;
  if (first?.kind === 'column') return unusedName(first.name.name, [...existing, { name: 'PRIMARY' }]);
  return unusedName(isVectorRequest(request) ? 'vector_index' : FUNCTIONAL_INDEX, existing);
}

/** Raises warning 1831 for each new index (one not in `old`) that duplicates an earlier one. */
export function warnOfDuplicateIndexes(
  { statement }: DdlContext,
  database: string,
  { name, indexes, columns }: TableInfo,
  old: readonly IndexInfo[] = [],
): void {
  const seen = new Set<string>();
  for (const index of indexes.toSorted((left, right) => left.id - right.id)) {
    if (index.primary || index.columns.some((part) => columns[part.columnOffset]?.isIndexExpression === true)) continue;
    const form = JSON.stringify([index.kind, index.metric, index.unique, index.global, index.columns]);
    if (seen.has(form) && !old.some(({ id }) => id === index.id)) {
      reportAsWarning(statement, sqlErrors.dupIndex(index.name, database, name));
    }
    seen.add(form);
  }
}
