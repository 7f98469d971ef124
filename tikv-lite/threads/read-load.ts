/** Sums up the reads of a SQL thread, so that the store can add them to the load of its regions, tables and indexes. */

import type { Key, TimerHandle, Timers } from '../../base/index.ts';
import { HANDLE_START, INDEX_VALUES_START } from '../../engine/index.ts';
import { isIndexKeyAt } from '../raftstore/table-traffic.ts';

/** The reads of one table or index. The region of `from` stands for all of them. */
export interface ReadSum {
  readonly from: Key;
  keys: number;
  bytes: number;
}

const SEND_DELAY_MS = 100;
/** Bounds how much a sum may attribute to the wrong region. */
const MAX_KEYS_IN_SUM = 4096;
const MAX_SUMS = 256;

export class ReadLoad {
  readonly #timers: Timers;
  readonly #send: (sums: readonly ReadSum[]) => void;
  #sums: ReadSum[] = [];
  /** The sums that still grow, by the key prefix of the table or index. */
  readonly #growing = new Map<string, ReadSum>();
  #timer: TimerHandle | undefined;

  constructor(timers: Timers, send: (sums: readonly ReadSum[]) => void) {
    this.#timers = timers;
    this.#send = send;
  }

  readonly note = (from: Key, keys: number, bytes: number): void => {
    const prefix = from.slice(0, isIndexKeyAt(from, 0) ? INDEX_VALUES_START : HANDLE_START);
    const sum = this.#growing.get(prefix);
    if (sum !== undefined && sum.keys < MAX_KEYS_IN_SUM) {
      sum.keys += keys;
      sum.bytes += bytes;
      return;
    }
    const started = { from, keys, bytes };
    this.#growing.set(prefix, started);
    if (this.#sums.push(started) >= MAX_SUMS) this.flush();
    else this.#timer ??= this.#timers.after(SEND_DELAY_MS, this.flush);
  };

  readonly flush = (): void => {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#sums.length > 0) this.#send(this.#sums);
    this.#sums = [];
    this.#growing.clear();
  };
}
