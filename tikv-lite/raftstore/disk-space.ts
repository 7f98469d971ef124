/**
 * Detects a full disk. Free space is checked periodically while proposals arrive or the store is in a cluster, and until
 * a full disk has space again and the engine has recovered.
 */

import { type Env, recoverWith } from '../../base/index.ts';
import type { KvEngine, KvEngineState } from '../kv/kv-engine.ts';
import type { ProposedCommand } from './command-codec.ts';
import { MAX_ENTRY_BYTES, MIN_FREE_DISK_BYTES, SPACE_CHECK_MS } from './limits.ts';
import type { RaftLog } from './log/raft-log.ts';

/** Matches the engine keys of the catalog, which are all that DROP changes. */
const CATALOG_KEY_PATTERN = /^[a-z]m/;

/**
 * Returns whether a command may free space, and so is accepted on a full disk if it fits into the log. An engine that
 * rejects writes buffers small ones until it recovers, but cannot destroy ranges.
 */
export function freesSpace(command: ProposedCommand, engine: KvEngineState): boolean {
  if (command.kind === 'destroy-range') return engine === 'open';
  return command.kind === 'write' && command.operations.every(({ key }) => CATALOG_KEY_PATTERN.test(key));
}

export interface DiskSpaceHost {
  readonly env: Env;
  readonly directory: string;
  readonly engine: KvEngine;
  readonly log: RaftLog;
  /** Bytes accepted into raft whose log write has not ended. */
  unwrittenBytes(): number;
  /** Called when the engine accepts writes again. */
  recovered(): void;
  failed(error: unknown): void;
  isOver(): boolean;
}

export class DiskSpace {
  readonly #host: DiskSpaceHost;
  #lowSpaceMessage: string | undefined;
  #isWatching = false;
  #isChecking = false;

  constructor(host: DiskSpaceHost) {
    this.#host = host;
  }

  /** The reason why writes are rejected, or undefined. */
  get problem(): string | undefined {
    const { engine, log } = this.#host;
    const { state } = engine;
    if (state === 'refusing' || state === 'reopening') return 'the disk is full or failing: the engine refuses writes';
    if (this.#lowSpaceMessage !== undefined) return this.#lowSpaceMessage;
    const { spareFailure } = log;
    return spareFailure !== undefined && log.roomBytes - this.#host.unwrittenBytes() < MAX_ENTRY_BYTES / 8
      ? spareFailure.message
      : undefined;
  }

  /** Schedules a check of the disk, and repeats it while there is a problem. */
  watch(): void {
    if (this.#isWatching || this.#host.isOver()) return;
    this.#isWatching = true;
    this.#host.env.timers.after(SPACE_CHECK_MS, () => {
      this.#isWatching = false;
      this.checkNow();
    });
  }

  /** Starts a check, unless one is running. */
  checkNow(): void {
    if (this.#isChecking) return;
    this.#isChecking = true;
    this.#checkFreeSpace().then(
      () => {
        this.#isChecking = false;
        if (this.problem !== undefined) this.watch();
      },
      (error: unknown) => this.#host.failed(error),
    );
  }

  async #checkFreeSpace(): Promise<void> {
    if (this.#host.isOver()) return;
    const { env, directory, engine, log } = this.#host;
    const free = await env.disk.freeBytes(directory).catch(recoverWith(() => Number.POSITIVE_INFINITY));
    // The engine still has to store what the Raft log holds, and an SSTable is written before its WAL is freed.
    const isLow = free < MIN_FREE_DISK_BYTES + log.usedBytes;
    this.#lowSpaceMessage = isLow ? `only ${free} bytes are free below ${directory}` : undefined;
    if (this.#lowSpaceMessage === undefined) {
      if (log.spareFailure !== undefined) log.prepareSpare();
      if (engine.state === 'refusing' && (await engine.recover())) this.#host.recovered();
    }
  }
}
