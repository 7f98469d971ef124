import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, realEnv } from '../../base/index.ts';
import { connectionLimit } from '../../cli/connection-limit.ts';

const log = createLogger({ level: 'silent' });

/** Returns the effective limit when 100,000 connections are configured and the process may open `openFiles` files. */
function limitAt(openFiles: string): Promise<number> {
  const contents = Buffer.from(
    `Limit  Soft Limit  Hard Limit  Units\nMax open files            ${openFiles}   4096  files\n`,
  );
  return connectionLimit({ ...realEnv.disk, readFile: () => Promise.resolve(contents) }, 100_000, log);
}

test('the connection limit reserves file descriptors for the Raft log and the storage engine', async () => {
  assert.equal(await limitAt('1024'), 768);
  assert.equal(await limitAt('300'), 150);
  assert.equal(await limitAt('1048576'), 100_000);
  assert.equal(await limitAt('unlimited'), 100_000);
});
