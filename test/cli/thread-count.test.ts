import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canMoveSockets } from '../../base/index.ts';
import { configSchema } from '../../cli/config.ts';
import { sqlThreadsOf } from '../../cli/threads/thread-count.ts';

function threadsOn(processors: number, settings: object): number {
  return sqlThreadsOf(configSchema.parse(settings), processors).sqlThreads?.count ?? 0;
}

test('a single server uses its cores, and a node only those of --cores', () => {
  const node = { addr: '127.0.0.1:2379' };
  assert.deepEqual(
    [threadsOn(8, {}), threadsOn(2, {}), threadsOn(8, { node }), threadsOn(8, { node, server: { cores: 4 } })],
    canMoveSockets() ? [8, 1, 0, 4] : [0, 0, 0, 0],
  );
});

test('a server in memory refuses further cores', () => {
  assert.equal(threadsOn(8, { server: { memory: true } }), 0);
  assert.throws(() => threadsOn(8, { server: { memory: true, cores: 2 } }), /--memory cannot be combined with --cores/);
});
