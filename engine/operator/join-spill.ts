/**
 * Spilling for the hash join (Grace hash join). Both sides are written to disk, partitioned by the hash of their keys,
 * and each pair of partitions is joined separately. If partitioning cannot help, `ChunkedJoin` is used.
 */

import { chain, type SpillBlock, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS } from '../vector/row-store.ts';
import { BlockReader } from './block-reader.ts';
import { ChunkedJoin } from './chunked-join.ts';
import type { JoinOptions } from './hash-join.ts';
import type { JoinTable } from './join-table.ts';
import type { Operator } from './operator.ts';
import { Partitions } from './partitions.ts';
import { Sequence } from './sequence.ts';
import { BatchSpillFile } from './spill-file.ts';

/**
 * A partition that is still too large after this many rounds has few distinct keys, so further partitioning is useless.
 */
const MAX_LEVELS = 3;

export interface JoinSides {
  readonly left: readonly FieldType[];
  readonly right: readonly FieldType[];
  readonly output: readonly FieldType[];
}

/** Creates the join of two partitions. */
export type JoinMaker = (left: BlockReader, right: BlockReader) => Operator;

interface Side {
  add(batch: Batch): ValueOrPromise<void>;
  finish(): readonly BlockReader[];
}

export class JoinSpill {
  readonly #file: BatchSpillFile;
  readonly #left: Side;
  readonly #right: Side;
  readonly #makeJoin: JoinMaker;
  readonly #keepsRight: boolean;
  #rest: Sequence | undefined;

  constructor(sides: JoinSides, options: JoinOptions, context: EvaluationContext, level: number, makeJoin: JoinMaker) {
    const { kind, nullAware, leftKeys, rightKeys } = options;
    const isCut = leftKeys.length > 0 && kind !== 'null-aware anti' && nullAware !== true && level < MAX_LEVELS;
    const file = new BatchSpillFile(context.spill!);
    this.#file = file;
    this.#keepsRight = kind === 'right';
    const cut = (types: readonly FieldType[], keys: JoinOptions['leftKeys']): Side => {
      const parts = new Partitions(
        file,
        types,
        keys.map((key) => key.type),
        level,
      );
      return {
        add: (batch) =>
          parts.add(
            batch,
            keys.map((key) => key.evaluate(batch, context).values),
          ),
        finish: () => parts.finish(),
      };
    };
    this.#left = isCut ? cut(sides.left, leftKeys) : whole(file, sides.left);
    this.#right = isCut ? cut(sides.right, rightKeys) : whole(file, sides.right);
    this.#makeJoin = isCut ? makeJoin : (left, right) => new ChunkedJoin(left, right, sides.output, options, context);
  }

  /** Spills the rows of the in-memory hash table and releases it. */
  async takeTable(table: JoinTable): Promise<void> {
    for (let start = 0; start < table.length; start += MAX_BATCH_ROWS) {
      await this.addRight(table.slice(start, start + MAX_BATCH_ROWS));
    }
    table.release();
  }

  addLeft(batch: Batch): ValueOrPromise<void> {
    return this.#left.add(batch);
  }

  addRight(batch: Batch): ValueOrPromise<void> {
    return this.#right.add(batch);
  }

  /** Called when both sides have been added. */
  finish(): void {
    const rights = this.#right.finish();
    const joins = this.#left.finish().flatMap((left, part) => {
      const right = rights[part]!;
      const isIdle = left.isEmpty && (right.isEmpty || !this.#keepsRight);
      return isIdle ? [] : [this.#makeJoin(left, right)];
    });
    this.#rest = new Sequence(joins);
  }

  next(): ValueOrPromise<Batch | null> {
    return this.#rest?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return chain(this.#rest?.close(), () => this.#file.close());
  }
}

function whole(file: BatchSpillFile, types: readonly FieldType[]): Side {
  const blocks: SpillBlock[] = [];
  return {
    add: (batch) => {
      file.write(batch, blocks);
      return file.whenWritten();
    },
    finish: () => [new BlockReader(file, blocks, types)],
  };
}
