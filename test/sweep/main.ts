/**
 * Runs the sweep on Shoal and on MySQL 8.0, which are started unless their addresses are given.
 *
 *   npm run test:sweep -- [--only REGEXP] [--shoal URL] [--mysql URL] [--known NAME]
 *
 * `--only` selects forms by their text, as does `SHOAL_TEST_SAMPLE`. `--known` also prints the cases of a known difference.
 */

import { parseArgs } from 'node:util';
import { Shoal } from '../../embedded/index.ts';
import { startMySql } from '../support/mysql-server.ts';
import { sampleOf } from '../support/sample.ts';
import { FORMS, type Form } from './forms.ts';
import { type Case, casesOf, describeCase, Runner } from './runner.ts';
import type { Answer } from './session.ts';
import { type Answers, agreesWithColumn, answersOf, judge } from './verdict.ts';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    shoal: { type: 'string' },
    mysql: { type: 'string' },
    known: { type: 'string' },
  },
});
const PRINTED_PER_FORM = 5;

await using embedded = options.shoal === undefined ? await Shoal.create() : undefined;
const shoal = await Runner.open(options.shoal ?? (await embedded?.listen())?.url ?? '', { isMySql: false });
// The server stops when this process exits.
const mysql = await Runner.open(
  options.mysql ?? (await startMySql(['--performance-schema=OFF', '--skip-log-bin'])).url,
  {
    isMySql: true,
  },
);

const isInProgram = ({ source }: Case): boolean => source === 'variable' || source === 'NEW';

async function answer(
  form: Form,
  cases: readonly Case[],
): Promise<{ readonly ours: Answers; readonly theirs: Answers }> {
  const plain = cases.filter((each) => !isInProgram(each));
  const [own, expected] = await Promise.all([shoal.run(cases), mysql.run(plain)]);
  const ours = answersOf(cases, own);
  // MySQL 8.0 crashes on some aggregates of variables.
  const doubtful = cases.filter(
    (each) => isInProgram(each) && form.role !== 'aggregate' && !agreesWithColumn(each, ours),
  );
  const more = doubtful.length === 0 ? [] : await mysql.run(doubtful);
  return { ours, theirs: answersOf([...plain, ...doubtful], [...expected, ...more]) };
}

function shown(given: Answer | undefined): string {
  return typeof given === 'number' ? `error ${given}` : (JSON.stringify(given)?.slice(0, 200) ?? 'not asked');
}

const counts = new Map<string, number>();
for (const form of sampleOf(FORMS.filter(({ text }) => new RegExp(options.only ?? '').test(text)))) {
  const cases = casesOf(form);
  const { ours, theirs } = await answer(form, cases);
  const verdicts = cases.map((each) => judge(each, ours, theirs));
  for (const verdict of verdicts) counts.set(verdict, (counts.get(verdict) ?? 0) + 1);
  const reported = cases.filter((_, i) => verdicts[i] === 'failed' || verdicts[i] === options.known);
  for (const each of reported.slice(0, PRINTED_PER_FORM)) {
    const column = ours({ ...each, source: 'column', binding: undefined });
    console.log(
      `${describeCase(each)}\n  Shoal: ${shown(ours(each))}\n  MySQL: ${shown(theirs(each))}\n  As a column: ${shown(column)}`,
    );
  }
  if (reported.length > PRINTED_PER_FORM) console.log(`${reported.length - PRINTED_PER_FORM} more of ${form.text}`);
}
await Promise.all([shoal.close(), mysql.close()]);

const { passed = 0, failed = 0, ...known } = Object.fromEntries(counts);
for (const [name, count] of Object.entries(known)) console.log(`known difference ${name}: ${count}`);
console.log(`${passed} cases agree, ${failed} differ`);
console.log(`${failed === 0 ? 1 : 0} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
