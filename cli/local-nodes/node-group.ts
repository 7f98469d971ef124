/**
 * The running processes of a server's local nodes. Each region has one replica on the machine, so every gateway needs
 * every store: stores open before gateways and close after them, and all nodes stop if one does.
 */

import { withResolvers } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { Supervisor } from '../supervisor/supervisor.ts';
import { NodeProcess } from './node-process.ts';
import type { LocalNodePlan } from './plan.ts';

export class NodeGroup {
  readonly #supervisor = new Supervisor();
  readonly #nodes: NodeProcess[] = [];
  readonly #failure = withResolvers<string>();
  /** Resolves with a description when a node has exited or has stopped serving. */
  readonly failed = this.#failure.promise;
  readonly #stop = new AbortController();
  /** Is aborted by `stopServing`. */
  readonly stopping = this.#stop.signal;

  /**
   * The process loads its code, and then waits for `NodeProcess.open`. If it ends, `mayEnd` says whether the others can do
   * without it. Throws if the group is stopping.
   */
  spawn(
    plan: LocalNodePlan,
    describe: (plan: LocalNodePlan, endpoints: readonly string[]) => ProcessDescription,
    mayEnd: () => Promise<boolean> = async () => false,
  ): NodeProcess {
    this.stopping.throwIfAborted();
    const node = new NodeProcess(this.#supervisor, plan, (endpoints) => describe(plan, endpoints));
    this.#nodes.push(node);
    void node.stoppedServing.then(async (failure) => {
      if (!this.stopping.aborted && !(await mayEnd())) this.#failure.resolve(failure);
    });
    return node;
  }

  /** Makes the gateways drain their clients and close. */
  stopServing(): void {
    if (this.stopping.aborted) return;
    this.#stop.abort();
    for (const node of this.#nodes) node.send({ kind: 'stop' });
  }

  /** Resolves when all processes have exited. */
  async close(): Promise<void> {
    this.stopServing();
    await Promise.all(this.#nodes.map((node) => node.stoppedServing));
    await this.#supervisor.stop();
  }
}
