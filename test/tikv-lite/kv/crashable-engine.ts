/**
 * An engine in memory with the crash semantics of a real one. It plays the disk: it outlives the store that used it, and `open` hands
 * it to the next one.
 */

import type { KeyRange, Random } from '../../../base/index.ts';
import { MemoryEngine, type WriteOperation } from '../../../tikv-lite/index.ts';
import type { WriteOptions } from '../../../tikv-lite/kv/kv-engine.ts';

/** Beyond this many unsynced changes, the older half counts as written back. */
const MAX_JOURNAL_LENGTH = 4096;

/** During a crash, it gets the generator that decides what is kept. */
type Change = (engine: MemoryEngine, crash?: Random) => void;

export class CrashableEngine extends MemoryEngine {
  #durable = new MemoryEngine();
  #journal: Change[] = [];

  override write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    const written = super.write(operations, options);
    this.#record((engine) => engine.apply(operations));
    if (options.sync) this.#sync();
    return written;
  }

  override destroyRange(range: KeyRange): Promise<void> {
    // Later writes can reach the disk before the deletion does.
    this.#record((engine, crash) => void (crash?.below(2) === 0 || engine.destroyRange(range)));
    return super.destroyRange(range);
  }

  override flush(): Promise<void> {
    this.#sync();
    return super.flush();
  }

  /** Makes a closed or crashed engine usable again, as opening the same directory would. */
  open(): this {
    this.reopen(this);
    return this;
  }

  /** A power cut. It keeps what was synced and a random prefix of the later batches, and leaves the engine closed. */
  crash(random: Random): void {
    const kept = random.below(this.#journal.length + 1);
    for (const change of this.#journal.slice(0, kept)) change(this.#durable, random);
    this.#journal = [];
    this.reopen(this.#durable);
    void this.close();
  }

  #record(change: Change): void {
    if (this.state !== 'open' || this.#journal.push(change) <= MAX_JOURNAL_LENGTH) return;
    for (const old of this.#journal.splice(0, MAX_JOURNAL_LENGTH / 2)) old(this.#durable);
  }

  #sync(): void {
    if (this.state !== 'open') return;
    this.#durable = this.copy();
    this.#journal = [];
  }
}
