/**
 * How new the versions and statuses of a region can be, table by table. Where nothing has happened since a transaction began, its
 * locks need not look at their keys: a statement that changes many rows has just read them.
 *
 * What earlier leaders wrote lies at or below the timestamp that this one fetched when it began to lead, or when its range grew;
 * everything else passes here before the log sees it.
 */

import { type Key, MAX_TS, NO_TS, type Ts } from '../../base/index.ts';

/** Keys of tables begin alike and have the end of their number here. Any place would be right. */
const TELLING_PLACE = 8;

function groupOf(key: Key): number {
  return key.length <= TELLING_PLACE ? 0 : ((key.charCodeAt(0) & 3) << 8) | key.charCodeAt(TELLING_PLACE);
}

export class TableWriteTimes {
  readonly #byGroup = new Map<number, Ts>();
  #inherited = MAX_TS;

  /** What others wrote is no newer than `ts`; MAX_TS while that is not known. */
  inherit(ts: Ts): void {
    this.#inherited = ts;
  }

  /** Nothing newer than `ts` is about to be written on the keys. */
  note(keys: readonly Key[], ts: Ts): void {
    if (ts === NO_TS) return;
    let last = -1;
    for (const key of keys) {
      const group = groupOf(key);
      if (group !== last && ts > (this.#byGroup.get(group) ?? NO_TS)) this.#byGroup.set(group, ts);
      last = group;
    }
  }

  /** Nothing that is known of the key is newer. */
  boundOf(key: Key): Ts {
    const own = this.#byGroup.get(groupOf(key)) ?? NO_TS;
    return own > this.#inherited ? own : this.#inherited;
  }

  /** Whether all that is known of the keys is certainly older than `ts`. */
  areOlder(keys: readonly Key[], ts: Ts): boolean {
    return keys.every((key) => this.boundOf(key) < ts);
  }
}
