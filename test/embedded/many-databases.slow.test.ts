/** 500 tests over four workers, each with a database of its own, prepared once. */

import { deepEqual } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const LIBRARY = join(import.meta.dirname, '..', '..', 'program', 'index.mjs');
const WORKERS = 4;
const TESTS = 500;

const SUITE = `
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prepared } from ${JSON.stringify(LIBRARY)};

const tables = Array.from({ length: 20 }, (_, i) => \`CREATE TABLE t\${i} (id INT PRIMARY KEY, name VARCHAR(40), KEY (name));\`);
const fresh = prepared((db) => db.run(tables.join('')));

for (let i = 0; i < ${TESTS / WORKERS}; i++) {
  test(\`test \${i}\`, async () => {
    const db = await fresh();
    await db.query('INSERT INTO t3 VALUES (?, ?)', [i, 'tea']);
    assert.deepEqual((await db.query('SELECT * FROM t3')).rows, [{ id: i, name: 'tea' }]);
    if (i % 2 === 0) await db.close();
  });
}
`;

test('500 tests with embedded databases pass on four workers and leave no files', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-suite-'));
  const files = Array.from({ length: WORKERS }, (_, i) => `worker-${i}.test.mjs`);
  for (const file of files) await writeFile(join(directory, file), SUITE);
  // A runner inside a runner would report to the outer one.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const args = ['--test', '--test-reporter=tap', `--test-concurrency=${WORKERS}`, ...files];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: directory, env, maxBuffer: 1 << 24 });
  deepEqual(/^# pass (\d+)$/m.exec(stdout)?.[1], String(TESTS));
  deepEqual((await readdir(directory)).sort(), files);
  await rm(directory, { recursive: true });
});
