/**
 * Coverage marks: rare events that a cluster simulation may reach. They are counted across runs, because an event that
 * no seed reaches is untested.
 */

import { isPromise } from '../../../base/index.ts';
import { isJoint } from '../../../pd/index.ts';
import type { RegionMessage, RegionObserver, RequestContext } from '../../../tikv-lite/index.ts';
import { decodeCommand } from '../../../tikv-lite/raftstore/command-codec.ts';
import type { LogItem } from '../../../tikv-lite/raftstore/log/log-items.ts';
import type { RaftLog } from '../../../tikv-lite/raftstore/log/raft-log.ts';
import type { Peer } from '../../../tikv-lite/raftstore/peer/peer.ts';
import type { OwnStore, RegionMethod } from '../../../tikv-lite/txn/kv-service.ts';
import type { Trace } from '../support/trace.ts';

/** Events in the life cycle of regions. */
export const REGION_MARKS = [
  'split',
  'merge',
  'merge that brings entries to followers',
  'merge taken back',
  'joint members',
  'replica removed',
  'leadership handed over',
  'asleep',
  'snapshot',
  'snapshot in place of merged regions',
  'snapshot in place of a chain of merges',
  'snapshot installed again after a start',
  'checkpoint while a snapshot is applied',
  'signal tombstone',
  'signal merged',
  'signal check-stale-peer',
  'signal check-stale-peer-response',
  'signal wake-up',
  'an entry told to be committed by one that is gone',
] as const;

/** Events in the life cycle of transactions. */
export const TRANSACTION_MARKS = [
  'read index for a follower',
  'follower read',
  'stale read',
  'stale read too early',
  'one phase',
  'async commit',
  'checkSecondaryLocks',
  'checkTxnStatus',
  'resolveLock',
  'pessimisticLock',
  'pessimisticLockAll',
  'pessimisticRollback',
  'txnHeartBeat',
  'scanLocks',
] as const;

export const RANGE_MARKS = ['lockRanges', 'checkRanges', 'releaseRanges', 'reserveCommit'] as const;

/** Events between the gateway and the store of a node. */
export const NODE_MARKS = [
  'local reply at once',
  'local reply later',
  'local call refused',
  'local shortcut',
  'readIndexes',
] as const;

type Mark = (typeof REGION_MARKS | typeof TRANSACTION_MARKS | typeof NODE_MARKS)[number];

const MARKS: ReadonlySet<string> = new Set<string>([
  ...REGION_MARKS,
  ...TRANSACTION_MARKS,
  ...RANGE_MARKS,
  ...NODE_MARKS,
]);

export class ClusterMarks {
  readonly #trace: Trace;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  #note(mark: Mark): void {
    this.#trace.mark(mark);
  }

  /** Only what is a mark counts. */
  #noteIfKnown(name: string): void {
    if (MARKS.has(name)) this.#trace.mark(name);
  }

  sent({ message, signal, committed }: RegionMessage): void {
    if (message?.type === 'MsgTimeoutNow') this.#note('leadership handed over');
    else if (message?.type === 'MsgReadIndex') this.#note('read index for a follower');
    if (signal !== undefined) this.#noteIfKnown(`signal ${signal}`);
    if (committed !== undefined) this.#note('an entry told to be committed by one that is gone');
  }

  looked(peer: Peer): void {
    if (peer.sleep.isAsleep) this.#note('asleep');
  }

  called(method: RegionMethod, args: readonly unknown[]): void {
    this.#noteIfKnown(method);
    if (method !== 'prewrite') return;
    const { tryOnePc, secondaries } = args[0] as { readonly tryOnePc: boolean; readonly secondaries?: unknown };
    if (tryOnePc) this.#note('one phase');
    if (secondaries !== undefined) this.#note('async commit');
  }

  answered(context: RequestContext): void {
    if (context.staleRead === true) this.#note('stale read');
    else if (context.replicaRead === true) this.#note('follower read');
  }

  refused(kind: string): void {
    if (kind === 'data-is-not-ready') this.#note('stale read too early');
  }

  /** Returns a service that counts the calls of `own`. */
  own(own: OwnStore): OwnStore {
    return {
      storeId: own.storeId,
      activity: own.activity,
      peek: (key) => own.peek?.(key),
      openLocalReplica: (regionId, epoch) => own.openLocalReplica?.(regionId, epoch),
      call: (context, method, args) => {
        this.called(method, args);
        const reply = own.call(context, method, args);
        if (!isPromise(reply)) this.#note('local reply at once');
        else
          reply.then(
            () => this.#note('local reply later'),
            () => this.#note('local call refused'),
          );
        return reply;
      },
      findServingRegion: (context) => {
        const region = own.findServingRegion(context);
        if (region !== undefined) this.#note('local shortcut');
        return region;
      },
    };
  }

  /** Returns the hooks for one incarnation of a store. */
  life(): { readonly observer: RegionObserver; log(log: RaftLog): RaftLog } {
    const observer: RegionObserver = {
      split: () => this.#note('split'),
      merged: () => this.#note('merge'),
      changed: ({ region }) => {
        if (isJoint(region)) this.#note('joint members');
      },
      removed: () => this.#note('replica removed'),
      restored: () => this.#note('snapshot'),
    };
    const log = (log: RaftLog): RaftLog => {
      for (const { state } of log.checkpoint?.values() ?? []) {
        if (state === 'applying') this.#note('snapshot installed again after a start');
      }
      const write = log.write.bind(log);
      log.write = (items) => {
        for (const item of items) this.#written(item);
        return write(items);
      };
      return log;
    };
    return { observer, log };
  }

  #written(item: LogItem): void {
    if (item.kind === 'entries') {
      for (const { type, data } of item.entries) if (type === 'EntryNormal' && data.byteLength > 0) this.#entry(data);
    } else if (item.kind === 'applying') {
      const { replica, replaced } = item;
      if (replaced.length > 0) this.#note('snapshot in place of merged regions');
      const isLink = replaced.some(({ mergedInto }) => mergedInto?.regionId !== replica.region.regionId);
      if (isLink) this.#note('snapshot in place of a chain of merges');
    } else if (item.kind === 'checkpoint') {
      if (item.replicas.some(({ state }) => state === 'applying')) this.#note('checkpoint while a snapshot is applied');
    }
  }

  #entry(data: Uint8Array): void {
    const command = decodeCommand(data);
    if (command.kind === 'rollback-merge') this.#note('merge taken back');
    else if (command.kind === 'commit-merge' && command.entries.length > 1)
      this.#note('merge that brings entries to followers');
  }
}
