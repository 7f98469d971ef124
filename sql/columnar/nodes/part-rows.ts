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
import { PART_ROWS } from '../../offload/parts.ts';
import type { RowsSink, RowsWindow } from '../../offload/rows-window.ts';
import type { QueryPart } from '../../offload/task.ts';
import { shardOfValue } from '../shard.ts';

/** A message is sent once it has this many rows or this many values. */
const MESSAGE_ROWS = 4096;
const MESSAGE_VALUES = 65_536;

const MARK = Buffer.of(PART_ROWS);

export class PartRows implements RowsSink<Batch> {
  readonly #window: RowsWindow;
  readonly #evaluation: EvaluationContext;
  readonly #nodes: number;
  readonly #key: CompiledExpression | undefined;
  readonly #requestingNode: number | undefined;
  readonly #bufferedRows: RowStore;

  constructor(
    types: readonly FieldType[],
    window: RowsWindow,
    { key, asker }: QueryPart,
    { evaluation, nodes }: { readonly evaluation: EvaluationContext; readonly nodes: number },
  ) {
    this.#bufferedRows = new RowStore(types);
    this.#window = window;
    this.#evaluation = evaluation;
    this.#nodes = nodes;
    this.#key = key && compileExpression(key);
    this.#requestingNode = asker;
  }

  async take(batch: Batch): Promise<void> {
    this.#bufferedRows.append(this.#rowsForRequester(batch));
    const { length, columns } = this.#bufferedRows;
    if (length < MESSAGE_ROWS && length * columns.length < MESSAGE_VALUES) return;
    this.flush();
    await this.#window.untilRoom();
  }

  #rowsForRequester(batch: Batch): Batch {
    if (this.#key === undefined) return batch;
    const keys = this.#key.evaluate(batch, this.#evaluation).values;
    const selection: number[] = [];
    for (let row = 0; row < batch.length; row++) {
      if (shardOfValue(keys[row]!, this.#nodes) === this.#requestingNode) selection.push(row);
    }
    return selection.length === batch.length ? batch : gatherBatch(batch, selection);
  }

  flush(): void {
    const held = this.#bufferedRows;
    if (held.length === 0) return;
    this.#window.send('values', held.length, Buffer.concat([MARK, encodeBatch(held.view())]));
    held.clear();
  }
}
