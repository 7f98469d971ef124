/** Loads the scenario files, and compares or records the results of their scenarios. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { play, resultsOf, waitText } from './player.ts';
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

/** Plays a scenario, and returns a line for each step whose result is not the expected one. */
export async function differences(target: Target, { file, scenario, level }: ScenarioRun): Promise<string[]> {
  const { steps } = scenario;
  const expected = steps.map((step) => expectedResult(step, target.system, level));
  const shouldWait = (at: number, now: number): boolean =>
    steps.some((_step, until) => until > now && expected[at]?.startsWith(waitText(steps, at, until)));
  const setup = [...file.setup, ...scenario.setup];
  const actual = resultsOf(steps, await play(target, { setup, steps, levelOf: () => level, shouldWait }));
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
