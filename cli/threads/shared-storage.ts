/** The storage of a single server with SQL threads. Each thread, the store's too, uses it as a gateway uses a cluster. */

import { pdGcBarrierHold } from '../../backup/index.ts';
import { MEGABYTE, randomHex, type Ts } from '../../base/index.ts';
import { evictEndedGateways } from '../../sql/threads/index.ts';
import { GARBAGE_COLLECTION, openClusterStorage, type StandaloneStore } from '../../tikv-lite/index.ts';
import { NO_OTHER_STORES, SharedStore } from '../../tikv-lite/threads/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import type { Services } from '../assembly/services.ts';
import { SqlThreads } from './sql-threads.ts';

/** The write log holds a memtable that is being flushed, and the next one. */
const MEMTABLES_IN_WRITE_LOG = 2;

export async function openSharedStorage(
  assembly: Assembly,
  standalone: StandaloneStore,
  neededByLog: () => Ts | undefined,
): Promise<Pick<Services['standaloneStore'], 'storage' | 'garbage' | 'threads'>> {
  const { opened } = assembly;
  const { env, memory } = assembly.process;
  const { node, pd } = standalone;
  await node.host.untilServing();
  const logBytes = MEMTABLES_IN_WRITE_LOG * memory.plan.writeBufferMb * MEGABYTE;
  const store = opened.add(new SharedStore(node, env.timers, logBytes));
  const gc = { ...GARBAGE_COLLECTION, neededAfter: neededByLog, isCollector: true };
  const storage = opened.add(
    openClusterStorage({ ...env, pd, stores: NO_OTHER_STORES, ownStore: node.own, isOneProcess: true, gc }),
  );
  await evictEndedGateways(env, storage);
  const garbage = pdGcBarrierHold(pd, randomHex(env.random, 4));
  return { storage, garbage, threads: new SqlThreads(assembly, standalone, store) };
}
