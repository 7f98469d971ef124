/** Lists of strings that are made of constants and of other lists, such as the results of a CASE. */

import type { Datum } from '../../../../engine/index.ts';
import type { ValuePool } from '../form.ts';
import type { ColumnShape } from '../number-rows.ts';
import { StringChunk, TextPool } from './text-pool.ts';

/** One string at id 0. */
export class TextConstant extends TextPool {
  readonly size = 1;
  readonly #value: string | Uint8Array;
  #chunk: StringChunk | undefined;

  constructor(value: string | Uint8Array) {
    super();
    this.#value = value;
  }

  chunkOf(): StringChunk {
    this.#chunk ??= StringChunk.of(this.#value);
    return this.#chunk;
  }

  override at(): Datum {
    return this.#value;
  }
}

/** A complete list, and the exclusive upper bound of its ids. */
export interface StringIdRange {
  readonly texts: TextPool;
  readonly extent: number;
}

/** Returns undefined unless the column holds strings whose bytes can be read. */
export function stringIdRangeOf({ form, greatest }: ColumnShape): StringIdRange | undefined {
  if (form.kind !== 'id' || !(form.values instanceof TextPool)) return undefined;
  return { texts: form.values, extent: Math.min(form.values.size, greatest + 1) };
}

/** Gives each of several lists a range of its ids. */
export class CombinedStringPool extends TextPool {
  readonly size: number;
  readonly hasManyBlocks: boolean;
  /** The first id of each list, and the end of the last one. */
  readonly starts: readonly number[];
  readonly #lists: readonly TextPool[];
  /** For each list, the last run that it returned, and the same run at its joined ids. */
  readonly #lastSourceChunks: (StringChunk | undefined)[];
  readonly #rebasedChunks: (StringChunk | undefined)[];

  constructor(ranges: readonly StringIdRange[]) {
    super();
    const starts = [0];
    for (const { extent } of ranges) starts.push(starts.at(-1)! + extent);
    this.starts = starts;
    this.#lists = ranges.map(({ texts }) => texts);
    this.size = this.#lists.every(({ size }) => Number.isFinite(size)) ? starts.at(-1)! : Number.POSITIVE_INFINITY;
    this.hasManyBlocks = this.#lists.some((list: ValuePool) => list.hasManyBlocks === true);
    this.#lastSourceChunks = ranges.map(() => undefined);
    this.#rebasedChunks = ranges.map(() => undefined);
  }

  #poolIndexOf(id: number): number {
    let list = 0;
    while (this.starts[list + 1]! <= id) list++;
    return list;
  }

  chunkOf(id: number): StringChunk {
    const list = this.#poolIndexOf(id);
    const start = this.starts[list]!;
    const run = this.#lists[list]!.chunkOf(id - start);
    if (run !== this.#lastSourceChunks[list]) {
      const moved = new StringChunk(start + run.first, run.stored ?? run, run.stored !== undefined);
      // A shared dictionary may have grown since the query began.
      moved.count = Math.min(run.count, this.starts[list + 1]! - moved.first);
      this.#lastSourceChunks[list] = run;
      this.#rebasedChunks[list] = moved;
    }
    return this.#rebasedChunks[list]!;
  }

  override at(id: number): Datum {
    const list = this.#poolIndexOf(id);
    return this.#lists[list]!.at(id - this.starts[list]!);
  }
}
