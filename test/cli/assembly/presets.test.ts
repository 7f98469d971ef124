/** Tests how commands and their settings become the description of a process. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeProcess } from '../../../cli/assembly/presets.ts';
import { configSchema } from '../../../cli/config.ts';

test('the TiKV-only mode still applies, with a warning that it is deprecated', () => {
  for (const command of ['pd', 'store'] as const) {
    const { listeners, warnings } = describeProcess(command, configSchema.parse({ [command]: { 'tikv-only': 'on' } }));
    assert.equal(listeners.rpc?.isTikvOnly, true);
    assert.match(String(warnings), new RegExp(`^${command}.tikv-only is deprecated`));
    assert.deepEqual(describeProcess(command, configSchema.parse({})).warnings, []);
  }
});

test('only the first node of a cluster runs --init, and the others say so', () => {
  const nodeAt = (addr: string): ReturnType<typeof describeProcess> =>
    describeProcess('start', configSchema.parse({ server: { init: 'a.sql' }, node: { addr, join: 'a:1,b:1' } }));
  assert.deepEqual([nodeAt('a:1').config.server.init, nodeAt('a:1').warnings], ['a.sql', []]);
  assert.equal(nodeAt('b:1').config.server.init, '');
  assert.match(String(nodeAt('b:1').warnings), /--init is ignored/);
});
