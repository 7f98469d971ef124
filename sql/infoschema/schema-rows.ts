/** The information_schema tables about databases, indexes, constraints and views, and the list of related providers. */

import {
  type ForeignKeyInfo,
  isClusteredKey,
  isGlobalIndex,
  publicForeignKeys,
  type TableInfo,
} from '../../engine/index.ts';
import { escapeQuotes } from '../../parser/index.ts';
import { tablesReadByView } from '../execution/ddl/view-references.ts';
import { isUpdatable } from '../planning/binder/updatable-view.ts';
import { virtualSchemaInfo } from '../schema/catalog/virtual-schema.ts';
import { columns } from './column-rows.ts';
import { partitions } from './partition-rows.ts';
import { tables } from './table-rows.ts';
import {
  type ColumnGetters,
  type RowProviders,
  rowBuilder,
  type VirtualContext,
  type VirtualRow,
} from './virtual-rows.ts';
import {
  describedTables,
  findTable,
  indexesOf,
  matchingSchemas,
  matchingTables,
  storedTables,
} from './wanted-tables.ts';

const CATALOG = 'def';

function* schemata(context: VirtualContext): Generator<VirtualRow> {
  for (const { name } of matchingSchemas(context, ['SCHEMA_NAME'], (each) =>
    context.statement.access.seesDatabase(each),
  )) {
    const stored = context.catalog.databases.get(name)?.info;
    const { charset, collation } = stored ?? virtualSchemaInfo({ name });
    yield {
      CATALOG_NAME: CATALOG,
      SCHEMA_NAME: name,
      DEFAULT_CHARACTER_SET_NAME: charset,
      DEFAULT_COLLATION_NAME: collation,
      SQL_PATH: null,
      DEFAULT_ENCRYPTION: 'NO',
      TIDB_PLACEMENT_POLICY_NAME: stored?.placement?.name ?? null,
    };
  }
}

/** A spatial index key is a bounding rectangle of four doubles. */
const SPATIAL_KEY_BYTES = 32;

const INDEX_TYPES = {
  btree: 'BTREE',
  hash: 'BTREE',
  array: 'BTREE',
  fulltext: 'FULLTEXT',
  spatial: 'SPATIAL',
  vector: 'HNSW',
} as const;

function* statistics(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table, isVirtual } of describedTables(context)) {
    if (table.indexes.length === 0) continue;
    const isEstimated = !isVirtual && context.selected.has('CARDINALITY');
    const distinct = isEstimated ? context.statistics.summary(table).distinct : () => 0;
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
          EXPRESSION: isExpression ? escapeQuotes(column.generated?.text ?? '') : null,
        };
      }
    }
  }
}

function* tidbIndexes(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of matchingTables(context)) {
    for (const index of indexesOf(table)) {
      for (const [i, { columnOffset, prefixLength }] of index.columns.entries()) {
        const column = table.columns[columnOffset];
        const isExpression = column?.isIndexExpression === true;
        yield {
          TABLE_SCHEMA: schema,
          TABLE_NAME: table.name,
          NON_UNIQUE: index.unique ? 0 : 1,
          KEY_NAME: index.name,
          SEQ_IN_INDEX: i + 1,
          COLUMN_NAME: isExpression ? null : (column?.name ?? null),
          SUB_PART: prefixLength > 0 ? prefixLength : null,
          INDEX_COMMENT: index.comment,
          EXPRESSION: isExpression ? (column.generated?.text ?? null) : null,
          INDEX_ID: index.id,
          IS_VISIBLE: index.invisible ? 'NO' : 'YES',
          CLUSTERED: isClusteredKey(index) ? 'YES' : 'NO',
          IS_GLOBAL: isGlobalIndex(index) ? 1 : 0,
        };
      }
    }
  }
}

/** A column of a unique key, or of the foreign key `foreign`. `position` counts from 0. */
interface KeyColumn {
  readonly schema: string;
  readonly table: TableInfo;
  readonly constraint: string;
  readonly column: string;
  readonly position: number;
  readonly foreign: ForeignKeyInfo | undefined;
}

const KEY_COLUMN_USAGE: ColumnGetters<KeyColumn> = {
  CONSTRAINT_CATALOG: () => CATALOG,
  CONSTRAINT_SCHEMA: ({ schema }) => schema,
  CONSTRAINT_NAME: ({ constraint }) => constraint,
  TABLE_CATALOG: () => CATALOG,
  TABLE_SCHEMA: ({ schema }) => schema,
  TABLE_NAME: ({ table }) => table.name,
  COLUMN_NAME: ({ column }) => column,
  ORDINAL_POSITION: ({ position }) => position + 1,
  POSITION_IN_UNIQUE_CONSTRAINT: ({ foreign, position }) => foreign && position + 1,
  REFERENCED_TABLE_SCHEMA: ({ foreign }) => foreign?.referencedDatabase,
  REFERENCED_TABLE_NAME: ({ foreign }) => foreign?.referencedTable,
  REFERENCED_COLUMN_NAME: ({ foreign, position }) => foreign?.referencedColumns[position],
};

function isHidden({ statement }: VirtualContext, schema: string, table: string, column: string): boolean {
  return statement.access.columnPrivileges(schema, table, column).length === 0;
}

function* keyColumnUsage(context: VirtualContext): Generator<VirtualRow> {
  const rowOf = rowBuilder(context, KEY_COLUMN_USAGE);
  for (const { schema, table } of describedTables(context)) {
    for (const index of indexesOf(table)) {
      if (!index.unique && !index.primary) continue;
      for (const [position, { columnOffset }] of index.columns.entries()) {
        const { name: column = '', isIndexExpression } = table.columns[columnOffset] ?? {};
        if (isIndexExpression === true || isHidden(context, schema, table.name, column)) continue;
        yield rowOf({ schema, table, constraint: index.name, column, position, foreign: undefined });
      }
    }
    for (const foreign of publicForeignKeys(table)) {
      for (const [position, column] of foreign.columns.entries()) {
        if (isHidden(context, schema, table.name, column)) continue;
        yield rowOf({ schema, table, constraint: foreign.name, column, position, foreign });
      }
    }
  }
}

function* tableConstraints(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of describedTables(context)) {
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
    for (const { name } of publicForeignKeys(table)) yield row(name, 'FOREIGN KEY');
    for (const { name, enforced } of table.checks) yield row(name, 'CHECK', enforced);
  }
}

function uniqueConstraintName(
  context: VirtualContext,
  { referencedDatabase: database, referencedTable: name, referencedColumns: columns }: ForeignKeyInfo,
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
  const namesUniqueKey = context.selected.has('UNIQUE_CONSTRAINT_NAME');
  for (const { schema, table } of storedTables(context)) {
    for (const key of publicForeignKeys(table)) {
      yield {
        CONSTRAINT_CATALOG: CATALOG,
        CONSTRAINT_SCHEMA: schema,
        CONSTRAINT_NAME: key.name,
        UNIQUE_CONSTRAINT_CATALOG: CATALOG,
        UNIQUE_CONSTRAINT_SCHEMA: key.referencedDatabase,
        UNIQUE_CONSTRAINT_NAME: namesUniqueKey ? uniqueConstraintName(context, key) : null,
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
        CHECK_CLAUSE: escapeQuotes(text),
      };
    }
  }
}

/**
 * Removes the character set introducers that SHOW CREATE VIEW has, because VIEW_DEFINITION is in a single character
 * set.
 */
function viewDefinitionText(select: string): string {
  const parts = /'(?:[^'\\]|\\[\s\S]|'')*'|`(?:[^`]|``)*`|_[a-z0-9]+(?=')/g;
  return select.replace(parts, (part) => (part.startsWith('_') ? '' : part));
}

function* views(context: VirtualContext): Generator<VirtualRow> {
  const { access } = context.statement;
  for (const { schema, table } of matchingTables(context)) {
    const { view } = table;
    if (view === undefined) continue;
    yield {
      TABLE_CATALOG: CATALOG,
      TABLE_SCHEMA: schema,
      TABLE_NAME: table.name,
      get VIEW_DEFINITION() {
        return access.tablePrivileges(schema, table.name).has('SHOW VIEW') ? viewDefinitionText(view.select) : '';
      },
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
  for (const { schema, table: view } of matchingTables(context, { schema: ['VIEW_SCHEMA'], table: 'VIEW_NAME' })) {
    if (view.view === undefined) continue;
    for (const { database, name } of tablesReadByView(view, schema)) {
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

function* namesOfTables(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    yield { TABLE_CATALOG: CATALOG, TABLE_SCHEMA: schema, TABLE_NAME: table.name };
  }
}

function* namesOfColumns(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    for (const { name, isIndexExpression } of table.columns) {
      if (isIndexExpression === true || isHidden(context, schema, table.name, name)) continue;
      yield { TABLE_CATALOG: CATALOG, TABLE_SCHEMA: schema, TABLE_NAME: table.name, COLUMN_NAME: name };
    }
  }
}

export const schemaRows: RowProviders = {
  schemata,
  *schemata_extensions(context) {
    for (const row of schemata(context)) {
      const name = String(row['SCHEMA_NAME']);
      yield {
        CATALOG_NAME: CATALOG,
        SCHEMA_NAME: name,
        OPTIONS: context.catalog.isReadOnly(name) ? 'READ ONLY=1' : '',
      };
    }
  },
  tables,
  tables_extensions: namesOfTables,
  columns,
  columns_extensions: namesOfColumns,
  statistics,
  tidb_indexes: tidbIndexes,
  key_column_usage: keyColumnUsage,
  table_constraints: tableConstraints,
  referential_constraints: referentialConstraints,
  check_constraints: checkConstraints,
  views,
  view_table_usage: viewTableUsage,
  partitions,
};
