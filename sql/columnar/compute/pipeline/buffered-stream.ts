/** Runs a pipeline to its end and keeps its rows, in memory or in the spill file, so that they can be read later. */

import { RowsSink } from '../row-writer.ts';
import type { ComputedRows } from '../source.ts';
import { AutoFlushRowBuffer, SpilledRows } from '../spill/spilled-rows.ts';
import type { Stream } from '../stream.ts';
import { keptColumns } from '../wanted-columns.ts';
import { outputColumnStream, storedStream } from './buffers.ts';
import type { PipelineBuilder } from './builder.ts';

export interface BufferedStream {
  readonly stream: Stream;
  readonly count: number;
  /** The wanted columns, unless they were spilled. */
  readonly rows: ComputedRows | undefined;
}

export interface BufferOptions {
  readonly wanted: ReadonlySet<number>;
  readonly width: number;
  /** The rows are spilled even if they would fit into memory. */
  readonly isSpilled: boolean;
}

/** Returns undefined if there are no rows. */
export async function materializeStream(
  builder: PipelineBuilder,
  input: (inner: PipelineBuilder) => Promise<Stream>,
  { wanted, width, isSpilled }: BufferOptions,
): Promise<BufferedStream | undefined> {
  const { attempt } = builder.run;
  let spilled: SpilledRows | undefined;
  const buffer = new RowsSink(
    (shapes, memory) =>
      new AutoFlushRowBuffer(shapes, memory, {
        mayGrow: ({ bytes }) => !isSpilled && spilled === undefined && !attempt.isSpillDue(bytes),
        flush: (full) => {
          spilled ??= new SpilledRows(shapes, attempt.spillFile);
          spilled.append(full);
        },
      }),
    builder.memory,
  );
  await builder.runIntoSink(input, (writer, columns) => buffer.sink(writer, keptColumns(columns, wanted)));
  const { rows } = buffer;
  if (rows === undefined) return undefined;
  const storage = { skipped: 0, wanted, width };
  if (isSpilled || spilled !== undefined) rows.flush();
  if (spilled === undefined)
    return rows.count === 0 ? undefined : { stream: storedStream(rows, storage), count: rows.count, rows };
  rows.release();
  return { stream: outputColumnStream(spilled.source, storage), count: spilled.count, rows: undefined };
}
