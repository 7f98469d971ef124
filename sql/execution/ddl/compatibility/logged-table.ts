/**
 * Normalizes CREATE and ALTER of tables and databases for the binlog, so that a MySQL 8.0 replica can run them with the same
 * result. A statement that needs no change is logged as it was written.
 */

import type { Steps } from '../../../../base/index.ts';
import type { TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { DdlTextEditor, nodesOfKind, quoteIdentifier, quoteQualified } from '../../../../parser/index.ts';
import { bindRowExpression } from '../../../planning/binder/table-expression.ts';
import type { LoggedUpdates } from '../../../schema/catalog/ddl-job.ts';
import type { JobRecorder } from '../../../schema/catalog/job-recorder.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { valueText } from '../../../schema/partition/partition-value.ts';
import type { WrittenTable } from '../../../schema/table/row-changer.ts';
import { hasZonedDefault, tableInZone } from '../../../schema/table/zoned-default.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import type { DefaultClause } from '../column-definition.ts';
import { type DdlContext, evaluateConstant, type QualifiedName } from '../ddl-context.ts';
import { withReferencedColumns } from '../foreign-key.ts';
import { autoRandomText, columnLine, defaultClauses, foreignKeyClause, showCreateTable } from '../show-create.ts';
import { engineOf, isShownOption } from '../table-options.ts';
import { needsForeignKeyChecksOff } from './foreign-key-columns.ts';
import { hasUndeclaredKey, keepGeneratedKeyFirst } from './generated-key.ts';
import { columnDefinitionsOf, constraintsOf, optionsOf, partitionsOf, type TableStatement } from './ignored-clauses.ts';
import { instantChangesOf, mayBeInstant } from './instant-columns.ts';
import {
  changedExtensions,
  decidedFormatText,
  extensionStatements,
  nonMysqlOptionClauses,
  tiflashReplicaClause,
} from './logged-extensions.ts';
import {
  demotedKeyColumnActions,
  exchangedKeyActions,
  type IndexChanges,
  rewriteIndexActions,
} from './logged-global-indexes.ts';
import { planRowUpdates, type UpdatePlan } from './logged-updates.ts';
import { createdVectorIndex, editVectorIndexes } from './logged-vector-indexes.ts';
import { editVectorColumns } from './logged-vectors.ts';
import { hasTimestamps, mustRecomputeLeniently, mysqlCopiesRows } from './mysql-copies.ts';
import {
  dependsOnClock,
  differingColumns,
  hasUnsafeDefault,
  mysqlMayRejectZeroDates,
  shiftedTimestamps,
} from './row-differences.ts';

/** Actions that mean nothing to MySQL, or that it refuses where Shoal ignores them. */
const UNLOGGED_ACTIONS: ReadonlySet<ddl.AlterTableAction['kind']> = new Set([
  'set-tiflash-replica',
  'partition-placement',
  'remove-ttl',
  'set-vector-format',
  'validation',
  'other',
]);

/** Shoal does not store these, so a replica that did would show another definition. */
const UNLOGGED_COLUMN_OPTIONS: ReadonlySet<ddl.ColumnOption['kind']> = new Set([
  'column-format',
  'storage',
  'engine-attribute',
  // MySQL 8.0 ignores REFERENCES in a column definition. The foreign key is logged as a constraint instead.
  'references',
  // This follows in a statement of its own, which earlier versions of Shoal can run too.
  'vector-format',
]);

function editorOf({ statement }: DdlContext, job: JobRecorder): DdlTextEditor {
  return new DdlTextEditor(job.query, statement.evaluation.sqlMode);
}

function isLoggedOption(option: ddl.TableOption): boolean {
  if (option.kind !== 'other') return option.kind !== 'ttl' && option.kind !== 'placement-policy';
  return isShownOption(option.name) || (option.name === 'encryption' && String(option.value).toUpperCase() === 'N');
}

/** Without parentheses, MySQL takes only plain literals and CURRENT_TIMESTAMP as defaults. */
function isMysqlDefault({ value, parenthesised }: DefaultClause): boolean {
  return parenthesised || (value.kind === 'call' ? value.name === 'now' : value.kind !== 'temporal');
}

function editOptions(editor: DdlTextEditor, node: TableStatement, table: TableInfo): void {
  const engine = `ENGINE=${engineOf(table)}`;
  editor.replace('obsolete-engine', engine);
  for (const option of optionsOf(node)) if (!isLoggedOption(option)) editor.omit(option);
  nameReferencedColumns(editor, node, table);
  editVectorIndexes(editor, node, table);
  for (const { name, options } of columnDefinitionsOf(node)) {
    const column = findNamed(table.columns, name.name);
    for (const option of options) {
      if (UNLOGGED_COLUMN_OPTIONS.has(option.kind)) editor.omit(option);
      // MySQL skips the comment, and a point-in-time restore executes it.
      if (option.kind === 'auto-random' && column?.autoRandom === undefined) editor.omit(option);
      if (option.kind === 'auto-random' && column?.autoRandom !== undefined && !option.isInComment)
        editor.replace(option, autoRandomText(column.autoRandom));
      if (option.kind === 'default' && !isMysqlDefault(option))
        editor.replace(option, column === undefined ? '' : defaultClauses(column).join(' '));
    }
  }
}

/** MySQL 8.0 does not take the parent's primary key for a missing list of columns. */
function nameReferencedColumns(editor: DdlTextEditor, node: TableStatement, table: TableInfo): void {
  for (const constraint of constraintsOf(node)) {
    if (constraint.kind !== 'foreign-key' || constraint.references.columns.length > 0) continue;
    const own = constraint.columns.map(({ name }) => name.toLowerCase()).join();
    const parent = constraint.references.table;
    const key = table.foreignKeys.find(
      ({ columns, referencedTable }) => referencedTable === parent.name.name && columns.join().toLowerCase() === own,
    );
    editor.append(parent, `(${key?.referencedColumns.map(quoteIdentifier).join(', ') ?? ''})`);
  }
}

/** Returns the session's sql_mode without the modes that match, or undefined if it has none of them. */
function sqlModeWithout({ statement }: DdlContext, ...unwanted: readonly RegExp[]): string | undefined {
  const modes = String(statement.variable('sql_mode').value).split(',');
  const kept = modes.filter((mode) => !unwanted.some((pattern) => pattern.test(mode)));
  return kept.length < modes.length ? kept.join(',') : undefined;
}

/** These functions give a partition bound the same value in every session. */
const CALENDAR_FUNCTIONS: ReadonlySet<string> = new Set(['to_days', 'to_seconds', 'year']);

/** Replaces partition bounds that may depend on the session, such as UNIX_TIMESTAMP('…'), by their values. */
function inlinePartitionBounds(context: DdlContext, editor: DdlTextEditor, node: TableStatement): void {
  const literalOf = (expression: ddl.Expression): string => {
    if (expression.kind === 'row') return `(${expression.items.map(literalOf).join(', ')})`;
    const bound = bindRowExpression(expression, '', [], context.environment);
    return valueText(evaluateConstant(context, bound), bound.type);
  };
  for (const { values } of partitionsOf(node)) {
    for (const value of values?.values ?? []) {
      const calls = nodesOfKind(value, 'call');
      if (typeof value !== 'string' && calls.some(({ name }) => !CALENDAR_FUNCTIONS.has(name)))
        editor.replace(value, literalOf(value));
    }
  }
}

const ZERO_DATE_MODES = /^(NO_ZERO_(IN_)?DATE|TRADITIONAL)$/;
const STRICT_MODES = /^(STRICT_\w+|TRADITIONAL)$/;

/** Whenever MySQL copies a definition, it converts these defaults to the statement's time zone and back. */
function hasZonedDefaults({ columns }: TableInfo): boolean {
  return columns.some(hasZonedDefault);
}

export function logTableLike({ job }: DdlContext, table: TableInfo): void {
  if (hasZonedDefaults(table)) job?.setBinlogRewrite({ statements: [job.query], prefersUtc: true });
}

/** MySQL has no ALTER DATABASE … SET TIFLASH REPLICA, so it is logged table by table. */
export function logColumnarReplicas(
  { job }: DdlContext,
  database: string,
  tables: readonly TableInfo[],
  count: number,
): void {
  const statements = tables.flatMap((table) =>
    extensionStatements({ database, name: table.name }, table, tiflashReplicaClause(count)),
  );
  job?.setBinlogRewrite({ statements, sqlMode: '', prefersUtc: tables.some(hasZonedDefaults) });
}

export function logDatabaseChange(context: DdlContext): void {
  const { job } = context;
  if (job === undefined) return;
  const editor = editorOf(context, job);
  const { kind, name, options } = editor.statement as ddl.CreateDatabase | ddl.AlterDatabase;
  if (options.encryption === true) editor.omit('encryption');
  editor.omit('read-only');
  const policy = options.placementPolicy;
  // Without the policy that MySQL skips as a comment, ALTER DATABASE might have no option left.
  if (policy !== undefined && (!policy.isInComment || kind === 'alter-database')) editor.omit(policy);
  if (!editor.isEdited) return;
  const isEmpty = kind === 'alter-database' && (options.charset ?? options.collation) === undefined;
  const statements = isEmpty ? [] : [editor.toString()];
  if (kind === 'alter-database' && options.readOnly !== undefined) {
    // The option gets a statement of its own, which the binlog for MariaDB omits.
    const database = quoteIdentifier(givenOrCurrentDatabase(name, context.statement.currentDatabase()));
    if (options.readOnly) statements.push(`ALTER DATABASE ${database} READ ONLY = 1`);
    else statements.unshift(`ALTER DATABASE ${database} READ ONLY = 0`);
  }
  job.setBinlogRewrite({ statements });
}

/** `table` is the new table, or the one that IF NOT EXISTS found. */
export function logCreatedTable(context: DdlContext, database: string, table: TableInfo): void {
  const { job } = context;
  if (job === undefined) return;
  const editor = editorOf(context, job);
  const node = editor.statement;
  if (node.kind !== 'create-table') return;
  editOptions(editor, node, table);
  editVectorColumns(context, editor, node);
  inlinePartitionBounds(context, editor, node);
  const hasRows = node.as !== undefined || context.loadRows !== undefined;
  // SHOW CREATE TABLE escapes with backslashes.
  const sqlMode = sqlModeWithout(context, /^NO_BACKSLASH_ESCAPES$/);
  const isAsWritten = !editor.isEdited && !hasUndeclaredKey(node, table);
  if (isAsWritten && (!hasRows || (canLogAsStartTransaction(table) && sqlMode === undefined))) return;
  if (table.view !== undefined) {
    job.setBinlogRewrite({ statements: [] });
    return;
  }
  const local = tableInZone(table, context.statement.evaluation.timeZone);
  const shown = showCreateTable(database, local, BigInt(table.autoIncrementStart));
  const name = node.table.schema === undefined ? quoteIdentifier(table.name) : quoteQualified(database, table.name);
  const head = `CREATE TABLE ${node.ifNotExists ? 'IF NOT EXISTS ' : ''}${name}`;
  job.setBinlogRewrite({
    statements: [
      head + shown.slice(`CREATE TABLE ${quoteIdentifier(table.name)}`.length),
      ...extensionStatements({ database, name: table.name }, table, nonMysqlOptionClauses(table)),
    ],
    hasRows,
    sqlMode,
  });
}

/** Whether CREATE TABLE … SELECT can be logged as CREATE TABLE … START TRANSACTION, which carries only part of a definition. */
function canLogAsStartTransaction(table: TableInfo): boolean {
  return (
    engineOf(table) === 'InnoDB' &&
    table.partitioning === undefined &&
    table.foreignKeys.length === 0 &&
    table.shardRowIdBits === undefined &&
    table.preSplitRegions === undefined &&
    !hasZonedDefaults(table) &&
    table.columns.every((column) => decidedFormatText(column) === '') &&
    !Object.keys(table.options).some(isShownOption)
  );
}

export interface AlteredTable extends IndexChanges {
  /** The table's name after the statement. */
  readonly target: QualifiedName;
  /** The positions of the actions that did nothing because of IF EXISTS or IF NOT EXISTS. */
  readonly skipped: ReadonlySet<number>;
  /**
   * What is known of the existing rows: they get new AUTO_INCREMENT values, there are none, none has a zero date, or none
   * has a zero date or a time in a repeated hour.
   */
  readonly rows?: 'numbered' | 'none' | 'without-zero-dates' | 'ordinary-dates' | undefined;
}

/** Normalizes ALTER TABLE, CREATE INDEX and DROP INDEX. It may be called again when more is known about the rows. */
export function* logAlteredTable(context: DdlContext, change: AlteredTable): Steps<void> {
  const { job } = context;
  if (job === undefined) return;
  const { database, before, skipped, rows } = change;
  const name = quoteQualified(database, before.name);
  const after = withResolvedForeignKeys(context, change.after);
  yield;
  const editor = editorOf(context, job);
  yield;
  const node = editor.statement;
  const actions = node.kind === 'alter-table' ? node.actions : [];
  const isUnlogged = (action: ddl.AlterTableAction, i: number): boolean =>
    skipped.has(i) ||
    UNLOGGED_ACTIONS.has(action.kind) ||
    (action.kind === 'options' && !action.options.some(isLoggedOption));
  const hasBackslashEscapes = !context.statement.evaluation.sqlMode.noBackslashEscapes;
  const clauses = changedExtensions(actions, after);
  const extensions = extensionStatements(change.target, after, clauses, hasBackslashEscapes);
  const isCovered = (action: ddl.AlterTableAction, i: number): boolean =>
    isUnlogged(action, i) ||
    (extensions.length > 0 &&
      action.kind === 'options' &&
      action.options.every((option) => option.kind === 'comment' || !isLoggedOption(option)));
  if (actions.length === 0 ? skipped.size > 0 : actions.every(isCovered)) {
    job.setBinlogRewrite({
      statements: extensions,
      prefersUtc: hasZonedDefaults(before),
      sqlMode: mysqlMayRejectZeroDates(context, change, false) ? sqlModeWithout(context, ZERO_DATE_MODES) : undefined,
    });
    return;
  }
  editor.omit('lock');
  const isInstant = node.kind === 'alter-table' && node.algorithm === 'instant' && mayBeInstant(node, before, after);
  if (!isInstant && context.copiesAsMysql !== true) editor.omit('algorithm');
  const differing = rows === 'none' ? [] : differingColumns(context, before, after);
  if (rows === 'numbered') differing.push(...after.columns.filter(({ autoIncrement }) => autoIncrement));
  if (rows !== 'none' && rows !== 'ordinary-dates')
    differing.push(...shiftedTimestamps(context, before, after).filter((column) => !differing.includes(column)));
  const hasRows = differing.length > 0;
  const plan = hasRows ? planRowUpdates(context, { database, before, after }, differing) : undefined;
  const target = quoteQualified(change.target.database, change.target.name);
  const following: string[] = [];
  if (node.kind === 'alter-table') {
    const logged = { ...node, actions: actions.filter((action, i) => !isUnlogged(action, i)) };
    for (const action of actions.filter(isUnlogged)) editor.omit(action);
    editOptions(editor, logged, after);
    editVectorColumns(context, editor, logged);
    inlinePartitionBounds(context, editor, logged);
    if (before.columns[0]?.id === after.columns[0]?.id) keepGeneratedKeyFirst(editor, logged, before);
    const deferred = [...editActions(editor, logged, { ...change, after }), ...demotedKeyColumnActions(change)];
    if (plan !== undefined) omitNotNull(editor, logged, plan);
    following.push(...deferred.map((text) => `ALTER TABLE ${target} ${text}`));
  }
  yield;
  const usesClock = rows !== 'none' && dependsOnClock(before, after);
  const text = createdVectorIndex(node, name, after) ?? rewrittenAlterSql(editor, job.query, change);
  const statements = [
    ...(hasRows && plan === undefined ? [`TRUNCATE TABLE ${name}`] : []),
    text,
    ...following,
    ...extensions,
  ];
  const mayHaveZeros = rows === undefined || rows === 'numbered';
  const unwantedModes = [
    // The values that the updates replace may be invalid.
    ...(plan === undefined ? [] : [ZERO_DATE_MODES, STRICT_MODES]),
    ...(mysqlMayRejectZeroDates(context, change, mayHaveZeros) ? [ZERO_DATE_MODES] : []),
    ...(rows !== 'none' && mustRecomputeLeniently(change) ? [STRICT_MODES] : []),
  ];
  const sqlMode = context.statement.evaluation.sqlMode.strict ? sqlModeWithout(context, ...unwantedModes) : undefined;
  const { copiesAsMysql } = context;
  const prefersUtc =
    (rows !== 'none' && hasTimestamps(before) && mysqlCopiesRows(context, before, after)) || hasZonedDefaults(before);
  const skipsForeignKeys = needsForeignKeyChecksOff(context, { database, before, after });
  const isAsWritten =
    following.length === 0 &&
    !editor.isEdited &&
    text === job.query &&
    !skipsForeignKeys &&
    !prefersUtc &&
    copiesAsMysql !== true &&
    !hasRows &&
    !usesClock &&
    sqlMode === undefined;
  const updates = plan && loggedUpdates(plan, target, after);
  const rewrite = { statements, hasRows, updates, usesClock, prefersUtc, copiesAsMysql, skipsForeignKeys, sqlMode };
  job.setBinlogRewrite(isAsWritten ? undefined : rewrite);
}

function omitNotNull(editor: DdlTextEditor, node: ddl.AlterTable, { deferred }: UpdatePlan): void {
  for (const { name, options } of columnDefinitionsOf(node)) {
    if (findNamed(deferred, name.name) === undefined) continue;
    for (const option of options) if (option.kind === 'not-null') editor.omit(option);
  }
}

function loggedUpdates({ blank, deferred }: UpdatePlan, target: string, after: TableInfo): LoggedUpdates {
  const nulls = blank.filter((column) => column.type.nullable || deferred.includes(column));
  const actions = deferred.map((column) => `MODIFY ${columnLine(after, column)}`);
  return {
    nullColumns: nulls.map(({ id }) => id),
    zeroColumns: blank.flatMap((column) => (nulls.includes(column) ? [] : column.id)),
    closing: actions.length === 0 ? [] : [`ALTER TABLE ${target} ${actions.join(', ')}`],
  };
}

/** Returns the edited statement, with its global indexes in the form that MySQL accepts. */
function rewrittenAlterSql(editor: DdlTextEditor, query: string, change: AlteredTable): string {
  const actions = rewriteIndexActions(editor, query, change);
  if (actions.length > 0 && editor.statement.kind !== 'alter-table')
    return `ALTER TABLE ${quoteQualified(change.database, change.before.name)} ${actions.join(', ')}`;
  editor.prependActions(actions);
  return editor.isEdited ? editor.toString() : query;
}

/** New foreign keys that name no columns of their parent get them only when the change is committed. */
function withResolvedForeignKeys({ catalog }: DdlContext, table: TableInfo): TableInfo {
  const foreignKeys = table.foreignKeys.map((key) => {
    const parent = catalog.snapshot().table(key.referencedDatabase, key.referencedTable);
    return parent === undefined ? key : withReferencedColumns(key, parent.id === table.id ? table : parent);
  });
  return { ...table, foreignKeys };
}

/** Edits the actions, and returns those that must follow as separate statements. */
function editActions(editor: DdlTextEditor, node: ddl.AlterTable, change: AlteredTable): readonly string[] {
  const { before, after, target } = change;
  const following = node.actions.flatMap((action) => {
    if (action.kind === 'add-column') return editAddedColumn(editor, action.column, after);
    if (action.kind !== 'set-default') return [];
    const column = findNamed(after.columns, action.column.name);
    const isPlain = action.parenthesised || (isMysqlDefault(action) && action.value.kind !== 'call');
    // Outside strict mode Shoal ignores DEFAULT '' of a TEXT column, which MySQL refuses here.
    const isAccepted = isPlain && column?.default.kind !== 'none';
    if (column !== undefined && !isAccepted) editor.replace(action, `MODIFY ${columnLine(after, column)}`);
    return [];
  });
  const referring = columnDefinitionsOf(node).filter(({ options }) =>
    options.some(({ kind }) => kind === 'references'),
  );
  for (const key of after.foreignKeys) {
    const isInline = key.columns.length === 1 && referring.some(({ name }) => name.name === key.columns[0]);
    if (isInline && before.foreignKeys.every(({ name }) => name !== key.name))
      following.push(`ADD ${foreignKeyClause(target.database, key)}`);
  }
  // InnoDB builds one full-text index at a time, unless it copies the table.
  const fullText = after.indexes.filter(({ id, kind }) => kind === 'fulltext' && id >= before.nextIndexId);
  if (fullText.length > 1) editor.append('altered-table', 'ALGORITHM=COPY,');
  return following;
}

/** MySQL refuses to add a column with a default such as UUID() (1674), but lets an existing column have it. */
function editAddedColumn(editor: DdlTextEditor, { name, options }: ddl.ColumnDefinition, after: TableInfo): string[] {
  const column = findNamed(after.columns, name.name);
  if (column === undefined || !hasUnsafeDefault(column)) return [];
  for (const option of options) if (option.kind === 'default') editor.replace(option, '');
  return [`ALTER COLUMN ${quoteIdentifier(column.name)} SET ${defaultClauses(column).join(' ')}`];
}

/** Normalizes partition management statements. `exchanged` holds the two tables of EXCHANGE PARTITION. */
export function logPartitionChange(context: DdlContext, table: TableInfo, exchanged: WrittenTable[] = []): void {
  const { job } = context;
  if (job === undefined) return;
  const editor = editorOf(context, job);
  editor.omit('algorithm');
  editor.omit('lock');
  editOptions(editor, editor.statement as ddl.AlterTable, table);
  inlinePartitionBounds(context, editor, editor.statement as ddl.AlterTable);
  const rebuilt = exchanged.filter((each) => instantChangesOf(each.table) > 0);
  const alter = (each: WrittenTable): string => `ALTER TABLE ${quoteQualified(each.database, each.table.name)}`;
  const statements = [...rebuilt.map((each) => `${alter(each)} FORCE`), editor.toString()];
  const [, other] = exchanged;
  const keys = other && exchangedKeyActions(table, other.table);
  if (other !== undefined && keys !== undefined) {
    statements.unshift(`${alter(other)} ${keys.demote}`);
    statements.push(`${alter(other)} ${keys.restore}`);
  }
  const prefersUtc = hasZonedDefaults(table);
  if (editor.isEdited || statements.length > 1 || prefersUtc) job.setBinlogRewrite({ statements, prefersUtc });
}
