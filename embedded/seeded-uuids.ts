/**
 * Makes UUID() repeatable under the `seed` option, by replacing the time in it with a counter. A fork or a reopened
 * database repeats the random sequence, so each opening counts from a later start. Otherwise, it would generate the
 * UUIDs that its tables already contain.
 */

import { type Env, keyOf } from '../base/index.ts';
import { decodeRecord, inTransaction } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';

const OPENINGS_KEY = keyOf('mshoal:seeded-openings');
const MICROS_PER_OPENING = 1e9;

export async function withSeededUuids(env: Env, storage: Storage): Promise<Env> {
  const openings = await inTransaction(storage, async (transaction) => {
    const stored = await transaction.get(OPENINGS_KEY);
    const count = stored === undefined ? 0 : decodeRecord<number>(stored);
    transaction.put(OPENINGS_KEY, Buffer.from(String(count + 1)));
    return count;
  });
  let micros = openings * MICROS_PER_OPENING;
  return { ...env, clock: { ...env.clock, uuidMicros: () => micros++ } };
}
