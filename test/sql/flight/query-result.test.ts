/** Tests the buffer and backpressure between a running query and the Flight client that fetches its result. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isPromise } from '../../../base/index.ts';
import { type Batch, fieldTypes, SpillableRowBuffer } from '../../../engine/index.ts';
import type { ResultColumn } from '../../../sql/index.ts';
import { QueryResult } from '../../../sql/protocol/flight/query-result.ts';

const type = fieldTypes.int();
const column: ResultColumn = {
  database: '',
  table: '',
  originalTable: '',
  name: 'n',
  originalName: '',
  type,
  flags: 0,
};

const batchOf = (n: number): Batch => ({ length: 1, columns: [{ kind: 'plain', type, values: [n] }] });

function open(): QueryResult {
  const memory = { consume: () => undefined, release: () => undefined };
  const result = new QueryResult((types) => new SpillableRowBuffer(types, { memory }));
  result.columns([column]);
  return result;
}

async function readAll(result: QueryResult): Promise<unknown[]> {
  const values: unknown[] = [];
  for (let batch = await result.next(); batch !== null; batch = await result.next()) {
    values.push(batch.columns[0]?.values[0]);
  }
  return values;
}

/** Produces rows as a session does, honouring backpressure. */
async function make(result: QueryResult, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await result.rows(batchOf(n));
  result.markFinished();
}

const numbers = Array.from({ length: 100 }, (_, n) => n);

it('a query stalls when its result buffer is full, and resumes when the client reads', async () => {
  const result = open();
  let waits: unknown;
  for (let n = 0; !isPromise(waits); n++) waits = result.rows(batchOf(n));
  assert.equal(result.isStalled, true);
  await result.next();
  await waits;
  assert.equal(result.isStalled, false);
});

it('a query stalls after one wide row, until the reader asks for the row after it', async () => {
  const result = open();
  const values = ['x'.repeat(1 << 20)];
  const waits = result.rows({ length: 1, columns: [{ kind: 'plain', type: fieldTypes.varchar(1 << 20), values }] });
  await result.next();
  assert.equal(result.isStalled, true);
  const next = result.next();
  await waits;
  result.markFinished();
  assert.equal(await next, null);
});

it('the reader of a Flight SQL result receives all rows in order', async () => {
  const result = open();
  const [, values] = await Promise.all([make(result, 100), readAll(result)]);
  assert.deepEqual(values, numbers);
});

it('when the session is released, the query finishes and its unread rows stay readable', async () => {
  const result = open();
  const made = make(result, 100);
  await result.next();
  result.stopBackpressure();
  await made;
  assert.deepEqual(await readAll(result), numbers.slice(1));
  await result.close();
});

it('a query does not stall after its result is closed', async () => {
  const result = open();
  const made = make(result, 100);
  await result.close();
  await made;
});

it('an error after the first rows reaches the reader after those rows', async () => {
  const result = open();
  await result.rows(batchOf(1));
  result.markFinished(new Error('no memory'));
  assert.notEqual(await result.next(), null);
  await assert.rejects(result.next(), /no memory/);
});
