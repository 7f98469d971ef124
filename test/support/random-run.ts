/** The seed and the budget of a random suite, and the command that repeats a part of its run. */

import { randomInt } from 'node:crypto';

/** The options that every random suite passes to `parseArgs`. */
export const RANDOM_RUN_OPTIONS = { seed: { type: 'string' }, minutes: { type: 'string' } } as const;

/** Suites count seeds upwards from the first, and all of them must fit into 31 bits. */
const MAX_FIRST_SEED = 1e9;

export interface RandomRunSettings {
  /** A new seed is drawn by default. */
  readonly seed?: string | undefined;
  readonly minutes?: string | undefined;
  /** The number of steps, such as rounds or statements. With `minutes` too, the run ends at the first of both limits. */
  readonly steps?: string | undefined;
  /** The number of steps if neither limit is given. */
  readonly defaultSteps: number;
}

function parseNumber(text: string, pattern: RegExp, what: string): number {
  if (!pattern.test(text)) throw new Error(`'${text}' is not ${what}`);
  return Number(text);
}

export class RandomRun {
  readonly seed: number;
  readonly maxSteps: number;
  readonly #budgetMs: number;
  readonly #nowMs: () => number;
  #startedMs: number | undefined;

  constructor({ seed, minutes, steps, defaultSteps }: RandomRunSettings, nowMs = (): number => performance.now()) {
    const unlimited = Number.POSITIVE_INFINITY;
    this.seed = seed === undefined ? randomInt(1, MAX_FIRST_SEED) : parseNumber(seed, /^\d+$/, 'a seed');
    this.#budgetMs =
      minutes === undefined ? unlimited : 60_000 * parseNumber(minutes, /^\d*\.?\d+$/, 'a number of minutes');
    if (steps !== undefined) this.maxSteps = parseNumber(steps, /^\d+$/, 'a count');
    else this.maxSteps = minutes === undefined ? defaultSteps : unlimited;
    this.#nowMs = nowMs;
  }

  /** Returns whether another step may start. The time counts from the first call, which leaves out the suite's setup. */
  hasMore(stepsDone: number): boolean {
    const nowMs = this.#nowMs();
    this.#startedMs ??= nowMs;
    return stepsDone < this.maxSteps && nowMs - this.#startedMs <= this.#budgetMs;
  }

  /** Yields consecutive seeds, one for each step. */
  *seeds(): Generator<number> {
    for (let step = 0; this.hasMore(step); step++) yield this.seed + step;
  }
}

/**
 * Returns a line with the npm command that repeats a failure. It has the arguments of this process without the time
 * budget, and with `options` in place of those of the same names. An undefined option is removed.
 */
export function repeatLine(
  script: string,
  options: Readonly<Record<string, string | number | undefined>>,
  args: readonly string[] = process.argv.slice(2),
): string {
  const replaced = ['minutes', ...Object.keys(options)].map((name) => `--${name}`);
  const kept = args.filter(
    (word, at) => ![word.split('=')[0], args[at - 1]].some((flag) => replaced.includes(flag ?? '')),
  );
  const added = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, `${value}`],
  );
  const quoted = [...kept, ...added].map((word) =>
    /^[\w=:/@.,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`,
  );
  return `repeat with: npm run ${script} -- ${quoted.join(' ')}`;
}
