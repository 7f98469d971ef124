/** Wraps an engine so that point reads complete late, as they do on a slow disk. */

import { type Key, pause } from '../../../base/index.ts';
import type { KvEngine } from '../../../tikv-lite/index.ts';
import type { Host } from './host.ts';

const LONGEST_READ_MS = 4;

export function withSlowReads(engine: KvEngine, { machine, random }: Host): KvEngine {
  const wait = (): Promise<void> => pause(machine.timers, random.below(LONGEST_READ_MS));
  const fetch = async (keys: readonly Key[]): Promise<readonly (Uint8Array | undefined)[]> => {
    const read = (): (Uint8Array | undefined)[] => keys.map((key) => engine.get(key));
    const early = read();
    await wait();
    return random.below(2) === 0 && engine.state === 'open' ? read() : early;
  };
  return Object.assign(engine, { isSlow: true, fetch });
}
