/** The timestamp oracle (TSO) interface: the part of the PD client that transactions use. */

import type { Ts, ValueOrPromise } from '../../base/index.ts';

export interface TimestampOracle {
  /** Returns a timestamp that is greater than every timestamp that any PD member has issued before. */
  getTs(): ValueOrPromise<Ts>;
  /**
   * Returns the time by the clocks of a majority of PD's members when the latest timestamp was issued. Timestamps may be
   * ahead of it. A single member, TiKV's PD and earlier versions report none.
   */
  majorityTimeMs?(): number | undefined;
}
