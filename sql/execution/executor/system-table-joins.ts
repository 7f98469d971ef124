/**
 * Runtime join filters for system tables. If a hash join compares the schema or table names of a system table with its
 * other input, that input is read first, and its keys become filters of the system table's scan. The join itself, and
 * the order of its rows, stay as they are.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type CompiledExpression,
  compileExpression,
  type EvaluationContext,
  type Expression,
  type FieldType,
  ForwardingOperator,
  type GroupKey,
  groupKeyOf,
  mayTakeLong,
  type Operator,
} from '../../../engine/index.ts';
import { columnUids, isVolatile } from '../../planning/plan/expressions.ts';
import type { PhysicalHashJoin, PhysicalPlan, PhysicalVirtualScan } from '../../planning/plan/physical-plan.ts';
import type { ColumnFilter } from '../../schema/catalog/virtual-schema.ts';
import { BufferedInput } from './buffered-input.ts';
import type { ExecutionContext, JoinFilter } from './execution-context.ts';
import { conditionsOnColumn, evaluateSilently, rebindToSingleColumn, scannedColumn } from './system-table-filters.ts';

/** If the input that supplies the keys has more rows than this, the other input is not filtered. */
const MAX_RUNTIME_FILTER_ROWS = 1024;

/** Estimates of an input's size, from small to large. System tables have no statistics, so their conditions decide. */
const INPUT_SIZE_RANK = { namedTables: 0, storedTable: 1, namedSchemas: 2, everything: 3 } as const;

/** Returns the size of a scan that compares the column with given values, or undefined if that saves little work. */
function sizeRankByColumn(column: string): number | undefined {
  if (column === 'TABLE_NAME' || column === 'EVENT_OBJECT_TABLE') return INPUT_SIZE_RANK.namedTables;
  return column === 'SCHEMA_NAME' || column.endsWith('_SCHEMA') ? INPUT_SIZE_RANK.namedSchemas : undefined;
}

type Side = 'left' | 'right';
type ScanColumn = Omit<JoinFilter, 'filter'>;

/** One equality of the join whose values filter system tables. */
interface RuntimeFilterKey {
  /** The key of the input that is read first. */
  readonly source: CompiledExpression;
  /** The key of the filtered input. It reads one column, whose values come from the columns `scanned`. */
  readonly target: CompiledExpression;
  readonly scanned: readonly ScanColumn[];
  /** Returns the input of `target` for values of that column. */
  batch(names: string[]): Batch;
}

/** Returns the operators that replace a join's inputs. */
export type JoinInputs = (left: Operator, right: Operator, context: ExecutionContext) => readonly [Operator, Operator];

/** Returns undefined unless one input of the join can filter a system table in the other. */
export function compileSystemTableJoin(plan: PhysicalHashJoin): JoinInputs | undefined {
  if (plan.type === 'null-aware-anti') return undefined;
  // Outer and anti joins also return the left rows that have no match.
  const ofLeft = plan.type === 'inner' || plan.type === 'semi' ? runtimeFilterKeys(plan, 'left') : [];
  const ofRight = runtimeFilterKeys(plan, 'right');
  if (ofLeft.length === 0 && ofRight.length === 0) return undefined;
  const leftSize = sizeRankOf(plan.left);
  const filtersRight =
    ofRight.length > 0 && leftSize !== undefined && leftSize < (sizeRankOf(plan.right) ?? INPUT_SIZE_RANK.everything);
  if (!filtersRight && ofLeft.length === 0) return undefined;
  return (left, right, context) => {
    // A statement that locks rows must read its tables in the planned order.
    if (context.locks !== undefined) return [left, right];
    const first = new BufferedInput(filtersRight ? left : right, MAX_RUNTIME_FILTER_ROWS);
    const second = new FilteredInput(filtersRight ? right : left, first, filtersRight ? ofRight : ofLeft, context);
    return filtersRight ? [first, second] : [second, first];
  };
}

function runtimeFilterKeys(plan: PhysicalHashJoin, filtered: Side): RuntimeFilterKey[] {
  const [targets, sources] = filtered === 'left' ? [plan.leftKeys, plan.rightKeys] : [plan.rightKeys, plan.leftKeys];
  return targets.flatMap((target, i) => {
    const source = sources[i];
    if (source === undefined || plan.nullSafe[i] === true) return [];
    const [position, ...others] = columnUids(target);
    if (position === undefined || others.length > 0) return [];
    const scanned = scanColumnsOf(plan[filtered], position, target.kind === 'column' ? target.type : undefined);
    if (scanned.length === 0 || [source, target].some((key) => isVolatile(key) || mayTakeLong(key))) return [];
    const { expression, batch } = rebindToSingleColumn(target);
    return [{ source: compileExpression(source), target: compileExpression(expression), scanned, batch }];
  });
}

/**
 * Returns the columns of system tables to which a filter on the plan's column at `position` can move. If the filter is
 * an equality of the type `compared`, it also applies to columns that a join equates with this one in the same way.
 */
function scanColumnsOf(plan: PhysicalPlan, position: number, compared: FieldType | undefined): ScanColumn[] {
  if (plan.columns[position]?.type.class !== 'string' || !isDeterministicStep(plan)) return [];
  switch (plan.kind) {
    case 'virtual-scan':
      return sizeRankByColumn(scannedColumn(plan, position)) === undefined ? [] : [{ scan: plan, position }];
    case 'filter':
      return scanColumnsOf(plan.child, position, compared);
    case 'project': {
      const expression = plan.expressions[position];
      return expression?.kind === 'column' ? scanColumnsOf(plan.child, expression.index, compared) : [];
    }
    case 'hash-join':
    case 'loop-join': {
      const isLeft = position < plan.left.columns.length;
      if (!isLeft && plan.type !== 'inner') return [];
      const [side, other] = isLeft ? [plan.left, plan.right] : [plan.right, plan.left];
      const own = isLeft ? position : position - plan.left.columns.length;
      const equal = plan.kind === 'hash-join' ? equalColumn(plan, isLeft ? 'left' : 'right', own, compared) : undefined;
      const ofOther = equal === undefined ? [] : scanColumnsOf(other, equal, compared);
      return [...scanColumnsOf(side, own, compared), ...ofOther];
    }
    default:
      return [];
  }
}

/** Returns the position of the column of the other input that the join compares with the given one. */
function equalColumn(
  { type, leftKeys, rightKeys }: PhysicalHashJoin,
  side: Side,
  position: number,
  compared: FieldType | undefined,
): number | undefined {
  if ((type !== 'inner' && type !== 'semi') || compared === undefined) return undefined;
  const [own, others] = side === 'left' ? [leftKeys, rightKeys] : [rightKeys, leftKeys];
  const other = others[own.findIndex((key) => key.kind === 'column' && key.index === position)];
  return other?.kind === 'column' && other.type.collation === compared.collation ? other.index : undefined;
}

/** Returns whether it cannot be observed how many rows the plan's top operator processes. */
function isDeterministicStep(plan: PhysicalPlan): boolean {
  if (plan.kind === 'project') return !plan.expressions.some(isVolatile);
  if (plan.kind === 'values') return !plan.rows.some((row) => row.some(isVolatile));
  return !('conditions' in plan) || plan.conditions?.some(isVolatile) !== true;
}

/** Returns one of `INPUT_SIZE_RANK`, or undefined for an input that must not be read earlier than the join would read it. */
function sizeRankOf(plan: PhysicalPlan): number | undefined {
  if (!isDeterministicStep(plan)) return undefined;
  switch (plan.kind) {
    case 'virtual-scan':
      return sizeRankOfScan(plan);
    case 'values':
    case 'point-get':
    case 'scan':
    case 'reader':
      return INPUT_SIZE_RANK.storedTable;
    case 'filter':
    case 'project':
      return sizeRankOf(plan.child);
    case 'hash-join':
    case 'loop-join': {
      const [left, right] = [sizeRankOf(plan.left), sizeRankOf(plan.right)];
      if (left === undefined || right === undefined) return undefined;
      return plan.type === 'inner' || plan.type === 'semi' ? Math.min(left, right) : left;
    }
    default:
      return undefined;
  }
}

const SELECTIVE_OPERATORS: ReadonlySet<string> = new Set(['=', '<=>', 'in', 'like', 'or']);

function sizeRankOfScan(scan: PhysicalVirtualScan): number {
  const isSelective = (condition: Expression): boolean =>
    condition.kind === 'call' && SELECTIVE_OPERATORS.has(condition.name);
  const sizes = scan.columns.flatMap((_, position) => {
    const size = sizeRankByColumn(scannedColumn(scan, position));
    return size !== undefined && conditionsOnColumn(scan, position).some(isSelective) ? [size] : [];
  });
  return Math.min(INPUT_SIZE_RANK.everything, ...sizes);
}

/** Opens an input only when its first rows are needed, after giving its system tables the keys of the other input. */
class FilteredInput extends ForwardingOperator {
  readonly #otherJoinInput: BufferedInput;
  readonly #keys: readonly RuntimeFilterKey[];
  readonly #context: ExecutionContext;
  #isOpen = false;

  constructor(input: Operator, other: BufferedInput, keys: readonly RuntimeFilterKey[], context: ExecutionContext) {
    super(input);
    this.#otherJoinInput = other;
    this.#keys = keys;
    this.#context = context;
  }

  override open(): ValueOrPromise<void> {
    return this.close();
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#isOpen) return this.input.next();
    return chain(this.#otherJoinInput.readAhead(), (batches) => {
      const { joinFilters, evaluation } = this.#context;
      for (const key of this.#keys) {
        const filter = batches && buildJoinKeyFilter(key, batches, evaluation);
        joinFilters.set(key, filter === undefined ? [] : key.scanned.map((column) => ({ ...column, filter })));
      }
      this.#isOpen = true;
      return chain(this.input.open(), () => this.input.next());
    });
  }

  override close(): ValueOrPromise<void> {
    if (!this.#isOpen) return undefined;
    this.#isOpen = false;
    return this.input.close();
  }
}

/** Returns the filter that selects the values whose key occurs in `batches`. */
function buildJoinKeyFilter(
  { source, target, batch }: RuntimeFilterKey,
  batches: readonly Batch[],
  context: EvaluationContext,
): ColumnFilter | undefined {
  const values = evaluateSilently(context, (silent) => batches.flatMap((rows) => source.evaluate(rows, silent).values));
  if (values === undefined) return undefined;
  const keys = new Set<GroupKey>(values.filter((value) => value !== null).map(groupKeyOf(source.type)));
  const keyOf = groupKeyOf(target.type);
  return {
    select: (names) =>
      evaluateSilently(context, (silent) => target.evaluate(batch(names), silent).values)?.flatMap((value, i) =>
        value !== null && keys.has(keyOf(value)) ? [i] : [],
      ),
    equalTo: target.plainColumn === undefined ? undefined : { collation: target.type.collation, keys },
  };
}
