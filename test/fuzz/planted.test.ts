import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PLANTED } from './planted.ts';

test('the code that each mutation test of the fuzzer replaces still exists', () => {
  const compiled = (module: string) => readFileSync(join(import.meta.dirname, '..', '..', module), 'utf8');
  const outdated = PLANTED.filter(({ module, from }) => !compiled(module).includes(from));
  assert.deepEqual(outdated, []);
});
