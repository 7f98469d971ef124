/** A stored program cursor. As in MySQL, all its rows are materialized at OPEN. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Batch, Datum, Decimal, FieldType, Operator, SpillableRowBuffer } from '../../../engine/index.ts';

export class Cursor {
  readonly types: readonly FieldType[];
  readonly #rows: SpillableRowBuffer;
  readonly #reader: Operator;
  #batch: Batch | null = null;
  #rowIndexInBatch = 0;
  #isOpen = false;

  constructor(rows: SpillableRowBuffer) {
    this.#rows = rows;
    this.types = rows.types;
    this.#reader = rows.reader();
  }

  /** Returns the next row, or undefined after the last. */
  next(): ValueOrPromise<readonly Datum[] | undefined> {
    if (this.#batch === null || this.#rowIndexInBatch >= this.#batch.length) return this.#nextBatch();
    const at = this.#rowIndexInBatch++;
    return this.#batch.columns.map(({ values }, i) => {
      const { computedScale, scale } = this.types[i] as FieldType;
      const value = values[at] ?? null;
      // MySQL keeps the rows in a temporary table, which rounds quotients.
      return value === null || computedScale === undefined ? value : (value as Decimal).round(scale);
    });
  }

  async #nextBatch(): Promise<readonly Datum[] | undefined> {
    if (!this.#isOpen) await this.#reader.open();
    this.#isOpen = true;
    this.#batch = await this.#reader.next();
    this.#rowIndexInBatch = 0;
    return this.#batch === null ? undefined : this.next();
  }

  close(): ValueOrPromise<void> {
    return this.#rows.close();
  }
}
