/**
 * Admission control: decides whether the store accepts a proposal or a read, given its failures, its free space and the
 * size of the entry. `flow-control.ts` adds the limits on load.
 */

import { NO_TS } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { KvEngine, KvEngineState, WriteOperation } from '../kv/kv-engine.ts';
import { LOCK_FAMILY, STATUS_FAMILY } from '../mvcc/keys.ts';
import { isPutLockRecord } from '../mvcc/lock.ts';
import { decodeStatus, isPut } from '../mvcc/version.ts';
import type { RegionCommand } from './command-codec.ts';
import type { FlowControl, ProposalLoad, ProposalRejection } from './flow-control.ts';
import { MAX_LARGE_ENTRY_BYTES, TICK_MS } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { StoreHealth } from './store-health.ts';

/** Matches the engine keys of metadata, which are all that DROP changes. */
const METADATA_KEY_PATTERN = /^[a-z]m/;
/** The prefix of the segments of relay logs, which hold a source's rows among the metadata. */
export const RELAY_DATA_PREFIX = 'mshoal:replica:relay:data:';

/**
 * Returns whether a command may free space, and so is accepted on a full disk if it fits into the log. An engine that
 * rejects writes buffers small ones until it recovers, but cannot destroy ranges.
 */
function freesSpace(command: RegionCommand, engine: KvEngineState): boolean {
  if (command.kind === 'destroy-range') return engine === 'open';
  if (command.kind !== 'write') return false;
  const { operations } = command;
  return (
    isRollback(operations) ||
    operations.every((operation) => METADATA_KEY_PATTERN.test(operation.key) && !addsRelayData(operation))
  );
}

function addsRelayData(operation: WriteOperation): boolean {
  if (operation.kind === 'delete' || !operation.key.startsWith(RELAY_DATA_PREFIX, 1)) return false;
  if (operation.kind === 'run') return true;
  return operation.key.startsWith(LOCK_FAMILY) ? isPutLockRecord(operation.value) : isPut(operation.value);
}

/** The locks of a transaction that has failed on a full disk would otherwise block readers and the change feed. */
function isRollback(operations: readonly WriteOperation[]): boolean {
  const removesLock = ({ kind, key }: WriteOperation): boolean => kind === 'delete' && key.startsWith(LOCK_FAMILY);
  const marksRollback = (operation: WriteOperation): boolean =>
    operation.kind === 'put' &&
    operation.key.startsWith(STATUS_FAMILY) &&
    decodeStatus(operation.value).commitTs === NO_TS;
  return operations.some(removesLock) && (operations.some(marksRollback) || operations.every(removesLock));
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
