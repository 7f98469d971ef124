/** Compares seeded random queries with and without pushdown: their rows in order, their errors and their warnings. */

import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '../../../../base/index.ts';
import { QueryMaker } from '../random-queries.ts';
import { TikvQueryMaker } from './queries.ts';
import type { Comparison, Outcome, Session } from './session.ts';
import { SHAPES, statementsOf } from './tables.ts';

const ZONES = ['+00:00', '+05:30', '-08:00', 'Europe/Berlin', 'Europe/Berlin', 'America/New_York'];
const MODES = [
  'default',
  'default',
  "''",
  "'ALLOW_INVALID_DATES'",
  "'TRADITIONAL,NO_UNSIGNED_SUBTRACTION'",
  "'NO_BACKSLASH_ESCAPES'",
];
const QUERIES_PER_BLOCK = 20;
/** Every so many queries come from the generator for Shoal's own stores, most of whose functions TiKV does not get. */
const GENERAL_EVERY = 6;
const PROGRESS_EVERY = 250;
const EXCERPT_LENGTH = 150;
const CONVERSION = /Truncated incorrect (DOUBLE|DECIMAL|INTEGER) value/;
const EVALUATED_TWICE = /avg\(|\(distinct /;
/** An overflow, or an invalid date constant. */
const EVALUATION_ERROR = /^(1690|1525) /;

export interface RandomReport {
  /** The queries for which EXPLAIN shows a filter, an aggregate, a top-N or a limit on the stores. */
  planned: number;
  /** The same by executor. */
  readonly executors: Record<string, number>;
  /** The queries that failed both ways, and those that warned alike. */
  failed: number;
  warned: number;
  /** The queries whose outcomes differ only as `isUnspecified` allows. */
  unspecified: number;
  readonly differences: string[];
}

/** Queries that run under the same session settings. */
export interface Block {
  readonly settings: string;
  readonly queries: readonly string[];
}

/** Creates the tables in the session's database, which must be empty, and returns the queries over them. */
export async function prepareRandomQueries(session: Session, seed: number, count: number): Promise<Block[]> {
  const random = new SeededRandom(seed);
  const [general, maker] = [new QueryMaker(random), new TikvQueryMaker(random)];
  await session.query("set time_zone = '+00:00', sql_mode = 'ALLOW_INVALID_DATES'");
  await general.fill(session, 48);
  for (const shape of SHAPES) for (const text of statementsOf(shape, random)) await session.query(text);
  await session.query('split table signed by (30), (90)');
  await session.query('split table by_text index k0 by (1)');
  const blocks: Block[] = [];
  for (let from = 0; from < count; from += QUERIES_PER_BLOCK) {
    const [zone, mode] = [ZONES[random.below(ZONES.length)], MODES[random.below(MODES.length)]];
    const queries = Array.from({ length: Math.min(QUERIES_PER_BLOCK, count - from) }, (_, i) =>
      (from + i) % GENERAL_EVERY === 0 ? general.query() : maker.query(),
    );
    blocks.push({ settings: `set time_zone = '${zone}', sql_mode = ${mode}`, queries });
  }
  return blocks;
}

/** The sessions run blocks concurrently. */
export async function compareBlocks(
  sessions: readonly Session[],
  blocks: readonly Block[],
  progress: (line: string) => void,
): Promise<RandomReport> {
  const report: RandomReport = { planned: 0, executors: {}, failed: 0, warned: 0, unspecified: 0, differences: [] };
  const remaining = blocks.values();
  let done = 0;
  const work = async (session: Session): Promise<void> => {
    for (const { settings, queries } of remaining) {
      await session.query(settings);
      for (const text of queries) {
        const difference = record(report, text, await session.compare(text));
        if (difference !== undefined) {
          report.differences.push(`the outcomes differ: ${settings}; ${text}`);
          progress(`${settings}; ${text}\n${difference}`);
        }
        if (++done % PROGRESS_EVERY === 0) progress(`${report.differences.length} of ${done} queries differ so far`);
      }
    }
  };
  await Promise.all(sessions.map(work));
  return report;
}

/** Counts the comparison, and returns both outcomes around their first difference, if they have one. */
function record(report: RandomReport, text: string, comparison: Comparison): string | undefined {
  const { plain, pushed, executors } = comparison;
  if (plain.error !== undefined && pushed.error !== undefined) report.failed++;
  if ((pushed.warnings?.length ?? 0) > 0 && isDeepStrictEqual(plain.warnings, pushed.warnings)) report.warned++;
  if (executors.length > 0) report.planned++;
  for (const name of new Set(executors)) report.executors[name] = (report.executors[name] ?? 0) + 1;
  if (isDeepStrictEqual(plain, pushed)) return undefined;
  if (isUnspecified(text, comparison)) {
    report.unspecified++;
    return undefined;
  }
  const [without, withIt] = [JSON.stringify(plain), JSON.stringify(pushed)];
  let at = 0;
  while (without[at] === withIt[at]) at++;
  const excerpt = (json: string): string => json.slice(Math.max(0, at - EXCERPT_LENGTH), at + EXCERPT_LENGTH);
  return `  without: ${excerpt(without)}\n  with:    ${excerpt(withIt)}`;
}

/**
 * SQL does not say whether a condition is evaluated for a row that another one rejects, or for rows beyond a LIMIT. The
 * warnings and errors of such rows may therefore differ. The rows of the result may not.
 *
 * The gateway itself also repeats some warnings, depending on the plan. It converts a string constant to a number once
 * per batch of rows, and may evaluate the argument of AVG or of a DISTINCT aggregate twice.
 */
function isUnspecified(text: string, { plain, pushed }: Comparison): boolean {
  if (isDeepStrictEqual(withoutRepeats(text, plain), withoutRepeats(text, pushed))) return true;
  if (!/ (limit|and) /.test(text)) return false;
  if (plain.error === undefined && pushed.error === undefined) return isDeepStrictEqual(plain.rows, pushed.rows);
  return [plain, pushed].every(({ error }) => error === undefined || EVALUATION_ERROR.test(error));
}

function withoutRepeats(text: string, { warnings = [], ...outcome }: Outcome): Outcome {
  const isRepeated = (warning: string, i: number): boolean =>
    (EVALUATED_TWICE.test(text) || CONVERSION.test(warning)) && warning === warnings[i - 1];
  return { ...outcome, warnings: warnings.filter((warning, i) => !isRepeated(warning, i)) };
}
