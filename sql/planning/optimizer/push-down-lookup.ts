/**
 * Coprocessor pushdown for index lookups (TiDB's IndexLookUp). Conditions on indexed columns are pushed into the index
 * scan, and other conditions and projections into the table read. Both output the row handle as their last column, by
 * which the rows are put back into index order. Only operators that work on one row at a time can therefore be pushed
 * into the table read.
 */

import type { ColumnExpression, Expression, FieldType } from '../../../engine/index.ts';
import type { DagExecutor, DagLimit, DagRequest } from '../../../tikv-lite/index.ts';
import { columnUids, columnUidsOfAll, renumberColumns } from '../plan/expressions.ts';
import type { PhysicalLookup, PhysicalPlan, PhysicalReader, PhysicalScan } from '../plan/physical-plan.ts';
import { coveredColumns } from './access-path.ts';

export interface LookupReader extends PhysicalReader {
  readonly lookup: PhysicalLookup;
}

/** Returns the offset of an integer handle: the primary key column, or -1 for the hidden row id. */
function handleOffset({ table }: PhysicalScan): number {
  if (!table.pkIsHandle) return -1;
  return table.indexes.find((index) => index.primary)?.columns[0]?.columnOffset ?? -1;
}

/** Converts a table reader to an index lookup reader. `rowIdType` is the type of the hidden row id. */
export function lookupReader(reader: PhysicalReader, rowIdType: FieldType): LookupReader {
  const { scan } = reader;
  const { table, offsets, columns } = scan;
  const handle = handleOffset(scan);
  const handleType = table.columns[handle]?.type ?? rowIdType;
  const types = [...columns.map(({ type }) => type), handleType];
  const dag: DagRequest = {
    scan: { table, index: undefined, offsets: [...offsets, handle], types, reverse: false },
    executors: [],
  };
  return { ...reader, dag, lookup: indexSideOfLookup(scan, handleType, [], undefined) };
}

function indexSideOfLookup(
  scan: PhysicalScan,
  handleType: FieldType,
  conditions: readonly Expression[],
  limit: DagLimit | undefined,
): PhysicalLookup {
  const { table, index, reverse } = scan;
  const positions = [...columnUidsOfAll(conditions)];
  const moved = conditions.map((condition) => renumberColumns(condition, (at) => positions.indexOf(at)));
  const offsets = [...positions.map((at) => scan.offsets[at] ?? -1), handleOffset(scan)];
  const types = [...positions.map((at) => scan.columns[at]?.type ?? handleType), handleType];
  const selection: DagExecutor[] = moved.length === 0 ? [] : [{ kind: 'selection', conditions: moved }];
  const executors = limit === undefined ? selection : [...selection, limit];
  return { conditions, limit, dag: { scan: { table, index, offsets, types, reverse }, executors } };
}

function handleTypeOf({ dag }: PhysicalReader): FieldType {
  return dag.scan.types.at(-1) as FieldType;
}

export function isLookup(plan: PhysicalPlan): plan is LookupReader {
  return plan.kind === 'reader' && plan.lookup !== undefined;
}

/** Returns whether the index contains every column of the condition. */
export function isCoveredByIndex(reader: PhysicalReader, condition: Expression): boolean {
  const { scan, dag } = reader;
  if (scan.index === undefined || reader.lookup === undefined) return false;
  if (dag.executors.some(({ kind }) => kind === 'projection')) return false;
  const held = coveredColumns(scan.table, scan.index);
  return [...columnUids(condition)].every((at) => held.has(scan.offsets[at] ?? Number.NaN));
}

/** The reader with more conditions on the index half. */
export function withIndexConditions(reader: PhysicalReader, conditions: readonly Expression[]): PhysicalReader {
  const all = [...(reader.lookup?.conditions ?? []), ...conditions];
  return { ...reader, lookup: indexSideOfLookup(reader.scan, handleTypeOf(reader), all, undefined) };
}

/** Pushes a limit into the index half, provided that the table half filters nothing. */
export function withIndexLimit(reader: LookupReader, limit: DagLimit): PhysicalReader {
  if (reader.dag.executors.some(({ kind }) => kind === 'selection')) return reader;
  return { ...reader, lookup: indexSideOfLookup(reader.scan, handleTypeOf(reader), reader.lookup.conditions, limit) };
}

/** Returns the handle column, which follows the reader's columns. */
export function handleColumn(reader: PhysicalReader): ColumnExpression {
  return { kind: 'column', index: reader.columns.length, type: handleTypeOf(reader), name: 'handle' };
}
