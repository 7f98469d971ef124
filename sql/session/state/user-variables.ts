/**
 * A session's user variables. A statement's changes can be undone for a retry. Large values live as long as their
 * session, and count against the same memory limit as running statements.
 */

import { detachString } from '../../../base/index.ts';
import { datumBytes, type MemoryTracker, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import { UNSET_USER_VARIABLE } from '../variables/typed-variable.ts';
import { MAX_USER_VARIABLES } from './limits.ts';

/** Shorter values are bounded by the number of variables. */
const MIN_TRACKED_VALUE_BYTES = 4096;

type ReplacedVariables = Map<string, TypedValue | undefined>;

export class UserVariables {
  /** The values by lower-case name. */
  readonly values = new Map<string, TypedValue>();
  /** User variables as they were before the running statement changed them. */
  #replacedVariables: ReplacedVariables = new Map();
  readonly #memory: MemoryTracker | undefined;
  readonly #trackedBytesByName = new Map<string, number>();

  constructor(memory: MemoryTracker | undefined) {
    this.#memory = memory;
  }

  get(name: string): TypedValue {
    return this.values.get(name.toLowerCase()) ?? UNSET_USER_VARIABLE;
  }

  set(name: string, value: TypedValue): void {
    const key = name.toLowerCase();
    if (!this.values.has(key) && this.values.size >= MAX_USER_VARIABLES)
      throw sqlErrors.tooMany('user variables', MAX_USER_VARIABLES);
    this.#trackValueMemory(key, value);
    if (!this.#replacedVariables.has(key)) this.#replacedVariables.set(key, this.values.get(key));
    this.values.set(
      detachString(key),
      typeof value.value === 'string' ? { ...value, value: detachString(value.value) } : value,
    );
  }

  /** Starts a statement. Changes to user variables can be undone back to this point. */
  startStatement(): void {
    if (this.#replacedVariables.size > 0) this.#replacedVariables.clear();
  }

  /** Undoes the statement's changes to user variables before a retry. */
  undoStatement(): void {
    for (const [key, value] of this.#replacedVariables) {
      this.#trackValueMemory(key, value);
      if (value === undefined) this.values.delete(key);
      else this.values.set(key, value);
    }
    this.#replacedVariables.clear();
  }

  /** Starts a nested statement. Pass the result to `leaveNestedStatement` when it ends. */
  enterNestedStatement(): ReplacedVariables {
    const outer = this.#replacedVariables;
    this.#replacedVariables = new Map();
    return outer;
  }

  /** Ends a nested statement, whose changes to variables become part of the outer statement's. */
  leaveNestedStatement(outer: ReplacedVariables): void {
    for (const [key, value] of this.#replacedVariables) if (!outer.has(key)) outer.set(key, value);
    this.#replacedVariables = outer;
  }

  clear(): void {
    this.values.clear();
    for (const bytes of this.#trackedBytesByName.values()) this.#memory?.release(bytes);
    this.#trackedBytesByName.clear();
  }

  /** Returns the variables that the running statement has set, with their values. */
  changes(): readonly (readonly [string, TypedValue])[] {
    return [...this.#replacedVariables.keys()].map((key) => [key, this.get(key)]);
  }

  /**
   * Accounts for a variable's new value, or its removal if `value` is undefined. Throws error 1037, and changes
   * nothing, if memory is exhausted.
   */
  #trackValueMemory(name: string, value: TypedValue | undefined): void {
    const bytes = value === undefined ? 0 : datumBytes(value.value);
    const before = this.#trackedBytesByName.get(name) ?? 0;
    if (bytes < MIN_TRACKED_VALUE_BYTES && before === 0) return;
    const after = bytes < MIN_TRACKED_VALUE_BYTES ? 0 : bytes;
    if (after > before) this.#memory?.consume(after - before);
    else this.#memory?.release(before - after);
    if (after === 0) this.#trackedBytesByName.delete(name);
    else this.#trackedBytesByName.set(name, after);
  }
}
