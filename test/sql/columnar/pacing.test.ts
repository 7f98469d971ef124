import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RowsSource } from '../../../sql/columnar/compute/source.ts';
import { runPipeline } from '../../../sql/columnar/compute/stream.ts';

/** The number of chunks in the source, and thus the minimum number of loop calls. */
const CHUNKS = 40;
const ROWS = CHUNKS * 65_536;

test('a time-sliced query pipeline processes each row once when a slow batch follows many fast ones', async () => {
  const values = new Int32Array(ROWS).fill(1);
  const source = new RowsSource({
    count: ROWS,
    shapes: [{ form: { kind: 'int' }, nullable: false, least: 1, greatest: 1 }],
    columns: [values],
  });
  const sum = new Float64Array(1);
  let micros = 0;
  let calls = 0;
  const pacing = {
    // Only the 35th call takes its time.
    nowMicros: () => {
      if (calls === 35) micros += 100_000;
      return micros;
    },
    memory: { consume: () => {}, release: () => {} },
    pause: () => {
      assert.ok(++calls < 10 * CHUNKS, 'the loop is called without end');
      return undefined;
    },
  };
  for await (const _ of runPipeline(
    { source, steps: [] },
    (writer, [column]) => {
      const total = writer.constant(sum, 'total', () => sum);
      writer.line(`${total}[0] += ${column!().code};`);
    },
    pacing,
  ));
  assert.equal(sum[0], ROWS);
  assert.ok(calls > 35);
});
