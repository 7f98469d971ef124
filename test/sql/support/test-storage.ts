/** The production transaction layer over the production in-memory store, as `Shoal.create()` uses it. */

import { realEnv } from '../../../base/index.ts';
import { type LocalStorage, MemoryEngine, MemoryStore, openStorage } from '../../../tikv-lite/index.ts';

/** It owns no files and no timers while it is idle, so a test need not close it. */
export function openTestStorage({ shortcuts = true } = {}): Promise<LocalStorage> {
  const { clock, timers } = realEnv;
  const { host, oracle } = new MemoryStore({ engine: new MemoryEngine(), clock, timers, shortcuts });
  return openStorage({ host, oracle, clock, timers });
}
