import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkSerializable, SETUP, type Transaction } from '../check/serializability.ts';

/** A statement that runs at the instant `id`. It finds the rows `absent` missing, and writes `writes` rows. */
function statement(id: number, absent: number[], writes: number) {
  const allows = (key: number, row: unknown) => !absent.includes(key) || row === undefined;
  return { id, text: '', startedAt: id, endedAt: id + 1, writes, allows };
}

function committed(at: number, ...statements: Transaction['statements']) {
  return { id: at, statements, commitStartedAt: at, committedAt: at + 1 };
}

const inserted = (writer: number) => ({ writer, row: { slot: 0, writer } });
const deleted = (writer: number) => ({ writer, row: undefined });

/** The first transaction finds row 0 missing, and later inserts row 1. The second one does the opposite in between. */
const WRITE_SKEW = [
  committed(50, statement(10, [0], 0), statement(40, [1], 1)),
  committed(25, statement(20, [0, 1], 1)),
];

function versions(...ofFirstRow: ReturnType<typeof inserted | typeof deleted>[]) {
  return new Map([
    [0, [deleted(SETUP), ...ofFirstRow]],
    [1, [deleted(SETUP), inserted(40)]],
  ]);
}

test('write skew is neither conflict serializable nor view serializable', () => {
  for (const required of ['conflict', 'view'] as const)
    assert.throws(() => checkSerializable(WRITE_SKEW, versions(inserted(20)), required), /dependency cycle/);
});

test('a phantom that is deleted before the reader commits is view serializable, but not conflict serializable', () => {
  const history = [...WRITE_SKEW, committed(35, statement(30, [], 1))];
  const rows = versions(inserted(20), deleted(30));
  assert.equal(checkSerializable(history, rows, 'view'), 3);
  assert.throws(() => checkSerializable(history, rows, 'conflict'), /dependency cycle/);
});

test('a phantom that is deleted only after the reader has committed is reported', () => {
  const history = [...WRITE_SKEW, committed(65, statement(60, [], 1))];
  assert.throws(() => checkSerializable(history, versions(inserted(20), deleted(60)), 'view'), /dependency cycle/);
});
