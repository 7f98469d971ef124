import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Effect, type Symptom, symptomOf, Tolerance } from './tolerance.ts';

const [url, otherUrl] = ['mysql://127.0.0.1:1', 'mysql://127.0.0.1:2'];

function judge(effects: Effect[], symptom: Symptom) {
  const tolerance = new Tolerance();
  tolerance.allow([{ kind: 'disk full' }]);
  tolerance.allow(effects);
  tolerance.observe(url, symptom, `got ${symptom}`);
  return () => tolerance.check();
}

test('a chaos round accepts only the errors that its own faults can cause', () => {
  assert.doesNotThrow(judge([], 1213));
  assert.doesNotThrow(judge([{ kind: 'disk full' }], 1021));
  assert.doesNotThrow(judge([{ kind: 'server down', url }], 'lost connection'));
  assert.throws(judge([{ kind: 'storage unreachable' }], 1021), /got 1021/);
  assert.throws(judge([{ kind: 'storage unreachable' }], 1105), /got 1105/);
  assert.throws(judge([{ kind: 'subscriber down' }], 1180), /got 1180/);
  assert.throws(judge([{ kind: 'server down', url: otherUrl }], 'lost connection'), /got lost connection/);
});

test('a programming error in a chaos client is not taken for a lost connection', () => {
  assert.equal(symptomOf(new TypeError('x is undefined')), undefined);
  assert.equal(symptomOf({ code: 'ERR_ASSERTION' }), undefined);
  assert.equal(symptomOf({ code: 'ECONNRESET', errno: -104 }), 'lost connection');
});
