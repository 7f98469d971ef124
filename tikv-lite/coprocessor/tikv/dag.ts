/**
 * Translates a DAG into a request for TiKV's coprocessor, and tells the planner which DAGs have a translation.
 *
 * TiKV ends a response after a number of rows, whatever their size, and only between batches of up to 1,024 scanned
 * rows. The size of a response is therefore bounded by the types of its columns. Where the types allow too much, a guard
 * fails the request if a row is in fact too long.
 */

import { tipb } from '../../../base/rpc/index.ts';
import type { AggregateDescriptor, Expression, FieldType } from '../../../engine/index.ts';
import type { DagAggregation, DagExecutor, DagLimit, DagRequest, DagTopN } from '../dag.ts';
import {
  MAX_PAGE_ROWS,
  STREAM_CONCURRENCY,
  TIKV_BATCH_ROWS,
  TIKV_FIRST_PAGE_ROWS,
  TIKV_RESPONSE_BYTES,
  TIKV_TOP_N_ROWS,
} from '../limits.ts';
import { isPushableAggregate, type TikvDialect } from '../pushable.ts';
import type { TikvDag } from '../request.ts';
import { aggregateCall, WireError } from '../wire/expression.ts';
import { MAX_DECIMAL_DIGITS } from './constants.ts';
import {
  balancedCallTree,
  call,
  columnAt,
  constant,
  digitsOf,
  type ExecutionInputs,
  ExpressionTranslator,
  failIf,
  translatedToProto,
} from './expression.ts';
import { type ScanColumn, type TikvScan, translateScan } from './scan.ts';
import { throwUnsupported, tikvTypeOf } from './types.ts';

const { ExecType } = tipb;
/** ALLOW_INVALID_DATES alone, so that TiKV accepts every stored date. Without flags, a truncation is an error. */
const SQL_MODE = 1n << 25n;
/** The estimated size of a value apart from the bytes of a string. */
const ESTIMATED_VALUE_BYTES = 16;
const MIN_STRING_LIMIT_BYTES = 1024;
const MIN_PAGE_ROWS = 32;

export const TIKV_DIALECT: TikvDialect = {
  translate: translateDag,
  evaluates: (expression) =>
    !isCastOfConstant(expression) &&
    tryTranslate(() => translatedToProto(new ExpressionTranslator().value(expression))) !== undefined,
  filters: (condition) => condition.type.class === 'int',
  runs: (dag) => translateDag(dag, undefined) !== undefined,
  // A lookup holds thousands of rows at once, so it must not get longer ones than the guard would let through.
  looksUp: (dag) => translateDag(dag, undefined)?.limitsRowSize === false,
};

/** Returns undefined if TiKV might not evaluate the DAG as Shoal does, with the values of this execution if given. */
function translateDag(dag: DagRequest, execution: ExecutionInputs | undefined): TikvDag | undefined {
  return tryTranslate(() => new DagTranslator(dag, execution).translate());
}

/** The gateway computes such a cast beforehand, because some comparisons need to see the value of their operand. */
function isCastOfConstant(expression: Expression): boolean {
  if (expression.kind !== 'call' || expression.name !== 'cast') return false;
  return expression.args.every((arg) => arg.kind === 'constant' || arg.kind === 'parameter' || isCastOfConstant(arg));
}

function tryTranslate<T>(translate: () => T): T | undefined {
  try {
    return translate();
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

/** A column of TiKV's response. */
interface OutputColumn {
  /** The position in the output of the last executor. */
  readonly position: number;
  /** The type in Shoal. */
  readonly type: FieldType;
  /** The translated expression that the values come from. */
  readonly source: Expression;
}

/** The executor that ends a DAG, and what it returns. */
interface FinalExecutor {
  readonly executor?: tipb.Executor;
  readonly outputs: readonly OutputColumn[];
  /** The most rows that it returns in total. */
  readonly rows: number;
  /** It returns nothing before it has read all of its input. */
  readonly isBlocking?: boolean;
  /** It depends on the order of keys, which holds only within one partition. */
  readonly usesKey?: boolean;
  readonly groupKey?: TikvDag['groupKey'];
  /** Each value of a returned row may come from another scanned row. */
  readonly mixesRows?: boolean;
}

class DagTranslator {
  readonly #dag: DagRequest;
  readonly #scan: TikvScan;
  readonly #expressions: ExpressionTranslator;
  #columns: readonly ScanColumn[];

  constructor(dag: DagRequest, execution: ExecutionInputs | undefined) {
    this.#dag = dag;
    this.#scan = translateScan(dag.scan);
    this.#columns = this.#scan.columns;
    this.#expressions = new ExpressionTranslator(execution);
    this.#expressions.columns = this.#columns;
  }

  translate(): TikvDag {
    const conditions: Expression[] = [];
    let ending: FinalExecutor | undefined;
    for (const step of this.#dag.executors) {
      if (ending !== undefined) throwUnsupported(`a ${step.kind} after the last executor`);
      if (step.kind === 'projection') this.#project(step.expressions);
      else if (step.kind !== 'selection') ending = this.#finalExecutor(step);
      else {
        for (const condition of step.conditions) {
          const translated = this.#expressions.condition(condition);
          conditions.push(...this.#expressions.takeGuards(), translated);
        }
      }
    }
    ending ??= { outputs: this.#rowOutputs(), rows: Number.POSITIVE_INFINITY };
    const { guard, ...paging } = pagingOf(ending);
    conditions.push(...this.#expressions.takeGuards(), ...(guard === undefined ? [] : [guard]));

    const executors = [this.#scan.executor];
    const selection = { conditions: conditions.map(translatedToProto), rpnConditions: [] };
    if (conditions.length > 0) executors.push({ tp: ExecType.TypeSelection, selection });
    if (ending.executor !== undefined) executors.push(ending.executor);
    const message = tipb.DAGRequest.create({
      executors,
      outputOffsets: ending.outputs.map(({ position }) => position),
      sqlMode: SQL_MODE,
      timeZoneOffset: 0n,
      encodeType: tipb.EncodeType.TypeDefault,
      collectExecutionSummaries: true,
    });
    return {
      ...paging,
      message,
      types: ending.outputs.map(({ type }) => type),
      groupKey: ending.groupKey,
      isPerPartition: ending.usesKey === true,
      limitsRowSize: guard !== undefined,
    };
  }

  /** A projection only chooses columns. Computed values are no smaller to send, and errors in them would cost a scan. */
  #project(expressions: readonly Expression[]): void {
    this.#columns = expressions.map((each) =>
      each.kind === 'column' ? (this.#columns[each.index] as ScanColumn) : throwUnsupported('a computed column'),
    );
    this.#expressions.columns = this.#columns;
  }

  /** A row without columns could not be counted, so it gets the last part of the key. */
  #rowOutputs(): readonly OutputColumn[] {
    const columns = this.#columns.length > 0 ? this.#columns : this.#scan.key.slice(-1);
    return columns.map(({ position, type }) => ({ position, type, source: columnAt(position, tikvTypeOf(type)) }));
  }

  #finalExecutor(step: Exclude<DagExecutor, { kind: 'selection' | 'projection' }>): FinalExecutor {
    if (step.kind === 'aggregation') return this.#aggregation(step);
    if (step.kind === 'top-n') return this.#topN(step);
    const rows = this.#limitRowCount(step);
    const limit = { limit: BigInt(rows), partitionBy: [], truncateKeyExpr: [] };
    return { executor: { tp: ExecType.TypeLimit, limit }, outputs: this.#rowOutputs(), rows };
  }

  /** The count is at least 1, because TiKV panics on a limit of 0. The gateway applies the limit again. */
  #limitRowCount({ count, offset }: DagLimit | DagTopN): number {
    const numberOf = (each: Expression | undefined): number => Number(each ? this.#expressions.constantValue(each) : 0);
    return Math.min(Math.max(1, numberOf(count) + numberOf(offset)), Number.MAX_SAFE_INTEGER);
  }

  /** TiKV's sort is not stable, so the key breaks ties. */
  #topN(step: DagTopN): FinalExecutor {
    const by = (key: Expression, desc: boolean): tipb.ByItem => ({ expr: translatedToProto(key), desc });
    const orderBy = step.items.map(({ expression, descending }) =>
      by(this.#expressions.sortKey(this.#expressions.value(expression), expression.type, 'order'), descending),
    );
    for (const { position, type, prefixLength } of this.#scan.key) {
      if (prefixLength >= 0) throwUnsupported('a top-N over a key with a prefix');
      const key = this.#expressions.sortKey(columnAt(position, tikvTypeOf(type)), type, 'key order');
      orderBy.push(by(key, this.#dag.scan.reverse));
    }
    const rows = this.#limitRowCount(step);
    const outputs = this.#rowOutputs();
    if (rows > TIKV_TOP_N_ROWS) {
      // A cached plan may get a large count. TiKV then only filters, and the top-N on the gateway does the rest.
      if (step.count.kind === 'constant' && step.offset?.kind !== 'parameter') throwUnsupported('a large top-N');
      return { outputs, rows: Number.POSITIVE_INFINITY };
    }
    const topN = { orderBy, limit: BigInt(rows), partitionBy: [] };
    return { executor: { tp: ExecType.TypeTopN, topN }, outputs, rows, isBlocking: true, usesKey: true };
  }

  /**
   * TiKV outputs the aggregates before the group columns, and its groups in no order. Each group therefore gets the key
   * of its first row as further aggregates, by which the gateway sorts.
   */
  #aggregation({ groupBy, aggregates }: DagAggregation): FinalExecutor {
    if (groupBy.length + aggregates.length === 0) throwUnsupported('an empty aggregation');
    const key = groupBy.length === 0 ? [] : this.#scan.key;
    const firsts = key.map(({ position, type }) => {
      const source = columnAt(position, tikvTypeOf(type));
      return { name: 'any_value', source, type, result: source.type };
    });
    const calls = [...aggregates.map((aggregate) => this.#aggregate(aggregate)), ...firsts];
    const groups = groupBy.map((each) =>
      this.#expressions.sortKey(this.#translateOutputExpression(each), each.type, 'equality'),
    );
    const aggFunc = calls.map(({ name, source, result }) => aggregateCall(name, result, [translatedToProto(source)]));
    const aggregation = { groupBy: groups.map(translatedToProto), aggFunc, rpnGroupBy: [], rpnAggFunc: [] };
    const outputs: OutputColumn[] = [
      ...groupBy.map(({ type }, i) => ({ position: calls.length + i, type, source: groups[i] as Expression })),
      ...calls.map(({ type, source }, position) => ({ position, type, source })),
    ];
    const executor = { tp: ExecType.TypeAggregation, aggregation };
    if (groupBy.length === 0) return { executor, outputs, rows: 1, isBlocking: true, mixesRows: true };
    return { executor, outputs, rows: Number.POSITIVE_INFINITY, usesKey: true, groupKey: key, mixesRows: true };
  }

  #aggregate(aggregate: AggregateDescriptor): { name: string; source: Expression; type: FieldType; result: FieldType } {
    const { name, args, type } = aggregate;
    if (!isPushableAggregate(aggregate)) throwUnsupported(name);
    const [arg = constant(1)] = args;
    const result = tikvTypeOf(type);
    if (name === 'any_value') return { name, source: this.#translateOutputExpression(arg), type, result };
    if (name === 'min' || name === 'max') {
      const source = this.#expressions.sortKey(this.#translateOutputExpression(arg), arg.type, 'order');
      return { name, source, type, result: source.type };
    }
    const source = this.#expressions.value(arg);
    if (name === 'sum' && arg.type.class === 'decimal') {
      const { integer, scale } = digitsOf(source);
      if (scale > type.scale || integer + scale > MAX_DECIMAL_DIGITS) throwUnsupported('a sum of very long decimals');
    } else if (name !== 'count' && arg.type.class !== 'int') throwUnsupported(`${name} of ${arg.type.name}`);
    return { name, source, type, result };
  }

  /** Translates a value that is returned as it is. The scale of a computed decimal may differ in TiKV. */
  #translateOutputExpression(expression: Expression): Expression {
    if (expression.type.class === 'decimal' && expression.kind !== 'column') throwUnsupported('a computed decimal');
    return this.#expressions.value(expression);
  }
}

type Paging = Pick<TikvDag, 'maxPageRows' | 'concurrency'> & { readonly guard: Expression | undefined };

/** Chooses the page size, the prefetching and the guard that keep the responses of one stream within their limit. */
function pagingOf({ outputs, rows, isBlocking, mixesRows }: FinalExecutor): Paging {
  const strings = outputs.filter(({ type }) => tikvTypeOf(type).class === 'bytes');
  const fixedBytes = outputs.length * ESTIMATED_VALUE_BYTES;
  const declaredBytes = strings.reduce((sum, { type }) => sum + maxBytesOf(type), fixedBytes);
  const fitting = Math.floor(TIKV_RESPONSE_BYTES / declaredBytes) - TIKV_BATCH_ROWS;
  const leastRows = Math.min(TIKV_FIRST_PAGE_ROWS, Math.floor(TIKV_RESPONSE_BYTES / fixedBytes) - TIKV_BATCH_ROWS);
  const maxPageRows = Math.min(MAX_PAGE_ROWS, Math.max(fitting, leastRows, MIN_PAGE_ROWS));
  const mostRows = isBlocking === true ? rows : Math.min(rows, maxPageRows + TIKV_BATCH_ROWS);
  // Only first pages are prefetched.
  const firstRows = isBlocking === true ? rows : Math.min(mostRows, TIKV_FIRST_PAGE_ROWS + TIKV_BATCH_ROWS);
  const firstBytes = Math.min(TIKV_RESPONSE_BYTES, firstRows * declaredBytes);
  const paging = {
    maxPageRows: isBlocking === true ? Number.POSITIVE_INFINITY : maxPageRows,
    concurrency: Math.min(STREAM_CONCURRENCY, Math.floor(TIKV_RESPONSE_BYTES / firstBytes)),
  };
  const stringBytes = Math.max(MIN_STRING_LIMIT_BYTES, Math.floor(TIKV_RESPONSE_BYTES / mostRows) - fixedBytes);
  if (declaredBytes - fixedBytes <= stringBytes) return { ...paging, guard: undefined };

  const lengths = strings.map(({ source }) => call('ifnull', [call('length', [source]), constant(0)]));
  const limit = mixesRows === true ? Math.floor(stringBytes / strings.length) : stringBytes;
  return { ...paging, guard: failIf(call('>', [balancedCallTree('+', lengths), constant(limit)])) };
}

/** Strings are stored in UTF-8, whatever their character set. */
function maxBytesOf({ class: typeClass, length }: FieldType): number {
  if (length < 0) return TIKV_RESPONSE_BYTES;
  return typeClass === 'string' ? length * 4 : length;
}
