/**
 * Takes store checkpoints, which record how far each replica's Raft log is durably applied. Checkpoints run one at a
 * time. Each captures the applied state of every replica and flushes the storage engine. It then writes the checkpoint
 * and the resulting log truncations in one Raft log write, and deletes the log segments that are no longer needed.
 */

import { reportIfBug } from '../../base/index.ts';
import { checkpointItems, type RegionCheckpoint } from './checkpoint.ts';
import { type CompletedCheckpoint, captureReplicas, completeCheckpoint, nameOfCheckpoint } from './checkpoint-scope.ts';
import { IdleCheckpoint } from './idle-checkpoint.ts';
import { MAX_LOG_SEGMENTS, MAX_LOG_SEGMENTS_WITH_TRANSIENT_KEYS } from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import type { PeerDestruction } from './peer-destruction.ts';
import type { StoreContext } from './store-context.ts';
import type { StoreLoop } from './store-loop.ts';

export interface CheckpointerDependencies extends StoreContext {
  readonly loop: StoreLoop;
  readonly destruction: PeerDestruction;
}

export class Checkpointer {
  readonly #dependencies: CheckpointerDependencies;
  readonly idle: IdleCheckpoint;
  #runningCheckpoint: Promise<void> | undefined;
  #queuedCheckpoint: Promise<void> | undefined;
  #lastAttemptSegmentId = 0;

  constructor(parts: CheckpointerDependencies) {
    this.#dependencies = parts;
    this.idle = new IdleCheckpoint({
      timers: parts.env.timers,
      writtenBytes: () => parts.log.writtenBytes,
      makeCheckpoint: () => this.#runInBackground(),
    });
  }

  get isRunning(): boolean {
    return this.#runningCheckpoint !== undefined || this.#queuedCheckpoint !== undefined;
  }

  /** Resolves when a durable checkpoint covers everything applied before the call. Rejects if it fails. */
  run(): Promise<void> {
    if (this.#queuedCheckpoint !== undefined) return this.#queuedCheckpoint;
    const queued = this.#checkpointAfter(this.#runningCheckpoint);
    this.#queuedCheckpoint = queued;
    return queued;
  }

  /** Resolves when no checkpoint is running or queued. */
  async waitUntilIdle(): Promise<void> {
    while (this.isRunning) await (this.#queuedCheckpoint ?? this.#runningCheckpoint)?.catch(reportIfBug);
  }

  /** Starts a checkpoint if the log has grown enough. Call it after every log write. */
  logWritten(): void {
    if (this.#dependencies.isClosed()) return;
    this.idle.noteWritten();
    if (this.isRunning) return;
    const { engine, log } = this.#dependencies;
    const maxSegments = engine.hasLargeTransaction === true ? MAX_LOG_SEGMENTS_WITH_TRANSIENT_KEYS : MAX_LOG_SEGMENTS;
    if (log.segmentsSinceCheckpoint < maxSegments) return;
    if (this.#lastAttemptSegmentId === this.#dependencies.log.currentSegmentId) return;
    this.#lastAttemptSegmentId = this.#dependencies.log.currentSegmentId;
    this.#runInBackground();
  }

  #runInBackground(): void {
    if (this.isRunning || this.#dependencies.isClosed()) return;
    this.run().catch((error: unknown) => {
      this.#dependencies.logger?.warn(
        { error: String(error) },
        'failed to make a checkpoint; the raft log is kept until the next one',
      );
    });
  }

  async runAtShutdown(): Promise<void> {
    try {
      await this.run();
    } catch (error) {
      this.#dependencies.logger?.warn(
        { error: String(error) },
        'failed to make a checkpoint at shutdown; the next start replays the raft log',
      );
    }
    while (this.#dependencies.loop.isWriting) await this.#dependencies.loop.nextIdle();
  }

  async #checkpointAfter(previous: Promise<void> | undefined): Promise<void> {
    await previous?.catch(reportIfBug);
    this.#queuedCheckpoint = undefined;
    this.#runningCheckpoint = this.#writeCheckpoint();
    try {
      await this.#runningCheckpoint;
    } finally {
      this.#runningCheckpoint = undefined;
    }
  }

  async #writeCheckpoint(): Promise<void> {
    const captured = this.captureReplicas();
    await this.#dependencies.engine.flush();
    await new Promise<void>((written, failed) => {
      const items = (): readonly LogItem[] => {
        const complete = this.completeCheckpoint(captured);
        return [...checkpointItems(complete.replicas), ...complete.items];
      };
      this.#dependencies.loop.writeAtomically({ items, written, failed });
    });
    await this.#dependencies.log.dropDeadSegments();
  }

  /** Returns the current state of every replica, and the tombstones of removed ones. */
  captureReplicas(): readonly RegionCheckpoint[] {
    this.idle.checkpointBegins();
    const replicas = captureReplicas(this.#dependencies.peers, this.#dependencies.destruction.tombstones.entries);
    const name = nameOfCheckpoint(replicas);
    const kept = this.#dependencies.observers.flatMap(
      (observer) => observer.checkpoint?.(name, this.#dependencies.isClosed()) ?? [],
    );
    if (kept.length > 0) this.#dependencies.loop.writeToEngine(kept);
    return replicas;
  }

  completeCheckpoint(captured: readonly RegionCheckpoint[]): CompletedCheckpoint {
    const { peers, destruction, log } = this.#dependencies;
    return completeCheckpoint(captured, peers, destruction.tombstones.entries, log);
  }
}
