import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { openFilesLimit } from '../../base/env/real/open-files.ts';
import { createLogger, realEnv } from '../../base/index.ts';
import { connectionLimit, socketLimits } from '../../cli/connection-limit.ts';
import { POSIX_ONLY } from '../support/platform.ts';

const log = createLogger({ level: 'silent' });

/** Returns the effective limit when 100,000 connections are configured and the process may open `openFiles` files. */
function limitAt(openFiles: string): number {
  const contents = `Limit  Soft Limit  Hard Limit  Units\nMax open files            ${openFiles}   4096  files\n`;
  return connectionLimit(
    socketLimits({ ...realEnv.host, openFilesLimit: () => openFilesLimit(contents) }, false).mysql,
    100_000,
    log,
  );
}

test('the connection limit reserves file descriptors for the Raft log and the storage engine', () => {
  assert.equal(limitAt('1024'), 640);
  assert.equal(limitAt('300'), 150);
  assert.equal(limitAt('1048576'), 100_000);
  assert.equal(limitAt('unlimited'), 100_000);
});

test('the limit on open files is found without /proc, as on macOS', POSIX_ONLY, () => {
  const module = new URL('../../base/env/real/open-files.js', import.meta.url).href;
  const program = `import(${JSON.stringify(module)}).then((m) => console.log(String(m.openFilesLimit(''))))`;
  const words = ['-c', 'ulimit -n 200 && exec "$@"', 'sh', process.execPath, '-e', program];
  assert.equal(execFileSync('sh', words, { encoding: 'utf8' }), '200\n');
});
