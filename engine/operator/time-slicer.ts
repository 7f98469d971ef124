/**
 * Adaptive batch sizes for slow expressions. Evaluation cannot yield to the event loop inside a batch, and some
 * functions take milliseconds for each row (`mayTakeLong`). Their input is therefore split into small batches. The
 * first batch has one row, and later ones have as many rows as can be evaluated in a few milliseconds.
 */

import { BatchSizer, chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledPredicate, Selection } from '../expression/compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { sliceBatch } from '../vector/row-store.ts';
import { ForwardingOperator } from './forwarding-operator.ts';
import type { Operator } from './operator.ts';

/**
 * The maximum bounds how many slow rows can follow fast ones without a yield. Three slices are long enough to outweigh the fixed
 * cost of a batch in a wide expression.
 */
const BATCH_SIZER_OPTIONS = { firstSize: 0, maxSize: 32, slices: 3 };

export class TimeSlicer {
  readonly #context: EvaluationContext;
  readonly #batchSizer = new BatchSizer(BATCH_SIZER_OPTIONS);
  #sliceStartMicros = 0;

  constructor(context: EvaluationContext) {
    this.#context = context;
  }

  /** Returns the size of the next batch, based on the time that the previous one took. */
  nextBatchSize(): number {
    const nowMicros = this.#context.currentMicros();
    this.#batchSizer.record((nowMicros - this.#sliceStartMicros) / 1000);
    this.#sliceStartMicros = nowMicros;
    return this.#batchSizer.size;
  }

  /** Called between two batches, to yield if that is due. Throws if the statement was interrupted. */
  pause(): Promise<void> | undefined {
    return yieldOrInterrupt(this.#context);
  }

  /** Returns the same as `predicate.select`, but yields between small batches. */
  select(predicate: CompiledPredicate, batch: Batch): ValueOrPromise<Selection> {
    return this.#selectFrom(predicate, batch, 0, []);
  }

  #selectFrom(predicate: CompiledPredicate, batch: Batch, from: number, passing: number[]): ValueOrPromise<Selection> {
    for (let start = from; start < batch.length;) {
      const end = Math.min(batch.length, start + this.nextBatchSize());
      for (const row of predicate.select(sliceBatch(batch, start, end), this.#context)) passing.push(start + row);
      start = end;
      const pause = this.pause();
      if (isPromise(pause)) return pause.then(() => this.#selectFrom(predicate, batch, end, passing));
    }
    return passing;
  }
}

/** Splits the input into such small batches. */
export function timeSliced(input: Operator, context: EvaluationContext): Operator {
  return new SlicingOperator(input, new TimeSlicer(context));
}

/** Splits the input into batches of at most `maxRows` rows. */
export function inBatchesOf(input: Operator, maxRows: number): Operator {
  return new SlicingOperator(input, { nextBatchSize: () => maxRows, pause: () => undefined });
}

type Slicer = Pick<TimeSlicer, 'nextBatchSize' | 'pause'>;

/** An operator that splits the batches of its input, preserving the order. */
class SlicingOperator extends ForwardingOperator {
  readonly #slicer: Slicer;
  /** The batch that is being split, and the position in it. */
  #unfinishedBatch: Batch | null = null;
  #nextRowIndex = 0;

  constructor(input: Operator, slicer: Slicer) {
    super(input);
    this.#slicer = slicer;
  }

  override open(): ValueOrPromise<void> {
    this.#unfinishedBatch = null;
    return this.input.open();
  }

  override next(): ValueOrPromise<Batch | null> {
    const rest = this.#unfinishedBatch;
    if (rest !== null) return chain(this.#slicer.pause(), () => this.#slice(rest, this.#nextRowIndex));
    return chain(this.input.next(), (batch) => batch && this.#slice(batch, 0));
  }

  #slice(batch: Batch, start: number): Batch {
    this.#nextRowIndex = Math.min(batch.length, start + this.#slicer.nextBatchSize());
    this.#unfinishedBatch = this.#nextRowIndex < batch.length ? batch : null;
    return sliceBatch(batch, start, this.#nextRowIndex);
  }

  override close(): ValueOrPromise<void> {
    this.#unfinishedBatch = null;
    return this.input.close();
  }
}
