/** The information_schema tables about databases, tables, columns and constraints. */

import { DateTime, type IndexInfo, sqlErrors, type TableInfo, type TimeZone } from '../../engine/index.ts';
import { isUpdatable } from '../binder/updatable-view.ts';
import { virtualSchemaInfo } from '../catalog/virtual-schema.ts';
import { typeText } from '../ddl/show-create.ts';
import { createOptions, engineOf, rowFormatOf, shardingInfo } from '../ddl/table-options.ts';
import { isViewValid, tablesOf } from '../ddl/view-references.ts';
import { policyOf } from '../placement/placed-table.ts';
import { columnInZone } from '../table/zoned-default.ts';
import { characterLengths, columnKey, defaultText, escapedText, extraText, numericPrecision } from './column-text.ts';
import { partitionRows } from './partition-rows.ts';
import type { RowProviders, VirtualContext, VirtualRow } from './virtual-rows.ts';

const CATALOG = 'def';

interface Located {
  readonly schema: string;
  readonly table: TableInfo;
  readonly isVirtual: boolean;
}

/** Returns the tables that pass the pushed-down filters on TABLE_SCHEMA, CONSTRAINT_SCHEMA and TABLE_NAME. */
function wantedTables(context: VirtualContext): Generator<Located> {
  const { mayWant } = context;
  return allTables(
    context,
    (schema) => mayWant('TABLE_SCHEMA', schema) && mayWant('CONSTRAINT_SCHEMA', schema),
    ({ name }) => mayWant('TABLE_NAME', name),
  );
}

/** Returns all tables that the current account may see, including virtual ones, ordered by schema and name. */
function* allTables(
  { catalog, statement: { access } }: VirtualContext,
  isWanted: (schema: string) => boolean = () => true,
  isTableWanted: (table: TableInfo) => boolean = () => true,
): Generator<Located> {
  const schemas = new Map<string, { readonly tables: () => readonly TableInfo[]; readonly isVirtual: boolean }>();
  for (const [name, { tables }] of catalog.databases) {
    const visible = (): TableInfo[] => [...tables.values()].filter(({ state }) => state === 'public');
    schemas.set(name, { tables: visible, isVirtual: false });
  }
  for (const schema of catalog.virtualSchemas.values()) {
    const own = (): TableInfo[] => [
      ...[...schema.tables.values()].map(({ info }) => info),
      ...(schema.views?.values() ?? []),
    ];
    schemas.set(schema.name, { tables: own, isVirtual: true });
  }
  for (const [schema, { tables, isVirtual }] of [...schemas].sort(([left], [right]) => (left < right ? -1 : 1))) {
    if (!isWanted(schema)) continue;
    const sorted = tables()
      .filter(isTableWanted)
      .sort((left, right) => (left.name < right.name ? -1 : 1));
    for (const table of sorted) if (access.seesTable(schema, table.name)) yield { schema, table, isVirtual };
  }
}

/** Like `wantedTables`, without virtual tables. */
export function* storedTables(context: VirtualContext): Generator<Located> {
  for (const located of wantedTables(context)) if (!located.isVirtual) yield located;
}

function localTime(seconds: number, zone: TimeZone): DateTime | null {
  if (seconds === 0) return null;
  const micros = seconds * 1_000_000;
  return DateTime.fromEpochMicros(micros + zone.offsetSecondsAt(micros) * 1_000_000) ?? null;
}

function* schemata({ catalog, statement: { access } }: VirtualContext): Generator<VirtualRow> {
  const rows = new Map<string, readonly [charset: string, collation: string, policy?: string | undefined]>();
  for (const [name, { info }] of catalog.databases) {
    rows.set(name, [info.charset, info.collation, info.placement?.name]);
  }
  for (const schema of catalog.virtualSchemas.values()) {
    const { name, charset, collation } = virtualSchemaInfo(schema);
    rows.set(name, [charset, collation]);
  }
  for (const name of [...rows.keys()].filter((each) => access.seesDatabase(each)).sort()) {
    const [charset, collation, policy] = rows.get(name) ?? ['', ''];
    yield {
      CATALOG_NAME: CATALOG,
      SCHEMA_NAME: name,
      DEFAULT_CHARACTER_SET_NAME: charset,
      DEFAULT_COLLATION_NAME: collation,
      SQL_PATH: null,
      DEFAULT_ENCRYPTION: 'NO',
      TIDB_PLACEMENT_POLICY_NAME: policy ?? null,
    };
  }
}

function findTable({ catalog }: VirtualContext, database: string, name: string): TableInfo | undefined {
  const computed = catalog.virtualSchemas.get(database.toLowerCase());
  return (
    catalog.databases.get(database)?.tables.get(name) ??
    computed?.tables.get(name.toLowerCase())?.info ??
    computed?.views?.get(name)
  );
}

/**
 * Returns a view's TABLE_COMMENT. For an invalid view it is the error message, which is also a warning if the view is
 * in the current database.
 */
function viewComment(schema: string, view: TableInfo, context: VirtualContext): string {
  if (isViewValid(view, schema, (database, name) => findTable(context, database, name))) return 'VIEW';
  const { errno, message } = sqlErrors.viewInvalid(schema, view.name);
  if (schema === context.statement.currentDatabase()) context.statement.warn({ level: 'Warning', errno, message });
  return message;
}

const NO_DATA = { rows: 0, dataBytes: 0, indexBytes: () => 0 };

/** The AUTO_INCREMENT counters of this many tables are read concurrently, so that they share a round trip to a store. */
const COUNTERS_AT_ONCE = 256;

async function nextIdOf({ table, isVirtual }: Located, context: VirtualContext): Promise<bigint | undefined> {
  const isCounted = !isVirtual && table.columns.some(({ autoIncrement }) => autoIncrement);
  return isCounted ? await context.nextId(table) : undefined;
}

/** `nextId` is given for a table with an AUTO_INCREMENT column. */
function tableRow(
  { schema, table, isVirtual }: Located,
  context: VirtualContext,
  nextId: bigint | undefined,
): VirtualRow {
  const base = { TABLE_CATALOG: CATALOG, TABLE_SCHEMA: schema, TABLE_NAME: table.name };
  const created = localTime(table.createTime, context.statement.evaluation.timeZone);
  if (table.view !== undefined) {
    return {
      ...base,
      TABLE_TYPE: 'VIEW',
      CREATE_TIME: created,
      get TABLE_COMMENT() {
        return isVirtual ? table.comment : viewComment(schema, table, context);
      },
    };
  }
  if (schema === 'information_schema') {
    return { ...base, TABLE_TYPE: 'SYSTEM VIEW', VERSION: 10, TABLE_ROWS: 0, CREATE_TIME: null, TABLE_COMMENT: '' };
  }
  const { rows, dataBytes, indexBytes } = isVirtual ? NO_DATA : context.statistics.summary(table);
  // `base` is not spread here, because a spread before so many properties is much slower than the rest of the function.
  return {
    TABLE_CATALOG: CATALOG,
    TABLE_SCHEMA: schema,
    TABLE_NAME: table.name,
    TABLE_TYPE: 'BASE TABLE',
    TIDB_PLACEMENT_POLICY_NAME: policyOf(table) ?? null,
    TIDB_ROW_ID_SHARDING_INFO: isVirtual ? null : shardingInfo(table),
    ENGINE: schema === 'performance_schema' ? 'PERFORMANCE_SCHEMA' : engineOf(table),
    VERSION: 10,
    ROW_FORMAT: rowFormatOf(table),
    TABLE_ROWS: rows,
    AVG_ROW_LENGTH: rows === 0 ? 0 : Math.floor(dataBytes / rows),
    DATA_LENGTH: dataBytes,
    MAX_DATA_LENGTH: 0,
    INDEX_LENGTH: indexesOf(table).reduce((bytes, index) => bytes + indexBytes(index), 0),
    DATA_FREE: 0,
    AUTO_INCREMENT: nextId ?? null,
    CREATE_TIME: created,
    TABLE_COLLATION: table.collation,
    CREATE_OPTIONS: createOptions(table),
    TABLE_COMMENT: table.comment,
  };
}

function* columns(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table, isVirtual } of wantedTables(context)) {
    const mayBeBroken = table.view !== undefined && !isVirtual;
    if (mayBeBroken && !isViewValid(table, schema, (...place) => findTable(context, ...place))) continue;
    let position = 0;
    for (const column of table.columns) {
      if (column.state !== 'public' || column.isIndexExpression === true || (isVirtual && column.invisible)) continue;
      position++;
      const privileges = context.statement.access.columnPrivileges(schema, table.name, column.name);
      if (privileges.length === 0) continue;
      const { type } = column;
      const [characters, octets] = characterLengths(type);
      const [precision, scale] = numericPrecision(type);
      const isText = type.class === 'string' || type.class === 'enum' || type.class === 'set';
      yield {
        TABLE_CATALOG: CATALOG,
        TABLE_SCHEMA: schema,
        TABLE_NAME: table.name,
        COLUMN_NAME: column.name,
        ORDINAL_POSITION: position,
        COLUMN_DEFAULT: defaultText(columnInZone(column, context.statement.evaluation.timeZone)),
        IS_NULLABLE: type.nullable ? 'YES' : 'NO',
        DATA_TYPE: type.geometry?.kind ?? column.declaredType ?? type.name,
        CHARACTER_MAXIMUM_LENGTH: characters,
        CHARACTER_OCTET_LENGTH: octets,
        NUMERIC_PRECISION: precision,
        NUMERIC_SCALE: scale,
        DATETIME_PRECISION: hasFraction(type.name) ? Math.max(type.scale, 0) : null,
        CHARACTER_SET_NAME: isText ? type.charset.name : null,
        COLLATION_NAME: isText ? type.collation.name : null,
        COLUMN_TYPE: type.geometry?.kind ?? column.declaredType ?? typeText(type),
        COLUMN_KEY: columnKey(table, column),
        EXTRA: extraText(column),
        PRIVILEGES: privileges.join(',').toLowerCase(),
        COLUMN_COMMENT: column.comment,
        GENERATION_EXPRESSION: escapedText(column.generated?.text ?? ''),
        SRS_ID: type.geometry?.srid ?? null,
      };
    }
  }
}

function hasFraction(name: string): boolean {
  return name === 'datetime' || name === 'timestamp' || name === 'time';
}

/** Public indexes, the primary key first. */
function indexesOf(table: TableInfo): readonly IndexInfo[] {
  const visible = table.indexes.filter(({ state }) => state === 'public');
  return [...visible.filter(({ primary }) => primary), ...visible.filter(({ primary }) => !primary)];
}

/** A spatial index key is a bounding rectangle of four doubles. */
const SPATIAL_KEY_BYTES = 32;

const INDEX_TYPES = {
  btree: 'BTREE',
  hash: 'BTREE',
  array: 'BTREE',
  fulltext: 'FULLTEXT',
  spatial: 'SPATIAL',
} as const;

function* statistics(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table, isVirtual } of wantedTables(context)) {
    if (table.indexes.length === 0) continue;
    const distinct = isVirtual ? () => 0 : context.statistics.summary(table).distinct;
    for (const index of indexesOf(table)) {
      for (const [i, part] of index.columns.entries()) {
        const column = table.columns[part.columnOffset];
        const isExpression = column?.isIndexExpression === true;
        yield {
          TABLE_CATALOG: CATALOG,
          TABLE_SCHEMA: schema,
          TABLE_NAME: table.name,
          NON_UNIQUE: index.unique || index.primary ? 0 : 1,
          INDEX_SCHEMA: schema,
          INDEX_NAME: index.name,
          SEQ_IN_INDEX: i + 1,
          COLUMN_NAME: isExpression ? null : (column?.name ?? null),
          COLLATION: index.kind === 'fulltext' ? null : part.descending ? 'D' : 'A',
          CARDINALITY: distinct(index, i + 1),
          SUB_PART: index.kind === 'spatial' ? SPATIAL_KEY_BYTES : part.prefixLength > 0 ? part.prefixLength : null,
          PACKED: null,
          NULLABLE: column?.type.nullable === true ? 'YES' : '',
          INDEX_TYPE: INDEX_TYPES[index.kind],
          COMMENT: '',
          INDEX_COMMENT: index.comment,
          IS_VISIBLE: index.invisible ? 'NO' : 'YES',
          EXPRESSION: isExpression ? escapedText(column.generated?.text ?? '') : null,
        };
      }
    }
  }
}

function keyColumn(schema: string, table: string, name: string, column: string, position: number): VirtualRow {
  return {
    CONSTRAINT_CATALOG: CATALOG,
    CONSTRAINT_SCHEMA: schema,
    CONSTRAINT_NAME: name,
    TABLE_CATALOG: CATALOG,
    TABLE_SCHEMA: schema,
    TABLE_NAME: table,
    COLUMN_NAME: column,
    ORDINAL_POSITION: position,
  };
}

function* keyColumnUsage(context: VirtualContext): Generator<VirtualRow> {
  const { access } = context.statement;
  const isHidden = (schema: string, table: string, column: string): boolean =>
    access.columnPrivileges(schema, table, column).length === 0;
  for (const { schema, table } of wantedTables(context)) {
    for (const index of indexesOf(table)) {
      if (!index.unique && !index.primary) continue;
      for (const [i, { columnOffset }] of index.columns.entries()) {
        const { name: column = '', isIndexExpression } = table.columns[columnOffset] ?? {};
        if (isIndexExpression === true || isHidden(schema, table.name, column)) continue;
        yield keyColumn(schema, table.name, index.name, column, i + 1);
      }
    }
    for (const key of table.foreignKeys) {
      for (const [i, column] of key.columns.entries()) {
        if (isHidden(schema, table.name, column)) continue;
        yield {
          ...keyColumn(schema, table.name, key.name, column, i + 1),
          POSITION_IN_UNIQUE_CONSTRAINT: i + 1,
          REFERENCED_TABLE_SCHEMA: key.referencedDatabase,
          REFERENCED_TABLE_NAME: key.referencedTable,
          REFERENCED_COLUMN_NAME: key.referencedColumns[i] ?? null,
        };
      }
    }
  }
}

function* tableConstraints(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of wantedTables(context)) {
    const row = (name: string, type: string, enforced = true): VirtualRow => ({
      CONSTRAINT_CATALOG: CATALOG,
      CONSTRAINT_SCHEMA: schema,
      CONSTRAINT_NAME: name,
      TABLE_SCHEMA: schema,
      TABLE_NAME: table.name,
      CONSTRAINT_TYPE: type,
      ENFORCED: enforced ? 'YES' : 'NO',
    });
    for (const index of indexesOf(table)) {
      if (index.primary) yield row(index.name, 'PRIMARY KEY');
      else if (index.unique) yield row(index.name, 'UNIQUE');
    }
    for (const { name } of table.foreignKeys) yield row(name, 'FOREIGN KEY');
    for (const { name, enforced } of table.checks) yield row(name, 'CHECK', enforced);
  }
}

function uniqueConstraintName(
  context: VirtualContext,
  database: string,
  name: string,
  columns: readonly string[],
): string {
  const table = context.catalog.databases.get(database)?.tables.get(name);
  const index = table?.indexes.find(
    ({ unique, primary, columns: parts }) =>
      (unique || primary) &&
      parts.length === columns.length &&
      parts.every(
        ({ columnOffset }, i) => table.columns[columnOffset]?.name.toLowerCase() === columns[i]?.toLowerCase(),
      ),
  );
  return index?.name ?? 'PRIMARY';
}

function* referentialConstraints(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    for (const key of table.foreignKeys) {
      yield {
        CONSTRAINT_CATALOG: CATALOG,
        CONSTRAINT_SCHEMA: schema,
        CONSTRAINT_NAME: key.name,
        UNIQUE_CONSTRAINT_CATALOG: CATALOG,
        UNIQUE_CONSTRAINT_SCHEMA: key.referencedDatabase,
        UNIQUE_CONSTRAINT_NAME: uniqueConstraintName(
          context,
          key.referencedDatabase,
          key.referencedTable,
          key.referencedColumns,
        ),
        MATCH_OPTION: 'NONE',
        UPDATE_RULE: key.onUpdate,
        DELETE_RULE: key.onDelete,
        TABLE_NAME: table.name,
        REFERENCED_TABLE_NAME: key.referencedTable,
      };
    }
  }
}

function* checkConstraints(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    for (const { name, text } of table.checks) {
      yield {
        CONSTRAINT_CATALOG: CATALOG,
        CONSTRAINT_SCHEMA: schema,
        CONSTRAINT_NAME: name,
        CHECK_CLAUSE: escapedText(text),
      };
    }
  }
}

/**
 * Removes the character set introducers that SHOW CREATE VIEW has, because VIEW_DEFINITION is in a single character
 * set.
 */
function plainText(select: string): string {
  const parts = /'(?:[^'\\]|\\[\s\S]|'')*'|`(?:[^`]|``)*`|_[a-z0-9]+(?=')/g;
  return select.replace(parts, (part) => (part.startsWith('_') ? '' : part));
}

function* views(context: VirtualContext): Generator<VirtualRow> {
  const { access } = context.statement;
  for (const { schema, table } of wantedTables(context)) {
    const { view } = table;
    if (view === undefined) continue;
    yield {
      TABLE_CATALOG: CATALOG,
      TABLE_SCHEMA: schema,
      TABLE_NAME: table.name,
      VIEW_DEFINITION: access.tablePrivileges(schema, table.name).has('SHOW VIEW') ? plainText(view.select) : '',
      CHECK_OPTION: view.checkOption,
      get IS_UPDATABLE() {
        return isUpdatable(view, schema, (...name) => findTable(context, ...name)) ? 'YES' : 'NO';
      },
      DEFINER: view.definer,
      SECURITY_TYPE: view.security,
      CHARACTER_SET_CLIENT: view.characterSetClient ?? 'utf8mb4',
      COLLATION_CONNECTION: view.collationConnection ?? 'utf8mb4_0900_ai_ci',
    };
  }
}

function* viewTableUsage(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table: view } of allTables(context)) {
    if (view.view === undefined) continue;
    for (const { database, name } of tablesOf(view, schema)) {
      if (!context.statement.access.seesTable(database, name)) continue;
      yield {
        VIEW_CATALOG: CATALOG,
        VIEW_SCHEMA: schema,
        VIEW_NAME: view.name,
        TABLE_CATALOG: CATALOG,
        TABLE_SCHEMA: database,
        TABLE_NAME: findTable(context, database, name)?.name ?? name,
      };
    }
  }
}

async function partitions(context: VirtualContext): Promise<readonly VirtualRow[]> {
  const rows: VirtualRow[] = [];
  for (const located of storedTables(context)) {
    if (located.table.view !== undefined) continue;
    rows.push(...(await partitionRows(context, located.table, tableRow(located, context, undefined))));
  }
  return rows;
}

function* namesOfTables(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    yield { TABLE_CATALOG: CATALOG, TABLE_SCHEMA: schema, TABLE_NAME: table.name };
  }
}

function* namesOfColumns(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    for (const { name, isIndexExpression } of table.columns) {
      if (
        isIndexExpression === true ||
        context.statement.access.columnPrivileges(schema, table.name, name).length === 0
      )
        continue;
      yield { TABLE_CATALOG: CATALOG, TABLE_SCHEMA: schema, TABLE_NAME: table.name, COLUMN_NAME: name };
    }
  }
}

export const schemaRows: RowProviders = {
  schemata,
  *schemata_extensions(context) {
    for (const row of schemata(context)) {
      yield { CATALOG_NAME: CATALOG, SCHEMA_NAME: row['SCHEMA_NAME'] ?? null, OPTIONS: '' };
    }
  },
  async tables(context) {
    const rows: VirtualRow[] = [];
    const wanted = [...wantedTables(context)];
    for (let from = 0; from < wanted.length; from += COUNTERS_AT_ONCE) {
      const some = wanted.slice(from, from + COUNTERS_AT_ONCE);
      const nextIds = await Promise.all(some.map((located) => nextIdOf(located, context)));
      for (const [i, located] of some.entries()) rows.push(tableRow(located, context, nextIds[i]));
    }
    return rows;
  },
  tables_extensions: namesOfTables,
  columns,
  columns_extensions: namesOfColumns,
  statistics,
  key_column_usage: keyColumnUsage,
  table_constraints: tableConstraints,
  referential_constraints: referentialConstraints,
  check_constraints: checkConstraints,
  views,
  view_table_usage: viewTableUsage,
  partitions,
};
