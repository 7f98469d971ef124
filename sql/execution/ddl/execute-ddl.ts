/** Dispatches DDL statements. Data that a change makes unreachable is deleted later, in the background. */

import type { TableInfo } from '../../../engine/index.ts';
import { flashbackTarget, type TableName } from '../../../parser/index.ts';
import { preSplit } from '../../schema/table/pre-split.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import type { SchemaChange } from '../../statement/traits.ts';
import { okOutcome } from '../dml/write-outcome.ts';
import { alterTable } from './alter-table.ts';
import { createLoadedTable, createTableAsSelect, type RowCopier } from './create-table-select.ts';
import { alterDatabase, createDatabase, dropDatabase } from './database-statements.ts';
import { type DdlContext, qualify } from './ddl-context.ts';
import { createIndex, dropIndex } from './index-statements.ts';
import { withPolicies } from './placement-options.ts';
import { alterProgram, createProgram, dropProgram } from './program-statements.ts';
import { flashbackDatabase, flashbackTable } from './recovery/flashback-statements.ts';
import { createTable, createTableLike, dropTables, renameTables, truncateTable } from './table-statements.ts';
import { refreshViews } from './view-columns.ts';
import { createView } from './view-statements.ts';

/** Actions that copy no rows in MySQL either. */
const KINDS_WITHOUT_ROW_COUNT: ReadonlySet<string> = new Set([
  'rename-table',
  'truncate-partition',
  'exchange-partition',
]);

/** Returns whether the statement's result reports the number of copied rows. A plain rename does not. */
function reportsCopiedRows(statement: SchemaChange): boolean {
  switch (statement.kind) {
    case 'alter-table':
      return statement.actions.some(({ kind }) => !KINDS_WITHOUT_ROW_COUNT.has(kind));
    case 'create-table':
      return statement.as !== undefined;
    default:
      return statement.kind === 'create-index' || statement.kind === 'drop-index';
  }
}

/** Executes a DDL statement and returns its OK result. */
export async function executeDdl(
  statement: SchemaChange,
  context: DdlContext,
  copier: RowCopier,
): Promise<StatementOutcome> {
  const supported = {
    features: await context.catalog.features.read(),
    indexesStopwords: context.statement.variable('innodb_ft_enable_stopword').value === 0,
  };
  const before = targetTableOf(statement, context, 'before');
  const complete = await withPolicies({ ...context, ...supported });
  const affectedRows = await context.catalog.whileMembersStay(() => run(statement, complete, copier));
  const after = targetTableOf(statement, context, 'after');
  if (after !== undefined) await preSplit(context.catalog, context.statement, after, before);
  const changed = changedTables(statement).map((table) => qualify(context, table));
  if (changed.length > 0) await refreshViews(context, changed);
  if (reportsCopiedRows(statement)) return outcomeWithRowCount(context.statement, affectedRows);
  return okOutcome({ affectedRows });
}

/** Returns the table that the statement may give new key ranges, under its name before or after the statement. */
function targetTableOf(statement: SchemaChange, context: DdlContext, when: 'before' | 'after'): TableInfo | undefined {
  const { kind } = statement;
  if (kind !== 'create-table' && kind !== 'create-table-like' && kind !== 'alter-table' && kind !== 'truncate-table')
    return undefined;
  const renamed = when === 'after' ? changedTables(statement).at(-1) : undefined;
  const { database, name } = qualify(context, renamed ?? statement.table);
  return context.catalog.snapshot().table(database, name);
}

export function outcomeWithRowCount({ warningCount }: StatementContext, affectedRows: number): StatementOutcome {
  const info = `Records: ${affectedRows}  Duplicates: 0  Warnings: ${warningCount}`;
  return okOutcome({ affectedRows, info });
}

/** Returns the table names whose columns may have changed. */
function changedTables(statement: SchemaChange): readonly TableName[] {
  switch (statement.kind) {
    case 'create-table':
    case 'create-table-like':
      return [statement.table];
    case 'create-view':
      return [statement.view];
    case 'flashback-table':
      return [flashbackTarget(statement)];
    case 'rename-table':
      return statement.renames.map(({ to }) => to);
    case 'alter-table':
      return [
        statement.table,
        ...statement.actions.flatMap((action) => (action.kind === 'rename-table' ? action.to : [])),
      ];
    default:
      return [];
  }
}

async function run(statement: SchemaChange, context: DdlContext, copier: RowCopier): Promise<number> {
  switch (statement.kind) {
    case 'create-database':
      return createDatabase(context, statement);
    case 'alter-database':
      return alterDatabase(context, statement);
    case 'drop-database':
      return dropDatabase(context, statement);
    case 'create-table':
      if (statement.as !== undefined) return createTableAsSelect(context, statement, statement.as, copier);
      if (context.loadRows === undefined) await createTable(context, statement);
      else await createLoadedTable(context, statement, context.loadRows);
      return 0;
    case 'create-table-like':
      await createTableLike(context, statement);
      return 0;
    case 'alter-table':
      return alterTable(context, statement);
    case 'drop-table':
    case 'drop-view':
      await dropTables(context, statement);
      return 0;
    case 'rename-table':
      await renameTables(
        context,
        statement.renames.map(({ from, to }) => ({ from: qualify(context, from), to: qualify(context, to) })),
      );
      return 0;
    case 'truncate-table':
      await truncateTable(context, statement);
      return 0;
    case 'flashback-table':
      await flashbackTable(context, statement);
      return 0;
    case 'flashback-database':
      return flashbackDatabase(context, statement);
    case 'create-index':
      return createIndex(context, statement);
    case 'drop-index':
      return dropIndex(context, statement);
    case 'create-view':
      await createView(context, statement);
      return 0;
    case 'create-program':
      await createProgram(context, statement);
      return 0;
    case 'alter-program':
      await alterProgram(context, statement);
      return 0;
    case 'drop-program':
      await dropProgram(context, statement);
      return 0;
  }
}
