import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { compilingQuickly } from '../../cli/quick-compiling.ts';

test('code is made quickly from the first word of a long statement until a round has passed without one', () => {
  const told: boolean[] = [];
  const rounds: (() => void)[] = [];
  const timers = {
    after: (_: number, callback: () => void) => {
      rounds.push(callback);
      return { cancel: () => undefined };
    },
    nextTurn: () => undefined,
  };
  const note = compilingQuickly({ timers }, { setQuickCompiling: (isQuick) => told.push(isQuick) });
  note();
  note();
  rounds.shift()?.();
  assert.deepEqual(told, [true]);
  rounds.shift()?.();
  assert.deepEqual(told, [true, false]);
  assert.equal(rounds.length, 0);
  note();
  assert.deepEqual(told, [true, false, true]);
});

test('V8 bears the change in the middle of its compiling, and takes the bytecode of the build afterwards', () => {
  const program = `
    const { setV8Flags, setQuickCompiling } = require('./v8-flags.cjs');
    const { cachedDataVersionTag } = require('node:v8');
    setV8Flags('start');
    const tag = cachedDataVersionTag();
    for (let n = 0; n < 60; n++) {
      const steps = Array.from({ length: 25 }, (_, i) => 'x = (x * ' + (n + i) + ' + 1) | 0;').join('');
      const callees = [0, 1, 2, 3].map((i) => 'function f' + i + '(x) {' + steps + 'return x }').join('');
      const caller = new Function(callees + 'return (x) => f0(f1(f2(f3(x))))')();
      for (let i = 0, x = 0; i < 3000; i++) {
        x = caller(x);
        if (i % 10 === 0) setQuickCompiling(i % 20 === 0);
      }
    }
    console.log(cachedDataVersionTag() === tag);`;
  const cwd = join(import.meta.dirname, '..', '..', 'cli');
  assert.equal(execFileSync(process.execPath, ['-e', program], { cwd, encoding: 'utf8' }), 'true\n');
});
