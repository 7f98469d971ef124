/**
 * Sends a plan fragment's rows to the requester. Rows are regrouped into messages of a few thousand, whatever the
 * operators' batch size.
 */

import {
  type Batch,
  type CompiledExpression,
  compileExpression,
  type EvaluationContext,
  encodeBatch,
  type FieldType,
  gatherBatch,
  RowStore,
} from '../../../engine/index.ts';
import { FRAGMENT_ROWS_TAG } from '../../offload/parts.ts';
import type { FlowControlWindow, RowsSink } from '../../offload/rows-window.ts';
import type { QueryFragmentSpec } from '../../offload/task.ts';
import { shardOfValue } from '../shard.ts';

/** A message is sent once it has this many rows or this many values. */
const ROWS_PER_MESSAGE = 4096;
const VALUES_PER_MESSAGE = 65_536;

const ROWS_MESSAGE_TAG = Buffer.of(FRAGMENT_ROWS_TAG);

export class FragmentRowSender implements RowsSink<Batch> {
  readonly #flowControlWindow: FlowControlWindow;
  readonly #evaluation: EvaluationContext;
  readonly #nodeCount: number;
  readonly #partitionKey: CompiledExpression | undefined;
  readonly #requestingNode: number | undefined;
  readonly #bufferedRows: RowStore;

  constructor(
    types: readonly FieldType[],
    window: FlowControlWindow,
    { key, asker }: QueryFragmentSpec,
    { evaluation, nodes }: { readonly evaluation: EvaluationContext; readonly nodes: number },
  ) {
    this.#bufferedRows = new RowStore(types);
    this.#flowControlWindow = window;
    this.#evaluation = evaluation;
    this.#nodeCount = nodes;
    this.#partitionKey = key && compileExpression(key);
    this.#requestingNode = asker;
  }

  async take(batch: Batch): Promise<void> {
    this.#bufferedRows.append(this.#rowsForRequester(batch));
    const { length, columns } = this.#bufferedRows;
    if (length < ROWS_PER_MESSAGE && length * columns.length < VALUES_PER_MESSAGE) return;
    this.flush();
    await this.#flowControlWindow.waitForCapacity();
  }

  #rowsForRequester(batch: Batch): Batch {
    if (this.#partitionKey === undefined) return batch;
    const keys = this.#partitionKey.evaluate(batch, this.#evaluation).values;
    const selection: number[] = [];
    for (let row = 0; row < batch.length; row++) {
      if (shardOfValue(keys[row]!, this.#nodeCount) === this.#requestingNode) selection.push(row);
    }
    return selection.length === batch.length ? batch : gatherBatch(batch, selection);
  }

  flush(): void {
    const held = this.#bufferedRows;
    if (held.length === 0) return;
    this.#flowControlWindow.send('values', held.length, Buffer.concat([ROWS_MESSAGE_TAG, encodeBatch(held.view())]));
    held.clear();
  }
}
