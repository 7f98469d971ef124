/** Builds the missing vector indexes of all replicas in the background, one segment at a time to bound the memory. */

import { reportIfBug, type Steps, type TaskEnv, yieldNow } from '../../../base/index.ts';
import type { Replica } from './replica.ts';
import type { ReplicaMemory } from './replica-memory.ts';

/** Queries and changes are served after this much work. */
const TIME_SLICE_MS = 10;

export class IndexBuilder {
  readonly #env: TaskEnv;
  readonly #memory: ReplicaMemory;
  /** The replicas take turns. */
  readonly #queue = new Set<Replica>();
  /** Resolves when no index is missing. Never rejects. */
  running: Promise<void> | undefined;

  constructor(env: TaskEnv, memory: ReplicaMemory) {
    this.#env = env;
    this.#memory = memory;
  }

  /** Queues the replica if one of its segments lacks an index. */
  enqueueIfNeeded(replica: Replica): void {
    if (replica.failure !== undefined || replica.table.vectorIndexes.nextBuild() === undefined) return;
    this.#queue.add(replica);
    this.running ??= this.#run();
  }

  async #run(): Promise<void> {
    for (const replica of this.#queue) {
      await yieldNow(this.#env.timers);
      this.#queue.delete(replica);
      try {
        await this.#buildNext(replica);
        this.#memory.enforceQuotas(replica);
      } catch (error) {
        reportIfBug(error);
        replica.markDamaged(String(error));
      }
      if (this.#memory.needsBackpressure(replica)) await replica.files?.untilIdle();
      this.enqueueIfNeeded(replica);
    }
    this.running = undefined;
  }

  async #buildNext(replica: Replica): Promise<void> {
    const reserve = (bytes: number): void => {
      replica.indexBuildBytes = bytes;
      this.#memory.updateUsage(replica);
    };
    const steps = replica.table.vectorIndexes.nextBuild()?.(reserve);
    try {
      while (steps !== undefined && this.#runSlice(steps)) await yieldNow(this.#env.timers);
    } finally {
      reserve(0);
    }
  }

  /** Returns whether steps are left. */
  #runSlice(steps: Steps<void>): boolean {
    const endMs = this.#env.clock.monotonicMs() + TIME_SLICE_MS;
    while (steps.next().done !== true) if (this.#env.clock.monotonicMs() >= endMs) return true;
    return false;
  }
}
