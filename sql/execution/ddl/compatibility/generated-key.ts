/** MySQL's generated invisible primary key stays a table's first column, so FIRST means the position after it. */

import type { ColumnInfo, TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';

const GENERATED_KEY_COLUMN_NAME = 'my_row_id';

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
  const isKey = ({ name }: ddl.Identifier): boolean => name.toLowerCase() === GENERATED_KEY_COLUMN_NAME;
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
