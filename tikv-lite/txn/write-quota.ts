/**
 * Write backpressure in the transaction scheduler. It bounds the memory of the writes that are waiting for latches,
 * disk reads or the Raft log. A region may use at most as much of the quota as remains free, so one region with a hot
 * key cannot block the writes of the other regions.
 */

import type { RegionId } from '../../base/index.ts';
import type { KeyedValue } from '../mvcc/sorted-batches.ts';
import { RegionError } from '../raftstore/region-kv.ts';

/** Beyond it writes are refused with 'server-is-busy'. TiKV's scheduler-pending-write-threshold. */
const MAX_PENDING_WRITE_BYTES = 100 << 20;
const BACK_OFF_MS = 200;

export class WriteQuota {
  readonly #byRegion = new Map<RegionId, number>();
  #bytes = 0;

  /**
   * Runs `write`, which holds `bytes` of the quota until it ends. Rejects with RegionError 'server-is-busy' if the
   * quota is exhausted.
   */
  async run<T>(regionId: RegionId, bytes: number, write: () => T | Promise<T>): Promise<T> {
    const own = this.#byRegion.get(regionId) ?? 0;
    const free = MAX_PENDING_WRITE_BYTES - this.#bytes;
    if (this.#bytes > 0 && (bytes > free || (own > 0 && own + bytes > free))) {
      const message = `scheduler is busy: ${this.#bytes} bytes of writes are pending, ${own} of them in this region`;
      throw new RegionError('server-is-busy', regionId, message, { backOffMs: BACK_OFF_MS });
    }
    this.#bytes += bytes;
    this.#byRegion.set(regionId, own + bytes);
    try {
      return await write();
    } finally {
      this.#bytes -= bytes;
      const left = (this.#byRegion.get(regionId) ?? 0) - bytes;
      if (left > 0) this.#byRegion.set(regionId, left);
      else this.#byRegion.delete(regionId);
    }
  }
}

/** Returns the approximate memory size of the mutations of a prewrite or ingestion. */
export function sizeOfMutations({ mutations }: { readonly mutations: readonly KeyedValue[] }): number {
  let bytes = 0;
  for (const { key, value } of mutations) bytes += key.length + (value?.byteLength ?? 0);
  return bytes;
}
