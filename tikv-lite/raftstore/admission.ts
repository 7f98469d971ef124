/**
 * Admission control: decides whether the store accepts a proposal or a read, given its failures, its free space and the
 * size of the entry. `flow-control.ts` adds the limits on load.
 */

import type { Region } from '../../pd/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import type { ProposedCommand } from './command-codec.ts';
import { freesSpace } from './disk-space.ts';
import type { FlowControl, ProposalLoad, Refusal } from './flow-control.ts';
import { expectedEntryLimit, type LargeEntrySupport, refusalBySize } from './large-entries.ts';
import { MAX_ENTRY_BYTES, TICK_MS } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { RegionErrorKind } from './region-kv.ts';
import type { StoreHealth } from './store-health.ts';

export const DAMAGED = 'an SSTable of the engine is damaged; the log says which';

export interface AdmissionParts {
  readonly engine: KvEngine;
  readonly log: RaftLog;
  readonly loop: { readonly failure: string | undefined; readonly spaceProblem: string | undefined };
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly largeEntries: LargeEntrySupport | undefined;
  readonly isClosed: () => boolean;
}

export class Admission {
  readonly #parts: AdmissionParts;

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  /** Returns the reason why the store rejects a proposal from a region with `load` in flight, or undefined. */
  refusal(region: Region, entryBytes: number, load: ProposalLoad, command: ProposedCommand): Refusal | undefined {
    const { failure } = this.#parts.loop;
    if (failure !== undefined) return { kind: 'store-failed', message: failure };
    if (this.#parts.isClosed()) return { kind: 'store-failed', message: 'the store is closing' };
    if (this.#parts.engine.state === 'damaged') return { kind: 'store-failed', message: DAMAGED };
    const tooLarge = refusalBySize(entryBytes, this.#ordinaryEntryBytes(), this.#parts.largeEntries);
    if (tooLarge !== undefined) return tooLarge;
    const full = this.#parts.loop.spaceProblem ?? this.#parts.health.fullFollowersProblem(region);
    const isHelp = freesSpace(command, this.#parts.engine.state) && entryBytes <= this.#parts.log.roomBytes / 8;
    if (full === undefined || isHelp) return this.#parts.flow.refusal(entryBytes, load);
    if (!this.#parts.health.hasMajorityWithSpace(region)) return { kind: 'disk-full', message: full };
    // The client retries while another replica takes over.
    return { kind: 'server-is-busy', message: full, details: { backOffMs: TICK_MS } };
  }

  /** Returns the reason why the store rejects reads, if it does. */
  readRefusal(): { readonly kind: RegionErrorKind; readonly message: string } | undefined {
    const { state } = this.#parts.engine;
    if (state === 'open' || state === 'refusing') return undefined;
    if (state === 'reopening') return { kind: 'server-is-busy', message: 'the engine is being reopened' };
    if (state === 'damaged') return { kind: 'store-failed', message: DAMAGED };
    return { kind: 'store-failed', message: this.#parts.loop.failure ?? 'the store is closed' };
  }

  /** Returns the size of the largest entry that the store may accept. */
  maxEntryBytes(): number {
    return expectedEntryLimit(this.#ordinaryEntryBytes(), this.#parts.largeEntries);
  }

  /** Returns the size up to which every store accepts an entry. */
  #ordinaryEntryBytes(): number {
    return Math.min(MAX_ENTRY_BYTES, this.#parts.log.maxEntryBytes);
  }
}
