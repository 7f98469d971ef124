/**
 * Manages the child processes of a playground. At shutdown, each role is stopped before the roles that it
 * depends on.
 */

import type { PlannedProcess, PlaygroundRole } from './layout.ts';
import { type ChildFlags, RoleProcess } from './role-process.ts';

/** Clients are stopped before the processes that serve them. */
const SHUTDOWN_ORDER: readonly PlaygroundRole[] = ['sql', 'columnar', 'binlog', 'store', 'pd', 'node'];

export class ProcessGroup {
  readonly #flags: ChildFlags;
  readonly #onEnd: (part: RoleProcess, ending: string) => void;
  readonly #processes = new Set<RoleProcess>();
  readonly #stop = new AbortController();
  /** Is aborted when `end` is called. */
  readonly stopping = this.#stop.signal;

  /** `onEnd` is called when a process exits unexpectedly. */
  constructor(flags: ChildFlags, onEnd: (plan: PlannedProcess, ending: string) => void) {
    this.#flags = flags;
    this.#onEnd = (part, ending) => {
      this.#processes.delete(part);
      onEnd(part.plan, ending);
    };
  }

  get parts(): readonly RoleProcess[] {
    return [...this.#processes];
  }

  /** Starts the processes in parallel. Returns false if one fails to start. */
  async start(planned: readonly PlannedProcess[]): Promise<boolean> {
    const parts = planned.map((one) => new RoleProcess(one, this.#flags, this.#onEnd));
    for (const part of parts) this.#processes.add(part);
    const ready = await Promise.all(parts.map((part) => part.isReady()));
    return !ready.includes(false);
  }

  async end(): Promise<void> {
    this.#stop.abort();
    for (const role of SHUTDOWN_ORDER) {
      await Promise.all(this.parts.filter(({ plan }) => plan.role === role).map((part) => part.end()));
    }
  }
}
