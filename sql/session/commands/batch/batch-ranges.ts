/**
 * Divides the sorted values of the batch column into ranges. Equal values stay in one range. Only the bounds are kept,
 * in a buffer that spills to disk, so memory use does not depend on the number of rows or batches.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import {
  type Batch,
  DateTime,
  type Datum,
  encodeInValueOrder,
  type FieldType,
  type SpillableRowBuffer,
  type TimeZone,
  type TypedValue,
  timestampFromUtc,
  timestampToUtc,
} from '../../../../engine/index.ts';
import { batchesOf } from '../../../execution/executor/generator-operator.ts';
import type { ResultWriter } from '../../../protocol/mysql/session-port.ts';
import type { Session } from '../../state/session.ts';

/** Both bounds are inclusive. NULL is below all other values. */
export interface BatchRange {
  readonly low: TypedValue;
  readonly high: TypedValue;
}

const RANGES_PER_APPEND = 256;
/** No time zone turns its clocks back further than this. */
const MAX_DST_OVERLAP_MICROS = 3 * 3600 * 1_000_000;

/** Receives the result of the dividing query. */
export class BatchRanges implements ResultWriter {
  count = 0;
  first: BatchRange | undefined;
  last: BatchRange | undefined;
  readonly #type: FieldType;
  readonly #rowsPerRange: number;
  readonly #zone: TimeZone;
  readonly #storedRanges: SpillableRowBuffer;
  readonly #pending: BatchRange[] = [];
  /** The range that is being filled. */
  #currentRange: { readonly low: Datum; high: Datum; rows: number } | undefined;

  constructor(session: Session, type: FieldType, size: number) {
    this.#type = { ...type, nullable: true };
    this.#rowsPerRange = size;
    this.#zone = session.state.timeZone;
    this.#storedRanges = session.createRowBuffer([this.#type, this.#type]);
  }

  ok(): void {}

  columns(): void {}

  rows({ columns, length }: Batch): ValueOrPromise<void> {
    for (let row = 0; row < length; row++) {
      const value = columns[0]?.values[row] ?? null;
      if (
        this.#currentRange !== undefined &&
        this.#currentRange.rows >= this.#rowsPerRange &&
        this.#canSplitBetween(this.#currentRange.high, value)
      )
        this.#closeRange();
      this.#currentRange ??= { low: value, high: value, rows: 0 };
      this.#currentRange.high = value;
      this.#currentRange.rows++;
    }
    return this.#pending.length < RANGES_PER_APPEND ? undefined : this.#flush();
  }

  end(): void {
    this.#closeRange();
  }

  async *read(): AsyncGenerator<BatchRange> {
    if (this.#pending.length > 0) await this.#flush();
    const reader = this.#storedRanges.reader();
    for await (const batch of batchesOf(reader)) {
      const [lows, highs] = batch.columns;
      for (let row = 0; row < batch.length; row++)
        yield this.#range(lows?.values[row] ?? null, highs?.values[row] ?? null);
    }
  }

  close(): ValueOrPromise<void> {
    return this.#storedRanges.close();
  }

  #canSplitBetween(left: Datum, right: Datum): boolean {
    if (this.#mayBeAmbiguousLocalTime(left) || this.#mayBeAmbiguousLocalTime(right)) return false;
    return encodeInValueOrder(left, this.#type) !== encodeInValueOrder(right, this.#type);
  }

  /** Around the hour that a time zone repeats, local times are not in the order of their instants, so they are no bounds. */
  #mayBeAmbiguousLocalTime(value: Datum): boolean {
    if (this.#type.name !== 'timestamp' || !(value instanceof DateTime) || this.#zone.isFixed) return false;
    const utc = timestampToUtc(value, this.#zone).plus(0, MAX_DST_OVERLAP_MICROS);
    const local = value.plus(0, MAX_DST_OVERLAP_MICROS);
    if (utc === undefined || local === undefined) return false;
    return value.repeatSeconds > 0 || timestampFromUtc(utc, this.#zone).compare(local) < 0;
  }

  #closeRange(): void {
    if (this.#currentRange === undefined) return;
    // Only the first and the last of all values can be such bounds, so the wider range overlaps no other.
    const widened = (value: Datum, days: number): Datum =>
      this.#mayBeAmbiguousLocalTime(value) ? ((value as DateTime).firstOccurrence().plus(days, 0) ?? value) : value;
    this.last = this.#range(widened(this.#currentRange.low, -1), widened(this.#currentRange.high, 1));
    this.first ??= this.last;
    this.#pending.push(this.last);
    this.count++;
    this.#currentRange = undefined;
  }

  #range(low: Datum, high: Datum): BatchRange {
    return { low: { type: this.#type, value: low }, high: { type: this.#type, value: high } };
  }

  #flush(): ValueOrPromise<void> {
    const ranges = this.#pending.splice(0);
    const bounds = [ranges.map(({ low }) => low.value), ranges.map(({ high }) => high.value)];
    return this.#storedRanges.append({
      length: ranges.length,
      columns: bounds.map((values) => ({ kind: 'plain', type: this.#type, values })),
    });
  }
}
