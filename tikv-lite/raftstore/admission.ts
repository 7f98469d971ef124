/**
 * Admission control: decides whether the store accepts a proposal or a read, given its failures, its free space and the
 * size of the entry. `flow-control.ts` adds the limits on load.
 */

import type { Region } from '../../pd/index.ts';
import type { KvEngine, KvEngineState } from '../kv/kv-engine.ts';
import type { RegionCommand } from './command-codec.ts';
import type { FlowControl, ProposalLoad, ProposalRejection } from './flow-control.ts';
import { MAX_LARGE_ENTRY_BYTES, TICK_MS } from './limits.ts';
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

  constructor(parts: AdmissionDependencies) {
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
    if (entryBytes > MAX_LARGE_ENTRY_BYTES) {
      const message = `a proposal of ${entryBytes} bytes; the limit is ${MAX_LARGE_ENTRY_BYTES}`;
      return { kind: 'raft-entry-too-large', message };
    }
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
}
