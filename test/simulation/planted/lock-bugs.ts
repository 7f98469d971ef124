/** Planted bugs in shared locks and range locks. */

import type { KeyRange } from '../../../base/index.ts';
import type { ClusterStorage, Transaction } from '../../../tikv-lite/index.ts';
import type { RangeLock, RangeRead } from '../../../tikv-lite/mvcc/range-lock.ts';
import type { KvService, RegionArguments, RegionMethod } from '../../../tikv-lite/txn/kv-service.ts';
import type { ClusterFaultKind } from '../cluster/faults.ts';
import { planLocks, runLocks } from '../locks/run.ts';
import type { PlantedBug } from './planted-bug.ts';

interface Omissions {
  /** The store reports these locks as granted without taking them. */
  dropsLock(lock: RangeLock): boolean;
  /** The store lets a transaction commit without checking these ranges. */
  dropsCheck(read: RangeRead): boolean;
  /** The store checks only that nothing has changed, and not that the transaction still holds its locks. */
  readonly acceptsLostLocks?: boolean;
}

const NO_LOCK_CHECKS = { held: undefined, isHeld: false, requiresLocks: false, heldIntents: undefined };

function omitting({ dropsLock, dropsCheck, acceptsLostLocks = false }: Omissions): (service: KvService) => KvService {
  const altered = <M extends RegionMethod>(method: M, args: RegionArguments<M>): RegionArguments<M> => {
    // The client then takes its locks with `lockRanges`.
    if (method === 'scanRanges') return [{ ...(args[0] as object), lock: undefined }] as unknown as RegionArguments<M>;
    if (!['lockRanges', 'checkRanges', 'prewrite', 'pessimisticLock'].includes(method)) return args;
    const [request, ...rest] = args as unknown as [{ locks?: RangeLock[]; reads?: RangeRead[] }];
    const locks = request.locks?.filter((lock) => !dropsLock(lock));
    const checked = request.reads?.filter((read) => !dropsCheck(read));
    const reads = acceptsLostLocks ? checked?.map(({ range, sinceTs }) => ({ range, sinceTs })) : checked;
    return [
      { ...request, locks, reads, ...(acceptsLostLocks && NO_LOCK_CHECKS) },
      ...rest,
    ] as unknown as RegionArguments<M>;
  };
  return (service) => ({
    requireReplica: (context) => service.requireReplica(context),
    requireLeader: (context) => service.requireLeader(context),
    handle: (context, method, args) => service.handle(context, method, altered(method, args)),
  });
}

function isOneKey({ start, end }: KeyRange): boolean {
  return end === `${start}\0`;
}

function locks(
  name: string,
  omissions: Omissions,
  kinds: readonly ClusterFaultKind[],
  longestPauseMs: number,
): PlantedBug {
  const options = { components: { service: omitting(omissions) }, longestPauseMs };
  return { name, firstSeed: 1, run: (seed) => runLocks(planLocks(seed, 6, kinds), options) };
}

/** Returns a bug of the gateways on TiKV, which `plant` puts into each of their transactions. */
function onTikv(name: string, raceShare: number, plant: (transaction: Transaction) => void): PlantedBug {
  const storage = (sound: ClusterStorage): ClusterStorage => {
    const begin = sound.begin.bind(sound);
    sound.begin = (startTs, options) => {
      const transaction = begin(startTs, options);
      plant(transaction);
      return transaction;
    };
    return sound;
  };
  const options = { isTikvOnly: true, storage, raceShare, longestPauseMs: 60 };
  return { name, firstSeed: 1, run: (seed) => runLocks(planLocks(seed, 4, ['slow-network']), options) };
}

const ignore = (): void => undefined;

export const LOCK_BUGS: readonly PlantedBug[] = [
  locks(
    'a commit that does not check the ranges whose locks were lost',
    { dropsLock: () => false, dropsCheck: () => true, acceptsLostLocks: true },
    ['crash-store'],
    1500,
  ),
  locks(
    'a commit that accepts a lost lock if nothing has changed',
    { dropsLock: () => false, dropsCheck: () => false, acceptsLostLocks: true },
    ['crash-store'],
    1500,
  ),
  locks(
    'a shared lock on one row that is dropped',
    {
      dropsLock: ({ mode, range }) => mode === 'shared' && isOneKey(range),
      dropsCheck: ({ range }) => isOneKey(range),
      acceptsLostLocks: true,
    },
    ['slow-network'],
    60,
  ),
  locks(
    'a gap lock that is dropped',
    { dropsLock: ({ mode }) => mode === 'gap', dropsCheck: ({ range }) => !isOneKey(range), acceptsLostLocks: true },
    ['slow-network'],
    60,
  ),
  onTikv('on TiKV, a child that does not check its parent at commit', 1, ({ references }) => {
    if (references !== undefined) references.requireParent = ignore;
  }),
  onTikv('on TiKV, a deletion that does not check for new children at commit', 1, ({ references }) => {
    if (references !== undefined) references.requireNoChildren = ignore;
  }),
  onTikv('on TiKV, a locking read that waits but is not validated', 0, ({ ranges }) => {
    if (ranges === undefined) return;
    const lock = ranges.lock.bind(ranges);
    ranges.lock = (locks, options) => lock(locks, { ...options, isInstant: true });
  }),
];
