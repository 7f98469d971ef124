/** Compares the requests that each kind of transaction sends with the golden files of this folder. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { DEPLOYMENTS } from './deployments.ts';
import { goldenPath, recordScripts } from './record.ts';

for (const name of DEPLOYMENTS) {
  test(`${name}: transactions send the recorded requests`, async () => {
    assert.equal(await recordScripts(name), readFileSync(goldenPath(name), 'utf8'));
  });
}
