import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import type { KeyOperation, WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { dataKey } from '../../../tikv-lite/mvcc/keys.ts';
import { decodeCommand, encodeWrite } from '../../../tikv-lite/raftstore/command-codec.ts';

function rowsOf(table: number, count: number): KeyOperation[] {
  return Array.from({ length: count }, (_, row) => ({
    kind: 'put',
    key: dataKey(recordKey(table as TableId, encodeIntHandle(row))),
    value: Buffer.from(`${table} ${row}`),
  }));
}

/** Returns what a follower applies, after checking that it has the same writes. */
function decoded(puts: readonly KeyOperation[]): readonly WriteOperation[] {
  const command = decodeCommand(encodeWrite(1, puts));
  assert.ok(command.kind === 'write');
  const texts = (all: readonly KeyOperation[]) => all.map((put) => put.kind === 'put' && [put.key, String(put.value)]);
  assert.deepEqual(texts(toKeyOperations(command.operations)), texts(puts));
  return command.operations;
}

test('a follower applies ascending rows as sorted batches that end with their tables, unless those have few rows', () => {
  const operations = decoded([rowsOf(1, 300), rowsOf(2, 1100), rowsOf(3, 5), rowsOf(4, 40), rowsOf(5, 1)].flat());
  assert.deepEqual(
    operations.map((operation) => operation.kind === 'run' && operation.count),
    [300, 1024, 76, 45, 1],
  );
});

test('an entry whose keys repeat or descend is not a sorted batch', () => {
  const rows = rowsOf(1, 200);
  const last = rows.at(-1)!;
  for (const key of [last.key, last.key.slice(0, -1), rows[7]!.key, `${last.key}\0`]) {
    const operations = decoded([...rows, { kind: 'put', key: key as typeof last.key, value: Buffer.from('v') }]);
    assert.equal(operations.length, key > last.key ? 1 : 201);
  }
});
