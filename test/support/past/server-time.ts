/** The wall clock that all servers of a test share, and that the test can move. */

import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export class ServerTime {
  readonly path: string;
  #shiftMs = 0;

  constructor(directory: string) {
    this.path = join(directory, 'time');
    this.shiftBy(0);
  }

  get nowMs(): number {
    return Date.now() + this.#shiftMs;
  }

  /** The servers follow within 20 ms. */
  shiftBy(ms: number): void {
    this.#shiftMs += ms;
    writeFileSync(`${this.path}.new`, String(this.#shiftMs));
    renameSync(`${this.path}.new`, this.path);
  }
}
