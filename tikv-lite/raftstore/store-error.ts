/** The errors that keep a store from opening or running. Their messages are meant for the operator. */

import { DAMAGE_REMEDY } from '../leveldb/checksums/damage-marker.ts';

export type StoreErrorKind =
  /** Durable data does not read back as it was written. */
  | 'corrupt'
  /** A newer build wrote this directory. */
  | 'format-too-new'
  /** Another process uses this directory. */
  | 'locked'
  /** The directory belongs to another store or cluster, or is not a store at all. */
  | 'mismatch';

export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly kind: StoreErrorKind;
  constructor(kind: StoreErrorKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Returns the refusal to open a directory. `problem` begins with the path of the file. */
export function damagedStore(problem: string, kind: StoreErrorKind = 'corrupt'): StoreError {
  return new StoreError(kind, `${problem}. Nothing was changed. ${DAMAGE_REMEDY}`);
}
