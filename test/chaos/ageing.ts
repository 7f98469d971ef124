/** Keeps ageing the database of a chaos test: with table changes during a round, and with whole steps between rounds. */

import { setTimeout as delay } from 'node:timers/promises';
import { AGEING_POOL, AGEING_STEPS, type AgeingStepName, verifyAndPerhapsCrash } from '../support/past/ageing-steps.ts';
import { type Past, withSession } from '../support/past/past.ts';
import { symptomOf, type Tolerance } from './tolerance.ts';

const MAX_PAUSE_MS = 300;

export class Ageing {
  readonly past: Past;
  readonly #tolerance: Tolerance;
  /** Steps are drawn without replacement, so that a short run has many kinds. */
  #left: AgeingStepName[] = [];

  constructor(past: Past, tolerance: Tolerance) {
    this.past = past;
    this.#tolerance = tolerance;
  }

  /** Runs a random step while no other client does. Returns what has happened. */
  async step(): Promise<string> {
    const { past } = this;
    if (this.#left.length === 0) this.#left = [...AGEING_POOL];
    const [name = 'changes'] = this.#left.splice(past.random.below(this.#left.length), 1);
    await AGEING_STEPS[name](past);
    await verifyAndPerhapsCrash(past);
    return past.takeEvents();
  }

  /** Changes the aged tables until `end` settles or a fault fails a statement. `past.verify` must follow. */
  async changeDuring(end: Promise<unknown>): Promise<void> {
    const { past } = this;
    const [url, random] = [past.anyUrl(), past.random.fork()];
    let isOver = false;
    void Promise.allSettled([end]).then(() => (isOver = true));
    try {
      await withSession(url, async (run) => {
        for (; !isOver; await delay(random.below(MAX_PAUSE_MS))) await past.tables.change(run, random);
      });
    } catch (error) {
      const symptom = symptomOf(error);
      if (symptom === undefined) throw error;
      this.#tolerance.observe(url, symptom, String(error));
    }
  }
}
