/** Pending writes as one batch of LevelDB. A chained batch costs a third less than an array of operations, which abstract-level clones one by one. */

import type { ClassicLevel } from 'classic-level';
import { bufferOver, type Key, keyToBytes, lentKeyBytes, type Timers, untilNextTurn } from '../../base/index.ts';
import type { Deletions } from './deletions.ts';
import type { WriteOperation } from './kv-engine.ts';
import { TOMBSTONE } from './merge-scan.ts';
import type { PairRun } from './pair-run.ts';
import type { PendingWrites } from './pending-writes.ts';
import { pendingValue } from './rising-writes.ts';

/**
 * `_put` and `_del` are what `put` and `del` end in, after a third of their time has gone into options and encodings. They do not add
 * to `length`, and a batch of length 0 is not written.
 */
type ChainedBatch = ReturnType<ClassicLevel<Buffer, Uint8Array>['batch']> & {
  _put(key: Buffer, value: Uint8Array): void;
  _del(key: Buffer): void;
};

/** Made in one turn of the event loop: two milliseconds or so. What an operation costs beside its bytes counts. */
const BYTES_PER_TURN = 256 << 10;
const BYTES_PER_OPERATION = 200;

/** LevelDB copies a key at once: those of runs are shown to it here, through a view for each length. */
const shown = new DataView(new ArrayBuffer(128));
const shownKeys = Array.from({ length: shown.byteLength + 1 }, (_, length) => bufferOver(shown.buffer, 0, length));

export class LevelBatch {
  readonly #batch: ChainedBatch;
  readonly #deletions: Deletions;
  #isEmpty = true;
  /** Of this turn. */
  #roomBytes = BYTES_PER_TURN;

  constructor(database: ClassicLevel<Buffer, Buffer>, deletions: Deletions) {
    this.#batch = database.batch() as unknown as ChainedBatch;
    this.#deletions = deletions;
  }

  async write({ rising, scattered }: PendingWrites, sync: boolean, timers: Timers): Promise<void> {
    for (let at = this.#addRising(rising, 0); at < rising.length; at = this.#addRising(rising, at))
      await this.#nextTurn(timers);
    for (const rest = scattered.entries(); !this.#addScattered(rest); ) await this.#nextTurn(timers);
    return this.#batch.write({ sync });
  }

  #nextTurn(timers: Timers): Promise<void> {
    this.#roomBytes = BYTES_PER_TURN;
    return untilNextTurn(timers);
  }

  /** Answers how far it has got in this turn. */
  #addRising(operations: readonly WriteOperation[], from: number): number {
    let at = from;
    for (; at < operations.length && this.#roomBytes > 0; at++) {
      const operation = operations[at]!;
      if (operation.kind === 'run') this.#addRun(operation);
      else this.#add(operation.key, pendingValue(operation));
    }
    return at;
  }

  /** Whether it has got to their end in this turn. */
  #addScattered(rest: MapIterator<[Key, Uint8Array]>): boolean {
    for (const entry of rest) {
      this.#add(entry[0], entry[1]);
      if (this.#roomBytes <= 0) return false;
    }
    return true;
  }

  #addRun(run: PairRun): void {
    const { values } = run;
    this.#add(run.key, values[0]!);
    for (let pair = 1; pair < values.length; pair++) this.#batch._put(shownKey(run, pair), values[pair]!);
    this.#roomBytes -= run.sizeBytes + (BYTES_PER_OPERATION >> 1) * values.length;
  }

  #add(key: Key, value: Uint8Array): void {
    const bytes = lentKeyBytes(key);
    if (value === TOMBSTONE) {
      if (this.#isEmpty) this.#batch.del(bytes);
      else this.#batch._del(bytes);
      this.#deletions.note(key);
    } else if (this.#isEmpty) this.#batch.put(bytes, value);
    else this.#batch._put(bytes, value);
    this.#isEmpty = false;
    this.#roomBytes -= BYTES_PER_OPERATION + key.length + value.length;
  }
}

function shownKey(run: PairRun, pair: number): Buffer {
  const length = run.keyLength(pair);
  if (length >= shownKeys.length) return keyToBytes(run.keyAt(pair));
  run.copyKey(pair, length, shown, 0);
  return shownKeys[length]!;
}
