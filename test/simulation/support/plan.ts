/**
 * The fault plan of a run. It is fixed in advance, so that a failing run can be shrunk and saved to a file. Each fault
 * has its own seed, so removing one does not change the others.
 */

import { SeededRandom } from '../../../base/index.ts';

export interface PlannedFault {
  /** Virtual milliseconds since the faults began. */
  readonly atMs: number;
  /** One of the scenario's kinds. */
  readonly kind: string;
  /** Seeds what the fault chooses: whom it hits, how long it lasts. */
  readonly dice: number;
}

/** All inputs of a run, apart from the code. */
export interface RunPlan {
  readonly seed: number;
  /** Virtual seconds under faults. */
  readonly seconds: number;
  readonly faults: readonly PlannedFault[];
}

/** Kinds that are listed more than once are chosen more often. */
export function planFaults(
  seed: number,
  seconds: number,
  kinds: readonly string[],
  longestCalmMs: number,
): readonly PlannedFault[] {
  const random = new SeededRandom(seed ^ 0x5f356495);
  const faults: PlannedFault[] = [];
  let atMs = 0;
  for (;;) {
    atMs += 20 + random.below(longestCalmMs);
    const kind = kinds[random.below(kinds.length)];
    const dice = random.below(2 ** 31);
    if (atMs >= seconds * 1000 || kind === undefined) return faults;
    faults.push({ atMs, kind, dice });
  }
}
