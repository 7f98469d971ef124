/**
 * Decides whether row updates can correct the values that a replica computes in an ALTER TABLE. The replica must find
 * each row by a key that is the same on both servers, and its interim values must not violate a constraint.
 */

import { type ColumnInfo, type IndexInfo, isClusteredKey, isGlobalIndex } from '../../../../engine/index.ts';
import { partitionFunction } from '../../../schema/partition/partition-function.ts';
import { sameStoredFormat } from '../../../schema/table/stored-type.ts';
import { columnNamesIn } from '../column-dependents.ts';
import type { DdlContext, TableChange } from '../ddl-context.ts';
import { hasUnsafeDefault } from './row-differences.ts';
import { addedColumns, keptColumns } from './table-checks.ts';

export interface UpdatePlan {
  /** The new columns that a replica adds without their default. */
  readonly blank: readonly ColumnInfo[];
  /** Those of them that become NOT NULL only after the updates, because they need distinct values. */
  readonly deferred: readonly ColumnInfo[];
}

/** Returns undefined if the table must be emptied and filled again instead. `differing` are columns of the new table. */
export function planRowUpdates(
  { statement }: DdlContext,
  { before, after }: TableChange,
  differing: readonly ColumnInfo[],
): UpdatePlan | undefined {
  const columnsOf = (index: IndexInfo): ColumnInfo[] =>
    index.columns.map(({ columnOffset }) => after.columns[columnOffset] as ColumnInfo);
  const differs = (column: ColumnInfo): boolean => differing.some(({ id }) => id === column.id);
  const added = addedColumns(before, after);
  const blank = added.filter(hasUnsafeDefault);
  const unique = after.indexes.filter((index) => index.unique || index.primary);
  const key =
    unique.find(({ primary }) => primary) ??
    unique.find((index) => columnsOf(index).every(({ type }) => !type.nullable));
  if (key === undefined || !isUsableByReplica(key)) return undefined;
  if (columnsOf(key).some((column) => differs(column) || column.generated !== undefined)) return undefined;

  // A replica that copies the table moves a TIMESTAMP in a repeated hour.
  const mayCollide = (column: ColumnInfo): boolean =>
    differs(column) || (column.type.name === 'timestamp' && !statement.evaluation.timeZone.isFixed);
  const colliding = unique.map(columnsOf).filter((columns) => columns.some(mayCollide));
  // Rows cannot collide while a column of the index is still NULL.
  if (!colliding.every((columns) => columns.some((column) => blank.includes(column)))) return undefined;

  const expressions = [
    ...after.checks.map(({ text }) => text),
    ...after.columns.flatMap(({ generated }) => generated?.text ?? []),
    ...added.flatMap(({ default: given }) => (given.kind === 'expression' ? given.text : [])),
  ];
  const read = new Set(expressions.flatMap((text) => [...columnNamesIn(text)]));
  const partitionOffsets = after.partitioning === undefined ? [] : partitionFunction(after).offsets;
  if (differing.some(({ name, offset }) => read.has(name.toLowerCase()) || partitionOffsets.includes(offset)))
    return undefined;

  // No sql_mode makes MySQL accept an invalid JSON or spatial value.
  const isValidated = ({ type, declaredType }: ColumnInfo): boolean =>
    type.class === 'json' || declaredType !== undefined;
  const mayFail =
    added.some(({ type, declaredType }) => declaredType !== undefined && !type.nullable) ||
    keptColumns(before, after).some(
      ([old, column]) =>
        differs(column) &&
        (column.declaredType !== undefined ||
          (!sameStoredFormat(old.type, column.type) && [old, column].some(isValidated))),
    );
  if (mayFail) return undefined;
  return { blank, deferred: blank.filter((column) => !column.type.nullable && colliding.flat().includes(column)) };
}

/** A global index is a local one on a replica, and may not be unique there. */
function isUsableByReplica(key: IndexInfo): boolean {
  if (isClusteredKey(key)) return true;
  return !isGlobalIndex(key) && !key.invisible && key.columns.every(({ prefixLength }) => prefixLength < 0);
}
