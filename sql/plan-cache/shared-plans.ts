/**
 * Shares prepared statements' plans between sessions. The connections of a pool prepare the same texts, so only one of
 * them needs to plan. An entry is dropped with the last session that uses it, so one-off texts cost no memory.
 */

import type { FieldType } from '../../engine/index.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { ExecutablePlan } from '../statement/statement-context.ts';
import { MAX_SHARED_TEXT_BYTES, MAX_SHARED_TEXTS } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';
import type { PlanFor } from './prepared-statements.ts';

/** The metadata that preparing the statement produced. */
export interface Description {
  readonly schemaVersion: number;
  readonly parameterTypes: readonly (FieldType | undefined)[];
  readonly columns: readonly ResultColumn[];
  readonly needs: ExecutablePlan['needs'];
}

/**
 * The shared state for one text and one set of settings. Other sessions can find it while at least one session has
 * joined.
 */
export class SharedPlans {
  description: Description | undefined;
  /** The most recently made plans. */
  plans: PlanFor | undefined;
  readonly #known: Map<string, SharedPlans>;
  readonly #key: string;
  #sessions = 0;

  constructor(known: Map<string, SharedPlans>, key: string) {
    this.#known = known;
    this.#key = key;
  }

  /** Adds a session, and returns whether it is the first. */
  join(): boolean {
    if (this.#sessions++ === 0 && this.#known.size < MAX_SHARED_TEXTS) this.#known.set(this.#key, this);
    return this.#sessions === 1;
  }

  leave(): void {
    if (--this.#sessions === 0 && this.#known.get(this.#key) === this) this.#known.delete(this.#key);
  }
}

export class SharedPlansPool {
  readonly #known = new Map<string, SharedPlans>();
  readonly #numbers = new WeakMap<PlanSettings, number>();
  #lastNumber = 0;

  /** Returns undefined for long texts, which are not shared. */
  get(text: Buffer, settings: PlanSettings): SharedPlans | undefined {
    if (text.length > MAX_SHARED_TEXT_BYTES) return undefined;
    const key = `${this.#numberOf(settings)} ${text.toString('latin1')}`;
    return this.#known.get(key) ?? new SharedPlans(this.#known, key);
  }

  #numberOf(settings: PlanSettings): number {
    const number = this.#numbers.get(settings) ?? ++this.#lastNumber;
    this.#numbers.set(settings, number);
    return number;
  }
}
