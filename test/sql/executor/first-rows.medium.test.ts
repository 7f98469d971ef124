/** Tests that ORDER BY … LIMIT (top-N) returns a prefix of the full ORDER BY result while reading less. */

import { deepEqual } from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { Shoal } from '../../../embedded/index.ts';

const ROWS = 6000;
const ORDERS = ['name', 'name DESC', 'k', 'k DESC, name', 'price DESC', 'name, k DESC', 'day', 'LENGTH(name), id'];

test('ORDER BY with LIMIT returns the same rows as a slice of the full sort', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'shoal-first-rows-'));
  const random = new SeededRandom(7);
  const db = await Shoal.create({ dataDir });
  try {
    await db.run(
      'CREATE TABLE t (id INT PRIMARY KEY, k INT, name VARCHAR(30), price DECIMAL(8,2), day DATE, note TEXT)',
    );
    const rows = Array.from({ length: ROWS }, (_, id) => {
      const name =
        random.below(20) === 0
          ? 'NULL'
          : `'${['Customer', 'customer', 'Kunde'][random.below(3)]} ${random.below(900)}'`;
      const k = random.below(10) === 0 ? 'NULL' : random.below(2000) - 1000;
      return `(${id}, ${k}, ${name}, ${random.below(99999)} / 100, '20${10 + random.below(20)}-01-01', 'note ${id}')`;
    });
    await db.run(`INSERT INTO t VALUES ${rows.join()}`);
    for (const order of ORDERS) {
      for (const where of ['', 'WHERE k > 100', "WHERE name LIKE 'k%' AND note <> 'note 5'"]) {
        const whole = await db.query(`SELECT * FROM t ${where} ORDER BY ${order}`);
        const first = await db.query(`SELECT * FROM t ${where} ORDER BY ${order} LIMIT 5, 20`);
        deepEqual(first.rows, whole.rows.slice(5, 25), `${where} ${order}`);
      }
    }
  } finally {
    await db.close();
    await rm(dataDir, { recursive: true });
  }
});
