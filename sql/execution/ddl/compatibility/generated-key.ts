/**
 * MySQL's generated invisible primary key, which sql_generate_invisible_primary_key adds to a new table without a primary
 * key. It stays the table's first column, so FIRST means the position after it.
 */

import { type ColumnInfo, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { parse } from '../../../../parser/index.ts';
import { findById } from '../../../schema/find-named.ts';
import { reportUnreplicable } from '../../../statement/compatibility.ts';
import type { DdlContext } from '../ddl-context.ts';

const GENERATED_KEY_COLUMN_NAME = 'my_row_id';

const KEY_DEFINITION = `${GENERATED_KEY_COLUMN_NAME} BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY`;

function isKey({ name }: ddl.Identifier): boolean {
  return name.toLowerCase() === GENERATED_KEY_COLUMN_NAME;
}

/** A replicated or restored statement already has the key that its source generated. */
function generatesKeys({ statement }: DdlContext): boolean {
  return statement.variable('sql_generate_invisible_primary_key').value === 1 && statement.replicatedStep === undefined;
}

/** Adds the key to the definition if the session asks for that. Throws 1235, 4108 and 4109. */
export function withGeneratedKey(context: DdlContext, node: ddl.CreateTable): ddl.CreateTable {
  if (!generatesKeys(context)) return node;
  const hasColumnOption = (wanted: ddl.ColumnOption['kind']): boolean =>
    node.columns.some(({ options }) => options.some(({ kind }) => kind === wanted));
  const hasPrimaryKey =
    hasColumnOption('primary-key') || node.constraints.some((each) => each.kind === 'index' && each.type === 'primary');
  const engine = node.options.findLast((option) => option.kind === 'engine');
  if (hasPrimaryKey || (engine !== undefined && engine.name.toLowerCase() !== 'innodb')) return node;
  if (node.partitioning !== undefined)
    throw sqlErrors.notSupportedYet('generating invisible primary key for the partitioned tables');
  if (node.columns.some(({ name }) => isKey(name))) throw sqlErrors.gipkColumnExists();
  if (hasColumnOption('auto-increment')) throw sqlErrors.gipkAutoIncrementExists();
  const { columns } = parse(`CREATE TABLE t (${KEY_DEFINITION})`) as ddl.CreateTable;
  return { ...node, columns: [...columns, ...node.columns] };
}

/** Returns whether the table has a generated key that the statement does not mention. */
export function hasUndeclaredKey(node: ddl.CreateTable, table: TableInfo): boolean {
  return generatedKeyOf(table) !== undefined && !node.columns.some(({ name }) => isKey(name));
}

/** Applies MySQL's restrictions on an ALTER TABLE of the primary key. */
export function checkGeneratedKeyChange(context: DdlContext, before: TableInfo, after: TableInfo): void {
  const hasPrimaryKey = ({ indexes }: TableInfo): boolean => indexes.some(({ primary }) => primary);
  if (generatesKeys(context) && hasPrimaryKey(before) && !hasPrimaryKey(after))
    throw sqlErrors.notSupportedYet(
      'existing primary key drop without adding a new primary key. In @@sql_generate_invisible_primary_key=ON mode table should have a primary key. Please add a new primary key to be able to drop existing primary key.',
    );
  const key = generatedKeyOf(before);
  const kept = findById(after.columns, key?.id);
  if (kept === undefined || context.statement.replicatedStep !== undefined) return;
  const [part, ...others] = after.indexes.find(({ primary }) => primary)?.columns ?? [];
  if (part?.columnOffset !== kept.offset || others.length > 0)
    reportUnreplicable(context.statement, sqlErrors.dropPkColumnToDropGipk());
  else if (kept.name.toLowerCase() !== GENERATED_KEY_COLUMN_NAME || kept.type.name !== 'bigint' || !kept.autoIncrement)
    reportUnreplicable(context.statement, sqlErrors.gipkColumnAlterNotAllowed());
}

/** Like MySQL, this recognizes the key by its definition, so that a loaded dump behaves like the original. */
export function generatedKeyOf({ columns, indexes }: TableInfo): ColumnInfo | undefined {
  const [part, ...others] = indexes.find(({ primary }) => primary)?.columns ?? [];
  const column = part && others.length === 0 ? columns[part.columnOffset] : undefined;
  const isGenerated =
    column?.name.toLowerCase() === GENERATED_KEY_COLUMN_NAME &&
    column.invisible &&
    column.autoIncrement &&
    column.type.name === 'bigint';
  return isGenerated ? column : undefined;
}

/** Returns the FIRST clauses that must not displace the key. */
function firstClausesDisplacingKey({ actions }: ddl.AlterTable, table: TableInfo): readonly object[] {
  const changesKey = (action: ddl.AlterTableAction): boolean =>
    action.kind === 'drop-primary-key' ||
    (action.kind === 'drop-column' && isKey(action.name)) ||
    (action.kind === 'modify-column' && isKey(action.column.name)) ||
    ((action.kind === 'change-column' || action.kind === 'rename-column') && isKey(action.from));
  if (generatedKeyOf(table)?.offset !== 0 || actions.some(changesKey)) return [];
  return actions.flatMap((action) =>
    'position' in action && action.position?.kind === 'first' ? [action.position] : [],
  );
}

export function actionsAfterGeneratedKey(node: ddl.AlterTable, table: TableInfo): readonly ddl.AlterTableAction[] {
  const displacing = firstClausesDisplacingKey(node, table);
  return node.actions.map((action) =>
    'position' in action && action.position !== undefined && displacing.includes(action.position)
      ? { ...action, position: { kind: 'after', column: { name: GENERATED_KEY_COLUMN_NAME, quoted: false } } }
      : action,
  );
}

/** Spells the position out, so that the statement means the same on every server. */
export function keepGeneratedKeyFirst(editor: ddl.DdlTextEditor, node: ddl.AlterTable, table: TableInfo): void {
  for (const position of firstClausesDisplacingKey(node, table))
    editor.replace(position, `AFTER ${GENERATED_KEY_COLUMN_NAME}`);
}
