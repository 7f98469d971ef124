/**
 * ALTER TABLE. Rows identify columns by id, so adding, dropping, reordering and renaming columns changes only metadata.
 * New indexes are backfilled while DML already maintains them. A change to the row format or the primary key copies the
 * table under a new id.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  type ColumnInfo,
  DateTime,
  type Datum,
  hasLeftovers,
  type IndexInfo,
  implicitDefault,
  sqlErrors,
  type TableInfo,
  timestampToUtc,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import { NO_JOB, type SchemaEdit, TableIsChanging } from '../../schema/catalog/catalog.ts';
import type { DdlJob } from '../../schema/catalog/ddl-job.ts';
import { rethrowMappingJobLost } from '../../schema/catalog/job-recorder.ts';
import { tableBeforeJob } from '../../schema/catalog/job-rollback.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import { isSameTable } from '../../schema/catalog/meta-json.ts';
import { mayHaveHeldDuplicates } from '../../schema/catalog/old-table-formats.ts';
import { beginTableCopies, claimTableCopies } from '../../schema/catalog/unfinished-changes.ts';
import { implicitPrimaryKey } from '../../schema/table/promoted-key.ts';
import type { WrittenTable } from '../../schema/table/row-changer.ts';
import { type RowValue, tableRules } from '../../schema/table/table-rules.ts';
import { checksForeignKeys } from '../../schema/table/write-session.ts';
import { hasExpressionDefault } from '../dml/assigned-value.ts';
import { applyActions } from './alter-actions.ts';
import { resetAutoIncrement } from './auto-increment.ts';
import { backfillIndexes, backfillInOneTransaction, copyRowsInKeyOrder, copyTable } from './backfill.ts';
import { checkRenamedForeignKeyColumns } from './compatibility/foreign-key-columns.ts';
import { actionsAfterGeneratedKey, checkGeneratedKeyChange } from './compatibility/generated-key.ts';
import { withInstantChange } from './compatibility/instant-columns.ts';
import { type AlteredTable, logAlteredTable, logPartitionChange } from './compatibility/logged-table.ts';
import { isCopyInMysql, mustCopyLikeMysql, withMysqlDefaults } from './compatibility/mysql-copies.ts';
import { checkGeneratedFromZeroDates, inspectRows, zeroDateError } from './compatibility/row-differences.ts';
import { checkPartitionsMatchSource, isFromMysql } from './compatibility/source-values.ts';
import {
  addedColumns,
  checkAlgorithm,
  newForeignKeys,
  validateForMysqlReplicas,
} from './compatibility/table-checks.ts';
import { renamedTable } from './constraint-names.ts';
import {
  changeSchema,
  checkNotReadOnly,
  type DdlContext,
  qualify,
  runDdlSteps,
  type TableChange,
} from './ddl-context.ts';
import { checkCopiedRows, checkExistingRows } from './existing-rows.ts';
import { withFunctionRevision } from './function-revision.ts';
import { warnOfDuplicateIndexes, withUniqueCheckOrder } from './index-definition.ts';
import { prepareOnlineChange } from './online-change.ts';
import { carryOverIdCounters, shadowTable } from './online-copy.ts';
import { addedIndexes, dropIndexes, MIN_ROWS_FOR_ONLINE_DDL, mayDropOnline, requireUnchanged } from './online-index.ts';
import { OnlineJob, toJobError } from './online-job.ts';
import { checkPartitionedChange, withPartitioning } from './partitions/alter-partitioning.ts';
import { exchangePartition } from './partitions/exchange-partition.ts';
import { deleteLeftoverEntries } from './partitions/leftover-entries.ts';
import { isPartitionAction, managePartitions } from './partitions/manage-partitions.ts';
import { checkRowsForGlobalIndex } from './partitions/misplaced-rows.ts';
import { checkForeignKeyIndexesKept, replaceTable } from './reference-check.ts';
import { asInsertEvaluation, rowMapping } from './row-mapping.ts';
import { clusteredOrder, type OrderColumn, requestedOrder, sortedKeys } from './row-order.ts';
import { hasFewerRowsThan } from './scan-rows.ts';
import { withAlteredSharding } from './sharding.ts';
import { needsTableCopy } from './stored-form.ts';
import { withKeysSuspended, withRepairs } from './suspended-keys.ts';
import {
  checkAutoIncrement,
  checkColumnExpressions,
  checkColumns,
  checkImplicitPrimaryKeyVisible,
  checkRequiredPrimaryKey,
} from './table-definition.ts';
import { TableDraft } from './table-draft.ts';
import { checkNewName, renameTables } from './table-statements.ts';
import { validateDefinition } from './table-validation.ts';
import { checkExpiryPrivilege, withAlteredTtl } from './ttl-options.ts';
import { checkVectorIndexes } from './vector-index.ts';

export async function alterTable(context: DdlContext, node: ddl.AlterTable): Promise<number> {
  const place = qualify(context, node.table);
  const { database, name } = place;
  checkNotReadOnly(context.catalog.snapshot(), context, database);
  const current = currentTable(context, database, name);
  // The caller has waited for the migration, so another outdated table has taken the name since.
  if (current.oldFormat !== undefined) throw sqlErrors.tableDefChanged();
  const resumed = adoptResumedJob(context, current, node);
  const { withoutWriters = (change) => change() } = context;
  const { unfinished } = context.catalog;
  // An unfinished index without a job is left over from a crash if the table can be locked.
  if (resumed === undefined && (await unfinished.needsCleanup(current.id))) {
    await withoutWriters(() => unfinished.cleanUpTable(current.id));
  }
  if (resumed === undefined)
    await deleteLeftoverEntries(context.catalog, current, () => yieldOrInterrupt(context.statement.evaluation));
  const before = resumed === undefined ? currentTable(context, database, name) : tableBeforeJob(resumed);
  // Another gateway has removed a partition in the meantime.
  if (hasLeftovers(before)) throw new TableIsChanging(NO_JOB);
  if (node.actions.some(affectsPartitions)) {
    await changePartitions(context, { database, table: before }, node);
    return 0;
  }
  // The applier has given a replicated statement its source's meaning, and the source has accepted it.
  const isReplicated = context.statement.replicatedStep !== undefined;
  const actions = isReplicated ? node.actions : actionsAfterGeneratedKey(node, before);
  const draft = new TableDraft(context, database, before);
  await runDdlSteps(context, applyActions(draft, actions));
  const expiring = withAlteredTtl(context, before, draft.finish(), node.actions);
  if (resumed === undefined) checkExpiryPrivilege(context, { database, before, after: expiring });
  const partitioned = await withPartitioning(context, expiring, node.actions);
  const sharded = await withAlteredSharding(context, before, partitioned, node.actions);
  const defaulted = isFromMysql(context) ? withMysqlDefaults(context, before, sharded) : sharded;
  const isRebuilt = needsTableCopy(before, defaulted) || isCopyInMysql(before, defaulted) || node.algorithm === 'copy';
  const ordered = withUniqueCheckOrder(before, defaulted, { isRebuilt });
  const drafted = withInstantChange(before, withDefaultsForExistingRows(context, before, ordered));
  const proposed = { database, before, after: drafted };
  await validateAlteredTable(context, node, proposed);
  if (resumed === undefined && !isReplicated) {
    checkAlgorithm(node, before, drafted);
    checkRenamedForeignKeyColumns(context, proposed);
    await checkGeneratedFromZeroDates(context, proposed);
  }
  const replicable = validateForMysqlReplicas(context, database, drafted, before);
  const { duplicateKeys = [] } = resumed?.replicated ?? context.statement.replicatedStep ?? {};
  const keyed = withKeysSuspended(withRepairs(replicable, node.actions), duplicateKeys, mayHaveHeldDuplicates);
  const after = withFunctionRevision(context, keyed, before);
  const rename = node.actions.findLast((action) => action.kind === 'rename-table');
  const named = rename && qualify(context, rename.to);
  const target = named?.name === name && named.database === database ? undefined : named;
  if (target !== undefined) {
    checkNewName(context, before, target);
    validateDefinition(context, renamedTable(after, target.name), after);
  }
  const change = { database, before, after };
  const skipped = new Set(node.actions.flatMap((action, i) => (draft.skipped.has(action) ? [i] : [])));
  const applying = { ...context, copiesAsMysql: mustCopyLikeMysql(context, node, change) };
  const log: BinlogStatementUpdater = (rows) =>
    runDdlSteps(
      context,
      logAlteredTable(applying, { ...change, target: target ?? place, skipped, named: draft.namedIndexes, rows }),
    );
  await log();
  if (resumed?.logged !== undefined) context.job?.setBinlogRewrite(resumed.logged);
  const order = resumed === undefined ? requestedOrder(context, node, change) : undefined;
  const { ids } = context.catalog;
  const options = node.actions.flatMap((action) => (action.kind === 'options' ? action.options : []));
  const setsCounter = options.some(({ kind }) => kind === 'auto-increment');
  const changesSequencer = ids.isOrdered(before) !== ids.isOrdered(after);
  let isFinished = !setsCounter && !changesSequencer && target === undefined;
  // These steps need the table without writers. A copy has another id, whose writers must be drained again.
  const finish = async (): Promise<void> => {
    if (changesSequencer) ids.forgetTable(before);
    if (setsCounter) await resetAutoIncrement(context, currentTable(context, database, name));
    if (target !== undefined) await renameTables(context, [{ from: place, to: target }]);
    isFinished = true;
  };
  const rows = await applyTableChange(applying, change, { log, order, finish }).catch(rethrowMappingJobLost);
  warnOfDuplicateIndexes(context, database, after, before.indexes);
  if (!isFinished) await withoutWriters(finish);
  return rows;
}

async function validateAlteredTable(context: DdlContext, node: ddl.AlterTable, change: TableChange): Promise<void> {
  const { before, after } = change;
  if (after.columns.length === 0) throw sqlErrors.cantRemoveAllFields();
  checkColumns(after.columns);
  checkAutoIncrement(after);
  checkImplicitPrimaryKeyVisible(after);
  checkVectorIndexes(after);
  if (node.actions.some(({ kind }) => kind !== 'rename-table')) checkRequiredPrimaryKey(context, after);
  checkGeneratedKeyChange(context, before, after);
  await runDdlSteps(context, checkColumnExpressions(context, after, before));
  validateDefinition(context, after, before);
  checkForeignKeyIndexesKept(before, after);
  checkPartitionedChange(before, after);
  await checkZeroDates(context, before, after);
  await checkNewGeometries(context, before, after);
  await checkRowsForGlobalIndex(context, change);
}

/** Updates the form in which the statement is written to the binlog. */
type BinlogStatementUpdater = (rows?: AlteredTable['rows']) => ValueOrPromise<void>;

function affectsPartitions(action: ddl.AlterTableAction): boolean {
  return isPartitionAction(action) || action.kind === 'exchange-partition';
}

/** Runs a partition management action, which must be the only action of the statement. */
async function changePartitions(context: DdlContext, target: WrittenTable, { actions }: ddl.AlterTable): Promise<void> {
  const { table } = target;
  const [action, ...others] = actions;
  if (action === undefined || others.length > 0) {
    throw sqlErrors.notSupportedYet('ALTER TABLE of partitions together with other changes');
  }
  checkPartitionsMatchSource(context, table, action);
  if (isPartitionAction(action)) {
    logPartitionChange(context, table);
    return managePartitions(context, target, action);
  }
  if (action.kind !== 'exchange-partition') return;
  const { database, name } = qualify(context, action.table);
  const other = { database, table: currentTable(context, database, name) };
  logPartitionChange(context, table, [target, other]);
  if (other.table.job !== undefined) throw new TableIsChanging(other.table.job);
  await exchangePartition(context, target, action, other);
}

/**
 * If this statement is the replay of the table's orphaned job, adopts and returns that job. Throws TableIsChanging if
 * the table has any other job.
 */
function adoptResumedJob(
  { catalog, job }: DdlContext,
  { job: id }: TableInfo,
  { actions }: ddl.AlterTable,
): DdlJob | undefined {
  if (id === undefined) return undefined;
  const found = catalog.resumed.get(id);
  if (found === undefined || job === undefined || found.query !== job.query) throw new TableIsChanging(id);
  // The other table may have changed since its rows were copied, so the job is left to be rolled back.
  if (actions.some(({ kind }) => kind === 'exchange-partition')) throw sqlErrors.cancelledDdlJob();
  catalog.resumed.delete(id);
  job.adoptOrphanedJob(found);
  return found;
}

interface TableChangeSteps {
  readonly log: BinlogStatementUpdater;
  readonly order: readonly OrderColumn[] | undefined;
  /** It is called after a change in place, before writers are let in again. */
  finish(): Promise<void>;
}

/** Applies the change online where that is worthwhile, and otherwise while writers are blocked. */
async function applyTableChange(
  context: DdlContext,
  change: TableChange,
  { log, order, finish }: TableChangeSteps,
): Promise<number> {
  const { database, before, after } = change;
  const { job, withoutWriters = (alone) => alone() } = context;
  const mustCopy = order !== undefined || context.copiesAsMysql === true;
  const online = mustCopy ? undefined : await prepareOnlineChange(context, change);
  if (job !== undefined && online !== undefined) {
    const rows = await new OnlineJob({ ...context, job }, database, before, online).run();
    const isValidated = checksForeignKeys(context.statement) && newForeignKeys(after, before).length > 0;
    return (online.work.kind === 'copy' ? isCopyInMysql(before, after) : isValidated) ? rows : 0;
  }
  if (!mustCopy && mayDropOnline(context, change)) {
    await dropIndexes(context, change);
    return 0;
  }
  return withoutWriters(async () => {
    // Another gateway may have dropped an index without taking the lock.
    await context.catalog.reload();
    const current = currentTable(context, database, before.name);
    if (!isSameTable(current, before)) throw new TableIsChanging(NO_JOB);
    if ((context.job?.binlogRewrite?.statements.length ?? 0) > 0) await log(await inspectRows(context, before));
    if (mustCopy || needsTableCopy(before, after)) return alterByCopy(context, change, log, order);
    const rows = await alterInPlace(context, change);
    await finish();
    return rows;
  });
}

/**
 * A new NOT NULL date column without a default would fill rows with 0000-00-00. Throws 1292 if sql_mode forbids that.
 * As in MySQL, a TIMESTAMP column is exempt.
 */
async function checkZeroDates(context: DdlContext, before: TableInfo, after: TableInfo): Promise<void> {
  const { sqlMode } = context.statement.evaluation;
  if (!sqlMode.strict || !sqlMode.noZeroDate || context.statement.replicatedStep !== undefined) return;
  const column = after.columns.find(
    ({ originDefault, name, type }) =>
      type.name !== 'timestamp' &&
      originDefault instanceof DateTime &&
      originDefault.isZero &&
      before.columns.every((old) => old.name !== name),
  );
  if (column === undefined || (await hasFewerRowsThan(context, before, 1))) return;
  throw zeroDateError(column, DateTime.zero, 1);
}

/** A new NOT NULL spatial column without a default has no valid value for existing rows. Throws 1138. */
async function checkNewGeometries(context: DdlContext, before: TableInfo, after: TableInfo): Promise<void> {
  const lacksValue = addedColumns(before, after).some(
    ({ type, generated, default: given }) =>
      type.geometry !== undefined && !type.nullable && generated === undefined && given.kind === 'none',
  );
  if (lacksValue && context.statement.replicatedStep === undefined && !(await hasFewerRowsThan(context, before, 1)))
    throw sqlErrors.invalidUseOfNull();
}

function currentTable(context: DdlContext, database: string, name: string): TableInfo {
  const table = context.catalog.snapshot().baseTable(database, name);
  rejectMergeTable(table);
  return table;
}

/* ------------------------------------------------------------------ in place */

async function alterInPlace(context: DdlContext, change: TableChange): Promise<number> {
  const { before, after } = change;
  const added = addedIndexes(before, after);
  const dropped = addedIndexes(after, before);
  const rows = await checkExistingRows(context, change);
  const discard = (schema: SchemaEdit): void => {
    for (const index of dropped) schema.discardIndex(before, index);
  };
  if (added.length === 0) {
    await changeSchema(context, (schema) => {
      requireUnchanged(schema, before);
      replaceTable(context, schema, change);
      discard(schema);
    });
  } else {
    await addIndexes(context, change, added);
    if (dropped.length > 0) await context.catalog.changeSchema(discard);
  }
  return rows;
}

/**
 * Adds indexes. They are write-only during the backfill and then become public. A failure, such as a duplicate, rolls
 * them back.
 */
async function addIndexes(context: DdlContext, change: TableChange, added: readonly IndexInfo[]): Promise<void> {
  const { database, before, after } = change;
  // A small table is indexed in the same transaction as the schema change.
  if (await hasFewerRowsThan(context, before, MIN_ROWS_FOR_ONLINE_DDL)) {
    return changeSchema(context, async (schema) => {
      requireUnchanged(schema, before);
      replaceTable(context, schema, change);
      await backfillInOneTransaction(schema.transaction, after, added, context.statement.evaluation);
    });
  }
  const ids = new Set(added.map((index) => index.id));
  const writeOnly: TableInfo = {
    ...after,
    indexes: after.indexes.map((index) => (ids.has(index.id) ? { ...index, state: 'write-only' } : index)),
  };
  context.job?.setProgress({ state: 'running', schemaState: 'write-only' });
  await changeSchema(context, (schema) => {
    requireUnchanged(schema, before);
    replaceTable(context, schema, { database, before, after: writeOnly });
  });
  try {
    await backfillIndexes(context, writeOnly, added);
    context.job?.setProgress({ state: 'synced', schemaState: 'public' });
    await changeSchema(context, (schema) => replaceTable(context, schema, { database, before: writeOnly, after }));
  } catch (error) {
    context.job?.setProgress({ state: 'rollback done', schemaState: 'none', error: toJobError(error) });
    await changeSchema(context, (schema) => {
      // The index ids are not reused, because their entries are deleted later.
      const restored = { ...before, nextIndexId: after.nextIndexId };
      replaceTable(context, schema, { database, before: writeOnly, after: restored });
      for (const index of added) schema.discardIndex(before, index);
    });
    throw error;
  }
}

/* ------------------------------------------------------------------ copy */

async function alterByCopy(
  context: DdlContext,
  { database, before, after: draft }: TableChange,
  log: BinlogStatementUpdater,
  order: readonly OrderColumn[] | undefined,
): Promise<number> {
  const { storage } = context.catalog;
  const { placed: after, ids: copyIds } = await changeSchema(context, (schema) =>
    beginTableCopies(schema, before.id, (nextId) => shadowTable(before, draft, nextId)),
  );
  const evaluation = asInsertEvaluation(context.statement.evaluation);
  let mayBeSwapped = false;
  try {
    const { map, numbering } = rowMapping(context, before, after, evaluation);
    const sorted = order ?? (numbering.column && clusteredOrder(before));
    const keys = sorted && sortedKeys(storage.snapshot(await storage.currentTs()), before, sorted, evaluation);
    const copy = { from: before, to: after, map, isNew: true };
    const rows = await (keys === undefined
      ? copyTable(context, { ...copy, rows: numbering.column && implicitPrimaryKey(before) })
      : copyRowsInKeyOrder(context, copy, keys));
    if (numbering.hasGenerated) await log('numbered');
    await checkCopiedRows(context, { database, before, after });
    await changeSchema(context, async (schema) => {
      requireUnchanged(schema, before);
      replaceTable(context, schema, { database, before, after });
      await claimTableCopies(schema, copyIds);
      mayBeSwapped = true;
      await carryOverIdCounters(context.catalog, schema, { before, after }, BigInt(rows), numbering.last);
      schema.discardTable(before);
    });
    context.catalog.statistics.add(after.id, rows);
    return order !== undefined || isCopyInMysql(before, after) ? rows : 0;
  } catch (error) {
    await context.catalog.unfinished.abandonCopies(copyIds, { mayBeSwapped });
    throw error;
  }
}

/* ---- origin defaults ---- */

/**
 * Sets the origin default of new columns: the value that existing rows show, evaluated now. A TIMESTAMP is kept in UTC,
 * like stored values.
 */
function withDefaultsForExistingRows(context: DdlContext, before: TableInfo, after: TableInfo): TableInfo {
  const old = new Set(before.columns.map((column) => column.id));
  if (after.columns.every((column) => old.has(column.id))) return after;
  const columns = after.columns.map((column): ColumnInfo => {
    if (old.has(column.id) || column.generated !== undefined || hasExpressionDefault(column)) return column;
    return { ...column, originDefault: defaultForExistingRows(context, after, column) ?? undefined };
  });
  return { ...after, columns };
}

function defaultForExistingRows(context: DdlContext, table: TableInfo, column: ColumnInfo): Datum {
  if (column.default.kind === 'none') return column.type.nullable ? null : implicitDefault(column.type);
  const rule = tableRules(table, rowBinder(context.environment)).defaults[column.offset] as RowValue;
  const evaluation = asInsertEvaluation(context.statement.evaluation);
  const value = rule([], evaluation, 1);
  return column.type.name === 'timestamp' && value instanceof DateTime
    ? timestampToUtc(value, evaluation.timeZone)
    : value;
}
