/**
 * EXPLAIN. The formats TRADITIONAL, TREE and JSON are MySQL's. Any other, such as TiDB's ROW and BRIEF, shows the
 * physical plan as a tree with one row per operator. ANALYZE runs the query first.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type FieldType, fieldTypes, sqlErrors, Values } from '../../../engine/index.ts';
import type { ExplainStatement } from '../../../parser/index.ts';
import type { PreparedQuery } from '../../planning/binder/prepare-query.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import { type PhysicalPlan, type PhysicalReader, physicalChildren } from '../../planning/plan/physical-plan.ts';
import { listText, rangeText, sortText } from '../../planning/plan/range-text.ts';
import type { ExecutablePlan, StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import { okOutcome } from '../dml/write-outcome.ts';
import { PointSelectPlan } from '../executor/point-select.ts';
import { SelectPlan } from '../executor/select-plan.ts';
import { analyzeQuery } from './analyzed-query.ts';
import { explainJson } from './explain-json.ts';
import { type BriefNode, readerNode } from './explain-reader.ts';
import { EXPLAIN_COLUMN_TYPES, explainRowForInsert, explainTable, TABLE_COLUMNS } from './explain-table.ts';
import { explainTree } from './explain-tree.ts';
import { mergedIndexNames } from './index-merge-text.ts';
import { countRanges } from './range-counts.ts';
import { separateFilters } from './separate-filters.ts';

const BRIEF_FORMAT_COLUMNS = ['id', 'estRows', 'task', 'access object', 'operator info'];
const REWRITTEN_QUERY_NOTE_CODE = 1003;
const TEXT_COLUMN = ['EXPLAIN'];

export interface ExplainOptions {
  /** The query that finds the rows of a write statement. */
  readonly source: ExplainedPlan | undefined;
  /** The value of explain_format. */
  readonly sessionFormat: string;
  /** Returns the query with qualified names, for the note that follows MySQL's table. */
  queryText(): string | undefined;
}

export function explainPlan(
  node: ExplainStatement,
  target: ExecutablePlan | undefined,
  { source, sessionFormat, queryText }: ExplainOptions,
): ExecutablePlan {
  if (target === undefined) throw sqlErrors.notSupportedYet('EXPLAIN of this statement');
  const { format, into } = node;
  if (into !== undefined && format !== 'json') throw sqlErrors.explainIntoFormat(format);
  if (node.analyze) return analyzePlan(node, target);
  const plans = plansOf(physicalPlanOf(target) ?? source);
  if (into !== undefined) return explainIntoVariable(target, into, () => explainJson(plans[0], plans.slice(1)));
  switch (format ?? sessionFormat.toLowerCase()) {
    case 'tree':
      return planReturningRows(target, TEXT_COLUMN, () => [[explainTree(plans.map(separateFilters), undefined)]]);
    case 'json':
      return planReturningRows(target, TEXT_COLUMN, () => [[explainJson(plans[0], plans.slice(1))]]);
    case 'traditional':
    case 'traditional_strict':
      return planReturningRows(
        target,
        TABLE_COLUMNS,
        (statement) => tableRows(node, plans, statement, queryText()),
        EXPLAIN_COLUMN_TYPES,
      );
    default:
      return planReturningRows(target, BRIEF_FORMAT_COLUMNS, () => plans.flatMap((plan) => briefRows(briefNode(plan))));
  }
}

async function tableRows(
  node: ExplainStatement,
  plans: readonly PhysicalPlan[],
  statement: StatementContext,
  note: string | undefined,
): Promise<Rows> {
  if (note !== undefined) statement.warn({ level: 'Note', errno: REWRITTEN_QUERY_NOTE_CODE, message: note });
  const explained = node.target.kind === 'statement' ? node.target.statement : undefined;
  const kind = explained?.kind === 'update' || explained?.kind === 'delete' ? explained.kind.toUpperCase() : 'SIMPLE';
  const rows = explainTable(plans, kind, statement.evaluation, await countRanges(plans, statement));
  if (explained?.kind !== 'insert') return rows;
  const target = explainRowForInsert(explained.replace ? 'REPLACE' : 'INSERT', explained.table.name.name);
  return explained.source.kind === 'query' ? [target, ...rows] : [target];
}

type ExplainedPlan = Pick<PreparedQuery, 'plan' | 'initial'>;

function physicalPlanOf(target: ExecutablePlan): ExplainedPlan | undefined {
  return target instanceof SelectPlan || target instanceof PointSelectPlan ? target.physical : undefined;
}

/** Returns the statement's plan, followed by those of its initial subqueries. */
function plansOf(physical: ExplainedPlan | undefined): readonly PhysicalPlan[] {
  return physical === undefined ? [] : [physical.plan, ...physical.initial.map(({ plan }) => plan)];
}

/** Returns the plan for EXPLAIN ANALYZE, which runs the query to completion and reports operator statistics. */
function analyzePlan({ format }: ExplainStatement, target: ExecutablePlan): ExecutablePlan {
  if (format !== undefined && format !== 'tree') {
    throw sqlErrors.notSupportedYet(`EXPLAIN ANALYZE with ${format.toUpperCase()} format`);
  }
  if (!(target instanceof SelectPlan || target instanceof PointSelectPlan)) {
    return planReturningRows(target, TEXT_COLUMN, () => [['<not executable by iterator executor>\n']]);
  }
  const { physical } = target;
  const analyze = (statement: StatementContext): Promise<string> =>
    analyzeQuery(physical, statement, (prepared) => new SelectPlan({ ...physical, ...prepared }));
  const plan = planReturningRows(target, TEXT_COLUMN, async (statement) => [[await analyze(statement)]]);
  if (target instanceof PointSelectPlan || target.columnarTables.length === 0) return plan;
  return new AnalyzedSelect(physical, plan);
}

/** EXPLAIN ANALYZE of a columnar query. It is a SelectPlan so that it is sent to the replica process. */
class AnalyzedSelect extends SelectPlan {
  readonly #rowStorePlan: ExecutablePlan;

  constructor(physical: PreparedQuery, fromRows: ExecutablePlan) {
    super(physical, fromRows);
    this.#rowStorePlan = fromRows;
  }

  override execute(statement: StatementContext): ValueOrPromise<StatementOutcome> {
    return this.#rowStorePlan.execute(statement);
  }
}

type Rows = readonly (readonly (string | number | null)[])[];

/** Returns a plan that outputs `rows`. Explaining a view requires the privileges to see its definition. */
function planReturningRows(
  target: ExecutablePlan,
  names: readonly string[],
  rows: (statement: StatementContext) => ValueOrPromise<Rows>,
  types: Readonly<Record<string, FieldType>> = {},
): ExecutablePlan {
  const noOrigin = { database: '', table: '', originalTable: '', originalName: '', flags: 0 };
  const columns = names.map((name) => ({ ...noOrigin, name, type: types[name] ?? fieldTypes.longtext() }));
  const output = columns.map(({ type }) => type);
  return {
    columns,
    cacheable: false,
    literalUses: [],
    isWrite: false,
    needs: target.needs.map((need) => (need.kind === 'view' ? { ...need, isExplained: true } : need)),
    execute: (statement) =>
      chain(
        rows(statement),
        (found): StatementOutcome => ({ kind: 'rows', columns, source: new Values(output, found) }),
      ),
  };
}

/** EXPLAIN … INTO, which stores the text in a user variable instead of returning it. */
function explainIntoVariable(target: ExecutablePlan, variable: string, text: () => string): ExecutablePlan {
  return {
    ...planReturningRows(target, [], () => []),
    execute: ({ evaluation }) => {
      evaluation.session.setUserVariable(variable, { value: text(), type: fieldTypes.longtext() });
      return okOutcome({});
    },
  };
}

function briefNode(plan: PhysicalPlan): BriefNode {
  if (plan.kind === 'reader')
    return readerNode(plan, accessObjectOf(plan.scan), accessObjectOf({ ...plan.scan, index: undefined }));
  return {
    name: operatorNameOf(plan),
    task: plan.kind === 'scan' && plan.isColumnar === true ? 'mpp[tiflash]' : 'root',
    rows: plan.estimatedRows,
    object: accessObjectOf(plan),
    info: operatorInfoOf(plan),
    children: physicalChildren(plan).map(briefNode),
  };
}

/** `first` precedes the node's own name, and `rest` the names below it. */
function briefRows({ name, rows, task, object, info, children = [] }: BriefNode, first = '', rest = ''): Rows {
  const below = children.flatMap((child, i) => {
    const isLast = i === children.length - 1;
    return briefRows(child, `${rest}${isLast ? '└─' : '├─'}`, `${rest}${isLast ? '  ' : '│ '}`);
  });
  return [[first + name, rows.toFixed(2), task, object, info], ...below];
}

const OPERATOR_NAMES: Readonly<Record<Exclude<PhysicalPlan['kind'], 'reader'>, string>> = {
  'point-get': 'Point_Get',
  scan: 'TableScan',
  'virtual-scan': 'MemTableScan',
  'json-table': 'JsonTable',
  'stored-call': 'StoredCall',
  'text-search': 'TextSearch',
  values: 'TableDual',
  filter: 'Selection',
  project: 'Projection',
  'hash-join': 'HashJoin',
  'loop-join': 'NestedLoopJoin',
  'index-join': 'IndexJoin',
  apply: 'Apply',
  aggregate: 'HashAgg',
  expand: 'Expand',
  window: 'Window',
  sort: 'Sort',
  'top-n': 'TopN',
  limit: 'Limit',
  distinct: 'Distinct',
  'set-operation': 'SetOperation',
  'cte-scan': 'CTEScan',
  'recursive-cte': 'RecursiveCTE',
  'max-one-row': 'MaxOneRow',
  exchange: 'Exchange',
};

function operatorNameOf(plan: Exclude<PhysicalPlan, PhysicalReader>): string {
  if (plan.kind === 'scan' && plan.candidates !== undefined) return 'VectorIndexSearch';
  if (plan.kind === 'scan' && plan.skipping !== undefined) return 'IndexSkipScan';
  if (plan.kind === 'scan' && plan.index !== undefined) return plan.covering ? 'IndexScan' : 'IndexLookUp';
  if (plan.kind === 'scan' && plan.merged !== undefined) return 'IndexMerge';
  if (plan.kind === 'scan' && isRestricted(plan.ranges)) return 'TableRangeScan';
  if (plan.kind === 'apply' && plan.mode.kind === 'join') return 'IndexJoin';
  return OPERATOR_NAMES[plan.kind];
}

function accessObjectOf(plan: PhysicalPlan): string {
  if (plan.kind === 'point-get' || plan.kind === 'scan') {
    const names = mergedIndexNames(plan) ?? (plan.kind === 'scan' ? (plan.candidates ?? plan) : plan).index?.name;
    const index = names === undefined ? '' : `, index:${names}`;
    return `table:${plan.alias}${index}`;
  }
  return plan.kind === 'virtual-scan' || plan.kind === 'cte-scan' ? `table:${plan.alias}` : '';
}

function operatorInfoOf(plan: PhysicalPlan): string {
  switch (plan.kind) {
    case 'scan': {
      const filter = plan.conditions.length === 0 ? '' : `filter: ${listText(plan.conditions)}`;
      const order = plan.reverse ? 'descending' : '';
      return [rangeText(plan.ranges), order, filter].filter((part) => part !== '').join(' ');
    }
    case 'point-get':
      return listText(plan.key);
    case 'filter':
      return listText(plan.conditions);
    case 'project':
      return listText(plan.expressions);
    case 'hash-join':
    case 'index-join':
      return `${plan.type} join, equal: ${listText(plan.leftKeys)} = ${listText(plan.rightKeys)}`;
    case 'loop-join':
      return `${plan.type} join`;
    case 'apply':
      return plan.mode.kind;
    case 'aggregate':
      return `group by: ${listText(plan.groupBy)}, ${plan.aggregates.map(({ descriptor }) => descriptor.name).join(', ')}`;
    case 'sort':
    case 'top-n':
      return sortText(plan.items);
    default:
      return '';
  }
}
