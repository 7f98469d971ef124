/** Makes a store of Shoal behave as one of TiKV 8.5. */

import type { StoreAdapter } from '../../../tikv-lite/index.ts';
import { tikvOnlyCommands } from './commands.ts';
import { tikvOnlyCoprocessor } from './coprocessor.ts';
import { TikvOnlyFeeds } from './feeds.ts';
import { TikvOnlyService } from './service.ts';

export const TIKV_ADAPTER: StoreAdapter = {
  // TiKV reports the Git commit of its build, by which clients tell it from Shoal's stores.
  build: { version: '8.5.7', tikvBuild: 'shoal-tikv-only' },
  kv: (service, freeDiskBytes) => new TikvOnlyService(service, freeDiskBytes),
  feeds: (feeds, timers, store) => new TikvOnlyFeeds({ feeds, timers, store }),
  commands: (commands, kv, logger) => tikvOnlyCommands({ ...commands, coprocessor: tikvOnlyCoprocessor(kv, logger) }),
};
