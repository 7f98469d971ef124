/** Rewrites a CREATE or ALTER TABLE from a MySQL or MariaDB source wherever Shoal would give it another meaning. */

import type { TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { DdlTextEditor, type ParserMode, quoteIdentifier } from '../../../../parser/index.ts';
import type { CatalogDatabase } from '../../../schema/catalog/versions/databases.ts';
import type { SourceServer } from '../../../statement/source-stream.ts';
import { engineOf } from '../table-options.ts';
import { keepGeneratedKeyFirst } from './generated-key.ts';
import { columnDefinitionsOf, constraintsOf, optionsOf, type TableStatement } from './ignored-clauses.ts';

export interface SourceServerRules {
  readonly server: SourceServer;
  /** explicit_defaults_for_timestamp. */
  readonly hasExplicitDefaults: boolean;
  /** The table's database on this server. */
  readonly database: CatalogDatabase | undefined;
}

/** The first versions in which REFERENCES in a column definition creates a foreign key. */
const INLINE_REFERENCES_MIN_VERSION = { mysql: 90_000, mariadb: 100_500, shoal: 0 };
const GENERATED_KEY_MIN_VERSION = 80_030;
/** MySQL may replace an engine that it does not know by InnoDB. */
const ENGINES_WITHOUT_FOREIGN_KEYS = /^(myisam|aria|memory|heap|merge|mrg_myisam|csv|archive|blackhole)$/i;

/** Returns undefined if the statement needs no change. */
export function rewriteForMysqlSemantics(text: string, mode: ParserMode, rules: SourceServerRules): string | undefined {
  const { server, database } = rules;
  const editor = new DdlTextEditor(text, mode, { keepsExtensions: true });
  const node = editor.statement as TableStatement;
  const before = node.kind === 'alter-table' ? database?.tables.get(node.table.name.name) : undefined;
  const engine = optionsOf(node).findLast((option) => option.kind === 'engine')?.name ?? (before && engineOf(before));
  const hasForeignKeys = !ENGINES_WITHOUT_FOREIGN_KEYS.test(engine ?? '');
  if (!hasForeignKeys) discardForeignKeys(editor, node, before);
  if (!hasForeignKeys || server.version < INLINE_REFERENCES_MIN_VERSION[server.product])
    omitInlineReferences(editor, node);
  if (!rules.hasExplicitDefaults) addTimestampAttributes(editor, node, before);
  if (node.kind === 'alter-table' && before !== undefined && database !== undefined) {
    if (server.product === 'mysql' && server.version >= GENERATED_KEY_MIN_VERSION)
      keepGeneratedKeyFirst(editor, node, before);
    const { charset, collation } = database.info;
    for (const action of node.actions) {
      if (action.kind === 'convert-charset' && (action.charset ?? action.collation) === undefined)
        editor.replace(action, `CONVERT TO CHARACTER SET ${charset} COLLATE ${collation}`);
    }
  }
  return editor.isEdited ? editor.toString() : undefined;
}

export function omitInlineReferences(editor: DdlTextEditor, node: TableStatement): void {
  for (const option of columnDefinitionsOf(node).flatMap(({ options }) => options))
    if (option.kind === 'references') editor.omit(option);
}

function lowerName({ name }: { readonly name: string }): string {
  return name.toLowerCase();
}

/** Of a foreign key, such engines keep only the index, unless another index starts with its columns. */
function discardForeignKeys(editor: DdlTextEditor, node: TableStatement, before: TableInfo | undefined): void {
  const actions = node.kind === 'alter-table' ? node.actions : [];
  const indexed = indexedColumns(node, before);
  for (const key of constraintsOf(node).filter((constraint) => constraint.kind === 'foreign-key')) {
    const columns = key.columns.map(lowerName);
    const given = key.name ?? key.indexName;
    const name = given === undefined ? '' : quoteIdentifier(given.name);
    if (indexed.some((index) => columns.every((column, i) => index[i] === column)))
      editor.omit(actions.find((action) => action.kind === 'add-constraint' && action.constraint === key) ?? key);
    else editor.replace(key, `KEY ${name} (${columns.map(quoteIdentifier).join(', ')})`);
    indexed.push(columns);
  }
  if (before?.foreignKeys.length === 0)
    for (const action of actions) if (action.kind === 'drop-foreign-key') editor.omit(action);
}

/** Returns the column names of each index. A prefix or an expression has none. */
function indexedColumns(node: TableStatement, before: TableInfo | undefined): (string | undefined)[][] {
  return [
    ...(before?.indexes ?? []).map(({ columns }) =>
      columns.map((part) =>
        part.prefixLength < 0 ? before?.columns[part.columnOffset]?.name.toLowerCase() : undefined,
      ),
    ),
    ...columnDefinitionsOf(node)
      .filter((column) => hasOption(column, 'primary-key', 'unique', 'serial-default'))
      .map(({ name }) => [lowerName(name)]),
    ...constraintsOf(node)
      .filter((constraint) => constraint.kind === 'index')
      .map(({ parts }) =>
        parts.map((part) => (part.kind === 'column' && part.length === undefined ? lowerName(part.name) : undefined)),
      ),
  ];
}

function hasOption({ options }: ddl.ColumnDefinition, ...kinds: readonly ddl.ColumnOption['kind'][]): boolean {
  return options.some(({ kind }) => kinds.includes(kind));
}

/**
 * Without explicit defaults, a TIMESTAMP is NOT NULL unless it is declared NULL. The table's first one is then set to the
 * current time by inserts and updates, and the others default to zero.
 */
export function addTimestampAttributes(
  editor: DdlTextEditor,
  node: TableStatement,
  before: TableInfo | undefined,
): void {
  const first = resultingColumns(node, before).find(({ isTimestamp }) => isTimestamp)?.name;
  for (const column of columnDefinitionsOf(node)) {
    if (column.type.name !== 'timestamp' || hasOption(column, 'null')) continue;
    const attributes = hasOption(column, 'not-null') ? [] : ['NOT NULL'];
    if (!hasOption(column, 'default', 'generated')) {
      const now = `CURRENT_TIMESTAMP(${column.type.length ?? 0})`;
      const isAutomatic = lowerName(column.name) === first && !hasOption(column, 'on-update-now');
      attributes.push(isAutomatic ? `DEFAULT ${now} ON UPDATE ${now}` : "DEFAULT '0000-00-00 00:00:00'");
    }
    if (attributes.length > 0) editor.append(column, attributes.join(' '));
  }
}

interface ResultingColumn {
  readonly name: string;
  readonly isTimestamp: boolean;
}

/** Returns the table's columns in the order that they have after the statement. */
function resultingColumns(node: TableStatement, before: TableInfo | undefined): readonly ResultingColumn[] {
  const placed = (name: string, type: { readonly name: string }): ResultingColumn => ({
    name: name.toLowerCase(),
    isTimestamp: type.name === 'timestamp',
  });
  if (node.kind === 'create-table') return node.columns.map(({ name, type }) => placed(name.name, type));
  const dropped = node.actions.flatMap((action) => (action.kind === 'drop-column' ? [lowerName(action.name)] : []));
  const columns = (before?.columns ?? [])
    .map(({ name, type }) => placed(name, type))
    .filter(({ name }) => !dropped.includes(name));
  const indexOf = (wanted: ddl.Identifier): number => columns.findIndex(({ name }) => name === lowerName(wanted));
  for (const action of node.actions) {
    if (!('position' in action)) continue;
    const { column, position } = action;
    const old = indexOf(action.kind === 'change-column' ? action.from : column.name);
    if (old >= 0) columns.splice(old, 1);
    const wanted = position && (position.kind === 'first' ? 0 : indexOf(position.column) + 1);
    columns.splice(wanted ?? (old < 0 ? columns.length : old), 0, placed(column.name.name, column.type));
  }
  return columns;
}
