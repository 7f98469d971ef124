/**
 * Applies the actions of ALTER TABLE to a draft of the table definition. No data is touched. MySQL treats all actions
 * as one change: a name of an existing column or index refers to the old table, while the definition of a new one
 * refers to the new table. Actions are therefore applied in this order: drops, modifications, new columns, and then new
 * indexes and constraints.
 */

import { forEachInSteps, type Steps } from '../../../base/index.ts';
import {
  type Collation,
  type ColumnInfo,
  type FieldType,
  fieldTypes,
  findCharset,
  type IndexInfo,
  sqlErrors,
  valueFormatterOf,
  withVectorFormat,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { checkedCollation } from '../../planning/binder/column-type.ts';
import { checkReplicaCount, withColumnarReplicas } from '../../schema/catalog/columnar-replicas.ts';
import { sameStoredFormat } from '../../schema/table/stored-type.ts';
import {
  type BuiltColumn,
  buildColumn,
  checkColumnName,
  defaultValue,
  forbidsLiteralDefault,
} from './column-definition.ts';
import { checkNoDependents, dependentsByColumn } from './column-dependents.ts';
import { ConstraintNames, sortedByName } from './constraint-names.ts';
import { charsetCollation, collationOf } from './ddl-context.ts';
import { DeclaredKeys } from './declared-keys.ts';
import { buildForeignKey } from './foreign-key.ts';
import { refreshHiddenColumnType } from './functional-index.ts';
import { buildIndex, checkKeyColumn, type IndexRequest } from './index-definition.ts';
import { optionsWithPolicy, partitionWithPolicy } from './placement-options.ts';
import { asKeyColumn, buildCheck, checkColumnCount, neededIndexes } from './table-definition.ts';
import type { DraftIndex, TableDraft } from './table-draft.ts';
import { readOptions } from './table-options.ts';

type ActionOf<K extends ddl.AlterTableAction['kind']> = Extract<ddl.AlterTableAction, { kind: K }>;

export function* applyActions(draft: TableDraft, actions: readonly ddl.AlterTableAction[]): Steps<void> {
  checkColumnCount(actions.filter((action) => action.kind === 'add-column' && !action.ifNotExists).length);
  yield* forEachInSteps(actions, (action) => applyOption(draft, action));
  yield* forEachInSteps(actions, (action) => dropConstraints(draft, action));
  draft.dropUnusedExpressions();
  yield* forEachInSteps(actions, (action) => action.kind === 'drop-column' && dropColumn(draft, action));
  const built = new Map<ddl.AlterTableAction, BuiltColumn>();
  yield* forEachInSteps(actions, (action) => {
    const column = changeColumn(draft, action);
    if (column !== undefined) built.set(action, column);
  });
  draft.renameForeignKeyColumns();
  yield* forEachInSteps(actions, (action) => {
    if (action.kind === 'add-column') {
      const column = addColumn(draft, action);
      if (column !== undefined) built.set(action, column);
    } else if ((action.kind === 'modify-column' || action.kind === 'change-column') && built.has(action)) {
      draft.move(action.column.name.name, action.position);
    }
  });
  yield* checkColumnDependents(draft);
  if (actions.some(({ kind }) => kind === 'convert-charset')) checkConvertedDefaults(draft);
  draft.updateIndexParts();
  draft.columns = draft.columns.map((column) =>
    column.isIndexExpression === true
      ? refreshHiddenColumnType(draft.context, column, draft.columns, draft.before.columns)
      : column,
  );
  changeIndexes(draft, actions);
  yield* forEachInSteps(actions, (action) => setCheckEnforcement(draft, action));
  draft.assignOffsets();
  yield* addKeys(draft, actions, built);
}

/** Records an action that has no effect because of IF EXISTS or IF NOT EXISTS. */
function recordSkippedAction(draft: TableDraft, action: ddl.AlterTableAction): undefined {
  draft.skipped.add(action);
  return undefined;
}

/** Applies the actions that affect neither columns nor indexes. */
function applyOption(draft: TableDraft, action: ddl.AlterTableAction): void {
  switch (action.kind) {
    case 'convert-charset':
      convertCharset(draft, action);
      return;
    case 'options': {
      const options = readOptions(draft.context, action.options, collationOf(draft.table), draft.table.name);
      const hasComment = action.options.some((option) => option.kind === 'comment');
      draft.table = {
        ...draft.table,
        charset: options.collation.charset,
        collation: options.collation.name,
        comment: hasComment ? options.comment : draft.table.comment,
        autoIncrementStart: options.autoIncrement > 0 ? options.autoIncrement : draft.table.autoIncrementStart,
        options: optionsWithPolicy(draft.context, { ...draft.table.options, ...options.others }, action.options),
      };
      return;
    }
    case 'order-by':
      for (const { expression } of action.items) {
        if (expression.kind !== 'column' || draft.find(expression.name.name) !== undefined) continue;
        throw sqlErrors.badField(expression.name.name, 'order clause');
      }
      return;
    case 'partition-placement':
      draft.table = { ...draft.table, partitioning: partitionWithPolicy(draft.context, draft.table, action) };
      return;
    case 'set-tiflash-replica':
      checkReplicaCount(action.count);
      draft.table = { ...draft.table, options: withColumnarReplicas(draft.table.options, action.count) };
      return;
    case 'discard-tablespace':
    case 'import-tablespace':
    case 'secondary-load':
    case 'secondary-unload':
      throw sqlErrors.notSupportedYet(`ALTER TABLE … ${action.kind.replaceAll('-', ' ').toUpperCase()}`);
    default:
      return;
  }
}

/* ------------------------------------------------------------------ columns */

function addColumn(draft: TableDraft, action: ActionOf<'add-column'>): BuiltColumn | undefined {
  const name = action.column.name.name;
  if (draft.find(name) !== undefined) {
    if (action.ifNotExists) return recordSkippedAction(draft, action);
    throw sqlErrors.dupFieldName(name);
  }
  checkColumnCount(draft.columns.length + 1);
  const place = { id: draft.nextColumnId++, offset: draft.columns.length };
  const built = buildColumn(draft.context, action.column, collationOf(draft.table), place);
  draft.insert(built.column, action.position);
  return built;
}

function dropColumn(draft: TableDraft, action: ActionOf<'drop-column'>): void {
  const column = draft.findOriginal(action.name.name);
  if (column === undefined) {
    if (!action.ifExists) throw sqlErrors.cantDropFieldOrKey(action.name.name);
    recordSkippedAction(draft, action);
    return;
  }
  for (const key of sortedByName(draft.foreignKeys)) {
    if (key.columns.some((name) => name.toLowerCase() === column.name.toLowerCase())) {
      throw sqlErrors.fkColumnCannotDrop(column.name, key.name);
    }
  }
  draft.dropColumn(column);
}

/** Changes a column's definition but not its position. Returns the new definition for MODIFY and CHANGE. */
function changeColumn(draft: TableDraft, action: ddl.AlterTableAction): BuiltColumn | undefined {
  switch (action.kind) {
    case 'modify-column':
    case 'change-column':
      return redefineColumn(draft, action);
    case 'rename-column':
      checkColumnName(action.to.name);
      draft.replace({ ...draft.requireOriginal(action.from.name), name: action.to.name });
      return undefined;
    case 'set-default': {
      const column = columnByCurrentName(draft, action.column.name);
      if (column.generated !== undefined) throw sqlErrors.wrongUsage('DEFAULT', 'generated column');
      if (action.value.kind === 'null' && !action.parenthesised && forbidsLiteralDefault(column.type))
        throw sqlErrors.blobCantHaveDefault(column.name);
      draft.replace({ ...column, default: defaultValue(draft.context, column.name, column.type, action) });
      return undefined;
    }
    case 'drop-default':
      draft.replace({ ...columnByCurrentName(draft, action.column.name), default: { kind: 'none', dropped: true } });
      return undefined;
    case 'set-vector-format': {
      const column = columnByCurrentName(draft, action.column.name);
      if (column.type.vector === undefined) throw sqlErrors.wrongFieldSpec(column.name);
      draft.replace({ ...column, type: withVectorFormat(column.type, action.format) });
      return undefined;
    }
    case 'set-column-visibility':
      draft.replace({ ...columnByCurrentName(draft, action.column.name), invisible: !action.visible });
      return undefined;
    default:
      return undefined;
  }
}

/** Looks up a column. One that the same statement renames is not found. */
function columnByCurrentName(draft: TableDraft, name: string): ColumnInfo {
  const column = draft.requireOriginal(name);
  if (column.name.toLowerCase() !== name.toLowerCase()) throw sqlErrors.badField(name, draft.table.name);
  return column;
}

function redefineColumn(
  draft: TableDraft,
  action: ActionOf<'modify-column' | 'change-column'>,
): BuiltColumn | undefined {
  const from = (action.kind === 'change-column' ? action.from : action.column.name).name;
  if (action.ifExists && draft.findOriginal(from) === undefined) return recordSkippedAction(draft, action);
  const old = draft.requireOriginal(from);
  const place = { id: old.id, offset: old.offset };
  const built = buildColumn(draft.context, action.column, collationOf(draft.table), place);
  const inPrimary = draft.indexes.some(
    ({ info, parts }) => info.primary && parts.some((part) => part.columnId === old.id),
  );
  const defined = inPrimary ? asKeyColumn(built.column) : built.column;
  // If the storage format changes, all rows are rewritten with the value, so no origin default is needed.
  const originDefault = sameStoredFormat(old.type, defined.type) ? old.originDefault : undefined;
  const namesFormat = action.column.options.some(({ kind }) => kind === 'vector-format');
  const type =
    old.type.vector === undefined || namesFormat
      ? defined.type
      : withVectorFormat(defined.type, old.type.vector.format);
  const column = { ...defined, type, originDefault };
  for (const { info, parts } of draft.indexes) {
    const part = parts.find((candidate) => candidate.columnId === old.id);
    if (part !== undefined && info.kind === 'btree') checkKeyColumn(column, part.prefixLength >= 0);
  }
  draft.replace(column);
  return { ...built, column };
}

/**
 * Verifies that nothing depends on a dropped or renamed column. A CHECK on only a dropped column is dropped with it.
 */
function* checkColumnDependents(draft: TableDraft): Steps<void> {
  const current = new Map(draft.columns.map((column) => [column.id, column]));
  const { columns } = draft.before;
  const remaining = { ...draft.before, checks: draft.checks, columns: columns.filter(({ id }) => current.has(id)) };
  let dependents: ReturnType<typeof dependentsByColumn> | undefined;
  const dropped = new Set<object>();
  for (const column of columns) {
    const now = current.get(column.id);
    if (now !== undefined && now.name.toLowerCase() === column.name.toLowerCase()) continue;
    dependents ??= dependentsByColumn(remaining);
    const own = dependents.get(column.name.toLowerCase());
    if (own === undefined) continue;
    checkNoDependents({ ...remaining, ...own }, column, now === undefined);
    if (now === undefined) for (const check of own.checks) dropped.add(check);
    yield;
  }
  draft.checks = draft.checks.filter((check) => !dropped.has(check));
}

function convertCharset(draft: TableDraft, action: ActionOf<'convert-charset'>): void {
  const collation =
    action.collation === undefined
      ? charsetCollation(draft.context, action.charset ?? draft.table.charset)
      : checkedCollation(action.collation, action.charset);
  draft.table = { ...draft.table, charset: collation.charset, collation: collation.name };
  draft.columns = draft.columns.map((column): ColumnInfo => {
    const { type } = column;
    if (type.class !== 'string' && type.class !== 'enum' && type.class !== 'set') return column;
    if (type.class === 'string' && collation.charset === 'binary') return binaryColumnOf(column, collation);
    const charset = findCharset(collation.charset) ?? type.charset;
    const isWider = charset.maxBytes > type.charset.maxBytes;
    const roomy = isWider ? NEXT_LARGER_TEXT_TYPE[type.name]?.(collation) : undefined;
    const size = roomy === undefined ? {} : { name: roomy.name, length: roomy.length };
    return { ...column, type: { ...type, ...size, collation, charset } };
  });
}

/** In the binary character set, CHAR becomes BINARY, VARCHAR becomes VARBINARY, and TEXT becomes BLOB. */
function binaryColumnOf(column: ColumnInfo, binary: Collation): ColumnInfo {
  const { name, length, nullable, charset } = column.type;
  const isSized = name === 'char' || name === 'varchar';
  const type = isSized
    ? fieldTypes[name](length, binary)
    : fieldTypes[name as 'tinytext' | 'text' | 'mediumtext' | 'longtext'](binary);
  // The rows are copied, so none of them needs the origin default.
  const converted = { ...column, type: { ...type, nullable }, originDefault: undefined };
  if (column.default.kind !== 'value' || column.default.value === null) return converted;
  const bytes = charset.encode(column.default.value as string);
  if (bytes.length > type.length) throw sqlErrors.invalidDefault(column.name);
  const value = Buffer.concat([bytes], name === 'char' ? length : bytes.length);
  return { ...converted, default: { kind: 'value', value } };
}

/** Throws 1067 for a default that the column's new character set cannot hold. */
function checkConvertedDefaults({ context, columns }: TableDraft): void {
  // Earlier versions have accepted and logged such a change.
  if (context.statement.replicatedStep !== undefined) return;
  for (const { name, type, default: given } of columns) {
    if (given.kind !== 'value' || given.value === null || !['string', 'enum', 'set'].includes(type.class)) continue;
    if (!type.charset.canEncode(valueFormatterOf(type)(given.value))) throw sqlErrors.invalidDefault(name);
  }
}

/** The next larger TEXT type, used when the new character set needs more bytes per character. */
const NEXT_LARGER_TEXT_TYPE: Readonly<Record<string, (collation: Collation) => FieldType>> = {
  tinytext: fieldTypes.text,
  text: fieldTypes.mediumtext,
  mediumtext: fieldTypes.longtext,
};

/* ---- existing indexes and constraints ---- */

function dropConstraints(draft: TableDraft, action: ddl.AlterTableAction): void {
  switch (action.kind) {
    case 'drop-index':
      if (action.ifExists && draft.findIndex(action.name.name) === undefined) recordSkippedAction(draft, action);
      else dropIndex(draft, action.name.name);
      return;
    case 'drop-primary-key':
      dropIndex(draft, draft.indexes.find(({ info }) => info.suspended === 'primary')?.info.name ?? 'PRIMARY');
      return;
    case 'drop-foreign-key':
      if (action.ifExists && !draft.foreignKeys.some(isNamed(action.name.name))) recordSkippedAction(draft, action);
      else dropForeignKey(draft, action.name.name);
      return;
    case 'drop-constraint':
      if (action.check) dropCheck(draft, action.name.name);
      else dropConstraint(draft, action.name.name);
      return;
    default:
      return;
  }
}

function isNamed(name: string): (item: { readonly name: string }) => boolean {
  return (item) => item.name.toLowerCase() === name.toLowerCase();
}

function dropIndex(draft: TableDraft, name: string): void {
  const index = draft.findIndex(name);
  if (index === undefined) throw sqlErrors.cantDropFieldOrKey(name);
  draft.indexes = draft.indexes.filter((other) => other !== index);
  draft.namedIndexes.add(index.info.id);
}

function dropForeignKey(draft: TableDraft, name: string): void {
  const found = draft.foreignKeys.find(isNamed(name));
  if (found === undefined) throw sqlErrors.cantDropFieldOrKey(name);
  draft.foreignKeys = draft.foreignKeys.filter((key) => key !== found);
}

function dropCheck(draft: TableDraft, name: string): void {
  const at = draft.checks.findIndex(isNamed(name));
  if (at < 0) throw sqlErrors.checkConstraintNotFound(name);
  draft.checks = draft.checks.toSpliced(at, 1);
}

/** Applies DROP CONSTRAINT. The name must identify exactly one constraint. */
function dropConstraint(draft: TableDraft, name: string): void {
  const index = draft.findIndex(name);
  const drops = [
    ...(index !== undefined && (index.info.unique || index.info.primary) ? [() => dropIndex(draft, name)] : []),
    ...(draft.foreignKeys.some(isNamed(name)) ? [() => dropForeignKey(draft, name)] : []),
    ...(draft.checks.some(isNamed(name)) ? [() => dropCheck(draft, name)] : []),
  ];
  const [drop] = drops;
  if (drop === undefined) throw sqlErrors.constraintNotFound(name);
  if (drops.length > 1) throw sqlErrors.multipleConstraintsWithSameName(name, 'DROP');
  drop();
}

/** Renames indexes and changes their visibility. All actions use the old names, so two indexes can swap names. */
function changeIndexes(draft: TableDraft, actions: readonly ddl.AlterTableAction[]): void {
  const changes = new Map<DraftIndex, Partial<IndexInfo>>();
  const change = (name: string, changed: Partial<IndexInfo>): void => {
    const index = draft.findIndex(name);
    const before = index && changes.get(index);
    const isRenamedToo = before !== undefined && (before.name ?? changed.name) !== undefined;
    if (index === undefined || isRenamedToo) throw sqlErrors.keyDoesNotExist(name, draft.table.name);
    if (changed.name !== undefined && (index.info.primary || /^primary$/i.test(changed.name)))
      throw sqlErrors.wrongNameForIndex(index.info.primary ? name : changed.name);
    if (index.info.primary && changed.invisible === true) throw sqlErrors.pkIndexCantBeInvisible();
    changes.set(index, { ...before, ...changed });
  };
  for (const action of actions) {
    if (action.kind === 'rename-index') change(action.from.name, { name: action.to.name, implied: undefined });
    else if (action.kind === 'set-index-visibility') change(action.index.name, { invisible: !action.visible });
  }
  if (changes.size === 0) return;
  draft.indexes = draft.indexes.map((index) => ({ ...index, info: { ...index.info, ...changes.get(index) } }));
  for (const { name } of changes.values()) {
    if (name !== undefined && draft.indexes.filter(({ info }) => isNamed(name)(info)).length > 1) {
      throw sqlErrors.dupKeyName(name);
    }
  }
}

function setCheckEnforcement(draft: TableDraft, action: ddl.AlterTableAction): void {
  if (action.kind !== 'set-constraint-enforcement') return;
  const { name, enforced } = action;
  if (!draft.checks.some(isNamed(name.name))) throw sqlErrors.checkConstraintNotFound(name.name);
  draft.checks = draft.checks.map((check) => (isNamed(name.name)(check) ? { ...check, enforced } : check));
}

/* ------------------------------------------------------------------ new keys and constraints */

/** Adds the indexes and constraints from column definitions and ADD actions, in statement order. */
function* addKeys(
  draft: TableDraft,
  actions: readonly ddl.AlterTableAction[],
  built: ReadonlyMap<ddl.AlterTableAction, BuiltColumn>,
): Steps<void> {
  const keys = new DeclaredKeys();
  for (const action of actions) {
    const column = built.get(action);
    if (column !== undefined) keys.addColumn(column);
    if (action.kind !== 'add-constraint') continue;
    const { constraint } = action;
    const optional = constraint.kind === 'index' && constraint.ifNotExists ? constraint.name : undefined;
    if (optional !== undefined && draft.findIndex(optional.name) !== undefined) recordSkippedAction(draft, action);
    else keys.addConstraint(constraint, { isAdded: true });
  }
  const { name } = draft.table;
  const checkNames = ConstraintNames.forChecks(name, draft.before.checks);
  const keyNames = ConstraintNames.forForeignKeys(name, draft.before.foreignKeys);
  const indexes = neededIndexes(keys);
  yield* forEachInSteps(keys.checks, (check) =>
    draft.checks.push(buildCheck(draft.context, check, draft.columns, name, checkNames)),
  );
  for (const key of keys.foreignKeys) draft.foreignKeys.push(buildForeignKey(key, draft.database, keyNames));
  yield* forEachInSteps(indexes, (request) => addIndex(draft, request));
  draft.dropRedundantIndexes();
}

function addIndex(draft: TableDraft, request: IndexRequest): void {
  if (request.type === 'primary') makeNotNull(draft, request.parts);
  const serving = request.implied === true ? draft.findIndexForForeignKey(request) : undefined;
  const isTwin = serving?.info.implied === true && serving.parts.length === request.parts.length;
  if (serving !== undefined && !isTwin) return;
  // The implicit index of another foreign key is reused for the new one, including its entries.
  if (serving !== undefined) draft.indexes = draft.indexes.filter((index) => index !== serving);
  const existing = draft.indexes.map(({ info }) => info);
  draft.addIndex(buildIndex(request, draft, existing, serving?.info.id ?? draft.nextIndexId, draft.context));
}

/** The columns of a primary key become NOT NULL. */
function makeNotNull(draft: TableDraft, parts: readonly ddl.KeyPart[]): void {
  for (const part of parts) {
    const column = part.kind === 'column' ? draft.find(part.name.name) : undefined;
    if (column?.type.nullable !== true) continue;
    draft.replace(asKeyColumn(column));
    draft.madeNotNull.add(column.id);
  }
}
