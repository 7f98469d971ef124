/** SHOW CREATE TABLE, VIEW and DATABASE: text that creates the object again, in MySQL 8.0's form. */

import {
  type ColumnInfo,
  type DatabaseInfo,
  declaredName,
  type FieldType,
  type ForeignKeyInfo,
  findCharset,
  INDEX_FUNCTIONS,
  type IndexInfo,
  isGlobalIndex,
  isVectorIndex,
  publicForeignKeys,
  type TableInfo,
  type ViewInfo,
  valueFormatterOf,
} from '../../../engine/index.ts';
import { quoteAccount, quoteIdentifier, quoteQualified, quoteShowCreateString } from '../../../parser/index.ts';
import { AUTO_ID_CACHE } from '../../coordination/ids/id-allocator.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { ttlColumn, ttlOf } from '../../schema/catalog/table-ttl.ts';
import { isUniqueAcrossPartitions } from '../../schema/partition/partition-function.ts';
import { policyOf } from '../../schema/placement/placed-table.ts';
import { DEFAULT_RANGE_BITS } from './column-definition.ts';
import { addedPrimaryKeyParts } from './compatibility/logged-primary-key.ts';
import { sortedByName } from './constraint-names.ts';
import { partitionText } from './partitions/show-partitions.ts';
import { engineOf, showCreateOptions } from './table-options.ts';
import { ignoreLimitsClause } from './table-validation.ts';
import { DISTANCE_NAMES } from './vector-index.ts';

export function showCreateDatabase(
  info: Pick<DatabaseInfo, 'name' | 'charset' | 'collation' | 'isReadOnly'>,
  ifNotExists: boolean,
): string {
  const isDefault = findCharset(info.charset)?.defaultCollation === info.collation && info.charset !== 'utf8mb4';
  const collate = isDefault ? '' : ` COLLATE ${info.collation}`;
  const exists = ifNotExists ? '/*!32312 IF NOT EXISTS*/ ' : '';
  const readOnly = info.isReadOnly === true ? ' /* READ ONLY = 1 */' : '';
  return `CREATE DATABASE ${exists}${quoteIdentifier(info.name)} /*!40100 DEFAULT CHARACTER SET ${info.charset}${collate} */ /*!80016 DEFAULT ENCRYPTION='N' */${readOnly}`;
}

/** Formats a placement policy as a comment that only TiDB executes, or '' if there is none. */
export function placementText(policy: string | undefined): string {
  return policy === undefined ? '' : ` /*T![placement] PLACEMENT POLICY=${quoteIdentifier(policy)} */`;
}

/** Like `showCreateDatabase`, but includes the placement policy. */
export function showDatabaseWithPolicy(
  info: Pick<DatabaseInfo, 'name' | 'charset' | 'collation' | 'placement'>,
  ifNotExists: boolean,
): string {
  return `${showCreateDatabase(info, ifNotExists)}${placementText(info.placement?.name)}`;
}

/** Formats AUTO_ID_CACHE as a comment that MySQL ignores, or '' if the table has the default. */
export function autoIdCacheClause({ options }: TableInfo): string {
  const size = options[AUTO_ID_CACHE];
  return size === undefined ? '' : ` /*T![auto_id_cache] AUTO_ID_CACHE=${size} */`;
}

/** Formats the row expiry options as comments that MySQL ignores, or '' if the table has none. */
export function ttlText(table: TableInfo): string {
  const ttl = ttlOf(table);
  const column = ttl && ttlColumn(table, ttl);
  if (ttl === undefined || column === undefined) return '';
  const options = [
    `TTL=${quoteIdentifier(column.name)} + INTERVAL ${ttl.interval}`,
    `TTL_ENABLE='${ttl.isEnabled ? 'ON' : 'OFF'}'`,
    `TTL_JOB_INTERVAL='${ttl.jobInterval}'`,
  ];
  return options.map((option) => ` /*T![ttl] ${option} */`).join('');
}

/**
 * 'mysql', the default, is for the binlog, whose statements MySQL 8.0 must be able to run. 'cdc' has the same columns and
 * keys, and all else that 'shoal' has in comments.
 */
type Dialect = 'shoal' | 'cdc' | 'mysql';

/**
 * Returns a definition that MySQL accepts. `nextId` is the AUTO_INCREMENT or AUTO_RANDOM_BASE value to show. It is
 * omitted if it is 1. The dialect 'mysql' omits AUTO_ID_CACHE, the TTL, vector formats and placement policies.
 */
export function showCreateTable(
  database: string,
  table: TableInfo,
  nextId: bigint,
  dialect: Dialect = 'mysql',
): string {
  const placement = dialect !== 'mysql' ? placementText : () => '';
  const extensions = dialect !== 'mysql' ? autoIdCacheClause(table) + ttlText(table) + ignoreLimitsClause(table) : '';
  const lines = [
    ...table.columns.filter(isShown).map((column) => columnLine(table, column, dialect)),
    ...table.indexes.filter(({ state }) => state === 'public').map((index) => shownIndexLine(table, index, dialect)),
    ...sortedByName(publicForeignKeys(table)).map((key) => foreignKeyLine(database, key)),
    ...sortedByName(table.checks).map(
      (check) =>
        `CONSTRAINT ${quoteIdentifier(check.name)} CHECK (${check.text})${check.enforced ? '' : ' /*!80016 NOT ENFORCED */'}`,
    ),
  ];
  const body = lines.map((line) => `  ${line}`).join(',\n');
  const kind = isTemporaryTable(table) ? 'TEMPORARY TABLE' : 'TABLE';
  const partitions = table.partitioning === undefined ? '' : `\n${partitionText(table.partitioning, placement)}`;
  return `CREATE ${kind} ${quoteIdentifier(table.name)} (\n${body}\n) ${tableOptions(table, nextId)}${extensions}${placement(policyOf(table))}${partitions}`;
}

/**
 * Returns the part of CREATE TABLE after the name, for a copy of `table`. The collation is omitted if it is the
 * database's default.
 */
export function showTableLike(table: TableInfo, database: Pick<DatabaseInfo, 'collation'> | undefined): string {
  const text = showCreateTable('', { ...table, foreignKeys: [] }, 1n);
  const shown = text.slice(text.indexOf(' (\n') + 1);
  return table.collation === database?.collation ? shown.replace(/ DEFAULT CHARSET=\w+(?: COLLATE=\w+)?/, '') : shown;
}

function isShown(column: ColumnInfo): boolean {
  return column.state === 'public' && column.isIndexExpression !== true;
}

function tableOptions(table: TableInfo, nextId: bigint): string {
  const parts = [`ENGINE=${engineOf(table)}`];
  const isRandom = table.columns.some(({ autoRandom }) => autoRandom !== undefined);
  if (nextId > 1n && !isRandom) parts.push(`AUTO_INCREMENT=${nextId}`);
  parts.push(`DEFAULT CHARSET=${table.charset}`);
  const isDefault = findCharset(table.charset)?.defaultCollation === table.collation;
  if (!isDefault || table.charset === 'utf8mb4') parts.push(`COLLATE=${table.collation}`);
  parts.push(...showCreateOptions(table));
  if (table.comment !== '') parts.push(`COMMENT=${quoteShowCreateString(table.comment)}`);
  if (table.options['connection']) parts.push(`CONNECTION=${quoteShowCreateString(table.options['connection'])}`);
  if (nextId > 1n && isRandom) parts.push(`/*T![auto_rand_base] AUTO_RANDOM_BASE=${nextId} */`);
  const sharding = [
    ...(table.shardRowIdBits === undefined ? [] : [`SHARD_ROW_ID_BITS=${table.shardRowIdBits}`]),
    ...(table.preSplitRegions === undefined ? [] : [`PRE_SPLIT_REGIONS=${table.preSplitRegions}`]),
  ];
  if (sharding.length > 0) parts.push(`/*T! ${sharding.join(' ')} */`);
  return parts.join(' ');
}

/** Formats AUTO_RANDOM as a comment that MySQL ignores. */
export function autoRandomText({ shardBits, rangeBits }: NonNullable<ColumnInfo['autoRandom']>): string {
  return `/*T![auto_rand] AUTO_RANDOM(${shardBits}${rangeBits === DEFAULT_RANGE_BITS ? '' : `, ${rangeBits}`}) */`;
}

/* ------------------------------------------------------------------ columns */

/** A column's type as SHOW CREATE TABLE and information_schema's COLUMN_TYPE write it. */
export function typeText(type: FieldType): string {
  if (type.geometry !== undefined) return type.geometry.kind;
  if (type.vector !== undefined)
    return type.vector.dimension === undefined ? 'vector' : `vector(${type.vector.dimension})`;
  const sign = `${type.unsigned && !type.zerofill ? ' unsigned' : ''}${type.zerofill ? ' unsigned zerofill' : ''}`;
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      if (type.name === 'tinyint' && type.length === 1 && !type.unsigned) return 'tinyint(1)';
      return `${type.name}${type.zerofill ? `(${type.length})` : ''}${sign}`;
    case 'decimal':
      return `decimal(${type.length},${type.scale})${sign}`;
    case 'float':
    case 'double':
      return `${type.name}${type.scale < 31 ? `(${type.length},${type.scale})` : ''}${sign}`;
    case 'bit':
    case 'char':
    case 'varchar':
    case 'binary':
    case 'varbinary':
      return `${type.name}(${type.length})`;
    case 'datetime':
    case 'timestamp':
    case 'time':
      return type.scale > 0 ? `${type.name}(${type.scale})` : type.name;
    case 'enum':
    case 'set':
      return `${type.name}(${type.elements.map(quoteShowCreateString).join(',')})`;
    default:
      return type.name;
  }
}

/** Returns TEXT or BINARY, or undefined unless the type is a vector whose format is decided. */
export function vectorFormatName({ vector }: FieldType): string | undefined {
  return vector === undefined || vector.format === 'undecided' ? undefined : (vector.format ?? 'text').toUpperCase();
}

export function columnLine(table: TableInfo, column: ColumnInfo, dialect: Dialect = 'mysql'): string {
  const { type } = column;
  const isBlob = type.vector !== undefined && dialect !== 'shoal';
  const parts = [quoteIdentifier(column.name), isBlob ? `longblob /*T![vector] ${typeText(type)} */` : typeText(type)];
  if (type.class === 'string' || type.class === 'enum' || type.class === 'set')
    parts.push(...collationClauses(table, column));
  if (column.generated !== undefined) {
    const { text, stored } = column.generated;
    parts.push(`GENERATED ALWAYS AS (${text}) ${stored ? 'STORED' : 'VIRTUAL'}`);
  }
  if (!type.nullable) parts.push('NOT NULL');
  else if (type.name === 'timestamp') parts.push('NULL');
  if (type.geometry?.srid !== undefined) parts.push(`/*!80003 SRID ${type.geometry.srid} */`);
  parts.push(...defaultClauses(column));
  if (column.onUpdateNow) {
    parts.push(`ON UPDATE CURRENT_TIMESTAMP${type.scale > 0 ? `(${type.scale})` : ''}`);
  }
  if (column.autoIncrement) parts.push('AUTO_INCREMENT');
  if (column.autoRandom !== undefined) parts.push(autoRandomText(column.autoRandom));
  if (column.invisible) parts.push('/*!80023 INVISIBLE */');
  if (column.comment !== '') parts.push(`COMMENT ${quoteShowCreateString(column.comment)}`);
  const format = dialect === 'mysql' ? undefined : vectorFormatName(type);
  if (format !== undefined) parts.push(`/*T![vector_format] VECTOR FORMAT ${format} */`);
  return parts.join(' ');
}

/** The character set and collation are shown if they differ from the table's or were declared explicitly. */
function collationClauses(table: TableInfo, { type, namesCollation }: ColumnInfo): string[] {
  const { name: charset, defaultCollation } = type.charset;
  const shown: string[] = [];
  if (type.collation.name !== table.collation || namesCollation === true) shown.push(`CHARACTER SET ${charset}`);
  const isNamed = type.collation.name !== defaultCollation || namesCollation === true;
  // The default collation of utf8mb4 differs between MySQL versions, so it is always shown.
  const isModern = charset === 'utf8mb4' && shown.length > 0;
  if (isNamed || isModern) shown.push(`COLLATE ${type.collation.name}`);
  return shown;
}

export function defaultClauses(column: ColumnInfo): string[] {
  const { default: given, type } = column;
  if (column.generated !== undefined || column.autoIncrement) return [];
  if (given.kind === 'expression') return [`DEFAULT ${given.text}`];
  if (given.kind === 'none' && given.dropped === true) return [];
  const isNull = type.nullable && (given.kind === 'none' || given.value === null);
  if (isNull) return /(text|blob)$/.test(declaredName(type)) ? [] : ['DEFAULT NULL'];
  if (given.kind === 'none' || given.value === null) return [];
  if (type.name === 'bit') return [`DEFAULT b'${BigInt(given.value as number | bigint).toString(2)}'`];
  if (type.class === 'bytes') return [`DEFAULT ${bytesText(given.value as Uint8Array)}`];
  const text = valueFormatterOf(type)(given.value);
  return [`DEFAULT ${quoteShowCreateString(text)}`];
}

/** Prints bytes as a string if they are valid UTF-8, and otherwise in hex. */
function bytesText(value: Uint8Array): string {
  const bytes = Buffer.from(value);
  const text = bytes.toString('utf8');
  return Buffer.from(text, 'utf8').equals(bytes)
    ? quoteShowCreateString(text)
    : `0x${bytes.toString('hex').toUpperCase()}`;
}

/* ------------------------------------------------------------------ keys */

/** The start of the comments that hide the syntax of global indexes from MySQL. */
export const GLOBAL_INDEX_COMMENT = '/*T![global_index]';

/**
 * The same for syntax that TiDB lacks too. CDC tools such as go-mysql use TiDB's parser, which reads the comments of
 * features that it knows, and they skip a statement that it rejects.
 */
export const GLOBAL_KEY_COMMENT = '/*T![shoal_global_key]';

/** Returns text that stands for PRIMARY KEY, but names an ordinary index for readers that skip the comment. */
export function globalPrimaryAsPlainKey(commentStart: string): string {
  return `${commentStart} PRIMARY */ KEY \`_global_primary\``;
}

function shownIndexLine(table: TableInfo, index: IndexInfo, dialect: Dialect): string {
  // A snapshot needs a primary key even where the binlog has none.
  const isAsDeclared = dialect === 'shoal' || (dialect === 'cdc' && index.primary && isDemoted(table, index));
  return isAsDeclared ? indexLine(table, index, dialect) : indexLineForBinlog(table, index);
}

/** Returns whether the binlog gives MySQL an ordinary index, which Shoal reads as the unique key. */
export function isDemoted(table: TableInfo, index: IndexInfo): boolean {
  return isUniqueAcrossPartitions(table, index) && !(index.primary && addedPrimaryKeyParts(table).length > 0);
}

/** Formats an index for the binlog. A key that MySQL cannot enforce is extended by parts that Shoal ignores, or demoted. */
export function indexLineForBinlog(table: TableInfo, index: IndexInfo): string {
  const added = (index.primary ? addedPrimaryKeyParts(table) : []).map(
    ({ columnOffset }) => `${GLOBAL_KEY_COMMENT} IGNORE */ ${quoteIdentifier(table.columns[columnOffset]!.name)}`,
  );
  const line = indexLine(table, index, 'mysql', added);
  if (!isDemoted(table, index)) return line;
  return index.primary
    ? line.replace('PRIMARY KEY', globalPrimaryAsPlainKey(GLOBAL_INDEX_COMMENT))
    : line.replace('UNIQUE', `${GLOBAL_INDEX_COMMENT} UNIQUE */`);
}

function indexScopeText(index: IndexInfo): string {
  if (!isGlobalIndex(index)) return '';
  return `${index.primary ? ' /*T![clustered_index] NONCLUSTERED */' : ''} ${GLOBAL_INDEX_COMMENT} GLOBAL */`;
}

export function indexLine(
  table: TableInfo,
  index: IndexInfo,
  dialect: Dialect = 'mysql',
  addedParts: readonly string[] = [],
): string {
  const columns = index.columns.map((part) => {
    const column = table.columns[part.columnOffset];
    const isExpression = column?.isIndexExpression === true;
    const name = isExpression ? `(${column.generated?.text})` : quoteIdentifier(column?.name ?? '');
    return `${name}${part.prefixLength >= 0 ? `(${part.prefixLength})` : ''}${part.descending ? ' DESC' : ''}`;
  });
  const list = `(${[...columns, ...addedParts].join(',')})`;
  const using = index.namesBtree === true ? ' USING BTREE' : '';
  const comment = index.comment === '' ? '' : ` COMMENT ${quoteShowCreateString(index.comment)}`;
  const parser = index.parser === undefined ? '' : ` /*!50100 WITH PARSER ${quoteIdentifier(index.parser)} */ `;
  const options = `${using}${comment}${index.invisible ? ' /*!80000 INVISIBLE */' : ''}${parser}${indexScopeText(index)}`;
  if (isVectorIndex(index)) {
    const name = quoteIdentifier(index.name);
    if (dialect === 'shoal')
      return `VECTOR INDEX ${name} ((${INDEX_FUNCTIONS[index.metric].toUpperCase()}${list}))${options}`;
    // MySQL gets the smallest index that it can create, so that it can also run the statements that name the index later.
    return `KEY ${name} (${columns[0]}(1)) /*T![vector] DISTANCE=${DISTANCE_NAMES[index.metric]} */${options}`;
  }
  if (index.primary) return `PRIMARY KEY ${list}${options}`;
  const kind = index.kind === 'fulltext' || index.kind === 'spatial' ? `${index.kind.toUpperCase()} KEY` : 'KEY';
  return `${index.unique ? 'UNIQUE KEY' : kind} ${quoteIdentifier(index.name)} ${list}${options}`;
}

function foreignKeyLine(database: string, key: ForeignKeyInfo): string {
  return `CONSTRAINT ${quoteIdentifier(key.name)} ${foreignKeyClause(database, key)}`;
}

/** A foreign key without its name. */
export function foreignKeyClause(database: string, key: ForeignKeyInfo): string {
  const list = (names: readonly string[]): string => names.map(quoteIdentifier).join(', ');
  const qualifier = key.referencedDatabase === database ? '' : `${quoteIdentifier(key.referencedDatabase)}.`;
  const onDelete = key.onDelete === 'NO ACTION' ? '' : ` ON DELETE ${key.onDelete}`;
  const onUpdate = key.onUpdate === 'NO ACTION' ? '' : ` ON UPDATE ${key.onUpdate}`;
  return `FOREIGN KEY (${list(key.columns)}) REFERENCES ${qualifier}${quoteIdentifier(key.referencedTable)} (${list(key.referencedColumns)})${onDelete}${onUpdate}`;
}

/* ------------------------------------------------------------------ views */

/** If `database` is given, the view and its tables are printed with qualified names. */
export function showCreateView(name: string, view: ViewInfo, database?: string): string {
  const check = view.checkOption === 'NONE' ? '' : ` WITH ${view.checkOption} CHECK OPTION`;
  const columns = view.hasColumnList === false ? '' : `(${view.columns.map(quoteIdentifier).join(',')}) `;
  const select = database === undefined ? (view.shown ?? view.select) : view.select;
  return `CREATE ALGORITHM=${view.algorithm} DEFINER=${quoteAccount(view.definer)} SQL SECURITY ${view.security} VIEW ${quoteQualified(database, name)} ${columns}AS ${select}${check}`;
}
