import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runPlanScript } from './plan-script.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'plans');

for (const name of readdirSync(folder).filter((file) => file.endsWith('.plans'))) {
  test(`${name}: the plans match the golden file`, async () => {
    const text = readFileSync(join(folder, name), 'utf8');
    assert.equal(await runPlanScript(text), text);
  });
}
