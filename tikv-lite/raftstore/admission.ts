/**
 * Admission control: decides whether the store accepts a proposal or a read, given its failures, its free space and the
 * size of the entry. `flow-control.ts` adds the limits on load.
 */

import type { Region } from '../../pd/index.ts';
import type { KvEngine, KvEngineState } from '../kv/kv-engine.ts';
import type { RegionCommand } from './command-codec.ts';
import type { FlowControl, ProposalLoad, ProposalRejection } from './flow-control.ts';
import type { LargeEntrySupport } from './large-entries.ts';
import { MAX_ENTRY_BYTES, MAX_LARGE_ENTRY_BYTES, MIN_BUSY_BACKOFF_MS, TICK_MS } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { StoreHealth } from './store-health.ts';

/** Matches the engine keys of the catalog, which are all that DROP changes. */
const CATALOG_KEY_PATTERN = /^[a-z]m/;

/**
 * Returns whether a command may free space, and so is accepted on a full disk if it fits into the log. An engine that
 * rejects writes buffers small ones until it recovers, but cannot destroy ranges.
 */
function freesSpace(command: RegionCommand, engine: KvEngineState): boolean {
  if (command.kind === 'destroy-range') return engine === 'open';
  return command.kind === 'write' && command.operations.every(({ key }) => CATALOG_KEY_PATTERN.test(key));
}

export const DAMAGED_ENGINE_MESSAGE = 'an SSTable of the engine is damaged; the log says which';

export interface AdmissionDependencies {
  readonly engine: KvEngine;
  readonly log: RaftLog;
  readonly loop: { readonly failure: string | undefined; readonly spaceProblem: string | undefined };
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly isClosed: () => boolean;
}

export class ProposalAdmission {
  readonly #dependencies: AdmissionDependencies;
  readonly #largeEntries: LargeEntrySupport;

  constructor(parts: AdmissionDependencies, largeEntries: LargeEntrySupport = () => false) {
    this.#largeEntries = largeEntries;
    this.#dependencies = parts;
  }

  /** Returns the reason why the store rejects a proposal from a region with `load` in flight, or undefined. */
  refusal(
    region: Region,
    entryBytes: number,
    load: ProposalLoad,
    command: RegionCommand,
  ): ProposalRejection | undefined {
    const { failure } = this.#dependencies.loop;
    if (failure !== undefined) return { kind: 'store-failed', message: failure };
    if (this.#dependencies.isClosed()) return { kind: 'store-failed', message: 'the store is closing' };
    if (this.#dependencies.engine.state === 'damaged') return { kind: 'store-failed', message: DAMAGED_ENGINE_MESSAGE };
    const tooLarge = this.#entrySizeRejection(entryBytes);
    if (tooLarge !== undefined) return tooLarge;
    const full = this.#dependencies.loop.spaceProblem ?? this.#dependencies.health.fullFollowersProblem(region);
    const isHelp =
      freesSpace(command, this.#dependencies.engine.state) && entryBytes <= this.#dependencies.log.availableBytes / 8;
    if (full === undefined || isHelp) return this.#dependencies.flow.proposalRejection(entryBytes, load);
    if (!this.#dependencies.health.hasMajorityWithSpace(region)) return { kind: 'disk-full', message: full };
    // The client retries while another replica takes over.
    return { kind: 'server-is-busy', message: full, details: { backOffMs: TICK_MS } };
  }

  /** Returns the reason why the store rejects reads, if it does. */
  readRefusal(): ProposalRejection | undefined {
    const { state } = this.#dependencies.engine;
    if (state === 'open' || state === 'refusing') return undefined;
    if (state === 'reopening') return { kind: 'server-is-busy', message: 'the engine is being reopened' };
    if (state === 'damaged') return { kind: 'store-failed', message: DAMAGED_ENGINE_MESSAGE };
    return { kind: 'store-failed', message: this.#dependencies.loop.failure ?? 'the store is closed' };
  }

  /**
   * Returns the size of the largest entry that the store may accept. If the support for large ones is not known yet, it
   * starts the lookup and assumes it.
   */
  maxEntryBytes(): number {
    return this.#largeEntries() === false ? this.#ordinaryEntryLimitBytes() : MAX_LARGE_ENTRY_BYTES;
  }

  /** Returns why an entry of this size cannot be proposed. */
  #entrySizeRejection(entryBytes: number): ProposalRejection | undefined {
    if (entryBytes <= this.#ordinaryEntryLimitBytes()) return undefined;
    const isSupported = this.#largeEntries();
    if (isSupported === undefined) {
      const message = 'checking whether all stores accept large raft entries';
      return { kind: 'server-is-busy', message, details: { backOffMs: MIN_BUSY_BACKOFF_MS } };
    }
    const limit = isSupported ? MAX_LARGE_ENTRY_BYTES : this.#ordinaryEntryLimitBytes();
    if (entryBytes <= limit) return undefined;
    return { kind: 'raft-entry-too-large', message: `a proposal of ${entryBytes} bytes; the limit is ${limit}` };
  }

  /** Returns the size up to which every store accepts an entry. */
  #ordinaryEntryLimitBytes(): number {
    return Math.min(MAX_ENTRY_BYTES, this.#dependencies.log.maxEntryBytes);
  }
}
