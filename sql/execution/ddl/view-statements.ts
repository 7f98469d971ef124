/**
 * CREATE and ALTER VIEW. The SELECT is bound once to validate it and determine the column names, and is then stored
 * with fully qualified names.
 */

import type { TableId } from '../../../base/index.ts';
import { sqlErrors, type TableInfo, tableWithDefaults, type ViewInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { VIEW_DATABASE_OPTION } from '../../planning/binder/bind-view.ts';
import { prepareQuery } from '../../planning/binder/prepare-query.ts';
import { isUpdatable } from '../../planning/binder/updatable-view.ts';
import { checkViewCreator } from '../../schema/privilege/view-creator.ts';
import { checkBodyForReplicas } from './compatibility/logged-program.ts';
import {
  changeSchema,
  type DdlContext,
  nowSeconds,
  qualify,
  runDdlSteps,
  throwOrAddNote,
  writableDatabase,
} from './ddl-context.ts';
import { checkColumnCount, checkColumnNames } from './table-definition.ts';
import { viewColumns } from './view-columns.ts';
import { nameColumns } from './view-names.ts';
import { readsTable } from './view-references.ts';
import { checkViewQuery, viewTables, viewText } from './view-text.ts';

export async function createView(context: DdlContext, node: ddl.CreateView): Promise<void> {
  const { database, name } = qualify(context, node.view);
  checkViewQuery(node.query);
  const { output, context: bound } = await runDdlSteps(context, prepareQuery(node.query, context.environment));
  for (const alias of bound.temporaryTables.values()) throw sqlErrors.viewSelectTmptable(alias);
  checkViewCreator(context.statement.access, context.environment.needs);
  checkColumnCount(output.length);
  const hasList = node.columns.length > 0;
  const outputNames = output.map((item) => item.name);
  const named = nameColumns(node.query, outputNames, hasList);
  const names = hasList ? node.columns.map((column) => column.name) : named.names;
  if (names.length !== output.length) throw sqlErrors.viewWrongList();
  checkColumnNames(names);
  const sources = viewTables(context.environment, database);
  const { catalog } = context.environment;
  const findTable = catalog.table.bind(catalog);
  const variable = (each: string): string => String(context.statement.variable(each).value ?? '');
  const altered = node.mode === 'alter' ? catalog.table(database, name)?.view : undefined;
  const view: ViewInfo = {
    select: viewText(named.query, sources),
    shown: viewText(named.query, { ...sources, isShort: true }),
    columns: names,
    hasColumnList: hasList,
    definer: definerOf(context, node, altered),
    checkOption: node.checkOption === undefined ? 'NONE' : node.checkOption === 'local' ? 'LOCAL' : 'CASCADED',
    security: (node.security?.toUpperCase() as ViewInfo['security'] | undefined) ?? altered?.security ?? 'DEFINER',
    algorithm:
      (node.algorithm?.toUpperCase() as ViewInfo['algorithm'] | undefined) ?? altered?.algorithm ?? 'UNDEFINED',
    characterSetClient: variable('character_set_client'),
    collationConnection: variable('collation_connection'),
  };
  if (view.checkOption !== 'NONE' && !isUpdatable(view, database, findTable)) {
    throw sqlErrors.viewNonupdCheck(database, name);
  }
  const columns = viewColumns(catalog, output, names);
  await runDdlSteps(context, checkBodyForReplicas(context, 'view'));
  await changeSchema(context, (schema) => {
    const { info, tables } = writableDatabase(schema, context, database);
    const existing = tables.get(name);
    if (existing !== undefined && node.mode === 'create') {
      throwOrAddNote(node.ifNotExists, context, sqlErrors.tableExists(name));
      // MySQL has no CREATE VIEW IF NOT EXISTS.
      context.job?.setBinlogRewrite({ statements: [] });
      return;
    }
    if (existing !== undefined && existing.view === undefined) throw sqlErrors.wrongObject(database, name, 'VIEW');
    if (existing === undefined && node.mode === 'alter') throw sqlErrors.noSuchTable(database, name);
    const id = existing?.id ?? (schema.allocateId() as TableId);
    const { id: databaseId, charset, collation } = info;
    const table: TableInfo = {
      ...tableWithDefaults({ id, databaseId, name, charset, collation, columns }),
      comment: 'VIEW',
      view,
      autoIncrementStart: 0,
      createTime: nowSeconds(context),
      options: { [VIEW_DATABASE_OPTION]: context.statement.currentDatabase() ?? database },
    };
    if (existing !== undefined && readsTable(table, database, [{ database, name }], findTable)) {
      throw sqlErrors.noSuchTable(database, name);
    }
    schema.putTable(info, table);
  });
}

/** ALTER VIEW without DEFINER keeps the old definer. Only that account or an administrator may do so (error 1227). */
function definerOf(context: DdlContext, node: ddl.CreateView, altered: ViewInfo | undefined): string {
  if (node.definer?.kind === 'account') return `${node.definer.user}@${node.definer.host}`;
  if (node.definer === undefined && altered !== undefined) {
    context.statement.access.check([{ kind: 'definer', account: altered.definer }]);
    return altered.definer;
  }
  return context.statement.evaluation.session.currentUser();
}
