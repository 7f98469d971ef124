import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk, SeededRandom } from '../../../base/index.ts';
import { type IndexInfo, vectorType } from '../../../engine/index.ts';
import { CacheSlot } from '../../../sql/columnar/storage/segments/part-cache.ts';
import { pack } from '../../../sql/offload/packing.ts';
import { normalVector } from '../../support/vectors.ts';
import { FedReplica } from '../columnar/fed-replicas.ts';
import { tableOf } from '../columnar/storage/small-tables.ts';

const ROWS = 1024;
const DIMENSION = 64;
const LIMIT_BYTES = 2 << 20;
const FILLER_BYTES = 4096;

test('building a vector index evicts entries from a full cache to get memory, and frees that memory afterwards', async () => {
  const table = tableOf([vectorType(DIMENSION)]);
  const fed = new FedReplica(new MemoryDisk(), table, { limitBytes: LIMIT_BYTES, blockRows: ROWS });
  const random = new SeededRandom(1);
  await fed.load(
    new Map(Array.from({ length: ROWS }, (_, id) => [id, [new Uint8Array(normalVector(random, DIMENSION).buffer)]])),
  );
  await fed.replicas.untilIdle();
  await fed.commit([]);
  const { memory } = fed.replicas;
  for (let bytes = 0; bytes < LIMIT_BYTES; bytes += FILLER_BYTES) memory.cache.offer(new CacheSlot(), 0, FILLER_BYTES);
  const vectorBytes = 4 * ROWS * DIMENSION;
  assert.ok(memory.cache.bytes > LIMIT_BYTES - vectorBytes / 4);

  const index: Partial<IndexInfo> = {
    id: 1 as IndexInfo['id'],
    kind: 'vector',
    metric: 'cosine',
    columns: [{ columnOffset: 0, prefixLength: -1, descending: false }],
  };
  const started = await fed.send('define', pack({ ...table, indexes: [index] }));
  assert.equal(started.vectorIndexes?.[0]?.waiting, ROWS);
  await fed.replicas.untilIdle();
  assert.ok(memory.cache.bytes < LIMIT_BYTES - 2 * vectorBytes);
  const { vectorIndexes, size } = await fed.send('define', pack({ ...table, indexes: [index] }));
  assert.equal(vectorIndexes?.[0]?.indexed, ROWS);
  assert.ok(size!.memoryBytes < vectorBytes / 4);
});
