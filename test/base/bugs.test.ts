import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recoverWith } from '../../base/index.ts';

test('the catch-all error handler warns once about a repeated programming error, and never about expected errors', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const recovered = (work: () => unknown) =>
    Promise.resolve()
      .then(work)
      .catch(recoverWith(() => 'fallback'));
  assert.equal(await recovered(() => JSON.parse('{')), 'fallback');
  assert.equal(await recovered(() => new URL('no url')), 'fallback');
  assert.equal(warn.mock.callCount(), 0);
  for (let i = 0; i < 2; i++) assert.equal(await recovered(() => JSON.parse('null').missing), 'fallback');
  assert.equal(warn.mock.callCount(), 1);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /TypeError.*missing/);
});
