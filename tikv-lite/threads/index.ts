/** What a server with SQL threads needs. Other processes do not load it. */

export { RegionError } from '../raftstore/region-kv.ts';
export { NO_OTHER_STORES, SharedStore } from './store-service.ts';
export { ThreadStores } from './thread-stores.ts';
export type { LogMemory } from './write-log.ts';
