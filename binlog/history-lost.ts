/** The failure after which a binlog node copies the files of another one, or stops. */

import type { Ts } from '../base/index.ts';
import type { BinlogStart } from '../sql/index.ts';

/** The changes that are needed to continue the binlog are gone, or this release cannot write their events. */
export class HistoryLostError extends Error {
  override readonly name = 'HistoryLostError';
  readonly start: BinlogStart;
  /** The files have events that the other nodes' files lack, so a copy cannot continue them. */
  readonly hasOtherEvents: boolean;

  constructor(after: Ts, start: BinlogStart, reason: string, { hasOtherEvents = false } = {}) {
    super(`the binlog cannot continue after timestamp ${after}: ${reason}`);
    this.start = start;
    this.hasOtherEvents = hasOtherEvents;
  }
}
