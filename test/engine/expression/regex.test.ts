import assert from 'node:assert/strict';
import { test } from 'node:test';
import { caseVariants } from '../../../engine/expression/regex/case-folding.ts';
import { BacktrackingMachine, NO_MATCH } from '../../../engine/expression/regex/machine.ts';
import { nativePattern } from '../../../engine/expression/regex/native.ts';
import { parsePattern } from '../../../engine/expression/regex/parser.ts';
import { compileProgram } from '../../../engine/expression/regex/program.ts';
import { Regex } from '../../../engine/expression/regex/regex.ts';

const FLAGS = { ignoreCase: true, multiline: false, dotAll: false, unixLines: false, comments: false };
const LIMITS = { ticks: 32, stackBytes: 8_000_000 };

/** A sequence of numbers that is the same in every run. */
function dice(seed: number): (sides: number) => number {
  let state = seed;
  return (sides) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
    return (state >>> 16) % sides;
  };
}

test('simple patterns match the same with native RegExp and with the backtracking engine', () => {
  const roll = dice(7);
  const pick = (from: readonly string[]): string => from[roll(from.length)] as string;
  const atoms = [
    'a',
    'b',
    'ab',
    '[a-c]',
    '[^a]',
    '\\w',
    '\\d',
    '.',
    '\\s',
    '(a|b)',
    '(?:ab|c)',
    '(b+)',
    '\\b',
    '$',
    '^',
  ];
  const counts = ['', '', '', '*', '+', '?', '*?', '{2}', '{1,2}', '+?'];
  let native = 0;
  for (let i = 0; i < 2_000; i++) {
    const parts = Array.from({ length: 1 + roll(4) }, () => {
      const atom = pick(atoms);
      return atom === '\\b' || atom === 'ab' ? atom : atom + pick(counts);
    });
    const flags = { ...FLAGS, ignoreCase: roll(2) === 0, multiline: roll(3) === 0 };
    const parsed = parsePattern(parts.join(''), flags);
    const quick = nativePattern(parsed.pattern);
    if (quick === undefined) continue;
    native++;
    const machine = new BacktrackingMachine(compileProgram(parsed));
    for (let t = 0; t < 5; t++) {
      const text = Array.from({ length: roll(8) }, () => pick(['a', 'b', 'c', 'A', 'B', '1', ' ', '\n', '\r\n'])).join(
        '',
      );
      quick.expression.lastIndex = 0;
      const match: RegExpExecArray | null = quick.expression.exec(text);
      machine.begin(LIMITS);
      let expected: unknown;
      for (let at = 0; at <= text.length && expected === undefined; at++) {
        const end = machine.match(text, at, 0);
        if (end !== NO_MATCH) expected = [at, text.slice(at, end)];
      }
      const actual: unknown = match === null ? undefined : [match.index, match[0]];
      assert.deepEqual(actual, expected, `${parts.join('')} on ${JSON.stringify(text)}`);
    }
  }
  assert.ok(native > 500, `${native} patterns were simple`);
});

test('patterns that exceed the time, stack or nesting limit fail with the error numbers of MySQL', () => {
  const regex = new Regex('^(a+)+$', FLAGS);
  const text = `${'a'.repeat(60)}!`;
  assert.throws(() => regex.search(text, () => LIMITS).find(0), { errno: 3699 });
  const deep = new Regex('^(?:a|b)*c', FLAGS);
  const shallow = { ticks: 0, stackBytes: 1_000 };
  assert.throws(() => deep.search('ab'.repeat(5_000), () => shallow).find(0), { errno: 3698 });
  assert.throws(() => new Regex('('.repeat(1_000), FLAGS), { errno: 3700 });
});

test('a regex search with heavy backtracking finds the correct matches and calls the slow-search callback once', () => {
  const regex = new Regex('(a+)+(b)', FLAGS);
  const text = `${'a'.repeat(14)}!aab ${'a'.repeat(14)}!ab`;
  let told = 0;
  const search = regex.search(text, () => ({ ...LIMITS, beforeLong: () => told++ }));
  assert.deepEqual(search.find(0), { start: 15, end: 18, groups: ['aab', 'aa', 'b'] });
  assert.deepEqual(search.find(18), { start: 34, end: 36, groups: ['ab', 'a', 'b'] });
  assert.equal(search.find(36), undefined);
  assert.equal(told, 1);
});

test('a paused regex search can be resumed step by step while other searches use the same pattern', () => {
  const regex = new Regex('^(a+)+$', FLAGS);
  const stepsOf = (text: string): number => {
    let rest = (): boolean => true;
    const beforeLong = (step: () => boolean): never => {
      rest = step;
      throw new Error('left');
    };
    assert.throws(() => regex.search(text, () => ({ ...LIMITS, beforeLong })).find(0), /left/);
    let steps = 1;
    for (; !rest(); steps++) assert.equal(regex.search('aaa', () => LIMITS).find(0)?.end, 3);
    return steps;
  };
  assert.ok(stepsOf(`${'a'.repeat(16)}!`) > 10);
  assert.throws(() => stepsOf(`${'a'.repeat(60)}!`), { errno: 3699 });
});

test('all case variants of an ASCII letter, such as k, K and the Kelvin sign, are case variants of each other', () => {
  for (let code = 0; code < 128; code++) {
    for (const variant of caseVariants(code) ?? []) {
      assert.deepEqual(
        new Set(caseVariants(variant)),
        new Set(caseVariants(code)),
        String.fromCodePoint(code, variant),
      );
    }
  }
  assert.deepEqual(caseVariants(0x6b), [0x6b, 0x4b, 0x212a]);
});
