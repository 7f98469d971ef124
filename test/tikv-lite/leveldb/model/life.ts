/** One life of an engine: random steps from its opening to its crash or close, each checked against the model. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { DiskError, type Key, type Random } from '../../../../base/index.ts';
import type { KvEngine, KvSnapshot, WriteOperation } from '../../../../tikv-lite/kv/kv-engine.ts';
import type { MemoryEngine } from '../../../../tikv-lite/kv/memory-engine.ts';
import { DATA_FAMILY, LOCK_FAMILY } from '../../../../tikv-lite/mvcc/keys.ts';
import { FAULTS, type FaultyIo, isInjected } from './faulty-io.ts';
import type { History, Place } from './history.ts';
import { checkFetch, checkGets, checkPackedScan, checkScan, type ReadCheck } from './reads.ts';
import { pick, type Workload } from './workload.ts';

export interface LifeOptions {
  readonly engine: KvEngine;
  readonly io: FaultyIo;
  readonly history: History;
  readonly workload: Workload;
  readonly random: Random;
  /** Returns how many faults have been injected into this engine. */
  readonly faultCount: () => number;
  readonly trace: (event: string) => void;
}

const MAX_SNAPSHOTS = 4;
const MAX_RUNNING_CALLS = 16;
const MAX_WRITES_PER_BURST = 300;
const MAX_LOCKS_PER_BATCH = 1000;
/** Each attempt can only fail by using up one of the armed faults. */
const MAX_RECOVERY_ATTEMPTS = FAULTS.length + 1;

export class Life {
  readonly #options: LifeOptions;
  readonly #snapshots: { readonly reader: KvSnapshot; readonly model: MemoryEngine }[] = [];
  /** The keys of the large transactions that hold locks. */
  readonly #transactions: (readonly Key[])[] = [];
  /** The calls that run during later steps. They never reject. */
  readonly #running = new Set<Promise<void>>();
  readonly #failures: unknown[] = [];
  #hasCrashed = false;

  /** Each step, with its weight. */
  readonly #steps: Readonly<Record<string, readonly [number, () => unknown]>> = {
    write: [30, () => this.#write(this.#options.workload.write())],
    'move hot rows': [2, () => this.#options.workload.moveHotRows()],
    prewrite: [4, () => this.#prewrite()],
    commit: [4, () => this.#commit()],
    get: [12, () => this.#read(checkGets)],
    fetch: [4, () => this.#read(checkFetch)],
    scan: [10, () => this.#start(this.#read(checkScan))],
    'packed scan': [6, () => this.#start(this.#read(checkPackedScan))],
    snapshot: [2, () => this.#takeSnapshot()],
    'read snapshot': [5, () => this.#readSnapshot()],
    flush: [3, () => this.#start(this.#flush(this.#options.random.below(2) === 0))],
    compact: [1, () => this.#start(this.#compact())],
    'destroy range': [3, () => this.#destroyRange()],
    'arm fault': [3, () => this.#armFault()],
    recover: [6, () => this.#recover()],
    settle: [4, () => Promise.all(this.#running)],
    wait: [6, () => sleep(this.#options.random.below(4))],
  };
  readonly #stepNames = Object.entries(this.#steps).flatMap(([name, [weight]]) => Array<string>(weight).fill(name));

  constructor(options: LifeOptions) {
    this.#options = options;
  }

  async step(): Promise<void> {
    const { engine, random, trace, faultCount } = this.#options;
    const name = pick(random, this.#stepNames);
    trace(name);
    await this.#steps[name]![1]();
    if (this.#running.size >= MAX_RUNNING_CALLS) await Promise.race(this.#running);
    if (this.#failures.length > 0) throw this.#failures[0];
    const mayRefuse = engine.state === 'refusing' && faultCount() > 0;
    assert.ok(engine.state === 'open' || mayRefuse, `the engine is ${engine.state}: ${engine.failure?.message}`);
  }

  /** Closes the engine while calls are running, and returns the place whose writes must have been kept. */
  async end(how: 'close' | 'crash' | 'power cut'): Promise<Place> {
    const { engine, io, history, random } = this.#options;
    const isBusy = random.below(2) === 0;
    if (isBusy) this.#writeBurst();
    if (how !== 'close') {
      this.#hasCrashed = true;
      io.crashAfterBatches(random.below(4));
      if (isBusy) await Promise.all(this.#running);
      io.crash();
    }
    await engine.close();
    await Promise.all(this.#running);
    if (this.#failures.length > 0) throw this.#failures[0];
    if (how === 'close' && engine.failure === undefined)
      history.acknowledge(history.lastWrite, 'disk with transient keys');
    if (how !== 'power cut') return 'operating system';
    io.loseUnsyncedWrites();
    return 'disk';
  }

  #start(call: Promise<unknown>): void {
    const running: Promise<void> = call
      .catch((error: unknown) => this.#failures.push(error))
      .then(() => void this.#running.delete(running));
    this.#running.add(running);
  }

  /** Returns whether the call has succeeded. It may only fail with a DiskError that a fault or the end explains. */
  async #succeeds(call: () => Promise<unknown>): Promise<boolean> {
    const { engine, faultCount } = this.#options;
    try {
      await call();
      return true;
    } catch (error) {
      const isExplained = faultCount() > 0 || this.#hasCrashed || engine.state === 'closed';
      if (error instanceof DiskError && isExplained) return false;
      throw error;
    }
  }

  async #read(check: (read: ReadCheck) => unknown, snapshot?: Pick<ReadCheck, 'reader' | 'model'>): Promise<void> {
    const { engine, history, workload, random } = this.#options;
    try {
      await check({ workload, random, ...(snapshot ?? { reader: engine, model: history.current.copy() }) });
    } catch (error) {
      if (!isInjected(error)) throw error;
    }
  }

  #write(operations: readonly WriteOperation[]): void {
    const { engine, history, random } = this.#options;
    const [sync, keep] = [random.below(20) === 0, random.below(2) === 0];
    const isAccepted = engine.state === 'open';
    if (isAccepted || keep) history.write(operations);
    const { lastWrite } = history;
    // A write of only transient keys does not wait for the earlier writes.
    const isQueued = operations.some(({ key }) => !history.isTransient(key));
    const written = async (): Promise<void> => {
      await engine.write(operations, { sync, keep });
      assert.ok(isAccepted, 'an engine that is not open rejects writes');
      if (isQueued) history.acknowledge(lastWrite, sync ? 'disk' : 'operating system');
    };
    this.#start(this.#succeeds(written));
  }

  /** Writes without yielding, so that several full batches wait for LevelDB. */
  #writeBurst(): void {
    const { workload, random, trace } = this.#options;
    trace('burst');
    for (let left = random.below(MAX_WRITES_PER_BURST); left > 0; left--) this.#write(workload.write());
  }

  #prewrite(): void {
    const { workload } = this.#options;
    const keys = workload.rowKeys(MAX_LOCKS_PER_BATCH);
    this.#transactions.push(keys);
    this.#write([workload.sortedBatch(LOCK_FAMILY, keys)]);
  }

  #commit(): void {
    const { workload } = this.#options;
    const keys = this.#transactions.shift();
    if (keys !== undefined)
      this.#write([workload.sortedBatch(DATA_FAMILY, keys), ...workload.deletions(LOCK_FAMILY, keys)]);
  }

  #takeSnapshot(): void {
    const { engine, history } = this.#options;
    if (this.#snapshots.length === MAX_SNAPSHOTS) this.#snapshots.shift()!.reader.release();
    this.#snapshots.push({ reader: engine.snapshot(), model: history.current.copy() });
  }

  #readSnapshot(): void {
    const { random } = this.#options;
    if (this.#snapshots.length > 0)
      this.#start(this.#read(pick(random, [checkGets, checkScan]), pick(random, this.#snapshots)));
  }

  async #flush(keepsTransient: boolean): Promise<boolean> {
    const { engine, history } = this.#options;
    const { lastWrite } = history;
    const isDone = await this.#succeeds(() => engine.flush({ keepsTransient }));
    if (isDone) history.acknowledge(lastWrite, keepsTransient ? 'disk' : 'disk with range deletions');
    return isDone;
  }

  #compact(): Promise<boolean> {
    const { engine, workload } = this.#options;
    const { start, end } = workload.boundedRange();
    return this.#succeeds(() => engine.compactRange!(start, end));
  }

  #destroyRange(): void {
    const { engine, history, workload } = this.#options;
    const range = workload.boundedRange();
    history.destroyRange(range);
    this.#start(this.#succeeds(() => engine.destroyRange(range)));
  }

  #armFault(): void {
    const { io, random, trace } = this.#options;
    const fault = pick(random, FAULTS);
    trace(`armed ${fault}`);
    io.arm(fault, random.below(pick(random, [1, 3, 20])));
  }

  async #recover(): Promise<void> {
    const { engine, history, workload, random } = this.#options;
    for (let attempt = 0; engine.state !== 'open'; attempt++) {
      assert.ok(attempt < MAX_RECOVERY_ATTEMPTS, `the engine does not recover: ${engine.failure?.message}`);
      const { lastWrite } = history;
      const recovered = engine.recover();
      if (random.below(2) === 0) this.#write(workload.write());
      if (await recovered) history.acknowledge(lastWrite, 'disk with range deletions');
    }
  }
}
