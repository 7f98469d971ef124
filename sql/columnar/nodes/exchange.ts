/** The exchange operator. It runs a plan fragment on every shard and returns their rows in arrival order. */

import { reportIfBug } from '../../../base/index.ts';
import { type Batch, decodeBatch, type FieldType, type Operator } from '../../../engine/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import { encodeUint32 } from '../../offload/link.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { FRAGMENT_ROWS_TAG, type QueryFragmentCall, type StartFragmentRequest } from '../../offload/parts.ts';
import { packSubplan } from '../../offload/portable-query.ts';
import type { TaskResult, WorkerQueryTask } from '../../offload/task.ts';
import type { PhysicalExchange } from '../../planning/plan/physical-plan.ts';
import { localScansOf } from '../plan-properties.ts';

/** A query's access to the columnar nodes. */
export interface NodeCalls {
  readonly nodes: number;
  /** The task of the calling query. */
  readonly task: WorkerQueryTask;
  call(call: QueryFragmentCall): Promise<Buffer>;
  /** Adds a fragment's warnings to the query's. */
  keep(result: TaskResult): void;
}

/** `own` is the index of the shard for which this operator runs, or undefined on the gateway's side. */
export function compileExchange(plan: PhysicalExchange, nodes: NodeCalls, own: number | undefined): OperatorFactory {
  return (context) => new Exchange(plan, nodes, own, context);
}

/** The last fragment number that each query has used. */
const lastFragmentNumbers = new WeakMap<NodeCalls, number>();

function nextFragmentNumber(nodes: NodeCalls): number {
  const part = (lastFragmentNumbers.get(nodes) ?? 0) + 1;
  lastFragmentNumbers.set(nodes, part);
  return part;
}

class Exchange implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalExchange;
  readonly #nodes: NodeCalls;
  readonly #ownShard: number | undefined;
  readonly #context: ExecutionContext;
  /** The fragments that have not finished. */
  readonly #unfinishedFragments = new Set<number>();
  /** Holds at most one message for each open fragment. */
  readonly #receivedMessages: { readonly part: number; readonly message: Buffer }[] = [];
  #failure: { readonly error: unknown } | undefined;
  #wakeConsumer: (() => void) | undefined;

  constructor(plan: PhysicalExchange, nodes: NodeCalls, own: number | undefined, context: ExecutionContext) {
    this.output = plan.columns.map(({ type }) => type);
    this.#plan = plan;
    this.#nodes = nodes;
    this.#ownShard = own;
    this.#context = context;
  }

  open(): void {
    this.close();
    const nodes = this.#nodes;
    const tables = [...new Set(localScansOf(this.#plan.child).map(({ table }) => table.id))];
    const packed = packSubplan(this.#plan.child, this.#context.parameters.length);
    const ts = nodes.task.columnsAt!;
    for (let shard = 0; shard < nodes.nodes; shard++) {
      const part = nextFragmentNumber(nodes);
      this.#unfinishedFragments.add(part);
      this.#requestRows(part, { shard, tables, ts, query: this.#serializeFragment(packed, shard) });
    }
  }

  #serializeFragment(packed: Buffer, index: number): Buffer {
    const { key } = this.#plan;
    const [nodes, own] = [this.#nodes, this.#ownShard];
    const { parameters } = this.#context;
    const shard = { index, of: nodes.nodes };
    const task: WorkerQueryTask = {
      ...nodes.task,
      parameters,
      rowFormat: undefined,
      spread: { nodes: nodes.nodes, part: { shard, isRepeated: own !== undefined, ...(key && { key, asker: own }) } },
    };
    return Buffer.concat([encodeUint32(packed.length), packed, pack(task)]);
  }

  #requestRows(part: number, first?: StartFragmentRequest): void {
    this.#nodes.call({ kind: 'part', part, first }).then(
      (message) => {
        if (!this.#unfinishedFragments.has(part)) return;
        this.#receivedMessages.push({ part, message });
        this.#wakeConsumer?.();
      },
      (error: unknown) => {
        if (this.#unfinishedFragments.has(part)) this.#failure ??= { error };
        this.#wakeConsumer?.();
      },
    );
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      this.#context.evaluation.checkInterrupted();
      if (this.#failure !== undefined) throw this.#failure.error;
      const next = this.#receivedMessages.shift();
      if (next !== undefined) {
        const { part, message } = next;
        if (message[0] === FRAGMENT_ROWS_TAG) {
          this.#requestRows(part);
          return decodeBatch(message.subarray(1), this.output);
        }
        this.#unfinishedFragments.delete(part);
        // All nodes that request the same fragment get the same warnings, so only the first node reports them.
        if ((this.#ownShard ?? 0) === 0) this.#nodes.keep(unpack<TaskResult>(message.subarray(1)));
        continue;
      }
      if (this.#unfinishedFragments.size === 0) return null;
      await new Promise<void>((resolve) => {
        this.#wakeConsumer = resolve;
      });
    }
  }

  close(): void {
    for (const part of this.#unfinishedFragments) this.#nodes.call({ kind: 'end-part', part }).catch(reportIfBug);
    this.#unfinishedFragments.clear();
    this.#receivedMessages.length = 0;
    this.#failure = undefined;
  }
}
