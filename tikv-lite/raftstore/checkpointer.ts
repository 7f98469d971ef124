/**
 * Takes store checkpoints, which record how far each replica's Raft log is durably applied. Checkpoints run one at a
 * time. Each captures the applied state of every replica and flushes the storage engine. It then writes the checkpoint
 * and the resulting log truncations in one Raft log write, and deletes the log segments that are no longer needed.
 */

import { reportIfBug } from '../../base/index.ts';
import { checkpointItems, type RegionCheckpoint } from './checkpoint.ts';
import type { CompletedCheckpoint } from './checkpoint-scope.ts';
import type { GradualWrites } from './gradual-writes.ts';
import type { LogItem } from './log/log-items.ts';

/** Log items that must be written in one group, with their completion callbacks. */
export interface GroupPart {
  /** Called when the group is put together. */
  items(): readonly LogItem[];
  written(): void;
  failed(error: Error): void;
}

/** What a checkpoint needs of the store. */
export interface CheckpointHost {
  readonly gradualWrites: Pick<GradualWrites, 'whenApplied'>;
  /** Returns the current state of every replica, and the tombstones of removed ones. */
  captureReplicas(): readonly RegionCheckpoint[];
  /** Resolves when everything applied before the call survives a power cut. */
  flushEngine(): Promise<void>;
  completeCheckpoint(captured: readonly RegionCheckpoint[]): CompletedCheckpoint;
  writePart(part: GroupPart): void;
  dropDeadSegments(): Promise<unknown>;
}

export class Checkpointer {
  readonly #host: CheckpointHost;
  #running: Promise<void> | undefined;
  #queued: Promise<void> | undefined;

  constructor(host: CheckpointHost) {
    this.#host = host;
  }

  get isRunning(): boolean {
    return this.#running !== undefined || this.#queued !== undefined;
  }

  /** Resolves when a durable checkpoint covers everything applied before the call. Rejects if it fails. */
  run(): Promise<void> {
    if (this.#queued !== undefined) return this.#queued;
    const queued = this.#after(this.#running);
    this.#queued = queued;
    return queued;
  }

  /** Resolves when no checkpoint is running or queued. */
  async settled(): Promise<void> {
    while (this.isRunning) await (this.#queued ?? this.#running)?.catch(reportIfBug);
  }

  async #after(previous: Promise<void> | undefined): Promise<void> {
    await previous?.catch(reportIfBug);
    this.#queued = undefined;
    this.#running = this.#make();
    try {
      await this.#running;
    } finally {
      this.#running = undefined;
    }
  }

  async #make(): Promise<void> {
    const captured = await this.#host.gradualWrites.whenApplied(() => this.#host.captureReplicas());
    await this.#host.flushEngine();
    await new Promise<void>((written, failed) => {
      const items = (): readonly LogItem[] => {
        const complete = this.#host.completeCheckpoint(captured);
        return [...checkpointItems(complete.replicas), ...complete.items];
      };
      this.#host.writePart({ items, written, failed });
    });
    await this.#host.dropDeadSegments();
  }
}
