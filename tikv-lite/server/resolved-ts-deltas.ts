/**
 * Delta encoding of the region lists in a change feed's resolved timestamps. Idle regions advance together, so their list
 * rarely changes. Both ends of a stream keep its last few long lists, and a message names one of them and the difference.
 * The stream is ordered and lossless, so both ends keep the same lists.
 */

import type { cdcpb } from '../../base/rpc/index.ts';

/** Shorter lists are sent in full and are not kept. */
const MIN_REGIONS = 16;
const MAX_LISTS = 4;

export class ResolvedTsDeltas {
  /** The most recently used list comes first. */
  readonly #lists: ReadonlySet<bigint>[] = [];

  encode(message: cdcpb.ResolvedTs): cdcpb.ResolvedTs {
    if (message.regions.length < MIN_REGIONS) return message;
    const regions = new Set(message.regions);
    for (const [at, list] of this.#lists.entries()) {
      const difference = symmetricDifference(list, regions);
      if (2 * difference.length > regions.size) continue;
      this.#lists.splice(at, 1);
      this.#keep(regions);
      return { ...message, regions: difference, baseList: at + 1 };
    }
    this.#keep(regions);
    return message;
  }

  decode(message: cdcpb.ResolvedTs): cdcpb.ResolvedTs {
    if (message.baseList === 0) {
      if (message.regions.length >= MIN_REGIONS) this.#keep(new Set(message.regions));
      return message;
    }
    const [list] = this.#lists.splice(message.baseList - 1, 1);
    if (list === undefined) throw new Error('a resolved timestamp refers to an unknown list of regions');
    const regions = message.regions.length === 0 ? list : new Set(symmetricDifference(list, new Set(message.regions)));
    this.#keep(regions);
    return { ...message, regions: [...regions], baseList: 0 };
  }

  #keep(regions: ReadonlySet<bigint>): void {
    if (this.#lists.unshift(regions) > MAX_LISTS) this.#lists.pop();
  }
}

function symmetricDifference(a: ReadonlySet<bigint>, b: ReadonlySet<bigint>): bigint[] {
  const difference = [...a].filter((id) => !b.has(id));
  if (a.size - difference.length < b.size) for (const id of b) if (!a.has(id)) difference.push(id);
  return difference;
}
