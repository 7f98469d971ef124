/**
 * EXPLAIN FORMAT=TREE and EXPLAIN ANALYZE, in MySQL 8's wording. Each operator has a line with its cost and row count.
 */

import { assertNever } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import { rangeKeyParts } from '../../planning/optimizer/access-path.ts';
import { explainCost } from '../../planning/optimizer/physical-cost.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import type { SortItem } from '../../planning/plan/logical-plan.ts';
import {
  hasColumnarScan,
  type PhysicalHashJoin,
  type PhysicalLoopJoin,
  type PhysicalPlan,
  type PhysicalPointGet,
  type PhysicalReader,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { rangeText } from '../../planning/plan/range-text.ts';
import type { OperatorProfiler } from '../executor/instrumented-operator.ts';
import { nameParameters, printWithColumnNames } from './column-names.ts';
import { mergedIndexNames } from './index-merge-text.ts';

interface ExplainNode {
  readonly text: string;
  /** Absent for steps that only give their child a name. */
  readonly plan?: PhysicalPlan | undefined;
  readonly children: readonly ExplainNode[];
}

export function explainTree(plans: readonly PhysicalPlan[], watch: OperatorProfiler | undefined): string {
  const drawn = plans.map(
    (plan, i) => (i === 0 ? '' : SUBQUERY_HEADING) + renderTree(explainNodeOf(plan), i === 0 ? 0 : 1, watch),
  );
  return nameParameters(drawn.join(''), plans);
}

const SUBQUERY_HEADING = '-> Select (subquery, computed first)\n';

function renderTree({ text, plan, children }: ExplainNode, depth: number, watch: OperatorProfiler | undefined): string {
  const own = `${'    '.repeat(depth)}-> ${text}${plan === undefined ? '' : costAndTimingText(plan, watch)}\n`;
  // `join` would copy the text at each level.
  return children.reduce((lines, child) => lines + renderTree(child, depth + 1, watch), own);
}

/** Formats the estimates and the measured statistics. As in MySQL, the latter are averages per loop. */
function costAndTimingText(plan: PhysicalPlan, watch: OperatorProfiler | undefined): string {
  const estimated = `  (cost=${formatNumber(explainCost(plan))} rows=${formatNumber(plan.estimatedRows)})`;
  if (watch === undefined) return estimated;
  const figures = watch.statisticsOf(plan);
  if (figures === undefined || figures.loops === 0) return `${estimated} (never executed)`;
  const { loops, rows, firstMs, totalMs } = figures;
  const time = `${formatNumber(firstMs / loops)}..${formatNumber(totalMs / loops)}`;
  const { isColumnar, packs, reads, fallback, spills } = figures;
  // A columnar scan falls back to the row store if its replica is unavailable.
  const engine = isColumnar === true ? ' engine=columnar' : hasColumnarScan(plan) ? ' engine=rows' : '';
  const threads = figures.threads === undefined ? '' : ` threads=${figures.threads}`;
  const skipped = packs === undefined ? '' : ` skipped=${packs.skipped}/${packs.packs} packs`;
  const read = reads?.misses
    ? ` cached=${reads.hits}/${reads.hits + reads.misses} parts read=${reads.bytes} bytes`
    : '';
  const spilled = spills === undefined ? '' : ` spilled=${spills} parts`;
  const reason = fallback === undefined ? '' : ` fallback="${fallback}"`;
  const interpreted = [...(figures.interpreted ?? [])].map(([what, calls]) => ` interpreted="${what}" calls=${calls}`);
  return `${estimated} (actual time=${time} rows=${formatNumber(rows / loops)} loops=${loops}${engine}${threads}${skipped}${read}${spilled}${interpreted.join('')}${reason})`;
}

/** Formats a number with three significant digits, as MySQL does. */
function formatNumber(value: number): string {
  if (value >= 1e6) return value.toExponential(2).replace(/\.?0+e/, 'e');
  return value >= 100 ? value.toFixed(0) : String(Number(value.toPrecision(3)));
}

type Inputs = readonly PhysicalPlan[];

function expressionListText(expressions: readonly Expression[], inputs: Inputs = []): string {
  return expressions.map((expression) => printWithColumnNames(expression, inputs)).join(', ');
}

function explainNodeOf(plan: PhysicalPlan): ExplainNode {
  const step = (text: string): ExplainNode => ({ text, plan, children: physicalChildren(plan).map(explainNodeOf) });
  switch (plan.kind) {
    case 'point-get':
      return step(pointLookupText(plan));
    case 'scan':
      return step(scanText(plan));
    case 'reader':
      return step(readerText(plan));
    case 'virtual-scan':
      return step(`Table scan on ${plan.alias}`);
    case 'values':
    case 'stored-call':
    case 'text-search':
      return step('Rows fetched before execution');
    case 'json-table':
      return step('Materialize table function');
    case 'filter':
      return step(`Filter: ${conditionText(plan.conditions, [plan.child])}`);
    case 'project':
      return explainNodeOf(plan.child);
    case 'hash-join': {
      const buildSide = { text: 'Hash', children: [explainNodeOf(plan.right)] };
      return { text: joinText(plan), plan, children: [explainNodeOf(plan.left), buildSide] };
    }
    case 'loop-join':
      return step(joinText(plan));
    case 'index-join':
      return step(JOIN_LABELS[plan.type][1]);
    case 'apply':
      if (plan.keys !== undefined) return step('Hash lookup of IN');
      return step(APPLY_LABELS[plan.mode.kind === 'join' && plan.mode.outer ? 'left' : plan.mode.kind]);
    case 'aggregate': {
      const calls = plan.aggregates.map(
        ({ descriptor }) => `${descriptor.name}(${expressionListText(descriptor.args, [plan.child]) || '0'})`,
      );
      const text = plan.groupBy.length === 0 ? 'Aggregate' : 'Group aggregate';
      return step(`${text}: ${calls.length === 0 ? expressionListText(plan.groupBy, [plan.child]) : calls.join(', ')}`);
    }
    case 'expand':
      return step('Repeat rows for ROLLUP');
    case 'window':
      return step(`Window aggregate: ${plan.calls.map(({ descriptor }) => `${descriptor.name}()`).join(', ')}`);
    case 'sort':
      return step(`Sort: ${orderText(plan.items, [plan.child])}`);
    case 'top-n':
      return step(`Sort: ${orderText(plan.items, [plan.child])}, limit input to ${limitText(plan)} row(s) per chunk`);
    case 'limit':
      return step(`${plan.offset === undefined ? 'Limit' : 'Limit/Offset'}: ${limitText(plan)} row(s)`);
    case 'distinct':
      return step('Temporary table with deduplication');
    case 'max-one-row':
      return step('At most one row');
    case 'exchange':
      return step(
        `Exchange between the columnar nodes${plan.key === undefined ? '' : ` by ${expressionListText([plan.key], [plan.child])}`}`,
      );
    case 'set-operation': {
      const name = { union: 'Union', intersect: 'Intersect', except: 'Except' }[plan.operator];
      return step(plan.all ? `${name} all` : `${name} materialize with deduplication`);
    }
    case 'cte-scan':
      return plan.plan === undefined
        ? step(`Scan new records on ${plan.alias}`)
        : step(`Table scan on ${plan.alias}, materialized once`);
    case 'recursive-cte':
      return {
        text: 'Materialize recursive CTE',
        plan,
        children: [
          explainNodeOf(plan.seed),
          { text: 'Repeat until convergence', children: [explainNodeOf(plan.step)] },
        ],
      };
    default:
      return assertNever(plan);
  }
}

const APPLY_LABELS = {
  join: 'Nested loop inner join',
  left: 'Nested loop left join',
  scalar: 'Nested loop with a dependent subquery',
  exists: 'Nested loop with a dependent EXISTS',
  quantified: 'Nested loop with a dependent IN, ANY or ALL',
} as const;

const JOIN_LABELS = {
  inner: ['Inner hash join', 'Nested loop inner join'],
  left: ['Left hash join', 'Nested loop left join'],
  semi: ['Hash semijoin', 'Nested loop semijoin'],
  anti: ['Hash antijoin', 'Nested loop antijoin'],
  'null-aware-anti': ['Hash antijoin', 'Nested loop antijoin'],
} as const;

function joinText(plan: PhysicalHashJoin | PhysicalLoopJoin): string {
  const [hash, loop] = JOIN_LABELS[plan.type];
  const conditions = plan.conditions.length === 0 ? undefined : conditionText(plan.conditions, [plan.left, plan.right]);
  if (plan.kind === 'loop-join') return conditions === undefined ? loop : `${loop} on ${conditions}`;
  const extra = conditions === undefined ? '' : `, extra conditions: ${conditions}`;
  const keys = plan.leftKeys.map(
    (key, i) =>
      `(${expressionListText([key], [plan.left])} = ${expressionListText([plan.rightKeys[i] as Expression], [plan.right])})`,
  );
  return `${hash} ${keys.join(', ')}${extra}`;
}

function conditionText(conditions: readonly Expression[], inputs: Inputs): string {
  const printed = conditions.map((condition) => printWithColumnNames(condition, inputs));
  return printed.length === 1 && printed[0]?.startsWith('(') === true ? printed[0] : `(${printed.join(' and ')})`;
}

function orderText(items: readonly SortItem[], inputs: Inputs): string {
  return items
    .map(({ expression, descending }) => `${printWithColumnNames(expression, inputs)}${descending ? ' DESC' : ''}`)
    .join(', ');
}

function limitText({ count, offset }: { readonly count: Expression; readonly offset: Expression | undefined }): string {
  return expressionListText([count]) + (offset === undefined ? '' : `/${expressionListText([offset])}`);
}

/* ------------------------------------------------------------------ tables */

function keyName({ index, table }: Pick<PhysicalScan, 'index' | 'table'>): string {
  return index?.name ?? table.indexes.find(({ primary }) => primary)?.name ?? 'PRIMARY';
}

function pointLookupText({ alias, table, index, key }: PhysicalPointGet): string {
  const columns = (index ?? table.indexes.find(({ primary }) => primary))?.columns ?? [];
  const parts = key.map(
    (value, i) => `${table.columns[columns[i]?.columnOffset ?? -1]?.name} = ${expressionListText([value])}`,
  );
  return `Single-row index lookup on ${alias} using ${keyName({ index, table })} (${parts.join(', ')})`;
}

function scanText(scan: PhysicalScan): string {
  const { alias, table, index, covering, ranges, reverse } = scan;
  const order = reverse ? ' (reverse)' : '';
  const start = covering ? 'Covering index' : 'Index';
  const name = `on ${alias} using ${keyName(scan)}`;
  if (scan.isColumnar === true) return `Columnar scan on ${alias}`;
  if (scan.candidates !== undefined) return `Vector index search on ${alias} using ${scan.candidates.index.name}`;
  if (scan.merged !== undefined) return `Index merge on ${alias} using ${mergedIndexNames(scan)}`;
  if (scan.window !== undefined) return `Index range scan ${name}`;
  if (scan.array !== undefined) return `Index lookup ${name} (${expressionListText([scan.array.wanted])})`;
  if (scan.skipping !== undefined) {
    const purpose = scan.skipping.loose === undefined ? '' : ' for grouping';
    return `${start} skip scan${purpose} ${name}`;
  }
  if (index === undefined && !isRestricted(ranges)) return `Table scan on ${alias}${order}`;
  if (!isRestricted(ranges)) return `${start} scan ${name}${order}`;
  const { points, low, high, condition } = ranges;
  const isLookup = low === undefined && high === undefined && condition === undefined;
  if (!isLookup || points.some(({ values }) => values.length !== 1)) {
    return `${start} range scan ${name} over ${rangeText(ranges).replace(/`(\w+)`/g, '$1')}${order}`;
  }
  const columns = rangeKeyParts(table, index);
  const parts = points.map(({ values }, i) => {
    const column = table.columns[columns[i]?.offset ?? -1]?.name ?? '_tidb_rowid';
    return `${column} = ${expressionListText(values)}`;
  });
  return `${start} lookup ${name} (${parts.join(', ')})${order}`;
}

/** Describes a reader: the table access, followed by the pushed-down operators in execution order. */
function readerText({ scan, dag, lookup }: PhysicalReader): string {
  const steps = [...(lookup?.dag.executors ?? []), ...dag.executors].map(({ kind }) => kind);
  return `${scanText(scan)}${steps.length === 0 ? '' : `, with ${steps.join(', ')} in the stores`}`;
}
