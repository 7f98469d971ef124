/**
 * `npm run bench -- vectors [--data wordnet|synthetic] [--only shoal|pgvector] [--match 100%|10%|0.5%]
 * [--data-dir PATH] [--seconds 3] [--json]`
 *
 * Compares the server CPU time of a vector index with that of pgvector's HNSW, for the build and for queries over the wire.
 * Each side uses its lowest search setting at which recall@10 reaches 0.95. `--data-dir` keeps the
 * tables, their indexes and the costs of the builds for later runs.
 */

import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { BUCKETS, DATA_SETS, type DataSet, NEIGHBORS, openDataSet, type Query, queriesOf } from './data.ts';
import { startPgvector } from './pgvector.ts';
import { startShoal } from './shoal.ts';
import type { Side } from './side.ts';

const SIDES = { shoal: startShoal, pgvector: startPgvector };
const BUCKETS_BY_PERCENT = { '100%': BUCKETS, '10%': BUCKETS / 10, '0.5%': BUCKETS / 200 };
/** The sides alternate. Their rounds are averaged, because a median would leave out major garbage collections. */
const ROUNDS = 5;
const MIN_RECALL = 0.95;
const FIRST_SETTING = 16;
const MAX_SETTING = 1000;
/** A server that has just started runs queries for this many times the measured period first. */
const WARM_UP_FACTOR = 8;

interface Measurement {
  readonly data: string;
  readonly side: string;
  readonly step: string;
  readonly cpuMs: number;
  readonly recall?: number;
  readonly setting?: number;
}

/** Returns the value in a JSON file, which is computed if the file does not exist. */
async function kept<T>(file: string, compute: () => T | Promise<T>): Promise<T> {
  if (!existsSync(file)) writeFileSync(file, JSON.stringify(await compute()));
  return JSON.parse(readFileSync(file, 'utf8')) as T;
}

function cpuMsOf({ processId }: Side): number {
  return (cpuMicros(processId) ?? Number.NaN) / 1000;
}

async function recallOf(side: Side, queries: readonly Query[]): Promise<number> {
  let found = 0;
  for (const query of queries)
    found += (await side.run(side.searchText(query))).filter((id) => query.nearest.includes(Number(id))).length;
  return found / (queries.length * NEIGHBORS);
}

/** Doubles the setting until it reaches the recall, and then bisects. */
async function applyLowestSetting(side: Side, queries: readonly Query[]): Promise<{ recall: number; setting: number }> {
  const recallAt = async (setting: number): Promise<number> => {
    await side.run(`SET ${side.settingName} = ${setting}`);
    return recallOf(side, queries);
  };
  let [tooLow, setting] = [0, FIRST_SETTING];
  while (setting < MAX_SETTING && (await recallAt(setting)) < MIN_RECALL)
    [tooLow, setting] = [setting, Math.min(MAX_SETTING, 2 * setting)];
  while (setting - tooLow > 1) {
    const middle = (tooLow + setting) >> 1;
    if ((await recallAt(middle)) < MIN_RECALL) tooLow = middle;
    else setting = middle;
  }
  return { recall: await recallAt(setting), setting };
}

/** Repeats the queries until the server has worked for `seconds`, and returns its CPU time for one. */
async function cpuPerQuery(side: Side, queries: readonly Query[], seconds: number): Promise<number> {
  const startMs = cpuMsOf(side);
  for (let passes = 1; ; passes++) {
    await recallOf(side, queries);
    const usedMs = cpuMsOf(side) - startMs;
    if (!(usedMs < 1000 * seconds)) return Number((usedMs / passes / queries.length).toFixed(2));
  }
}

interface RunOptions {
  readonly sides: readonly (keyof typeof SIDES)[];
  readonly filters: readonly (keyof typeof BUCKETS_BY_PERCENT)[];
  readonly root: string;
  readonly seconds: number;
}

/** Loads the table and returns the CPU time of building its index. */
async function loadAndBuild(side: Side, data: DataSet): Promise<number> {
  await side.load(data);
  const startMs = cpuMsOf(side);
  await side.buildIndex();
  return cpuMsOf(side) - startMs;
}

async function* measure(data: DataSet, { sides, filters, root, seconds }: RunOptions): AsyncGenerator<Measurement> {
  const running = new Map<string, Side>();
  try {
    for (const name of sides) {
      const directory = join(root, `${data.name}-${name}`);
      const buildFile = `${directory}.json`;
      if (!existsSync(buildFile)) rmSync(directory, { recursive: true, force: true });
      mkdirSync(directory, { recursive: true });
      const side = await SIDES[name](directory);
      running.set(name, side);
      yield {
        data: data.name,
        side: name,
        step: 'build',
        cpuMs: await kept(buildFile, () => loadAndBuild(side, data)),
      };
    }
    for (const filter of filters) {
      const buckets = BUCKETS_BY_PERCENT[filter];
      const queries = await kept(join(root, `${data.name}-queries-${buckets}.json`), () => queriesOf(data, buckets));
      const runs = [];
      for (const [name, side] of running) {
        runs.push({ name, side, reached: await applyLowestSetting(side, queries), totalMs: 0 });
        // This warms up the caches and the JIT compiler.
        await cpuPerQuery(side, queries, filter === filters[0] ? WARM_UP_FACTOR * seconds : seconds);
      }
      for (let round = 0; round < ROUNDS; round++)
        for (const run of runs) run.totalMs += await cpuPerQuery(run.side, queries, seconds);
      for (const { name, reached, totalMs } of runs) {
        const cpuMs = Number((totalMs / ROUNDS).toFixed(2));
        yield { data: data.name, side: name, step: `query, ${filter} match`, cpuMs, ...reached };
      }
    }
  } finally {
    for (const side of running.values()) await side.stop();
  }
}

function chosen<Name extends string>(all: Readonly<Record<Name, unknown>>, name: string | undefined): Name[] {
  const names = (Object.keys(all) as Name[]).filter((each) => each === (name ?? each));
  if (names.length === 0) throw new Error(`${name} is not one of ${Object.keys(all).join(', ')}`);
  return names;
}

export async function runVectors(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      data: { type: 'string' },
      only: { type: 'string' },
      match: { type: 'string' },
      'data-dir': { type: 'string' },
      seconds: { type: 'string', default: '3' },
      json: { type: 'boolean' },
    },
  });
  const isTemporary = values['data-dir'] === undefined;
  const root = resolve(values['data-dir'] ?? mkdtempSync(join(tmpdir(), 'shoal-vectors-')));
  // PostgreSQL may run under another account.
  if (isTemporary) chmodSync(root, 0o755);
  const results: Measurement[] = [];
  try {
    const filters = chosen(BUCKETS_BY_PERCENT, values.match);
    const options = { sides: chosen(SIDES, values.only), filters, root, seconds: Number(values.seconds) };
    for (const name of chosen(DATA_SETS, values.data)) {
      const data = await openDataSet(name);
      for await (const result of measure(data, options)) results.push(result);
    }
  } finally {
    if (isTemporary) rmSync(root, { recursive: true });
  }
  const compared = results.map((result) => {
    const peer = results.find(
      ({ data, side, step }) => side === 'pgvector' && data === result.data && step === result.step,
    );
    return { ...result, ...(peer && { ratio: Number((result.cpuMs / peer.cpuMs).toFixed(2)) }) };
  });
  if (values.json === true) console.log(JSON.stringify(compared));
  else console.table(compared);
  return results.some(({ side, recall = 1 }) => side === 'shoal' && recall < MIN_RECALL) ? 1 : 0;
}
