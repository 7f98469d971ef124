/**
 * A workload for the crash test on a table that is ten times as large as the caches. Each statement increments a block of
 * rows, which is a large commit. After a crash, every row must be intact, and every block whole.
 */

import { createConnection } from 'mysql2/promise';
import type { SeededRandom } from '../../base/index.ts';
import { untilCrash } from './transfers.ts';

const BLOCKS = 20;
const BLOCK_ROWS = 5000;
/** 200 bytes that do not compress well, so the table has about 22 MB. */
const BODY = 'CONCAT(SHA2(id, 512), SHA2(-id - 1, 256), LEFT(MD5(id), 8))';

export const SMALL_CACHES = { SHOAL_STORE_RANGE_CACHE_MB: '1', SHOAL_STORE_BLOCK_CACHE_MB: '1' };

export class LargeTable {
  /** For each block, the increments that are known to be committed. */
  readonly #versions = Array.from({ length: BLOCKS }, () => 0);
  /** The block of the statement that the crash interrupted. */
  #pending: number | undefined;

  get commits(): number {
    return this.#versions.reduce((sum, version) => sum + version);
  }

  async create(url: string): Promise<void> {
    const connection = await createConnection({ uri: url });
    await connection.query('CREATE TABLE bank.document (id INT PRIMARY KEY, version INT, body VARCHAR(200))');
    for (let first = 0; first < BLOCKS * BLOCK_ROWS; first += 1000)
      await connection.query(`INSERT INTO bank.document
        WITH RECURSIVE ids (id) AS (SELECT ${first} UNION ALL SELECT id + 1 FROM ids WHERE id < ${first + 999})
        SELECT id, 0, ${BODY} FROM ids`);
    await connection.end();
  }

  /** Runs until the server dies. */
  update(url: string, random: SeededRandom): Promise<void> {
    return untilCrash(url, async (connection) => {
      for (;;) {
        const block = random.below(BLOCKS);
        const ids = [block * BLOCK_ROWS, (block + 1) * BLOCK_ROWS];
        this.#pending = block;
        await connection.query('UPDATE bank.document SET version = version + 1 WHERE id >= ? AND id < ?', ids);
        this.#pending = undefined;
        this.#versions[block]!++;
      }
    });
  }

  /** Returns the violations. */
  async audit(url: string): Promise<string[]> {
    const connection = await createConnection({ uri: url, rowsAsArray: true });
    const [rows] = await connection.query(`SELECT COUNT(*), SUM(body = ${BODY}), MIN(version), MAX(version)
      FROM bank.document GROUP BY id DIV ${BLOCK_ROWS} ORDER BY id DIV ${BLOCK_ROWS}`);
    await connection.end();
    const found = (rows as unknown[][]).map((row) => row.map(Number));
    const pending = this.#pending;
    if (pending !== undefined && found[pending]?.[2] === this.#versions[pending]! + 1) this.#versions[pending]!++;
    this.#pending = undefined;
    return this.#versions.flatMap((version, block) => {
      const [actual, expected] = [found[block]?.join(), [BLOCK_ROWS, BLOCK_ROWS, version, version].join()];
      return actual === expected
        ? []
        : [`block ${block}: rows, intact rows and versions are ${actual}, not ${expected}`];
    });
  }
}
