import { keyOf, SeededRandom, TemporaryFiles, type Ts } from '../../../base/index.ts';
import { type LocalStorage, openStandaloneStore, openStorage, type SplitLimits } from '../../../tikv-lite/index.ts';
import type { StandaloneStore } from '../../../tikv-lite/server/standalone-store.ts';
import { type SimulatedMachine, SimulatedWorld } from '../../simulation/env/index.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';

export class LoneHost {
  readonly world: SimulatedWorld;
  readonly machine: SimulatedMachine;
  readonly memory = new CrashableEngine();
  lone!: StandaloneStore;
  storage!: LocalStorage;

  constructor(seed: number) {
    this.world = new SimulatedWorld(seed);
    this.machine = this.world.machine('host');
  }

  async open(splitLimits: Partial<SplitLimits> = {}): Promise<void> {
    const { clock, timers } = this.machine;
    const openEngine = async () => this.memory.open();
    const options = { directory: '/data', pdDirectory: '/data/pd', address: 'host:4000', cacheBytes: 0, openEngine };
    this.lone = await this.settle(openStandaloneStore(this.machine, { ...options, splitLimits }));
    this.storage = await this.settle(openStorage({ host: this.lone.node.host, oracle: this.lone.pd, clock, timers }));
  }

  temporaryFiles(): TemporaryFiles {
    return new TemporaryFiles(this.machine.disk, { directory: '/tmp', quotaBytes: 1 << 30 });
  }

  async close(): Promise<void> {
    await this.settle(this.storage.close());
    await this.settle(this.lone.close());
  }

  /** The process dies; what was written and not synced is lost. */
  crash(): void {
    this.machine.crash();
    this.memory.crash(new SeededRandom(1));
  }

  settle<T>(awaited: Promise<T>): Promise<T> {
    return this.world.settle(awaited);
  }

  /** Time passes only if PD has to save a new bound first. */
  async now(): Promise<Ts> {
    const ts = this.storage.currentTs();
    return ts instanceof Promise ? this.settle(ts) : ts;
  }

  /** Commits the values; undefined deletes. */
  async write(values: Readonly<Record<string, string | undefined>>, mode: 'optimistic' | 'pessimistic' = 'optimistic') {
    const txn = this.storage.begin(await this.now(), { mode, maxMemoryBytes: 1 << 26 });
    if (mode === 'pessimistic') {
      const options = { forUpdateTs: await this.now(), waitTimeoutMs: 1000, returnValues: true };
      await this.settle(Promise.resolve(txn.lockKeys(Object.keys(values).sort().map(keyOf), options)));
    }
    for (const [key, value] of Object.entries(values)) {
      if (value === undefined) txn.delete(keyOf(key));
      else txn.put(keyOf(key), Buffer.from(value));
    }
    await this.settle(Promise.resolve(txn.commit()));
  }
}

/** What a snapshot reads of the same keys. */
export async function contentsAt(host: LoneHost, ts: Ts, prefix = 'row'): Promise<Record<string, string>> {
  const scanner = host.storage.snapshot(ts).scan({ start: keyOf(prefix), end: keyOf(`${prefix}~`) }, {});
  const found: Record<string, string> = {};
  for (;;) {
    const page = await host.settle(Promise.resolve(scanner.next(1000)));
    if (page.length === 0) return found;
    for (const { key, value } of page) found[key] = Buffer.from(value).toString();
  }
}
