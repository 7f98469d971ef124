/**
 * Compiles a coprocessor DAG to operators. The result is cached per DAG object. Each call instantiates the operators
 * over a source of key-value pairs: a region's data on the store, or a transaction's view if it has buffered writes in
 * the range.
 */

import { chain, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import {
  type Batch,
  batchOf,
  type CompiledExpression,
  compileAggregate,
  compileConjunction,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  type FieldType,
  Filter,
  HashAggregation,
  indexAppender,
  Limit,
  MappedBatches,
  NO_ROW,
  type Operator,
  type PackedRowsToColumns,
  Projection,
  packedAppender,
  type RowAppender,
  recordAppender,
  TopN,
} from '../../engine/index.ts';
import { PackedPairs } from '../kv/packed-pairs.ts';
import type { DagAggregation, DagExecutor, DagRequest } from './dag.ts';
import { FIRST_BATCH_ROWS, MAX_BATCH_ROWS } from './limits.ts';

/** An array of pairs, or many pairs packed into one buffer. */
export type SourcePage = readonly KvPair[] | PackedPairs;

/** Pairs in scan order; an empty page at the end only. */
export interface PairSource {
  next(maxPairs: number): ValueOrPromise<SourcePage>;
  close(): void;
}

export interface CompiledDag {
  /** The operators of one call, not yet opened. */
  make(source: PairSource, evaluation: EvaluationContext): Operator;
}

type Stage = (input: Operator, evaluation: EvaluationContext) => Operator;

const compiled = new WeakMap<DagRequest, CompiledDag>();

export function compileDag(dag: DagRequest): CompiledDag {
  let known = compiled.get(dag);
  if (known === undefined) {
    known = compileUncached(dag);
    compiled.set(dag, known);
  }
  return known;
}

function compileUncached(dag: DagRequest): CompiledDag {
  const { table, index, offsets, types } = dag.scan;
  const append = index === undefined ? recordAppender(table, offsets) : indexAppender(table, index, offsets);
  const appendPacked = packedAppender(table, index, offsets);
  const stages = dag.executors.map(compileStage);
  const [first] = dag.executors;
  const wanted = first?.kind === 'limit' ? compileCount(first.count, first.offset) : undefined;
  return {
    make: (source, evaluation) => {
      const firstRows = wanted === undefined ? FIRST_BATCH_ROWS : Math.min(FIRST_BATCH_ROWS, wanted(evaluation));
      const scan: Operator = new PairScan({ types, append, appendPacked, source, firstRows, evaluation });
      return stages.reduce((input, stage) => stage(input, evaluation), scan);
    },
  };
}

/** Returns the column types of a DAG's result. */
export function outputTypes(dag: DagRequest): readonly FieldType[] {
  let types: readonly FieldType[] = dag.scan.types;
  for (const executor of dag.executors) {
    if (executor.kind === 'projection') types = executor.expressions.map(({ type }) => type);
    else if (executor.kind === 'aggregation') {
      types = [...executor.groupBy.map(({ type }) => type), ...executor.aggregates.map(({ type }) => type)];
    }
  }
  return types;
}

function compileStage(executor: DagExecutor): Stage {
  switch (executor.kind) {
    case 'selection': {
      const predicate = compileConjunction(executor.conditions);
      return (input, evaluation) => new Filter(input, predicate, evaluation);
    }
    case 'projection': {
      const expressions = executor.expressions.map(compileExpression);
      return (input, evaluation) => new Projection(input, expressions, evaluation);
    }
    case 'aggregation':
      return compileAggregation(executor);
    case 'top-n': {
      const items = executor.items.map(({ expression, descending }) => ({
        expression: compileExpression(expression),
        descending,
      }));
      const count = compileCount(executor.count, executor.offset);
      return (input, evaluation) => new TopN(input, items, { count: count(evaluation), offset: 0 }, evaluation);
    }
    case 'limit': {
      const count = compileCount(executor.count, executor.offset);
      return (input, evaluation) => new Limit(input, { count: count(evaluation), offset: 0 }, evaluation);
    }
  }
}

function compileAggregation({ groupBy, aggregates }: DagAggregation): Stage {
  const keys: CompiledExpression[] = groupBy.map(compileExpression);
  const calls = aggregates.map(compileAggregate);
  return (input, evaluation) => {
    if (keys.length > 0) return new HashAggregation(input, keys, calls, evaluation);
    // An empty input has no partial aggregate. The final aggregation produces the result for an empty table.
    let hasRows = false;
    const watched = new MappedBatches(input, (batch) => {
      hasRows ||= batch !== null;
      return batch;
    });
    return new MappedBatches(new HashAggregation(watched, keys, calls, evaluation), (batch) =>
      hasRows ? batch : null,
    );
  };
}

/** Compiles LIMIT's count plus offset. The offset itself is applied where the responses of all regions are merged. */
function compileCount(count: Expression, offset: Expression | undefined): (evaluation: EvaluationContext) => number {
  const countOf = compileExpression(count).evaluateRow;
  const offsetOf = offset === undefined ? undefined : compileExpression(offset).evaluateRow;
  return (evaluation) => Number(countOf(NO_ROW, evaluation) ?? 0) + Number(offsetOf?.(NO_ROW, evaluation) ?? 0);
}

interface PairScanOptions {
  readonly types: readonly FieldType[];
  readonly append: RowAppender;
  readonly appendPacked: PackedRowsToColumns;
  readonly source: PairSource;
  readonly firstRows: number;
  readonly evaluation: EvaluationContext;
}

/** Decodes pairs into batches that start small and grow. */
class PairScan implements Operator {
  readonly output: readonly FieldType[];
  readonly #options: PairScanOptions;
  #rows: number;

  constructor(options: PairScanOptions) {
    this.#options = options;
    this.output = options.types;
    this.#rows = Math.max(1, options.firstRows);
  }

  open(): void {}

  next(): ValueOrPromise<Batch | null> {
    const rows = this.#rows;
    this.#rows = Math.min(MAX_BATCH_ROWS, rows * 2);
    return chain(this.#options.source.next(rows), (page) => {
      if (page instanceof PackedPairs) return this.#unpack(page);
      return page.length === 0 ? null : this.#decode(page);
    });
  }

  #unpack(rows: PackedPairs): Batch {
    const { appendPacked, types, evaluation } = this.#options;
    const vectors: Datum[][] = types.map(() => []);
    appendPacked(vectors, rows, evaluation.timeZone);
    const batch = batchOf(vectors, types, rows.count);
    rows.release();
    return batch;
  }

  #decode(pairs: readonly KvPair[]): Batch {
    const { append, types, evaluation } = this.#options;
    const vectors: Datum[][] = types.map(() => []);
    for (const pair of pairs) append(vectors, pair.key, pair.value, evaluation.timeZone);
    return batchOf(vectors, types, pairs.length);
  }

  close(): void {
    this.#options.source.close();
  }
}
