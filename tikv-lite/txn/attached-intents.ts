/**
 * Registers the write intents that are attached to a lock request, once that request is granted. It does what the
 * client's next requests would do, in the same order, and leaves the rest to them at the first obstacle.
 */

import { type Key, NO_TS, type Ts } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { AttachedIntents } from '../mvcc/range-lock.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { OwnStore } from './kv-service.ts';
import { ignoreRegionError } from './region-checks.ts';
import type { PessimisticLockReply, RangeLockReply } from './region-service.ts';

export const MAX_ATTACHED_INTENTS = 128;

type LockReply = PessimisticLockReply | RangeLockReply;

export async function withAttachedIntents(
  service: Pick<OwnStore, 'call'>,
  store: { regionOf(key: Key): RegionKv | undefined },
  startTs: Ts,
  { keys, expectedValue }: AttachedIntents,
  reply: LockReply,
): Promise<LockReply> {
  if (reply.kind === 'failed' || keys.length > MAX_ATTACHED_INTENTS) return reply;
  if ('isLocked' in reply && !(reply.isLocked && isSameValue(reply.value, expectedValue))) return reply;
  let attachedCount = 0;
  try {
    while (attachedCount < keys.length) {
      const region = store.regionOf(keys[attachedCount]!);
      if (region?.isLeader !== true) break;
      const { regionId, epoch, peer, regionRange } = region;
      let end = attachedCount + 1;
      while (end < keys.length && rangeContains(regionRange, keys[end]!)) end++;
      const intents = keys.slice(attachedCount, end);
      const request = { startTs, locks: [], intents, readTs: NO_TS, isInstant: false, expires: true };
      if ((await service.call({ regionId, epoch, peer }, 'lockRanges', [request, 0])).kind === 'failed') break;
      attachedCount = end;
    }
  } catch (error) {
    ignoreRegionError(error);
  }
  return { attachedCount, ...reply };
}

function isSameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}
