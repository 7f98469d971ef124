import assert from 'node:assert/strict';
import { test } from 'node:test';
import { warnAboutTikvVersions } from '../../cli/roles/detect-tikv.ts';
import { aStore } from '../pd/support/fixtures.ts';

test('only the TiKV versions whose change feed can crash cause a warning', () => {
  const warned: string[] = [];
  for (const version of ['7.5.7', '8.1.2', '8.4.0', '8.5.0', 'v8.5.3', '8.5.4', '8.5.10', '9.0.0'])
    warnAboutTikvVersions([aStore(1, { version })], { warn: () => void warned.push(version) });
  assert.deepEqual(warned, ['8.4.0', '8.5.0', 'v8.5.3']);
});
