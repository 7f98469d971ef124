/**
 * Encodes database and table definitions as JSON with TiDB's field names, so that TiDB tools can read the schema.
 * Fields that TiDB lacks are stored under `shoal`.
 */

import type { ColumnId, DatabaseId, IndexId, TableId } from '../../../base/index.ts';
import {
  type CheckInfo,
  type ColumnDefault,
  type ColumnInfo,
  type DatabaseInfo,
  DateTime,
  type Datum,
  type FieldType,
  type ForeignKeyInfo,
  type IndexInfo,
  type SchemaState,
  SPATIAL_INDEX_FORMAT,
  STRING_KEY_FORMAT,
  stableTableId,
  type TableInfo,
  type ViewInfo,
} from '../../../engine/index.ts';
import { counterDatabaseId } from '../../coordination/ids/stored-counter.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { datumFromText, datumToText } from './datum-text.ts';
import { hasFormatDependentKeys, withOldFormatsKept, withOldFormatsMarked } from './old-table-formats.ts';
import {
  decodePartitioning,
  encodePartitioning,
  type NameJson,
  nameJson,
  type PartitioningJson,
} from './partition-json.ts';
import { decodeType, encodeType, hasNoDefault, type TypeJson, withoutDefault } from './type-json.ts';

interface DatabaseJson {
  readonly id: number;
  readonly db_name: NameJson;
  readonly charset: string;
  readonly collate: string;
  readonly state: number;
  readonly policy_ref_info?: { readonly id: number; readonly name: NameJson } | undefined;
  readonly read_only?: true | undefined;
}

interface ColumnJson {
  readonly id: number;
  readonly name: NameJson;
  readonly offset: number;
  readonly origin_default: string | null;
  readonly default: string | null;
  /** Only for TIMESTAMP, and absent in columns of earlier versions. */
  readonly default_utc?: string | null;
  readonly default_is_expr: boolean;
  readonly has_default: boolean;
  readonly generated_expr_string: string;
  readonly generated_stored: boolean;
  readonly generated_revision?: number;
  readonly type: TypeJson;
  readonly state: number;
  readonly comment: string;
  readonly hidden: boolean;
  readonly auto_increment: boolean;
  readonly auto_random?: ColumnInfo['autoRandom'];
  readonly on_update_now: boolean;
}

interface IndexJson {
  readonly id: number;
  readonly idx_name: NameJson;
  readonly idx_cols: readonly {
    readonly name: NameJson;
    readonly offset: number;
    readonly length: number;
    readonly desc: boolean;
  }[];
  readonly state: number;
  readonly comment: string;
  readonly index_type: number;
  readonly is_unique: boolean;
  readonly is_primary: boolean;
  readonly is_invisible: boolean;
  readonly vector_metric?: IndexInfo['metric'];
  readonly is_global?: boolean;
  /** The format of the strings in the keys, if they depend on it. It is absent for format 1. */
  readonly key_format?: number | undefined;
  readonly suspended?: IndexInfo['suspended'];
}

export interface TableJson {
  readonly id: number;
  readonly name: NameJson;
  readonly charset: string;
  readonly collate: string;
  readonly cols: readonly ColumnJson[];
  readonly index_info: readonly IndexJson[];
  readonly constraint_info: readonly CheckInfo[];
  readonly fk_info: readonly ForeignKeyInfo[];
  readonly state: number;
  readonly pk_is_handle: boolean;
  readonly is_common_handle: boolean;
  readonly common_handle_version: number;
  readonly comment: string;
  readonly auto_inc_id: number;
  /** Earlier versions kept these two in `shoal.options`, where they have no effect. */
  readonly shard_row_id_bits?: number;
  readonly pre_split_regions?: number;
  readonly max_col_id: number;
  readonly max_idx_id: number;
  readonly update_timestamp: string;
  readonly view: ViewInfo | null;
  readonly partition?: PartitioningJson;
  readonly shoal: {
    readonly createTime: number;
    readonly options: Readonly<Record<string, string>>;
    /** The ids of the hidden columns of functional indexes. A column that is only `hidden` is an INVISIBLE column. */
    readonly expressions?: readonly number[] | undefined;
    /** By column id: the types of the elements of multi-valued indexes. */
    readonly elements?: Readonly<Record<string, TypeJson>> | undefined;
    /** By column id: the declared types of columns that are stored as bytes. */
    readonly declaredTypes?: Readonly<Record<string, string>> | undefined;
    /** By column id: the vector types. A VECTOR column of an earlier version has none, and is a LONGBLOB with any bytes. */
    readonly vectors?: Readonly<Record<string, FieldType['vector']>> | undefined;
    /** By column id: the reference systems of spatial columns. */
    readonly srids?: Readonly<Record<string, number>> | undefined;
    /** The ids of the columns with an explicit collation. */
    readonly collated?: readonly number[] | undefined;
    /** The ids of the indexes that were created implicitly for foreign keys. */
    readonly implied?: readonly number[] | undefined;
    /** The ids of the FULLTEXT indexes that have stored entries. */
    readonly words?: readonly number[] | undefined;
    /** The ids of the FULLTEXT indexes that use the ngram parser. */
    readonly ngrams?: readonly number[] | undefined;
    /** The ids of the FULLTEXT indexes that have entries for stopwords. */
    readonly stopwords?: readonly number[] | undefined;
    /** By index id: the entry formats of the SPATIAL indexes that have entries. */
    readonly spatial?: Readonly<Record<string, number>> | undefined;
    /** `IndexInfo.checkOrder`, by index id. */
    readonly checkOrders?: Readonly<Record<number, number>> | undefined;
    /** Ids of the indexes whose definitions say USING BTREE. */
    readonly btree?: readonly number[] | undefined;
    readonly lostPartitions?: true | undefined;
    readonly filledFrom?: number;
    readonly counterDatabaseId?: number;
    /** Defaults to the table's id. */
    readonly identity?: number;
    readonly job?: number;
    readonly notesId?: number;
  };
}

const SCHEMA_STATES_BY_CODE: readonly SchemaState[] = [
  'none',
  'delete-only',
  'write-only',
  'write-reorganization',
  'delete-reorganization',
  'public',
];
const indexKinds: readonly IndexInfo['kind'][] = ['btree', 'hash', 'fulltext', 'spatial', 'array', 'vector'];

function stateOf(number: number): SchemaState {
  return SCHEMA_STATES_BY_CODE[number] ?? 'none';
}

export function encodeDatabase(info: DatabaseInfo): Buffer {
  const json: DatabaseJson = {
    id: info.id,
    db_name: nameJson(info.name),
    charset: info.charset,
    collate: info.collation,
    state: SCHEMA_STATES_BY_CODE.indexOf('public'),
    policy_ref_info: info.placement && { id: info.placement.id, name: nameJson(info.placement.name) },
    read_only: info.isReadOnly,
  };
  return encodeRecord(json);
}

export function decodeDatabase(bytes: Uint8Array): DatabaseInfo {
  const json = decodeRecord<DatabaseJson>(bytes);
  const policy = json.policy_ref_info;
  return {
    id: json.id as DatabaseId,
    name: json.db_name.O,
    charset: json.charset,
    collation: json.collate,
    ...(policy === undefined ? {} : { placement: { id: policy.id, name: policy.name.O } }),
    ...(json.read_only === true && { isReadOnly: true }),
  };
}

/* ------------------------------------------------------------------ tables */

/** Returns the ids of the matching items. Without any, it returns undefined, so that JSON omits the field. */
function idsOfMatchingItems<T extends ColumnInfo | IndexInfo>(
  items: readonly T[],
  matches: (item: T) => boolean | undefined,
): number[] | undefined {
  const ids = items.filter(matches).map(({ id }) => id);
  return ids.length > 0 ? ids : undefined;
}

/** Like `idsOfMatchingItems`, for the defined values of an attribute. */
function valuesById<T extends ColumnInfo | IndexInfo, V>(
  items: readonly T[],
  attribute: (item: T) => V | undefined,
): Record<string, V> | undefined {
  const entries = items.map((item) => [item.id, attribute(item)]).filter(([, value]) => value !== undefined);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

export function encodeTable(info: TableInfo): Buffer {
  const json: TableJson = {
    id: info.id,
    name: nameJson(info.name),
    charset: info.charset,
    collate: info.collation,
    cols: info.columns.map(encodeColumn),
    index_info: info.indexes.map((index) => encodeIndex(info, index)),
    constraint_info: info.checks,
    fk_info: info.foreignKeys,
    state: SCHEMA_STATES_BY_CODE.indexOf(info.state),
    pk_is_handle: info.pkIsHandle,
    is_common_handle: info.isCommonHandle,
    common_handle_version: info.isCommonHandle ? 1 : 0,
    comment: info.comment,
    auto_inc_id: info.autoIncrementStart,
    ...(info.shardRowIdBits === undefined ? {} : { shard_row_id_bits: info.shardRowIdBits }),
    ...(info.preSplitRegions === undefined ? {} : { pre_split_regions: info.preSplitRegions }),
    max_col_id: info.nextColumnId - 1,
    max_idx_id: info.nextIndexId - 1,
    update_timestamp: info.updateTs,
    view: info.view ?? null,
    ...(info.partitioning === undefined ? {} : { partition: encodePartitioning(info.partitioning) }),
    shoal: {
      createTime: info.createTime,
      options: info.options,
      implied: idsOfMatchingItems(info.indexes, (index) => index.implied),
      checkOrders: valuesById(info.indexes, (index) => index.checkOrder),
      btree: idsOfMatchingItems(info.indexes, (index) => index.namesBtree),
      words: idsOfMatchingItems(info.indexes, ({ kind }) => kind === 'fulltext'),
      stopwords: idsOfMatchingItems(info.indexes, (index) => index.hasStopwords),
      ngrams: idsOfMatchingItems(info.indexes, (index) => index.parser === 'ngram'),
      spatial: valuesById(info.indexes, ({ kind }) => (kind === 'spatial' ? SPATIAL_INDEX_FORMAT : undefined)),
      expressions: idsOfMatchingItems(info.columns, (column) => column.isIndexExpression),
      elements: valuesById(info.columns, ({ elementType }) => elementType && encodeType(elementType)),
      declaredTypes: valuesById(info.columns, (column) => column.declaredType),
      vectors: valuesById(info.columns, ({ type }) => type.vector),
      srids: valuesById(info.columns, ({ type }) => type.geometry?.srid),
      collated: idsOfMatchingItems(info.columns, (column) => column.namesCollation),
      lostPartitions: info.hasLostPartitions,
      ...(info.filledFrom === undefined ? {} : { filledFrom: info.filledFrom }),
      ...(stableTableId(info) === info.id ? {} : { identity: stableTableId(info) }),
      ...(counterDatabaseId(info) === info.databaseId ? {} : { counterDatabaseId: counterDatabaseId(info) }),
      ...(info.job === undefined ? {} : { job: info.job }),
      ...(info.notesId === undefined ? {} : { notesId: info.notesId }),
    },
  };
  return encodeRecord(withOldFormatsKept(json, info));
}

export function decodeTable(databaseId: DatabaseId, bytes: Uint8Array): TableInfo {
  const json = decodeRecord<TableJson>(bytes);
  const columns = json.cols.map((column): ColumnInfo => {
    const { declaredTypes, srids, vectors, collated, expressions } = json.shoal;
    const declared = declaredTypes?.[column.id];
    const element = json.shoal.elements?.[column.id];
    const decoded = decodeColumn(column, expressions?.includes(column.id) === true, vectors?.[column.id]);
    return {
      ...decoded,
      ...(declared === undefined ? {} : withDeclaredType(decoded.type, declared, srids?.[column.id])),
      ...(element === undefined ? {} : { elementType: decodeType(element) }),
      ...(collated?.includes(column.id) === true ? { namesCollation: true } : {}),
    };
  });
  return withOldFormatsMarked(json, {
    id: json.id as TableId,
    ...(json.shoal.identity === undefined ? {} : { identity: json.shoal.identity as TableId }),
    ...(json.shoal.job === undefined ? {} : { job: json.shoal.job }),
    ...(json.shoal.notesId === undefined ? {} : { notesId: json.shoal.notesId as TableId }),
    ...(json.shoal.counterDatabaseId === undefined
      ? {}
      : { counterHome: { tableId: json.id as TableId, databaseId: json.shoal.counterDatabaseId as DatabaseId } }),
    databaseId,
    name: json.name.O,
    charset: json.charset,
    collation: json.collate,
    comment: json.comment,
    columns,
    indexes: json.index_info.map((index) => ({
      ...decodeIndex(index),
      ...(json.shoal.implied?.includes(index.id) === true ? { implied: true } : {}),
      ...(json.shoal.checkOrders?.[index.id] === undefined ? {} : { checkOrder: json.shoal.checkOrders[index.id] }),
      ...(json.shoal.btree?.includes(index.id) === true ? { namesBtree: true } : {}),
      ...(json.shoal.stopwords?.includes(index.id) === true ? { hasStopwords: true } : {}),
      ...(json.shoal.ngrams?.includes(index.id) === true ? { parser: 'ngram' as const } : {}),
    })),
    foreignKeys: json.fk_info,
    checks: json.constraint_info,
    pkIsHandle: json.pk_is_handle,
    isCommonHandle: json.is_common_handle,
    ...(json.view === null ? {} : { view: json.view }),
    ...(json.partition === undefined ? {} : { partitioning: decodePartitioning(json.partition) }),
    autoIncrementStart: json.auto_inc_id,
    ...(json.shard_row_id_bits === undefined ? {} : { shardRowIdBits: json.shard_row_id_bits }),
    ...(json.pre_split_regions === undefined ? {} : { preSplitRegions: json.pre_split_regions }),
    ...(json.shoal.filledFrom === undefined ? {} : { filledFrom: json.shoal.filledFrom as TableId }),
    nextColumnId: json.max_col_id + 1,
    nextIndexId: json.max_idx_id + 1,
    createTime: json.shoal.createTime,
    updateTs: json.update_timestamp,
    state: stateOf(json.state),
    options: json.shoal.options,
    ...(json.shoal.lostPartitions && { hasLostPartitions: true }),
  });
}

function withDeclaredType(
  type: FieldType,
  declaredType: string,
  srid: number | undefined,
): Pick<ColumnInfo, 'declaredType' | 'type'> {
  if (declaredType === 'vector') return { declaredType, type };
  const kind = declaredType === 'geometrycollection' ? 'geomcollection' : declaredType;
  return { declaredType, type: { ...type, geometry: { kind, srid } } };
}

function encodeColumn(column: ColumnInfo): ColumnJson {
  const { default: given, type } = column;
  const text = given.kind === 'value' ? datumToText(given.value, type) : null;
  return {
    id: column.id,
    name: nameJson(column.name),
    offset: column.offset,
    origin_default: column.originDefault === undefined ? null : datumToText(column.originDefault, type),
    default: given.kind === 'expression' ? given.text : text,
    ...(given.kind === 'value' && given.utc !== undefined ? { default_utc: datumToText(given.utc, type) } : {}),
    default_is_expr: given.kind === 'expression',
    has_default: given.kind !== 'none',
    generated_expr_string: column.generated?.text ?? '',
    generated_stored: column.generated?.stored ?? false,
    ...(column.generated?.revision === undefined ? {} : { generated_revision: column.generated.revision }),
    type: given.kind === 'none' && given.dropped === true ? withoutDefault(encodeType(type)) : encodeType(type),
    state: SCHEMA_STATES_BY_CODE.indexOf(column.state),
    comment: column.comment,
    hidden: column.invisible,
    auto_increment: column.autoIncrement,
    ...(column.autoRandom === undefined ? {} : { auto_random: column.autoRandom }),
    on_update_now: column.onUpdateNow,
  };
}

function decodeColumn(json: ColumnJson, isIndexExpression: boolean, vector: FieldType['vector']): ColumnInfo {
  const type = vector === undefined ? decodeType(json.type) : { ...decodeType(json.type), vector };
  const originDefault: Datum = datumFromText(json.origin_default, type);
  const base = {
    id: json.id as ColumnId,
    name: json.name.O,
    offset: json.offset,
    type,
    default: decodeDefault(json, type),
    originDefault: originDefault ?? undefined,
    autoIncrement: json.auto_increment,
    ...(json.auto_random === undefined ? {} : { autoRandom: json.auto_random }),
    onUpdateNow: json.on_update_now,
    comment: json.comment,
    invisible: json.hidden,
    state: stateOf(json.state),
  };
  if (json.generated_expr_string === '') return base;
  const { generated_expr_string: text, generated_stored: stored, generated_revision: revision } = json;
  const generated = revision === undefined ? { text, stored } : { text, stored, revision };
  return isIndexExpression ? { ...base, generated, isIndexExpression } : { ...base, generated };
}

function decodeDefault(json: ColumnJson, type: ColumnInfo['type']): ColumnDefault {
  if (!json.has_default) return hasNoDefault(json.type) ? { kind: 'none', dropped: true } : { kind: 'none' };
  if (json.default_is_expr) return { kind: 'expression', text: json.default ?? '' };
  const utc = datumFromText(json.default_utc ?? null, type);
  return { kind: 'value', value: datumFromText(json.default, type), ...(utc instanceof DateTime ? { utc } : {}) };
}

function encodeIndex(table: TableInfo, index: IndexInfo): IndexJson {
  return {
    id: index.id,
    idx_name: nameJson(index.name),
    idx_cols: index.columns.map((part) => ({
      name: nameJson(table.columns[part.columnOffset]?.name ?? ''),
      offset: part.columnOffset,
      length: part.prefixLength,
      desc: part.descending,
    })),
    state: SCHEMA_STATES_BY_CODE.indexOf(index.state),
    comment: index.comment,
    index_type: indexKinds.indexOf(index.kind) + 1,
    is_unique: index.unique,
    is_primary: index.primary,
    is_invisible: index.invisible,
    vector_metric: index.metric,
    ...(index.global === true && { is_global: true }),
    suspended: index.suspended,
    ...(hasFormatDependentKeys(table, index) && { key_format: STRING_KEY_FORMAT }),
  };
}

function decodeIndex(json: IndexJson): IndexInfo {
  return {
    id: json.id as IndexId,
    name: json.idx_name.O,
    columns: json.idx_cols.map((part) => ({
      columnOffset: part.offset,
      prefixLength: part.length,
      descending: part.desc,
    })),
    unique: json.is_unique,
    primary: json.is_primary,
    invisible: json.is_invisible,
    ...(json.vector_metric && { metric: json.vector_metric }),
    ...(json.is_global === true && { global: true }),
    kind: indexKinds[json.index_type - 1] ?? 'btree',
    comment: json.comment,
    state: stateOf(json.state),
    ...(json.suspended && { suspended: json.suspended }),
  };
}

export function isSameTable(left: TableInfo, right: TableInfo): boolean {
  return left === right || encodeTable(left).equals(encodeTable(right));
}
