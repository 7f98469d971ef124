/** A scan by a multi-valued index: finds the records that have the wanted elements, each once, and reads these in their own order. */

import { defined, type Key, type KeyRange, nextKey, prefixNextKey, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, compileExpression, type FieldType, type Json, type Operator } from '../../engine/index.ts';
import type { ArraySearch, PhysicalScan } from '../planner/physical-plan.ts';
import { elementsOf } from '../table/array-index.ts';
import { eachPair } from '../table/check-indexes.ts';
import { tableCodec } from '../table/table-codec.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compileRanges } from './key-ranges.ts';

/** No join and no text search has this number; the ranges are taken as soon as they are given. */
const GIVEN_BY_ARRAY = -1;
/** Where more rows have the elements, all records are read. */
const MAX_CANDIDATES = 100_000;

type RangeFinder = (context: ExecutionContext) => Promise<readonly KeyRange[]>;

export function compileArrayScan(
  plan: PhysicalScan,
  search: ArraySearch,
  compile: (records: PhysicalScan) => OperatorFactory,
): OperatorFactory {
  const everything = { points: [], low: undefined, high: undefined };
  const records: PhysicalScan = { ...plan, index: undefined, array: undefined, ranges: everything };
  const scan = compile({ ...records, givenBy: GIVEN_BY_ARRAY });
  const allRecords = compileRanges(records);
  const candidates = compileCandidates(plan, search);
  const find: RangeFinder = async (context) =>
    (await candidates(context))?.map((start) => ({ start, end: nextKey(start) })) ?? allRecords(context.evaluation);
  return (context) => new ArrayScanOperator(scan(context), context, find);
}

/** Keys of records, sorted; undefined where the index cannot tell them. */
function compileCandidates(
  plan: PhysicalScan,
  { wanted, needsAll }: ArraySearch,
): (context: ExecutionContext) => Promise<readonly Key[] | undefined> {
  const codec = tableCodec(plan.table);
  const array = defined(
    codec.arrays.find(({ index }) => index.id === plan.index?.id),
    'a multi-valued index has a codec',
  );
  const leading = compileRanges(plan);
  const { evaluateRow } = compileExpression(wanted);
  return async ({ evaluation, reader }) => {
    const document = evaluateRow([], evaluation) as Json | null;
    if (document === null) return [];
    const all = elementsOf(document.root).map((node) => array.keyOf(node, evaluation.timeZone));
    const keys = needsAll ? all.filter((key) => key !== undefined).slice(0, 1) : all;
    if (keys.length === 0 || keys.includes(undefined)) return undefined;
    const found = new Set<Key>();
    const breathe = async (): Promise<void> => {
      evaluation.checkInterrupted();
      await evaluation.yieldIfDue?.();
    };
    const starts = leading(evaluation).map(({ start }) => start);
    for (const key of new Set(keys)) {
      for (const start of key === null ? [] : starts.map((before) => (before + key) as Key)) {
        await eachPair({ reader, breathe }, { start, end: prefixNextKey(start) }, (entry, value) => {
          if (found.size < MAX_CANDIDATES) found.add(codec.recordKey(array.codec.decodeHandle(entry, value)));
        });
        if (found.size >= MAX_CANDIDATES) return undefined;
      }
    }
    return [...found].sort();
  };
}

class ArrayScanOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #records: Operator;
  readonly #context: ExecutionContext;
  readonly #find: RangeFinder;

  constructor(records: Operator, context: ExecutionContext, find: RangeFinder) {
    this.output = records.output;
    this.#records = records;
    this.#context = context;
    this.#find = find;
  }

  async open(): Promise<void> {
    this.#context.givenRanges.set(GIVEN_BY_ARRAY, await this.#find(this.#context));
    await this.#records.open();
  }

  next(): ValueOrPromise<Batch | null> {
    return this.#records.next();
  }

  close(): ValueOrPromise<void> {
    return this.#records.close();
  }
}
