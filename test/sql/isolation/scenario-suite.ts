/** Loads the scenario files, and compares or records the results of their scenarios. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Played, play, resultsOf, waitText } from './player.ts';
import {
  expectedResult,
  hasNote,
  type Level,
  matches,
  noteKindOf,
  parseScenarios,
  type Scenario,
  type ScenarioFile,
  SYSTEMS,
  withoutMessage,
} from './scenario-file.ts';
import type { Target } from './target.ts';

/** The files are read from the source tree, because the compiler does not copy them. */
export const SCENARIO_FOLDER = join(
  import.meta.dirname,
  '..',
  '..',
  '..',
  '..',
  'test',
  'sql',
  'isolation',
  'scenarios',
);

const DEADLOCK = 'error 1213';

export interface ScenarioRun {
  /** The file, the scenario and the level. */
  readonly title: string;
  readonly file: ScenarioFile;
  readonly scenario: Scenario;
  readonly level: Level;
}

/** Returns the files by name. */
export function loadScenarioFiles(): Map<string, ScenarioFile> {
  const names = readdirSync(SCENARIO_FOLDER).sort();
  return new Map(names.map((name) => [name, parseScenarios(readFileSync(join(SCENARIO_FOLDER, name), 'utf8'))]));
}

export function runsOf(name: string, file: ScenarioFile): ScenarioRun[] {
  return file.scenarios.flatMap((scenario) =>
    scenario.levels.map((level) => ({ title: `${name}: ${scenario.name} (${level})`, file, scenario, level })),
  );
}

export function appliesTo({ system }: Pick<Target, 'system'>, { scenario }: ScenarioRun): boolean {
  return system === 'mysql' || system === 'shoal' || !hasNote(scenario, 'one server');
}

/**
 * On TiKV, a waiter becomes the victim if a cycle closes just while it renews its request (see docs/operate/tikv.md). The rest of such
 * a run has no expected results. More of them than this would mean that the wrong victim is the rule.
 */
const MAX_OTHER_VICTIMS = 3;
let otherVictims = 0;

/** Returns whether the first difference is that a waiter was rolled back in place of the statement that closed the cycle. */
function hasOtherVictim(actual: readonly string[], expected: readonly string[], played: readonly Played[]): boolean {
  const at = actual.findIndex((got, step) => !matches(got, expected[step] ?? ''));
  const closer = played[at]?.waitedUntil;
  if (closer === undefined || !played[at]?.outcome.startsWith(DEADLOCK)) return false;
  // A stored program may catch the error, and return the word instead.
  return (
    /^(error 1213|deadlock)/.test(expected[closer] ?? '') && !matches(actual[closer] ?? '', expected[closer] ?? '')
  );
}

/** Plays a scenario, and returns a line for each step whose result is not the expected one. */
export async function differences(target: Target, { title, file, scenario, level }: ScenarioRun): Promise<string[]> {
  const { steps } = scenario;
  const expected = steps.map((step) => expectedResult(step, target.system, level));
  const shouldWait = (at: number, now: number): boolean =>
    steps.some((_step, until) => until > now && expected[at]?.startsWith(waitText(steps, at, until)));
  const setup = [...file.setup, ...scenario.setup];
  const played = await play(target, { setup, steps, levelOf: () => level, shouldWait });
  const actual = resultsOf(steps, played);
  if (target.system === 'tikv' && hasOtherVictim(actual, expected, played) && ++otherVictims <= MAX_OTHER_VICTIMS) {
    console.log(`${title}: a waiter was the deadlock victim, so the later steps are not compared`);
    return [];
  }
  return steps.flatMap(({ session, sql }, at) => {
    const [got = '', wanted = ''] = [actual[at], expected[at]];
    return matches(got, wanted)
      ? []
      : [`step ${at + 1}, ${session}: ${sql}\n    expected ${wanted}\n    actual   ${got}`];
  });
}

/** Plays a scenario and stores its results in it. Those of Shoal are stored only if the scenario explains a difference. */
export async function record(target: Target, { file, scenario, level }: ScenarioRun): Promise<void> {
  const { system } = target;
  const inherited = SYSTEMS[SYSTEMS.indexOf(system) - 1];
  if (inherited !== undefined && !hasNote(scenario, noteKindOf(system))) return;
  const { steps } = scenario;
  const setup = [...file.setup, ...scenario.setup];
  const actual = resultsOf(steps, await play(target, { setup, steps, levelOf: () => level }));
  for (const [at, step] of steps.entries()) {
    const result = actual[at] ?? '';
    if (inherited !== undefined && matches(result, expectedResult(step, inherited, level)))
      delete step.results[system][level];
    else if (!matches(result, expectedResult(step, system, level)))
      step.results[system][level] = withoutMessage(result);
  }
}
