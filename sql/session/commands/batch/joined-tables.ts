/** Resolves the tables and columns in the syntax tree of a BATCH statement. */

import { type ColumnInfo, isClusteredKey, type TableInfo } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { treeNodes } from '../../../../parser/index.ts';
import { columnNamesIn } from '../../../execution/ddl/column-dependents.ts';
import { parsedProgram } from '../../../planning/binder/parsed-program.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { findNamed } from '../../../schema/find-named.ts';

export const ROW_ID = '_tidb_rowid';

export interface JoinedTable {
  readonly reference: ast.BaseTable;
  readonly database: string;
  readonly alias: string;
  readonly table: TableInfo;
}

export function baseTables(reference: ast.TableReference): readonly ast.BaseTable[] {
  if (reference.kind === 'join') return [reference.left, reference.right].flatMap(baseTables);
  return reference.kind === 'table' ? [reference] : [];
}

export function matchesTableQualifier(
  { database, alias }: JoinedTable,
  schema: ast.Identifier | undefined,
  table: ast.Identifier | undefined,
): boolean {
  return (schema === undefined || schema.name === database) && (table === undefined || table.name === alias);
}

export function hasColumn(joined: JoinedTable, { schema, table, name: { name } }: ast.ColumnReference): boolean {
  const isRowId = name.toLowerCase() === ROW_ID && !joined.table.indexes.some(isClusteredKey);
  return (
    matchesTableQualifier(joined, schema, table) && (isRowId || findNamed(joined.table.columns, name) !== undefined)
  );
}

/** Returns the column, and the columns from which it is generated. */
export function columnWithDependencies({ columns }: TableInfo, column: ColumnInfo): readonly ColumnInfo[] {
  const inputs = new Set([column]);
  for (const { generated } of inputs) {
    for (const name of generated === undefined ? [] : columnNamesIn(generated.text))
      inputs.add(findNamed(columns, name) ?? column);
  }
  return [...inputs];
}

export function isSetByTrigger(
  schema: CatalogSnapshot,
  table: TableInfo,
  event: 'INSERT' | 'UPDATE',
  columns: readonly ColumnInfo[],
): boolean {
  const triggers = schema
    .triggersOf(table)
    .filter(({ trigger }) => trigger?.event === event && trigger.time === 'BEFORE');
  const nodes = treeNodes(triggers.map((trigger) => parsedProgram(trigger).statement));
  const names = nodes.flatMap((each) => {
    const node = each as ast.SetAssignment | ast.CallStatement;
    if (node.kind === 'row-variable') return [node.column];
    // A procedure can assign NEW.column through an OUT parameter.
    const args = 'procedure' in node ? node.args : [];
    return args.flatMap((arg) => (arg.kind === 'column' && arg.table?.name.toUpperCase() === 'NEW' ? [arg.name] : []));
  });
  return names.some(({ name }) => findNamed(columns, name) !== undefined);
}
