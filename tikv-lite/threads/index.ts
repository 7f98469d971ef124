/** What a server with SQL threads needs. */

export { RegionError } from '../raftstore/region-kv.ts';
export { SharedStore, shrinkCaches } from './store-service.ts';
export { ThreadReads, ThreadStorage } from './thread-storage.ts';
export { ThreadStores } from './thread-stores.ts';
export type { LogMemory } from './write-log.ts';
