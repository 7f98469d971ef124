import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from './free-ports.js';

test('two processes that prefer the same range get different ports, even while no server listens on them', async () => {
  // A second instance of the module has its own state and the same process id.
  const other = await import(new URL('./free-ports.js?other', import.meta.url).href);
  const ports = [...(await freePorts(5)), ...(await other.freePorts(5))];
  assert.equal(new Set(ports).size, 10);
});
