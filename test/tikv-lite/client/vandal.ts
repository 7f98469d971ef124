/** Injects faults into the stores while the bank workload runs. */

import type { SeededRandom, StoreId } from '../../../base/index.ts';
import type { Stores } from './stores.ts';

/** The bank's keys lie on both sides of these. */
const EDGES = ['b2', 'c', 'n2', 'p', 't2'];

/** Splits and merges, moves leaders, cuts the power of a store now and then, and troubles the network. */
export async function vandal(stores: Stores, random: SeededRandom, isDone: () => boolean): Promise<void> {
  const { queue } = stores.world;
  const pause = (ms: number) =>
    new Promise<void>((resolve) => {
      queue.schedule(ms, resolve);
    });
  const edges = [...EDGES];
  while (!isDone()) {
    await pause(100 + random.below(400));
    const [edge] = edges;
    const at = EDGES[random.below(EDGES.length)]!;
    if (random.below(3) === 0 && edge !== undefined) {
      const region = stores.regionAt(edge);
      if (region !== undefined && (await stores.splitOnce(region, edge))) edges.push(...edges.splice(0, 1));
    } else if (random.below(6) === 0) await stores.mergeOnce(at);
    else if (random.below(3) > 0) await stores.transferOnce(at, 1 + random.below(3));
    else if (stores.cluster.nodes.every(({ isUp }) => isUp)) {
      const storeId = (1 + random.below(3)) as StoreId;
      stores.crash(storeId);
      await pause(500 + random.below(3000));
      await stores.boot(storeId);
    }
  }
}
