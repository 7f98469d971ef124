/**
 * Checks a vector index under faults. Transactions replace and delete rows, and within each, a search at the highest
 * effort must return the same rows as an exact one.
 */

import { SeededRandom } from '../../../base/index.ts';
import { normalVector, packedLiteral } from '../../support/vectors.ts';
import { type ChaosClient, NotReady, type Outcome, type Query, WrongResult } from './client.ts';

const ROWS = 1500;
const DIMENSION = 16;
const REPLACED_ROWS = 50;

function replace(query: Query, random: SeededRandom, first: number, count: number): Promise<unknown> {
  const rows = Array.from(
    { length: count },
    (_, i) => `(${first + i}, ${packedLiteral(normalVector(random, DIMENSION))})`,
  );
  return query(`REPLACE INTO bank.embedding VALUES ${rows.join()}`);
}

async function compareSearches(query: Query, random: SeededRandom): Promise<void> {
  const distance = `VEC_L2_DISTANCE(e, ${packedLiteral(normalVector(random, DIMENSION))})`;
  const rest = `WHERE id % ${1 + random.below(20)} = 0 ORDER BY ${distance}, id LIMIT 10`;
  await query('SET shoal_vector_search_effort = 10000');
  const search = async (hint: string): Promise<string> =>
    String(await query(`SELECT id FROM bank.embedding ${hint} INDEX (v) ${rest}`));
  const [indexed, exact] = [await search('FORCE'), await search('IGNORE')];
  if (indexed !== exact) throw new WrongResult(`${rest}\n  index: ${indexed}\n  exact: ${exact}`);
}

export async function createVectors(query: Query): Promise<void> {
  await query(
    `CREATE TABLE IF NOT EXISTS bank.embedding (id INT PRIMARY KEY, e VECTOR(${DIMENSION}), VECTOR INDEX v (e))`,
  );
  await replace(query, new SeededRandom(1), 0, ROWS);
}

export function changeAndSearchVectors(client: ChaosClient, random: SeededRandom): Promise<Outcome> {
  return client.transaction('BEGIN', async (query) => {
    const first = random.below(ROWS);
    await replace(query, random, first, REPLACED_ROWS);
    await query('DELETE FROM bank.embedding WHERE id BETWEEN ? AND ?', [first, first + 5]);
    await compareSearches(query, random);
  });
}

/** Rejects until the index is complete again, because a search without it would pass too. */
export async function auditVectors(query: Query, random: SeededRandom): Promise<void> {
  const complete = await query('SELECT 1 FROM information_schema.tiflash_indexes WHERE PROGRESS = 1');
  if (complete.length === 0) throw new NotReady('the vector index is not complete');
  await compareSearches(query, random);
}
