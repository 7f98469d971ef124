/**
 * Spilling for hash aggregation, DISTINCT and set operations. Once the hash table is full, rows with new keys are
 * written to disk in hash partitions. A new operator of the same kind then processes the partitions one by one, and may
 * spill again. A hash table always accepts at least one batch, so this recursion ends.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch } from '../vector/row-store.ts';
import type { BlockReader } from './block-reader.ts';
import type { Operator } from './operator.ts';
import { Partitions } from './partitions.ts';
import { Sequence } from './sequence.ts';
import { BatchSpillFile } from './spill-file.ts';

/** The spilled rows of one input. */
class Aside {
  readonly #context: EvaluationContext;
  readonly #keys: readonly CompiledExpression[];
  readonly #parts: Partitions;

  constructor(
    context: EvaluationContext,
    file: BatchSpillFile,
    types: readonly FieldType[],
    keys: readonly CompiledExpression[],
    level: number,
  ) {
    this.#context = context;
    this.#keys = keys;
    const keyTypes = keys.map((key) => key.type);
    this.#parts = new Partitions(file, types, keyTypes, level);
  }

  /** Spills the rows that have no group. */
  add(batch: Batch, groups: Int32Array): ValueOrPromise<void> {
    const rows: number[] = [];
    for (let i = 0; i < groups.length; i++) if (groups[i]! < 0) rows.push(i);
    if (rows.length === 0) return;
    const unknown = rows.length === batch.length ? batch : gatherBatch(batch, rows);
    const keys = this.#keys.map((key) => key.evaluate(unknown, this.#context).values);
    return this.#parts.add(unknown, keys);
  }

  finish(): readonly BlockReader[] {
    return this.#parts.finish();
  }
}

/** Returns the output of the spilled partitions after the input has ended. */
class Remainder {
  protected readonly file: BatchSpillFile;
  #rest: Sequence | undefined;

  constructor(context: EvaluationContext) {
    this.file = new BatchSpillFile(context.spill!);
  }

  protected workThrough(parts: readonly Operator[]): void {
    this.#rest = new Sequence(parts);
  }

  get isFinished(): boolean {
    return this.#rest !== undefined;
  }

  next(): ValueOrPromise<Batch | null> {
    return this.#rest?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return chain(this.#rest?.close(), () => this.file.close());
  }
}

/**
 * The spill state of an operator with one input. The context must have spill space, and `keys` read rows of `types`.
 */
export class HashSpill extends Remainder {
  readonly #aside: Aside;

  constructor(
    context: EvaluationContext,
    types: readonly FieldType[],
    keys: readonly CompiledExpression[],
    level: number,
  ) {
    super(context);
    this.#aside = new Aside(context, this.file, types, keys, level);
  }

  /** Spills the rows that have no group. */
  add(batch: Batch, groups: Int32Array): ValueOrPromise<void> {
    return this.#aside.add(batch, groups);
  }

  /** Called at the end of the input. `make` creates the operator that processes one partition. */
  finish(make: (part: BlockReader) => Operator): void {
    this.workThrough(this.#aside.finish().flatMap((part) => (part.isEmpty ? [] : [make(part)])));
  }
}

/**
 * The spill state of an operator with two inputs. Both are partitioned alike, so equal keys land in corresponding
 * partitions.
 */
export class PairedOverflow extends Remainder {
  readonly left: Aside;
  readonly right: Aside;

  constructor(
    context: EvaluationContext,
    types: readonly FieldType[],
    keys: readonly CompiledExpression[],
    level: number,
  ) {
    super(context);
    this.left = new Aside(context, this.file, types, keys, level);
    this.right = new Aside(context, this.file, types, keys, level);
  }

  finish(make: (left: BlockReader, right: BlockReader) => Operator): void {
    const rights = this.right.finish();
    this.workThrough(this.left.finish().flatMap((left, part) => (left.isEmpty ? [] : [make(left, rights[part]!)])));
  }
}
