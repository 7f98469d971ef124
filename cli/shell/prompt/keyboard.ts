/** Reads keys from the terminal in raw mode. Keys that are typed while a statement runs wait for the next prompt. */

import { emitKeypressEvents, type Key } from 'node:readline';

export interface Keypress {
  /** The character, or undefined for an escape sequence. */
  readonly text: string | undefined;
  readonly key: Key;
}

/** The terminal is not read while this many keys wait. */
const MAX_WAITING_KEYS = 100_000;

export class Keyboard {
  /** If set, Ctrl-C calls it and discards the waiting keys, instead of being read as a key. */
  onInterrupt: (() => void) | undefined;
  #queuedKeys: Keypress[] = [];
  #consumedKeyCount = 0;
  #isEnded = false;
  #wake = (): void => {};

  constructor() {
    emitKeypressEvents(process.stdin);
    process.stdin.on('keypress', (text: string | undefined, key: Key) => this.#add({ text, key }));
    for (const event of ['end', 'error'])
      process.stdin.on(event, () => {
        this.#isEnded = true;
        this.#wake();
      });
    this.acquire();
  }

  get hasKey(): boolean {
    return this.#consumedKeyCount < this.#queuedKeys.length;
  }

  acquire(): void {
    if (!this.#isEnded) process.stdin.setRawMode(true).resume();
  }

  /** Leaves the terminal to another program. */
  release(): void {
    if (!this.#isEnded) process.stdin.setRawMode(false).pause();
  }

  discard(): void {
    this.#queuedKeys = [];
    this.#consumedKeyCount = 0;
  }

  /** Returns undefined when the terminal is gone. */
  async next(): Promise<Keypress | undefined> {
    while (!this.hasKey && !this.#isEnded) {
      this.discard();
      process.stdin.resume();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return this.#queuedKeys[this.#consumedKeyCount++];
  }

  #add(press: Keypress): void {
    if (press.text === '\x03' && this.onInterrupt !== undefined) {
      this.discard();
      this.onInterrupt();
    } else if (this.#queuedKeys.push(press) >= MAX_WAITING_KEYS) process.stdin.pause();
    this.#wake();
  }
}
