/**
 * Admission control: decides whether the store accepts a proposal or a read, given its failures, its free space and the
 * size of the entry. `flow-control.ts` adds the limits on load.
 */

import type { Region } from '../../pd/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import type { ProposedCommand } from './command-codec.ts';
import { freesSpace } from './disk-space.ts';
import type { FlowControl, ProposalLoad, ProposalRejection } from './flow-control.ts';
import { entrySizeRejection, expectedEntryLimit, type LargeEntrySupport } from './large-entries.ts';
import { MAX_ENTRY_BYTES, TICK_MS } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { RegionErrorKind } from './region-kv.ts';
import type { StoreHealth } from './store-health.ts';

export const DAMAGED_ENGINE_MESSAGE = 'an SSTable of the engine is damaged; the log says which';

export interface AdmissionDependencies {
  readonly engine: KvEngine;
  readonly log: RaftLog;
  readonly loop: { readonly failure: string | undefined; readonly spaceProblem: string | undefined };
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly largeEntries: LargeEntrySupport | undefined;
  readonly isClosed: () => boolean;
}

export class ProposalAdmission {
  readonly #dependencies: AdmissionDependencies;

  constructor(parts: AdmissionDependencies) {
    this.#dependencies = parts;
  }

  /** Returns the reason why the store rejects a proposal from a region with `load` in flight, or undefined. */
  refusal(
    region: Region,
    entryBytes: number,
    load: ProposalLoad,
    command: ProposedCommand,
  ): ProposalRejection | undefined {
    const { failure } = this.#dependencies.loop;
    if (failure !== undefined) return { kind: 'store-failed', message: failure };
    if (this.#dependencies.isClosed()) return { kind: 'store-failed', message: 'the store is closing' };
    if (this.#dependencies.engine.state === 'damaged') return { kind: 'store-failed', message: DAMAGED_ENGINE_MESSAGE };
    const tooLarge = entrySizeRejection(entryBytes, this.#ordinaryEntryLimitBytes(), this.#dependencies.largeEntries);
    if (tooLarge !== undefined) return tooLarge;
    const full = this.#dependencies.loop.spaceProblem ?? this.#dependencies.health.fullFollowersProblem(region);
    const isHelp =
      freesSpace(command, this.#dependencies.engine.state) && entryBytes <= this.#dependencies.log.roomBytes / 8;
    if (full === undefined || isHelp) return this.#dependencies.flow.refusal(entryBytes, load);
    if (!this.#dependencies.health.hasMajorityWithSpace(region)) return { kind: 'disk-full', message: full };
    // The client retries while another replica takes over.
    return { kind: 'server-is-busy', message: full, details: { backOffMs: TICK_MS } };
  }

  /** Returns the reason why the store rejects reads, if it does. */
  readRefusal(): { readonly kind: RegionErrorKind; readonly message: string } | undefined {
    const { state } = this.#dependencies.engine;
    if (state === 'open' || state === 'refusing') return undefined;
    if (state === 'reopening') return { kind: 'server-is-busy', message: 'the engine is being reopened' };
    if (state === 'damaged') return { kind: 'store-failed', message: DAMAGED_ENGINE_MESSAGE };
    return { kind: 'store-failed', message: this.#dependencies.loop.failure ?? 'the store is closed' };
  }

  /** Returns the size of the largest entry that the store may accept. */
  maxEntryBytes(): number {
    return expectedEntryLimit(this.#ordinaryEntryLimitBytes(), this.#dependencies.largeEntries);
  }

  /** Returns the size up to which every store accepts an entry. */
  #ordinaryEntryLimitBytes(): number {
    return Math.min(MAX_ENTRY_BYTES, this.#dependencies.log.maxEntryBytes);
  }
}
