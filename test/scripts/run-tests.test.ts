import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const RUNNER = 'scripts/run-tests.mjs';
const STARTS_ANOTHER_RUN = `
  import { execFileSync } from 'node:child_process';
  import { copyFileSync } from 'node:fs';
  execFileSync(process.execPath, ['${RUNNER}', 'third'], { env: {} });
  copyFileSync(process.argv[1], 'entry');`;

test('a test run keeps its generated entry files while another run starts and ends in the same checkout', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-runner-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const name of [RUNNER, 'dist/test/support/sample.js'])
    cpSync(join(import.meta.dirname, '../../..', name), join(root, name));
  const files = {
    'package.json': '{ "type": "module" }',
    'scripts/source-positions.mjs': '',
    'scripts/fail-on-bugs.mjs': '',
    'dist/test/first.test.js': STARTS_ANOTHER_RUN,
    'dist/test/second.test.js': '',
    'dist/test/third.test.js': '',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  const { status, stdout } = spawnSync(process.execPath, [RUNNER], { cwd: root, env: {}, encoding: 'utf8' });
  assert.equal(status, 0, stdout);
  assert.match(readFileSync(join(root, 'entry'), 'utf8'), /first\.test\.js.*second\.test\.js/s);
});
