/** Planted bugs in a replicated PD group. */

import type { Clock } from '../../../base/index.ts';
import type { Entry, Message } from '../../../raft/index.ts';
import type { DriverComponents } from '../drivers/driver-process.ts';
import { planDrivers, runDrivers } from '../drivers/run.ts';
import { skippingDisk } from './faulty-parts.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Strips changes from replicated entries, so that the next leader continues with stale state. */
export function forgetting(isForgotten: (name: string) => boolean): (message: Message) => Message {
  const without = (entry: Entry): Entry => {
    if (entry.type !== 'EntryNormal' || entry.data.length === 0) return entry;
    const { put = {}, drop } = JSON.parse(Buffer.from(entry.data).toString()) as { put?: object; drop?: string[] };
    const kept = Object.fromEntries(Object.entries(put).filter(([name]) => !isForgotten(name)));
    return { ...entry, data: Buffer.from(JSON.stringify({ put: kept, drop })) };
  };
  return (message) => ({ ...message, entries: message.entries.map(without) });
}

/** One of them takes its lease to last four times as long as it does. */
function slowClock(clock: Clock, name: string): Clock {
  if (name !== 'pd1') return clock;
  return {
    nowMs: () => clock.nowMs(),
    nowMicros: () => clock.nowMicros(),
    monotonicMs: () => clock.monotonicMs() / 4,
  };
}

function drivers(name: string, components: Partial<DriverComponents>, firstSeed = 1): PlantedBug {
  return { name, firstSeed, run: (seed) => runDrivers(planDrivers(seed, 20), { components }) };
}

export const DRIVER_BUGS: readonly PlantedBug[] = [
  drivers('a timestamp repeated after a failover', { sent: forgetting((name) => name === 'timestamps') }),
  drivers('disks of placement drivers that skip syncs', { disk: (disk, random) => skippingDisk(disk, random, 2) }),
  drivers('a placement driver whose time stretches', { clock: slowClock }),
];
