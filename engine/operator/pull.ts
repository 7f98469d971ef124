/**
 * Loops that pull batches from an operator. They stay synchronous for as long as the input does, and yield when the
 * statement has used up its time slice.
 */

import { isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import type { Operator } from './operator.ts';

/** Passes every batch of `input` to `consume`, which may return a promise. */
export function drainBatches(
  input: Operator,
  context: EvaluationContext,
  consume: (batch: Batch) => ValueOrPromise<void>,
): ValueOrPromise<void> {
  for (;;) {
    const batch = input.next();
    if (isPromise(batch)) return drainBatchesAsync(input, context, consume, batch);
    if (batch === null) return;
    context.checkInterrupted();
    const pause = consume(batch) ?? context.yieldIfDue?.();
    if (pause !== undefined) return drainBatchesAsync(input, context, consume, pause as Promise<undefined>);
  }
}

async function drainBatchesAsync(
  input: Operator,
  context: EvaluationContext,
  consume: (batch: Batch) => ValueOrPromise<void>,
  first: Promise<Batch | null | undefined>,
): Promise<void> {
  let batch = await first;
  if (batch === null) return;
  for (;;) {
    if (batch) {
      context.checkInterrupted();
      await (consume(batch) ?? context.yieldIfDue?.());
    }
    batch = await input.next();
    if (batch === null) return;
  }
}

/**
 * Pulls from `input` until `process` returns a batch or null; undefined requests another batch. `process` receives null
 * at the end of the input, and again on any later pull.
 */
export function pullNextBatch(
  input: Operator,
  context: EvaluationContext,
  process: (batch: Batch | null) => ValueOrPromise<Batch | null | undefined>,
): ValueOrPromise<Batch | null> {
  for (;;) {
    const batch = input.next();
    if (isPromise(batch)) return pullNextBatchAsync(input, context, process, batch);
    if (batch !== null) context.checkInterrupted();
    const answer = process(batch);
    if (isPromise(answer))
      return answer.then((late) => (late === undefined ? pullNextBatch(input, context, process) : late));
    if (answer !== undefined) return answer;
    const pause = context.yieldIfDue?.();
    if (pause !== undefined) return pause.then(() => pullNextBatch(input, context, process));
  }
}

async function pullNextBatchAsync(
  input: Operator,
  context: EvaluationContext,
  process: (batch: Batch | null) => ValueOrPromise<Batch | null | undefined>,
  first: Promise<Batch | null>,
): Promise<Batch | null> {
  let batch = await first;
  for (;;) {
    if (batch !== null) context.checkInterrupted();
    const processed = process(batch);
    const answer = isPromise(processed) ? await processed : processed;
    if (answer !== undefined) return answer;
    await context.yieldIfDue?.();
    batch = await input.next();
  }
}

/** Runs `action` for each item in sequence. It stays synchronous until an action returns a promise. */
export function forEachSequentially<T>(
  items: readonly T[],
  action: (item: T) => ValueOrPromise<void>,
): ValueOrPromise<void> {
  for (let i = 0; i < items.length; i++) {
    const done = action(items[i]!);
    if (isPromise(done)) return continueSequentially(items.slice(i + 1), action, done);
  }
}

async function continueSequentially<T>(
  items: readonly T[],
  action: (item: T) => ValueOrPromise<void>,
  first: Promise<void>,
): Promise<void> {
  await first;
  for (const item of items) await action(item);
}
