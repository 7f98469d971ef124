/**
 * Runs a pushed-down plan (a coprocessor DAG) over key ranges. The stores execute it, unless the transaction has
 * uncommitted writes in those ranges. Then the same DAG runs here, on the transaction's view.
 */

import { isPromise, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import type { Batch, Datum, EvaluationContext, Operator } from '../../engine/index.ts';
import { deriveEvaluation } from '../../engine/index.ts';
import {
  compileDag,
  type DagRequest,
  type DagSettings,
  type DagStream,
  type PairSource,
  type Reader,
  type Scanner,
} from '../../tikv-lite/index.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import type { ExecutionContext } from './execution-context.ts';

export class DagRows {
  readonly #stream: DagStream | undefined;
  /** The operator that runs the DAG locally. */
  readonly #local: Operator | undefined;
  #isOpen = false;

  /** `parameters` holds the values of the DAG's parameters by index. */
  constructor(
    {
      reader,
      evaluation,
      statement,
    }: Pick<ExecutionContext, 'reader' | 'evaluation'> & {
      readonly statement: Pick<StatementContext, 'rowsExamined' | 'bytesExamined'>;
    },
    dag: DagRequest,
    ranges: readonly KeyRange[],
    parameters: readonly Datum[],
  ) {
    const warn: EvaluationContext['warn'] = (warning) => evaluation.warn(warning);
    const examined = (rows: number, bytes: number): void => {
      statement.rowsExamined += rows;
      statement.bytesExamined += bytes;
    };
    this.#stream = reader.select?.({ dag, ranges, parameters, settings: settingsOf(evaluation), warn, examined });
    if (this.#stream !== undefined) return;
    const source = new RangesSource(reader, ranges, dag.scan.reverse);
    this.#local = compileDag(dag).make(source, deriveEvaluation(evaluation, { parameters }));
  }

  next(): ValueOrPromise<Batch | null> {
    const local = this.#local;
    if (local === undefined) return this.#stream?.next() ?? null;
    if (this.#isOpen) return local.next();
    this.#isOpen = true;
    const opened = local.open();
    return isPromise(opened) ? opened.then(() => local.next()) : local.next();
  }

  close(): ValueOrPromise<void> {
    this.#stream?.close();
    return this.#local?.close();
  }
}

function settingsOf(evaluation: EvaluationContext): DagSettings {
  const { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket } = evaluation;
  return { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket };
}

/** Reads the pairs of several ranges in sequence. */
class RangesSource implements PairSource {
  readonly #reader: Reader;
  readonly #ranges: readonly KeyRange[];
  readonly #reverse: boolean;
  #at = 0;
  #scanner: Scanner | undefined;

  constructor(reader: Reader, ranges: readonly KeyRange[], reverse: boolean) {
    this.#reader = reader;
    this.#ranges = reverse ? ranges.toReversed() : ranges;
    this.#reverse = reverse;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    for (;;) {
      const range = this.#ranges[this.#at];
      if (range === undefined) return [];
      this.#scanner ??= this.#reader.scan(range, { reverse: this.#reverse });
      const pairs = this.#scanner.next(maxPairs);
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.#turn(maxPairs)));
      if (pairs.length > 0) return pairs;
      this.close();
    }
  }

  #turn(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    this.close();
    return this.next(maxPairs);
  }

  /** Closes the current range. */
  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
    this.#at++;
  }
}
