/**
 * What a hash table that is full leaves for later: rows whose keys it does not hold. They are set aside in parts, and an
 * operator of the same kind works through one part after the other. Since a table takes at least one batch of new keys before
 * it is full, each round gets on.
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

/** Rows of one input that are set aside. */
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

  /** Takes the rows without a group. */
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

/** What is worked through once all rows are there. */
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

/** Of one input. The context has space on disk; `keys` are over rows of `types`. */
export class Overflow extends Remainder {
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

  /** Sets the rows without a group aside. */
  add(batch: Batch, groups: Int32Array): ValueOrPromise<void> {
    return this.#aside.add(batch, groups);
  }

  /** All rows are there: `make` answers the operator that works through a part. */
  finish(make: (part: BlockReader) => Operator): void {
    this.workThrough(this.#aside.finish().flatMap((part) => (part.isEmpty ? [] : [make(part)])));
  }
}

/** Of two inputs whose rows meet by their keys: a part of one belongs to the same part of the other. */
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
