import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORMS } from './forms.ts';
import { casesOf, type Source } from './runner.ts';
import type { Answer } from './session.ts';
import { judge } from './verdict.ts';

/** Judges a select list in which all answers are `right`, except Shoal's from `source`. */
function verdictOf(text: string, value: string, source: Source, right: Answer, given: Answer): string {
  const form = FORMS.find((each) => each.text === text) ?? assert.fail(text);
  const isTested = (each: { readonly source: Source; readonly binding?: { readonly name: string } | undefined }) =>
    each.source === source && (each.binding?.name ?? 'VAR_STRING') === 'VAR_STRING';
  const tested = casesOf(form).find((each) => isTested(each) && each.value.text === value && each.clause === 'select');
  return judge(
    tested ?? assert.fail(value),
    (each) => (isTested(each) ? given : right),
    () => right,
  );
}

const FAULTS: readonly (readonly [form: string, value: string, source: Source, right: Answer, wrong: Answer])[] = [
  ['TIMEDIFF(§, began)', '2024-01-05 10:00:00', 'variable', ['00:00:00'], [null]],
  ['TIMEDIFF(§, began)', '2024-01-05 10:00:00', 'parameter', ['00:00:00'], [null]],
  ['§ + INTERVAL 3 HOUR', '2024-01-05 10:00:00', 'variable', ['2024-01-05 13:00:00'], ['2024-01-05 13:00:00.000000']],
  ['began <> §', '0000-00-00 00:00:00', 'parameter', ['1', '1', '0', null], [null, null, null, null]],
  ['day < §', '2024-02-31', 'parameter', ['1', '1', '1', null], [null, null, null, null]],
  ['COALESCE(number, label, §)', 'abc', 'parameter', ['2', '24', '0', 'abc'], ['2', '24', '0', '0']],
  ["LEFT('abcdef', §)", '2.5', 'parameter', ['abc'], ['ab']],
];

for (const [form, value, source, right, wrong] of FAULTS) {
  test(`no known difference hides a wrong ${form} of a ${source}`, () => {
    assert.equal(verdictOf(form, value, source, right, right), 'passed');
    assert.equal(verdictOf(form, value, source, right, wrong), 'failed');
  });
}
