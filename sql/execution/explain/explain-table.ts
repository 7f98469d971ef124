/** The default format of EXPLAIN, TRADITIONAL, which has one row per table, with MySQL's columns and terms. */

import {
  type ColumnInfo,
  type EvaluationContext,
  type Expression,
  type FieldType,
  fieldTypes,
  type IndexInfo,
  isClusteredKey,
  partitionLeaves,
  type TableInfo,
} from '../../../engine/index.ts';
import { suffixColumns } from '../../planning/optimizer/access-path.ts';
import { columnUids } from '../../planning/plan/expressions.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import {
  type KeyCondition,
  type PhysicalPlan,
  type PhysicalPointGet,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { inlineStorageBytes } from '../../schema/partition/mysql-format.ts';
import { compilePartitionPruner } from '../executor/partition-pruning.ts';
import { columnSource } from './column-names.ts';
import { mergedIndexNames } from './index-merge-text.ts';

const TEXT_COLUMN_TYPE = fieldTypes.varchar(4096);

export const EXPLAIN_COLUMN_TYPES = {
  id: fieldTypes.bigint({ unsigned: true }),
  select_type: TEXT_COLUMN_TYPE,
  table: TEXT_COLUMN_TYPE,
  partitions: fieldTypes.longtext(),
  type: TEXT_COLUMN_TYPE,
  possible_keys: TEXT_COLUMN_TYPE,
  key: TEXT_COLUMN_TYPE,
  key_len: TEXT_COLUMN_TYPE,
  ref: TEXT_COLUMN_TYPE,
  rows: fieldTypes.bigint({ unsigned: true }),
  filtered: { ...fieldTypes.double(), length: 5, scale: 2 },
  Extra: TEXT_COLUMN_TYPE,
} satisfies Record<string, FieldType>;

export const TABLE_COLUMNS = Object.keys(EXPLAIN_COLUMN_TYPES) as readonly (keyof typeof EXPLAIN_COLUMN_TYPES)[];

export type TableRow = readonly (string | number | null)[];

/** The context from the operators above a table that appears in the table's row. */
interface ParentContext {
  readonly id: number;
  readonly type: string;
  /** Extra notes from the operators above, which are shown in the first table's row. */
  readonly extra: readonly string[];
  /** Names of the columns that parameters stand for. */
  readonly bound: ReadonlyMap<number, string>;
  /** The evaluation context with the statement's parameters. */
  readonly evaluation: EvaluationContext;
  /** The number of keys in the ranges of the scans for which they were counted. */
  readonly counts: ReadonlyMap<PhysicalScan, number>;
}

/** `plans` holds the statement's plan, followed by those of its initial subqueries. */
export function explainTable(
  plans: readonly PhysicalPlan[],
  kind: string,
  evaluation: EvaluationContext,
  counts: ParentContext['counts'],
): readonly TableRow[] {
  const queries = plans.filter((plan) => plan.kind !== 'stored-call');
  const main = kind !== 'SIMPLE' || queries.length === 1 ? kind : 'PRIMARY';
  return queries.flatMap((plan, i) =>
    rowsOf(plan, { id: i + 1, type: i === 0 ? main : 'SUBQUERY', extra: [], bound: new Map(), evaluation, counts }),
  );
}

/** Returns the row for the table that an INSERT or REPLACE writes. */
export function explainRowForInsert(type: string, table: string): TableRow {
  return buildExplainRow({ id: 1, type }, { table, type: 'ALL' });
}

function rowsOf(plan: PhysicalPlan, above: ParentContext): readonly TableRow[] {
  const fullScan = (table: string, Extra: string | null = null): TableRow =>
    buildExplainRow(above, { table, type: 'ALL', rows: plan.estimatedRows, filtered: 100, Extra });
  switch (plan.kind) {
    case 'scan':
      return [explainRowForAccess(plan, above, above.counts.get(plan))];
    case 'point-get':
      return [explainRowForAccess(plan, above, undefined)];
    case 'reader':
      return [
        explainRowForAccess({ ...plan.scan, passingRows: plan.estimatedRows }, above, above.counts.get(plan.scan)),
      ];
    case 'values':
    case 'stored-call':
    case 'text-search':
      return [buildExplainRow(above, { Extra: 'No tables used' })];
    case 'virtual-scan':
      return [fullScan(plan.alias)];
    case 'json-table':
      return [fullScan(plan.alias, 'Table function: json_table; Using temporary')];
    case 'cte-scan': {
      if (plan.plan === undefined) return [fullScan(plan.alias)];
      const own = fullScan(`<derived${above.id + 1}>`);
      return [own, ...rowsOf(plan.plan, { ...above, id: above.id + 1, type: 'DERIVED', extra: [] })];
    }
    case 'hash-join':
    case 'loop-join': {
      const extra = [plan.kind === 'hash-join' ? 'Using join buffer (hash join)' : 'Using join buffer'];
      return [...rowsOf(plan.left, above), ...rowsOf(plan.right, { ...above, extra })];
    }
    case 'index-join':
    case 'apply': {
      if (plan.right.kind === 'stored-call' || plan.right.kind === 'values') return rowsOf(plan.left, above);
      const bound = new Map(above.bound);
      for (const { column, slot } of plan.bindings) bound.set(slot, qualifiedColumnName(plan.left, column));
      const isJoin = plan.kind === 'index-join' || plan.mode.kind === 'join';
      const inner = isJoin
        ? { ...above, extra: [], bound }
        : { ...above, id: above.id + 1, type: 'DEPENDENT SUBQUERY', extra: [], bound };
      return [...rowsOf(plan.left, above), ...rowsOf(plan.right, inner)];
    }
    case 'sort':
    case 'top-n':
      return rowsOf(plan.child, withExtra(above, 'Using filesort'));
    case 'aggregate':
      return rowsOf(plan.child, plan.groupBy.length === 0 ? above : withExtra(above, 'Using temporary'));
    case 'distinct':
      return rowsOf(plan.child, withExtra(above, 'Using temporary'));
    case 'filter':
      return rowsOf(plan.child, withExtra(above, 'Using where'));
    case 'set-operation': {
      const name = plan.operator.toUpperCase();
      const ids = plan.children.map((_, i) => above.id + i).join(',');
      const firstType = above.type === 'SIMPLE' ? 'PRIMARY' : above.type;
      const rows = plan.children.flatMap((child, i) =>
        rowsOf(child, { ...above, id: above.id + i, type: i === 0 ? firstType : name, extra: [] }),
      );
      const result = { id: null, table: `<${plan.operator}${ids}>`, type: 'ALL', Extra: 'Using temporary' };
      return plan.all ? rows : [...rows, buildExplainRow({ ...above, type: `${name} RESULT` }, result)];
    }
    default:
      return physicalChildren(plan).flatMap((child) => rowsOf(child, above));
  }
}

function withExtra(above: ParentContext, extra: string): ParentContext {
  return above.extra.includes(extra) ? above : { ...above, extra: [...above.extra, extra] };
}

type Cells = Partial<Record<(typeof TABLE_COLUMNS)[number], string | number | null>>;

function buildExplainRow(above: Pick<ParentContext, 'id' | 'type'>, cells: Cells): TableRow {
  const all: Cells = { id: above.id, select_type: above.type, ...cells };
  return TABLE_COLUMNS.map((name) => all[name] ?? null);
}

/* ------------------------------------------------------------------ tables */

type Access = PhysicalScan | PhysicalPointGet;

function explainRowForAccess(plan: Access, above: ParentContext, counted: number | undefined): TableRow {
  const { table, estimatedRows, passingRows = estimatedRows, conditions } = plan;
  const read = Math.max(1, estimatedRows);
  const used = usedKey(plan);
  const points =
    plan.kind === 'point-get' ? plan.key.map((value) => [value]) : plan.ranges.points.map(({ values }) => values);
  const type = accessType(plan);
  const parts = keyPartsUsed(plan, points.length, used);
  const isReference = type === 'const' || type === 'eq_ref' || type === 'ref';
  const extra = [
    ...(conditions.length > 0 || type === 'range' ? ['Using where'] : []),
    ...indexExtraNotes(plan),
    ...(plan.kind === 'scan' && plan.reverse ? ['Backward index scan'] : []),
    ...above.extra,
  ];
  return buildExplainRow(above, {
    table: plan.alias,
    partitions: partitionsRead(plan, above.evaluation),
    type: type === 'const' && above.bound.size > 0 ? 'eq_ref' : type,
    possible_keys: possibleKeys(plan, used),
    key: mergedIndexNames(plan) ?? used?.name ?? null,
    key_len: used === undefined || used.kind === 'vector' ? null : String(keyLength(table, used, parts)),
    ref: isReference ? points.map(([value]) => refColumnText(value, above.bound)).join(',') : null,
    rows: counted === undefined ? read : Math.max(1, counted),
    filtered: Math.min(100, (100 * Math.max(1, passingRows)) / read),
    Extra: extra.length === 0 ? null : [...new Set(extra)].join('; '),
  });
}

/** Lists the partitions that are read. A subpartition is prefixed with its partition's name. */
function partitionsRead({ table, partitions }: Access, evaluation: EvaluationContext): string | null {
  const { partitioning } = table;
  if (partitioning === undefined || partitions === undefined) return null;
  const leaves = partitionLeaves(partitioning);
  const prune = compilePartitionPruner(table, partitions);
  const names = prune(evaluation).map((at) => {
    const { partition, subpartition } = leaves[at] as (typeof leaves)[number];
    const { name, subpartitions } = partitioning.partitions[partition] as (typeof partitioning.partitions)[number];
    const inner = subpartitions[subpartition];
    return inner === undefined ? name : `${name}_${inner.name}`;
  });
  return names.length === 0 ? null : names.join(',');
}

function usedKey(plan: Access): IndexInfo | undefined {
  if (plan.kind === 'scan' && plan.candidates !== undefined) return plan.candidates.index;
  const isByRecord = plan.kind === 'point-get' || plan.skipping !== undefined || isRestricted(plan.ranges);
  return plan.index ?? (isByRecord ? plan.table.indexes.find(isClusteredKey) : undefined);
}

function indexExtraNotes(plan: Access): readonly string[] {
  if (plan.kind !== 'scan') return [];
  if (plan.candidates !== undefined) return ['Using vector index'];
  if (plan.skipping === undefined) return plan.covering ? ['Using index'] : [];
  return [plan.skipping.loose === undefined ? 'Using index for skip scan' : 'Using index for group-by'];
}

export function accessType(plan: Access): string {
  if (plan.kind === 'point-get') return 'const';
  if (plan.candidates !== undefined) return 'index';
  if (plan.merged !== undefined) return 'index_merge';
  if (plan.skipping !== undefined || plan.window !== undefined) return 'range';
  if (plan.array !== undefined) return plan.array.needsAll ? 'ref' : 'range';
  const { points, low, high, condition } = plan.ranges;
  const isRange = low !== undefined || high !== undefined || condition !== undefined;
  if (isRange || points.some(({ values }) => values.length !== 1)) return 'range';
  if (points.length > 0) return 'ref';
  return plan.index === undefined ? 'ALL' : 'index';
}

function keyPartsUsed(plan: Access, points: number, used: IndexInfo | undefined): number {
  if (plan.kind === 'point-get') return points;
  const { low, high, condition } = plan.ranges;
  const isRange = low !== undefined || high !== undefined || condition !== undefined;
  if (points === 0 && !isRange) return used?.columns.length ?? 0;
  return Math.max(points + (isRange ? 1 : 0), condition === undefined ? 0 : keyPartsTested(condition));
}

function keyPartsTested(condition: KeyCondition): number {
  return 'conditions' in condition
    ? condition.conditions.reduce((most, one) => Math.max(most, keyPartsTested(one)), 0)
    : condition.part + 1;
}

/** Lists the used index and those whose first column appears in the conditions. */
function possibleKeys({ table, conditions, columns, offsets }: Access, used: IndexInfo | undefined): string | null {
  const named = new Set<number>();
  for (const condition of conditions) {
    for (const position of columnUids(condition)) if (position < columns.length) named.add(offsets[position] as number);
  }
  const names = table.indexes
    .filter((index) => index === used || (!index.invisible && named.has(index.columns[0]?.columnOffset ?? -1)))
    .map(({ name }) => name);
  return names.length === 0 ? null : names.join(',');
}

function refColumnText(value: Expression | undefined, bound: ReadonlyMap<number, string>): string {
  if (value?.kind === 'parameter') return bound.get(value.index) ?? 'const';
  return value?.kind === 'constant' ? 'const' : 'func';
}

/** Returns database.table.column, or 'func' for a computed column. */
function qualifiedColumnName(plan: PhysicalPlan, position: number): string {
  const source = columnSource(plan, position);
  return source === undefined ? 'func' : `${source.database}.${source.table}.${source.column}`;
}

/* ------------------------------------------------------------------ key lengths */

/** MySQL counts a bounding box of four doubles, and two bytes for its length. */
const SPATIAL_KEY_LENGTH = 34;

function keyLength(table: TableInfo, index: IndexInfo, parts: number): number {
  if (index.kind === 'spatial') return SPATIAL_KEY_LENGTH;
  let bytes = 0;
  for (const { columnOffset, prefixLength } of [...index.columns, ...suffixColumns(table, index)].slice(0, parts)) {
    const { type } = table.columns[columnOffset] as ColumnInfo;
    bytes += valueBytes(type, prefixLength) + (type.nullable ? 1 : 0);
  }
  return bytes;
}

/** Returns a value's key length as in InnoDB. A string counts its maximum bytes, plus two if its length varies. */
function valueBytes(type: FieldType, prefixLength: number): number {
  if (type.class === 'string' || type.class === 'bytes') {
    const units = prefixLength > 0 ? prefixLength : type.length;
    return units * type.charset.maxBytes + (type.name === 'char' || type.name === 'binary' ? 0 : 2);
  }
  if (type.class === 'set') return Math.max(1, Math.ceil(type.elements.length / 8));
  return type.class === 'json' || type.class === 'null' ? 8 : inlineStorageBytes(type);
}
