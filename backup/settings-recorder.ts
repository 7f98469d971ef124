/** Records the changes of persisted variables and of definitions with their times, because the binlog omits them. */

import { composeTs, type Key, type KeyRange, type KvPair } from '../base/index.ts';
import { definitionRanges, definitionVersionRanges, persistedSettingKeyRanges, scanAll } from '../sql/index.ts';
import { rangeContains, type Storage } from '../tikv-lite/index.ts';
import { encodeSettings, type SettingsFile } from './shipped-log.ts';

/** Older changes are recorded as made at this age, because their versions may have been garbage collected. */
const MAX_HISTORY_MS = 300_000;

/** What is read of a moment to tell whether anything has changed. */
interface Sample {
  readonly atMs: number;
  readonly pairs: readonly KvPair[];
  readonly text: string;
}

type Append = (offset: number, line: Uint8Array) => Promise<void>;

export class SettingsRecorder {
  readonly #storage: Storage;
  readonly #append: Append;
  /** The definitions as of the last line of the file. */
  readonly #definitions = new Map<Key, Uint8Array>();
  #lastText: string;
  #fileEnd: number;
  #recordedMs: number;

  constructor(storage: Storage, { all, end }: SettingsFile, sinceMs: number, append: Append) {
    this.#storage = storage;
    this.#append = append;
    this.#fileEnd = end;
    this.#recordedMs = all.at(-1)?.atMs ?? sinceMs;
    for (const { changes } of all) this.#apply(changes);
    const versions = [...this.#definitions]
      .filter(([key]) => definitionVersionRanges.some((range) => rangeContains(range, key)))
      .map(([key, value]) => ({ key, value }));
    this.#lastText = textOf([...(all.at(-1)?.pairs ?? []), ...versions]);
  }

  async recordUntil(ms: number): Promise<void> {
    const sinceMs = Math.max(this.#recordedMs, ms - MAX_HISTORY_MS);
    // The first line has the initial values.
    if (this.#fileEnd === 0) await this.#recordChanges(sinceMs - 1, await this.#sample(sinceMs));
    await this.#recordChanges(sinceMs, await this.#sample(ms));
    this.#recordedMs = ms;
  }

  /** Finds the millisecond of each change between `sinceMs` and `to` by binary search, and appends it to the file. */
  async #recordChanges(sinceMs: number, to: Sample): Promise<void> {
    if (to.text === this.#lastText) return;
    if (to.atMs - sinceMs > 1) {
      const middleMs = Math.floor((sinceMs + to.atMs) / 2);
      await this.#recordChanges(sinceMs, await this.#sample(middleMs));
      return this.#recordChanges(middleMs, to);
    }
    const changes = this.#changesTo(await this.#read(to.atMs, definitionRanges));
    const line = encodeSettings({ atMs: to.atMs, pairs: to.pairs, changes });
    await this.#append(this.#fileEnd, line);
    this.#fileEnd += line.length;
    this.#lastText = to.text;
    this.#apply(changes);
  }

  #changesTo(definitions: readonly KvPair[]): readonly KvPair[] {
    const remaining = new Set(definitions.map(({ key }) => key));
    const deleted = [...this.#definitions.keys()].filter((key) => !remaining.has(key));
    return [
      ...definitions.filter(({ key, value }) => Buffer.compare(value, this.#definitions.get(key) ?? Buffer.of()) !== 0),
      ...deleted.map((key) => ({ key, value: Buffer.of() })),
    ];
  }

  #apply(changes: readonly KvPair[]): void {
    for (const { key, value } of changes) {
      if (value.length === 0) this.#definitions.delete(key);
      else this.#definitions.set(key, Buffer.from(value));
    }
  }

  async #sample(atMs: number): Promise<Sample> {
    const pairs = await this.#read(atMs, persistedSettingKeyRanges);
    return { atMs, pairs, text: textOf([...pairs, ...(await this.#read(atMs, definitionVersionRanges))]) };
  }

  async #read(ms: number, ranges: readonly KeyRange[]): Promise<readonly KvPair[]> {
    const snapshot = this.#storage.snapshot(composeTs(ms, 0));
    return (await Promise.all(ranges.map((range) => scanAll(snapshot, range)))).flat();
  }
}

function textOf(pairs: readonly KvPair[]): string {
  const lines = pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString('latin1')}`);
  return lines.sort().join('\n');
}
