/** The exchange operator. It runs a plan fragment on all columnar nodes and returns their rows in arrival order. */

import { reportIfBug } from '../../../base/index.ts';
import { type Batch, decodeBatch, type FieldType, type Operator } from '../../../engine/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { NodeCalls } from '../../offload/helper.ts';
import { encodeUint32 } from '../../offload/link.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { FRAGMENT_ROWS_TAG, type StartFragmentRequest } from '../../offload/parts.ts';
import type { SerializableQuery, TaskResult, WorkerQueryTask } from '../../offload/task.ts';
import type { PhysicalExchange } from '../../planning/plan/physical-plan.ts';
import { localScansOf } from '../plan-properties.ts';

/** `own` is the index of the node that runs this operator, or undefined on the gateway's side. */
export function compileExchange(plan: PhysicalExchange, nodes: NodeCalls, own: number | undefined): OperatorFactory {
  const tables = [...new Set(localScansOf(plan.child).map(({ table }) => table.id))];
  return (context) => new Exchange(plan, tables, { nodes, own }, context);
}

interface ExchangeLocation {
  readonly nodes: NodeCalls;
  readonly own: number | undefined;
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
  readonly #tables: readonly number[];
  readonly #location: ExchangeLocation;
  readonly #context: ExecutionContext;
  /** The fragments that have not finished. */
  readonly #unfinishedFragments = new Set<number>();
  /** Holds at most one message for each open fragment. */
  readonly #receivedMessages: { readonly part: number; readonly message: Buffer }[] = [];
  #failure: { readonly error: unknown } | undefined;
  #wakeConsumer: (() => void) | undefined;

  constructor(plan: PhysicalExchange, tables: readonly number[], site: ExchangeLocation, context: ExecutionContext) {
    this.output = plan.columns.map(({ type }) => type);
    this.#plan = plan;
    this.#tables = tables;
    this.#location = site;
    this.#context = context;
  }

  open(): void {
    this.close();
    const { nodes } = this.#location;
    const query = this.#serializeFragment();
    const ts = nodes.task.columnsAt!;
    for (let node = 0; node < nodes.nodes; node++) {
      const part = nextFragmentNumber(nodes);
      this.#unfinishedFragments.add(part);
      this.#requestRows(part, { node, tables: this.#tables, ts, query });
    }
  }

  #serializeFragment(): Buffer {
    const { child, key } = this.#plan;
    const { nodes, own } = this.#location;
    const { parameters } = this.#context;
    const query: SerializableQuery = {
      plan: { plan: child, initial: [], slotCount: parameters.length },
      columns: [],
      readsTables: true,
      isAnalyzed: false,
    };
    const task: WorkerQueryTask = {
      ...nodes.task,
      parameters,
      rowFormat: undefined,
      spread: { nodes: nodes.nodes, part: { isRepeated: own !== undefined, ...(key && { key, asker: own }) } },
    };
    const packed = pack(query);
    return Buffer.concat([encodeUint32(packed.length), packed, pack(task)]);
  }

  #requestRows(part: number, first?: StartFragmentRequest): void {
    const wake = (): void => {
      const waiting = this.#wakeConsumer;
      this.#wakeConsumer = undefined;
      waiting?.();
    };
    this.#location.nodes.call({ kind: 'part', part, first }).then(
      (message) => {
        if (!this.#unfinishedFragments.has(part)) return;
        this.#receivedMessages.push({ part, message });
        wake();
      },
      (error: unknown) => {
        if (this.#unfinishedFragments.has(part)) this.#failure ??= { error };
        wake();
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
        this.#recordFragmentWarnings(unpack<TaskResult>(message.subarray(1)));
        continue;
      }
      if (this.#unfinishedFragments.size === 0) return null;
      await new Promise<void>((resolve) => {
        this.#wakeConsumer = resolve;
      });
    }
  }

  /**
   * Keeps a fragment's warnings. All nodes that request the same fragment get the same warnings, so only the first node
   * reports them.
   */
  #recordFragmentWarnings(result: TaskResult): void {
    const { nodes, own = 0 } = this.#location;
    if (own === 0) nodes.keep(result);
  }

  close(): void {
    for (const part of this.#unfinishedFragments)
      this.#location.nodes.call({ kind: 'end-part', part }).catch(reportIfBug);
    this.#unfinishedFragments.clear();
    this.#receivedMessages.length = 0;
    this.#failure = undefined;
  }
}
