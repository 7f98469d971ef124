/**
 * Tests the storage engine against the memory engine as a model, after Pebble's metamorphic tests. A run has several lives
 * of an engine in one directory. After each, the directory must hold what the engine has acknowledged.
 *
 * The seed decides the steps, but not the timing of LevelDB's threads, so a failure may need several attempts to repeat.
 * A failing run therefore keeps its directory and a trace of its steps.
 */

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type KvPair, realEnv, SeededRandom, withTimeout } from '../../../../base/index.ts';
import type { KvEngine } from '../../../../tikv-lite/kv/kv-engine.ts';
import { temporaryDirectory } from '../../kv/temporary-directory.ts';
import { FAULTS, FaultyIo, isInjected } from './faulty-io.ts';
import { ALL_KEYS, History, type Place } from './history.ts';
import { Life } from './life.ts';
import { type EngineSettings, openEngine, randomSettings, transientPrefixOf } from './open-engine.ts';
import { assertSamePairs } from './reads.ts';
import { pick, Workload } from './workload.ts';

const LIVES = 5;
const MAX_STEPS_PER_LIFE = 300;
/** A life takes about a second, so one that takes this long hangs. */
const LIFE_TIMEOUT_MS = 120_000;

/** How often each step, fault and end has occurred. */
export type EventCounts = Map<string, number>;

async function readAll(engine: KvEngine): Promise<KvPair[]> {
  const pairs = await engine.scan(ALL_KEYS, Number.MAX_SAFE_INTEGER, false);
  return pairs.map(({ key, value }) => ({ key, value: Buffer.from(value) }));
}

class ModelRun {
  readonly events: string[] = [];
  readonly #directory: string;
  readonly #seeds: SeededRandom;
  readonly #workload: Workload;
  #history = new History([], undefined);
  #keptPlace: Place = 'disk';
  /** Crashes and closes the current engine. */
  abandon = async (): Promise<void> => {};

  constructor(directory: string, seed: number) {
    this.#directory = directory;
    this.#seeds = new SeededRandom(seed);
    this.#workload = new Workload(this.#seeds.fork());
  }

  /** Opens the engine, checks what it has kept from its last life, and runs up to `maxSteps` steps. */
  async live(maxSteps: number): Promise<void> {
    const random = this.#seeds.fork();
    const trace = (event: string): void => void this.events.push(event);
    const settings = randomSettings(random);
    const [steps, end] = [random.below(maxSteps + 1), pick(random, ['close', 'crash', 'power cut'] as const)];
    trace(`open ${JSON.stringify(settings)}`);
    let faults = 0;
    const io = new FaultyIo(this.#directory, random.fork(), (fault) => {
      faults++;
      trace(`injected ${fault}`);
    });
    if (random.below(3) === 0) io.arm(pick(random, FAULTS), random.below(6));
    const engine = await this.#open(io, settings);
    this.abandon = () => {
      io.crash();
      return engine.close();
    };
    const pairs = await readAll(engine).catch((error: unknown) => {
      if (!isInjected(error)) throw error;
      return readAll(engine);
    });
    this.#history.checkRecovered(pairs, this.#keptPlace);
    const history = new History(pairs, transientPrefixOf(settings));
    this.#history = history;
    const life = new Life({ engine, io, history, workload: this.#workload, random, faultCount: () => faults, trace });
    for (let step = 0; step < steps; step++) await life.step();
    if (random.below(2) === 0) {
      io.disarm();
      assertSamePairs(await readAll(engine), history.current.scan(ALL_KEYS, Infinity, false), 'all keys');
    }
    trace(end);
    this.#keptPlace = await life.end(end);
  }

  /** A failed opening must change nothing that matters, so the next one succeeds. */
  async #open(io: FaultyIo, settings: EngineSettings): Promise<KvEngine> {
    try {
      return await openEngine(this.#directory, io, settings);
    } catch (error) {
      if (!isInjected(error)) throw error;
      this.events.push('failed opening');
      return openEngine(this.#directory, io, settings);
    }
  }
}

/** Adds the events of the run to `counts`. If it fails, the error names the directory with its files and its trace. */
export async function runModel(seed: number, counts: EventCounts): Promise<void> {
  const { path, remove } = await temporaryDirectory();
  const run = new ModelRun(join(path, 'kv'), seed);
  try {
    // The last life only checks what the one before it has left.
    for (let life = 0; life <= LIVES; life++) {
      const lived = run.live(life < LIVES ? MAX_STEPS_PER_LIFE : 0).then(() => true);
      assert.ok(await withTimeout(realEnv.timers, LIFE_TIMEOUT_MS, lived), 'the engine hangs');
    }
  } catch (cause) {
    await writeFile(join(path, 'trace.txt'), `${run.events.join('\n')}\n`);
    await withTimeout(realEnv.timers, 5000, run.abandon());
    throw new Error(`seed ${seed} has failed; its files and its trace are in ${path}`, { cause });
  }
  for (const event of run.events.filter((one) => !/^(open|armed) /.test(one)))
    counts.set(event, (counts.get(event) ?? 0) + 1);
  await remove();
}
