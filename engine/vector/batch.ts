/**
 * A batch is a set of rows stored as column vectors. Operators exchange batches, and expressions are evaluated on them.
 * A `Vector` holds the values of one column in the representation of `datum.ts`, and scans decode rows directly into
 * such vectors.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';

/** Values in a plain array: entry i is row i. */
export interface Vector {
  readonly kind: 'plain';
  readonly type: FieldType;
  readonly values: Datum[];
}

/** Equal-length vectors. Owned by the consumer once handed over; the producer keeps no reference. */
export interface Batch {
  readonly length: number;
  readonly columns: readonly Vector[];
  /** A batch that decodes its columns on demand has these two, which keep the rows undecoded. */
  slice?(start: number, end: number): Batch;
  project?(columns: readonly number[]): Batch;
}
