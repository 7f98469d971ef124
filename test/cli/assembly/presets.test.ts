/** Tests how commands and their settings become the description of a process. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeProcess } from '../../../cli/assembly/presets.ts';
import { configSchema } from '../../../cli/config.ts';

test('only the first node of a cluster runs --init, and the others say so', () => {
  const nodeAt = (addr: string): ReturnType<typeof describeProcess> =>
    describeProcess('start', configSchema.parse({ server: { init: 'a.sql' }, node: { addr, join: 'a:1,b:1' } }));
  assert.deepEqual([nodeAt('a:1').config.server.init, nodeAt('a:1').warnings], ['a.sql', []]);
  assert.equal(nodeAt('b:1').config.server.init, '');
  assert.match(String(nodeAt('b:1').warnings), /--init is ignored/);
});
