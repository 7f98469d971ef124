/** The timestamp oracle (TSO) interface: the part of the PD client that transactions use. */

import type { Ts, ValueOrPromise } from '../../base/index.ts';

export interface TimestampOracle {
  /** Returns a timestamp that is greater than every timestamp that any PD member has issued before. */
  getTs(): ValueOrPromise<Ts>;
}
