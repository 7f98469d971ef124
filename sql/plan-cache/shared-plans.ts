/**
 * Where sessions find the plans of each other's prepared statements: the connections of a pool prepare the same texts, and one
 * of them plans for all. What is kept of a text goes with the last session that has it, so texts that come once cost no memory.
 */

import type { FieldType } from '../../engine/index.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { ExecutablePlan } from '../statement/statement-context.ts';
import { MAX_SHARED_TEXT_BYTES, MAX_SHARED_TEXTS } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';
import type { PlanFor } from './prepared-statements.ts';

/** What preparing the statement found out. */
export interface Description {
  readonly schemaVersion: number;
  readonly parameterTypes: readonly (FieldType | undefined)[];
  readonly columns: readonly ResultColumn[];
  readonly needs: ExecutablePlan['needs'];
}

/** Of one text, as sessions with equal settings have parsed it. Others find it while a session has joined. */
export class SharedPlans {
  description: Description | undefined;
  /** Those that were made last. */
  plans: PlanFor | undefined;
  readonly #known: Map<string, SharedPlans>;
  readonly #key: string;
  #sessions = 0;

  constructor(known: Map<string, SharedPlans>, key: string) {
    this.#known = known;
    this.#key = key;
  }

  /** Whether the session is the first. */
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

  /** Undefined for long texts. */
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
