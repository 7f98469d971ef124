/** Plays a random interleaving and judges it. A faulty one is shrunk and printed as a scenario. */

import { type Played, play, resultsOf } from '../player.ts';
import { LEVELS, newStep, printScenario, type Step, withoutMessage } from '../scenario-file.ts';
import type { Target } from '../target.ts';
import { FINAL_READS, type Interleaving, setupOf } from './generate.ts';
import { Tables } from './model.ts';
import { judge, type Verdict } from './oracle.ts';

export interface Trial {
  readonly interleaving: Interleaving;
  /** The interleaving's steps and then the final reads. */
  readonly steps: readonly Step[];
  readonly played: readonly Played[];
  readonly verdict: Verdict;
}

export async function runTrial(target: Target, interleaving: Interleaving): Promise<Trial> {
  const steps = [...interleaving.steps, ...FINAL_READS];
  const levelOf = (session: string) => interleaving.levels.get(session) ?? 'RR';
  const played = await play(target, { setup: setupOf(interleaving), steps, levelOf });
  return { interleaving, steps, played, verdict: judge(interleaving, played) };
}

/** Yields the interleavings that have one session, statement or row less. */
function* reductions(whole: Interleaving): Generator<Interleaving> {
  const { steps, rows, action } = whole;
  for (const name of new Set(steps.map(({ session }) => session))) {
    yield { ...whole, steps: steps.filter(({ session }) => session !== name) };
  }
  for (const step of steps) {
    if (step.statement !== undefined) yield { ...whole, steps: steps.filter((other) => other !== step) };
  }
  for (const key of rows.keys()) {
    const tables = new Tables(rows, action);
    tables.rows.delete(key);
    if (tables.isConsistent()) yield { ...whole, rows: tables.rows };
  }
}

/** Removes parts of a faulty interleaving for as long as it stays faulty. */
export async function shrink(target: Target, trial: Trial): Promise<Trial> {
  for (const smaller of reductions(trial.interleaving)) {
    const next = await runTrial(target, smaller);
    if (next.verdict.kind === 'fault') return shrink(target, next);
  }
  return trial;
}

/** Formats a trial as a scenario that has the observed results. */
export function describeTrial(seed: number, { interleaving, steps, played, verdict }: Trial): string {
  const levels = [...interleaving.levels].filter(([name]) => steps.some(({ session }) => session === name));
  const level = levels[0]?.[1] ?? 'RR';
  const settings = levels
    .filter(([, own]) => own !== level)
    .map(([session, own]) => newStep(session, `SET SESSION TRANSACTION ISOLATION LEVEL ${LEVELS[own]}`));
  const results = resultsOf(steps, played);
  const observed = steps.map(({ session, sql }, at) => {
    const step = newStep(session, sql);
    step.results.mysql[level] = withoutMessage(results[at] ?? '');
    return step;
  });
  const name = `seed ${seed}`;
  const scenario = {
    name,
    levels: [level],
    notes: [],
    setup: setupOf(interleaving),
    steps: [...settings, ...observed],
  };
  return `${name}: ${verdict.kind === 'fault' ? verdict.reason : verdict.kind}\n${printScenario(scenario)}`;
}
