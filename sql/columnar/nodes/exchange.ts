/** The exchange operator. It runs a plan fragment on all columnar nodes and returns their rows in arrival order. */

import { reportIfBug } from '../../../base/index.ts';
import { type Batch, decodeBatch, type FieldType, type Operator } from '../../../engine/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { NodeCalls } from '../../offload/helper.ts';
import { u32 } from '../../offload/link.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { PART_ROWS, type PartStart } from '../../offload/parts.ts';
import type { PortableQuery, Task, TaskResult } from '../../offload/task.ts';
import type { PhysicalExchange } from '../../planning/plan/physical-plan.ts';
import { localScansOf } from '../plan-properties.ts';

/** `own` is the index of the node that runs this operator, or undefined on the gateway's side. */
export function compileExchange(plan: PhysicalExchange, nodes: NodeCalls, own: number | undefined): OperatorFactory {
  const tables = [...new Set(localScansOf(plan.child).map(({ table }) => table.id))];
  return (context) => new Exchange(plan, tables, { nodes, own }, context);
}

interface Site {
  readonly nodes: NodeCalls;
  readonly own: number | undefined;
}

/** The last fragment number that each query has used. */
const lastParts = new WeakMap<NodeCalls, number>();

function newPart(nodes: NodeCalls): number {
  const part = (lastParts.get(nodes) ?? 0) + 1;
  lastParts.set(nodes, part);
  return part;
}

class Exchange implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalExchange;
  readonly #tables: readonly number[];
  readonly #site: Site;
  readonly #context: ExecutionContext;
  /** The fragments that have not finished. */
  readonly #open = new Set<number>();
  /** Holds at most one message for each open fragment. */
  readonly #arrived: { readonly part: number; readonly message: Buffer }[] = [];
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(plan: PhysicalExchange, tables: readonly number[], site: Site, context: ExecutionContext) {
    this.output = plan.columns.map(({ type }) => type);
    this.#plan = plan;
    this.#tables = tables;
    this.#site = site;
    this.#context = context;
  }

  open(): void {
    this.close();
    const { nodes } = this.#site;
    const query = this.#packed();
    const ts = nodes.task.columnsAt!;
    for (let node = 0; node < nodes.nodes; node++) {
      const part = newPart(nodes);
      this.#open.add(part);
      this.#requestRows(part, { node, tables: this.#tables, ts, query });
    }
  }

  #packed(): Buffer {
    const { child, key } = this.#plan;
    const { nodes, own } = this.#site;
    const { parameters } = this.#context;
    const query: PortableQuery = {
      plan: { plan: child, initial: [], slotCount: parameters.length },
      columns: [],
      readsTables: true,
      isAnalyzed: false,
    };
    const task: Task = {
      ...nodes.task,
      parameters,
      rowFormat: undefined,
      spread: { nodes: nodes.nodes, part: { isRepeated: own !== undefined, ...(key && { key, asker: own }) } },
    };
    const packed = pack(query);
    return Buffer.concat([u32(packed.length), packed, pack(task)]);
  }

  #requestRows(part: number, first?: PartStart): void {
    const wake = (): void => {
      const waiting = this.#wake;
      this.#wake = undefined;
      waiting?.();
    };
    this.#site.nodes.call({ kind: 'part', part, first }).then(
      (message) => {
        if (!this.#open.has(part)) return;
        this.#arrived.push({ part, message });
        wake();
      },
      (error: unknown) => {
        if (this.#open.has(part)) this.#failure ??= { error };
        wake();
      },
    );
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      this.#context.evaluation.checkInterrupted();
      if (this.#failure !== undefined) throw this.#failure.error;
      const next = this.#arrived.shift();
      if (next !== undefined) {
        const { part, message } = next;
        if (message[0] === PART_ROWS) {
          this.#requestRows(part);
          return decodeBatch(message.subarray(1), this.output);
        }
        this.#open.delete(part);
        this.#keep(unpack<TaskResult>(message.subarray(1)));
        continue;
      }
      if (this.#open.size === 0) return null;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /**
   * Keeps a fragment's warnings. All nodes that request the same fragment get the same warnings, so only the first node
   * reports them.
   */
  #keep(result: TaskResult): void {
    const { nodes, own = 0 } = this.#site;
    if (own === 0) nodes.keep(result);
  }

  close(): void {
    for (const part of this.#open) this.#site.nodes.call({ kind: 'end-part', part }).catch(reportIfBug);
    this.#open.clear();
    this.#arrived.length = 0;
    this.#failure = undefined;
  }
}
