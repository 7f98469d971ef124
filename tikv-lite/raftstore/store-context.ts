/**
 * What every component of a store may use of it. `Store` passes itself to its components. Each extends this interface
 * by the other components that it calls, so that none of them imports `store.ts`.
 */

import type { Env, Logger } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerHost } from './peer/peer-host.ts';
import type { PeerDirectory } from './peer-directory.ts';
import type { StoreTransport } from './transport.ts';

export interface StoreContext extends Omit<PeerHost<Peer>, 'changes' | 'registry' | 'loop' | 'clock' | 'sender'> {
  readonly env: Env;
  readonly directory: string;
  readonly engine: KvEngine;
  readonly log: RaftLog;
  readonly transport: StoreTransport;
  readonly logger: Logger | undefined;
  readonly peers: PeerDirectory;
  /** See `Checkpointer`. */
  readonly checkpointer: { run(): Promise<void>; logWritten(): void };
  isClosed(): boolean;
  /** Returns whether the store is closed or has failed, in which case background work stops. */
  isStopped(): boolean;
}
