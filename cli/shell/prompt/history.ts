/**
 * The statements that were typed, newest first. The file has one entry on each line, with CR for the line breaks inside
 * an entry. It is read again before each write, so that shells which run at the same time keep each other's entries.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { tryOr } from '../../../base/index.ts';
import { holdsSecret } from '../../../parser/index.ts';

const MAX_ENTRIES = 1000;
/** Longer entries, such as pasted dumps, are not remembered. */
const MAX_ENTRY_LENGTH = 64 * 1024;

function prependEntry(entry: string, entries: readonly string[]): readonly string[] {
  return [entry, ...entries.filter((each) => each !== entry)].slice(0, MAX_ENTRIES);
}

export class History {
  readonly #path: string;
  #entries: readonly string[];

  constructor(path: string) {
    this.#path = path;
    this.#entries = this.#read();
  }

  get entries(): readonly string[] {
    return this.#entries;
  }

  /** An entry that may contain a password or a key is remembered only until the shell exits. */
  add(entry: string): void {
    if (entry.trim() === '' || entry.length > MAX_ENTRY_LENGTH) return;
    this.#entries = prependEntry(entry, this.#entries);
    if (holdsSecret(entry)) return;
    const lines = prependEntry(entry, this.#read()).map((each) => `${each.replaceAll('\n', '\r')}\n`);
    // If the home directory is not writable, only the history is lost.
    tryOr(undefined, () => writeFileSync(this.#path, lines.join(''), { mode: 0o600 }));
  }

  #read(): readonly string[] {
    const lines = tryOr('', () => readFileSync(this.#path, 'utf8')).split('\n', MAX_ENTRIES);
    return lines.filter((line) => line !== '').map((line) => line.replaceAll('\r', '\n'));
  }
}
