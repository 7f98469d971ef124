/** The memory budget of a running server: its plan, and what each part uses of it. */

import type { Host, MemorySizes } from '../env/env.ts';
import { MEGABYTE } from '../units.ts';
import type { MemoryPlan } from './memory-plan.ts';
import { memoryShares } from './memory-shares.ts';

/** The parts as users see them. They do not overlap, so their sum is the memory of the server. */
export type MemoryPartName =
  | 'heap'
  | 'statements'
  | 'transfers'
  | 'range_cache'
  | 'block_cache'
  | 'write_buffers'
  | 'helpers'
  | 'columnar'
  | 'other';

export interface MemoryUse {
  readonly part: MemoryPartName;
  readonly usedBytes: number;
  readonly limitBytes: number;
}

type MeasuredComponent = Exclude<MemoryPartName, 'heap' | 'statements' | 'other'>;

/** The parts that are in this process and outside its heap. */
const OFF_HEAP_COMPONENTS: readonly MeasuredComponent[] = ['transfers', 'range_cache', 'block_cache', 'write_buffers'];

/** The rest allows for the growth of a large write until the memory is released. */
const NEARLY_USED_UP_SHARE = 0.85;

const OVERFULL_RATIO = 2;

export class MemoryBudget {
  readonly plan: MemoryPlan;
  /** The host as the server's layers should see it: with the memory and the heap that the budget gives them. */
  readonly host: Host;
  /** The heaps of the process's SQL threads together. */
  threadHeaps = { usedBytes: 0, shareBytes: 0 };
  readonly #isWholeProcess: boolean;
  readonly #usageReaders = new Map<MeasuredComponent, () => number>();
  #statementMemory: { readonly usedBytes: number; readonly limitBytes: number } | undefined;

  /** `isWholeProcess` is false for a database that shares its process with an application. A SQL thread has its own `plan` beside the `serverPlan`. */
  constructor(
    host: Host,
    plan: MemoryPlan,
    { isWholeProcess, serverPlan = plan }: { readonly isWholeProcess: boolean; readonly serverPlan?: MemoryPlan },
  ) {
    this.plan = plan;
    const sizesOf = ({ budgetMb, parts }: MemoryPlan): MemorySizes => ({
      totalBytes: budgetMb * MEGABYTE,
      heapBytes: parts.heap * MEGABYTE,
    });
    this.host = {
      ...host,
      budget: { ...sizesOf(serverPlan), ...(serverPlan !== plan && { ofThread: sizesOf(plan) }) },
    };
    this.#isWholeProcess = isWholeProcess;
  }

  get totalBytes(): number {
    return this.plan.budgetMb * MEGABYTE;
  }

  /** Reports the part from now on. */
  trackUsage(part: MeasuredComponent, usedBytes: () => number): void {
    this.#usageReaders.set(part, usedBytes);
  }

  /** Reports the memory of child processes as the part. Where it cannot be read, they count as nothing. */
  trackProcessUsage(part: MeasuredComponent, processIds: () => readonly (number | undefined)[]): void {
    const bytesOf = (id: number | undefined): number => (id === undefined ? 0 : (this.host.privateBytes?.(id) ?? 0));
    this.trackUsage(part, () => processIds().reduce<number>((sum, id) => sum + bytesOf(id), 0));
  }

  /** Reports the memory of running statements apart from the rest of the heap. */
  trackStatementUsage(account: { readonly usedBytes: number; readonly limitBytes: number }): void {
    this.#statementMemory = account;
  }

  /** Returns whether memory that is kept only for speed should be released. */
  isNearlyUsedUp(): boolean {
    return this.usage().reduce((sum, { usedBytes }) => sum + usedBytes, 0) > NEARLY_USED_UP_SHARE * this.totalBytes;
  }

  /** Returns whether the store of this process flushes its writes much slower than it gets them. */
  areWriteBuffersOverfull(): boolean {
    const usedBytes = this.#usageReaders.get('write_buffers')?.() ?? 0;
    return usedBytes > OVERFULL_RATIO * this.plan.parts.writeBuffers * MEGABYTE;
  }

  usage(): readonly MemoryUse[] {
    const { parts } = this.plan;
    const limitsMb: Readonly<Record<MeasuredComponent, number>> = {
      transfers: memoryShares(this.host).transferBytes / MEGABYTE,
      range_cache: parts.rangeCache,
      block_cache: parts.blockCache,
      write_buffers: parts.writeBuffers,
      helpers: parts.helpers,
      columnar: parts.columnarProcess + parts.columnarData,
    };
    const heapBytes = this.host.heapResidentBytes?.() ?? this.host.heapUsedBytes();
    const { usedBytes = 0, limitBytes = 0 } = this.#statementMemory ?? {};
    const uses: MemoryUse[] = [
      { part: 'heap', usedBytes: Math.max(0, heapBytes - usedBytes), limitBytes: parts.heap * MEGABYTE - limitBytes },
    ];
    if (this.#statementMemory !== undefined) uses.push({ part: 'statements', usedBytes, limitBytes });
    let knownBytes = Math.max(heapBytes, usedBytes);
    for (const [part, meter] of this.#usageReaders) {
      const use = { part, usedBytes: meter(), limitBytes: limitsMb[part] * MEGABYTE };
      if (OFF_HEAP_COMPONENTS.includes(part)) knownBytes += use.usedBytes;
      uses.push(use);
    }
    const ownBytes = this.#isWholeProcess ? this.host.privateBytes?.() : undefined;
    if (ownBytes !== undefined)
      uses.push({ part: 'other', usedBytes: Math.max(0, ownBytes - knownBytes), limitBytes: parts.reserve * MEGABYTE });
    return uses;
  }
}
