/**
 * Runs the child processes of `shoal playground`. It restarts none: the caller learns of an
 * unexpected exit, and decides whether the others go on.
 */

import { Child, type ChildPlan, type ExitReason } from './child.ts';

export class Supervisor {
  readonly #children = new Set<Child>();
  readonly #stop = new AbortController();
  /** Is aborted when `stop` is called. */
  readonly stopping = this.#stop.signal;

  get childCount(): number {
    return this.#children.size;
  }

  /** `onExit` is called if the child exits without having been stopped. */
  start(plan: ChildPlan, onExit: (reason: ExitReason) => void): Child {
    const child = new Child(plan);
    this.#children.add(child);
    void child.exited.then((reason) => {
      this.#children.delete(child);
      if (!child.isStopRequested) onExit(reason);
    });
    return child;
  }

  /** Resolves when all children have exited. */
  async stop(): Promise<void> {
    this.#stop.abort();
    while (this.#children.size > 0) {
      const children = [...this.#children];
      const stage = Math.min(...children.map(({ plan }) => plan.stopStage));
      await Promise.all(children.filter(({ plan }) => plan.stopStage === stage).map((child) => child.stop()));
    }
  }
}
