/** The savepoints of a transaction, oldest first. Their names are case-insensitive. */

import { defined } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Checkpoint } from '../../../tikv-lite/index.ts';
import { MAX_SAVEPOINTS } from './limits.ts';
import type { RowCountSnapshot } from './row-count-changes.ts';

export interface Savepoint {
  readonly name: string;
  /** Undefined if the storage transaction had not begun yet, which means rolling back to its start. */
  readonly checkpoint: Checkpoint | undefined;
  readonly rowCounts: RowCountSnapshot | undefined;
  /** The transaction had not used a table yet. */
  readonly isAtStart: boolean;
}

export class Savepoints {
  #savepoints: Savepoint[] = [];

  get isEmpty(): boolean {
    return this.#savepoints.length === 0;
  }

  /** Replaces an earlier savepoint of the same name. Throws 1041 if there are too many. */
  add(savepoint: Savepoint): void {
    const at = this.#find(savepoint.name);
    if (at >= 0) this.#savepoints.splice(at, 1);
    if (this.#savepoints.length >= MAX_SAVEPOINTS)
      throw sqlErrors.tooMany('savepoints in the transaction', MAX_SAVEPOINTS);
    this.#savepoints.push({ ...savepoint, name: savepoint.name.toLowerCase() });
  }

  /** Returns the savepoint, and forgets those after it. Throws 1305. */
  returnTo(name: string): Savepoint {
    this.#savepoints.length = this.#require(name) + 1;
    return defined(this.#savepoints.at(-1), 'the savepoint exists');
  }

  clear(): void {
    if (!this.isEmpty) this.#savepoints = [];
  }

  has(name: string): boolean {
    return this.#find(name) >= 0;
  }

  /** Forgets the savepoint and those after it. Throws 1305. */
  release(name: string): void {
    this.#savepoints.length = this.#require(name);
  }

  /** Starts an empty scope, as for a function or trigger. Returns the function that ends the scope. */
  enterScope(): () => void {
    const outer = this.#savepoints;
    this.#savepoints = [];
    return () => {
      this.#savepoints = outer;
    };
  }

  #find(name: string): number {
    const wanted = name.toLowerCase();
    return this.#savepoints.findLastIndex((savepoint) => savepoint.name === wanted);
  }

  #require(name: string): number {
    const at = this.#find(name);
    if (at < 0) throw sqlErrors.spDoesNotExist('SAVEPOINT', name);
    return at;
  }
}
