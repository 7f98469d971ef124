/**
 * Logs the changes of global indexes. MySQL has a local index in place of each, and it is not unique ("demoted") unless
 * it contains the partition columns or is extended by them (see logged-primary-key.ts).
 * The words that MySQL must not see are in comments, which Shoal executes.
 */

import { type IndexInfo, isClusteredKey, isGlobalIndex, type TableInfo } from '../../../../engine/index.ts';
import {
  type AlterTableAction,
  type DdlTextEditor,
  type Identifier,
  quoteIdentifier,
} from '../../../../parser/index.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { isUniqueAcrossPartitions } from '../../../schema/partition/partition-function.ts';
import type { TableChange } from '../ddl-context.ts';
import { canBeGlobal } from '../partitions/index-scope.ts';
import {
  columnLine,
  GLOBAL_INDEX_COMMENT,
  GLOBAL_KEY_COMMENT,
  globalPrimaryAsPlainKey,
  indexLineForBinlog,
  isDemoted,
} from '../show-create.ts';
import { isVectorRequest } from '../vector-index.ts';
import { columnDefinitionsOf } from './ignored-clauses.ts';
import { hasSameAddedParts } from './logged-primary-key.ts';

export interface IndexChanges extends TableChange {
  /** The ids of the indexes that the statement explicitly adds or drops. */
  readonly named: ReadonlySet<number>;
}

function dropAction(table: TableInfo, index: IndexInfo): string {
  if (!index.primary) return `DROP KEY ${quoteIdentifier(index.name)}`;
  return `DROP ${isDemoted(table, index) ? globalPrimaryAsPlainKey(GLOBAL_KEY_COMMENT) : 'PRIMARY KEY'}`;
}

/**
 * Omits the clauses that add or drop indexes from the statement `query`, and returns the actions that replace them. It
 * does nothing unless a global index is involved.
 */
export function rewriteIndexActions(
  editor: DdlTextEditor,
  query: string,
  { before, after, named }: IndexChanges,
): readonly string[] {
  const node = editor.statement;
  const actions = node.kind === 'alter-table' ? node.actions : [];
  const repartitions = actions.some(({ kind }) => kind === 'partition-by' || kind === 'remove-partitioning');
  const keepsClusteredKey = before.indexes.some(isClusteredKey) && after.indexes.some(isClusteredKey);
  // New partitions can change which keys are demoted. All indexes are then defined again, which keeps their order.
  const isRewritten = (index: IndexInfo): boolean =>
    canBeGlobal(index) &&
    (named.has(index.id) ||
      (index.primary && !hasSameAddedParts(before, after)) ||
      (repartitions && index.implied !== true && !(index.primary && keepsClusteredKey)));
  const [dropped, added] = [before.indexes.filter(isRewritten), after.indexes.filter(isRewritten)];
  // A replicated statement may demote a key for an exchange, which this server's own log does by itself.
  const hasKeyComments = query.includes(GLOBAL_INDEX_COMMENT) || query.includes(GLOBAL_KEY_COMMENT);
  if (![...dropped, ...added].some(isGlobalIndex) && !hasKeyComments) return [];
  for (const action of actions) if (isReplaced(action, dropped)) editor.omit(action);
  for (const { options } of node.kind === 'alter-table' ? columnDefinitionsOf(node) : []) {
    for (const option of options) {
      if (option.kind === 'unique') editor.omit(option);
      else if (option.kind === 'primary-key') editor.replace(option, 'NOT NULL');
      else if (option.kind === 'serial-default') editor.replace(option, 'NOT NULL AUTO_INCREMENT');
    }
  }
  return [
    ...dropped.map((index) => dropAction(before, index)),
    ...added.map((index) => `ADD ${indexLineForBinlog(after, index)}`),
  ];
}

function isReplaced(action: AlterTableAction, dropped: readonly IndexInfo[]): boolean {
  const isDropped = ({ name }: Identifier): boolean => findNamed(dropped, name) !== undefined;
  switch (action.kind) {
    case 'add-constraint':
      return (
        action.constraint.kind === 'index' &&
        !isVectorRequest(action.constraint) &&
        ['primary', 'unique', 'index'].includes(action.constraint.type)
      );
    case 'drop-primary-key':
      return true;
    case 'drop-index':
      return isDropped(action.name);
    case 'drop-constraint':
      return !action.check && isDropped(action.name);
    case 'rename-index':
      return isDropped(action.from);
    case 'set-index-visibility':
      return isDropped(action.index);
    default:
      return false;
  }
}

/** MySQL does not make the columns of a demoted primary key NOT NULL. Returns the actions that do so afterwards. */
export function demotedKeyColumnActions({ before, after }: IndexChanges): readonly string[] {
  const key = after.indexes.find(({ primary }) => primary);
  if (key === undefined || !isDemoted(after, key)) return [];
  return after.columns
    .filter(({ offset }) => key.columns.some(({ columnOffset }) => columnOffset === offset))
    .filter(({ type }) => before.columns.every((old) => old.type !== type))
    .map((column) => `MODIFY ${columnLine(after, column)}`);
}

/**
 * MySQL exchanges a partition only with a table that has the same keys. Returns the actions that demote the keys of
 * `other` before the exchange, and those that restore them after it, or undefined if `table` has no demoted key.
 */
export function exchangedKeyActions(
  table: TableInfo,
  other: TableInfo,
): { readonly demote: string; readonly restore: string } | undefined {
  const differs = (index: IndexInfo): boolean => isUniqueAcrossPartitions(table, index);
  if (!table.indexes.some(differs)) return undefined;
  const keys = table.indexes.filter((index) => index.unique && (!index.primary || differs(index)));
  const keysOf = ({ indexes }: TableInfo): readonly IndexInfo[] =>
    indexes.filter(({ name }) => findNamed(keys, name) !== undefined);
  const actions = (from: TableInfo, to: TableInfo): string =>
    [
      ...keysOf(from).map((index) => dropAction(from, index)),
      ...keysOf(to).map((index) => `ADD ${indexLineForBinlog(to, { ...index, global: false })}`),
    ].join(', ');
  return { demote: actions(other, table), restore: actions(table, other) };
}
