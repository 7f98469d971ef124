/** Tests that a spatial index examines few rows, and that random searches find the same rows as a table scan. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { PlanChecker } from './plan-checker.ts';

const box = (x: number, y: number, side: number): string =>
  `'POLYGON((${x} ${y},${x + side} ${y},${x + side} ${y + side},${x} ${y + side},${x} ${y}))'`;

test('a spatial index search examines only the rows near the search geometry', async (t) => {
  const [x, y] = ['(n % 60)', '(n DIV 60)'];
  const checker = await PlanChecker.open([
    {
      name: 'place',
      columns: 'id INT, p POINT NOT NULL SRID 0, far POINT NOT NULL, earth POINT NOT NULL SRID 4326, v INT',
      keys: 'PRIMARY KEY (id), SPATIAL KEY (p), SPATIAL KEY (far), SPATIAL KEY (earth)',
      row: `n, POINT(${x}, ${y}), POINT(${x} - 30, ${y} + 5e6), ST_SRID(POINT(${x} * 6 - 177, ${y}), 4326), 0`,
      rowCount: 3000,
    },
    {
      name: 'zone',
      columns: 'id INT, area GEOMETRY NOT NULL SRID 0',
      keys: 'PRIMARY KEY (id), SPATIAL KEY (area)',
      row: `n, ST_MakeEnvelope(POINT(${x}, ${y}), POINT(${x} + IF(n = 1, 100, 1.5), ${y} + IF(n = 1, 100, 1.5)))`,
      rowCount: 3000,
    },
  ]);
  t.after(() => checker.close());
  const square = `ST_GeomFromText(${box(10, 10, 4)})`;
  await checker.run(`SET @square = ${square}`);
  await checker.run("PREPARE search FROM 'SELECT id FROM place WHERE ST_Within(p, ?)'");
  for (const statement of [
    `SELECT id FROM place WHERE MBRContains(${square}, p)`,
    `SELECT id FROM place WHERE ST_Within(p, ${square}) = 1 ORDER BY id LIMIT 3`,
    'SELECT COUNT(*) FROM place WHERE ST_Intersects(p, @square)',
    'SELECT id FROM place WHERE ST_Touches(p, (SELECT area FROM zone WHERE id = 700))',
    'SELECT id FROM place WHERE ST_Within(p, @square) OR id = 7',
    'SELECT id FROM place WHERE ST_Within(p, @unset)',
    `SELECT id FROM place WHERE MBRCoveredBy(far, ST_GeomFromText(${box(-2, 5e6 + 10, 4)}))`,
    "SELECT id FROM place WHERE ST_Within(earth, ST_GeomFromText('POLYGON((9 170,9 -170,12 -170,12 170,9 170))', 4326))",
    'SELECT id FROM zone WHERE ST_Contains(area, POINT(30.2, 30.2))',
    'SELECT z.id, p.id FROM zone z JOIN place p ON ST_Contains(z.area, p.p) WHERE z.id IN (700, 900)',
    'SELECT p.id, z.id FROM place p LEFT JOIN zone z ON ST_Contains(z.area, p.p) WHERE p.id = 1500',
    'UPDATE place SET p = POINT(12, 12), v = v + 1 WHERE ST_Within(p, @square)',
    'DELETE FROM place WHERE MBREquals(p, POINT(40, 40))',
  ])
    await checker.examines(120, statement);
  await checker.agrees(`SELECT id FROM place WHERE ST_Within(p, ${square}) = 0 ORDER BY id LIMIT 3`);
  for (const corner of [20, 30]) {
    await checker.run(`SET @square = ST_GeomFromText(${box(corner, corner, 2)})`);
    assert.deepEqual(await checker.rows('EXECUTE search USING @square'), [`["${61 * (corner + 1)}"]`]);
  }
  const [explained = ''] = await checker.rows('EXPLAIN SELECT id FROM place WHERE MBRContains(@square, p)');
  assert.deepEqual(JSON.parse(explained).slice(4, 8), ['range', 'p', 'p', '34']);
});

const SEED = 1;

const RELATIONS = [
  ...['Contains', 'Within', 'Intersects', 'Equals', 'Overlaps', 'Touches', 'Crosses'].map((name) => `ST_${name}`),
  ...['Contains', 'Within', 'Intersects', 'Equals', 'Overlaps', 'Touches', 'Covers', 'CoveredBy'].map(
    (name) => `MBR${name}`,
  ),
];

type Position = readonly [number, number];

/** Returns the positions of one geometry. They lie on a coarse grid, so that geometries often touch or are equal. */
type Positions = (random: SeededRandom) => () => Position;

const pick = <T>(random: SeededRandom, items: readonly T[]): T => items[random.below(items.length)] as T;

const planar: Positions = (random) => {
  const [origin, step] = pick<Position>(random, [
    [0, 1],
    [0, 0.1],
    [0, 5e-324],
    [0, 1e-200],
    [0, 1e30],
    [0, 4e307],
    [-4096, 1],
    [2 ** 52, 1],
  ]);
  const reach = pick(random, [1, 4]);
  const at = (): number => origin + step * (random.below(2 * reach + 1) - reach);
  return () => [at(), at()];
};

const geographic: Positions = (random) => {
  const [longitude, latitude] = [pick(random, [0, 180, -170, 90]), pick(random, [0, 50, 88, -90])];
  const [across, up] = [pick(random, [1e-7, 1, 10, 30]), pick(random, [1e-7, 1, 10])];
  return () => {
    const x = longitude + across * (random.below(5) - 2);
    const y = latitude + up * (random.below(5) - 2);
    return [x > 180 ? x - 360 : x <= -180 ? x + 360 : x, Math.max(-90, Math.min(90, y))];
  };
};

function randomGeometry(random: SeededRandom, positions: Positions, srid: number): string {
  const next = positions(random);
  const [a, b, c] = [next(), next(), next()].map((position) => position.join(' '));
  const shapes = [`POINT(${a})`, `LINESTRING(${a},${b})`, `POLYGON((${a},${b},${c},${a}))`, `MULTIPOINT(${a},${b})`];
  const text = random.below(30) === 0 ? 'GEOMETRYCOLLECTION EMPTY' : pick(random, shapes);
  return `ST_GeomFromText('${text}', ${srid}, 'axis-order=long-lat')`;
}

/** The errors for invalid or oversized geometries, which a scan may raise for rows that the index rules out. */
const UNRELATABLE = [3037, 3618];

for (const [name, positions, srid, key] of [
  ['planar', planar, 0, 'id INT PRIMARY KEY'],
  ['geographic', geographic, 4326, 'id VARCHAR(9) PRIMARY KEY'],
] as const) {
  test(`random ${name} searches find the same rows with and without the index`, async (t) => {
    const random = new SeededRandom(SEED);
    const sql = await SqlHarness.open();
    t.after(() => sql.close());
    const geometry = (): string => randomGeometry(random, positions, srid);
    const condition = (): string =>
      `${pick(random, RELATIONS)}(${pick(random, [`g, ${geometry()}`, `${geometry()}, g`])})`;
    await sql.query('CREATE DATABASE d');
    await sql.query(`CREATE TABLE d.t (${key}, g GEOMETRY NOT NULL, SPATIAL KEY (g))`);
    const rows = Array.from({ length: 80 }, (_, id) => `(${id}, ${geometry()})`);
    await sql.query(`INSERT INTO d.t VALUES ${rows.join()}`);
    let searchesWithRows = 0;
    for (let round = 0; round < 400; round++) {
      const id = `'${random.below(100)}'`;
      await sql.query(
        pick(random, [
          `REPLACE INTO d.t VALUES (${id}, ${geometry()})`,
          `INSERT INTO d.t VALUES (${id}, ${geometry()}) ON DUPLICATE KEY UPDATE g = ${geometry()}`,
          `UPDATE IGNORE d.t SET id = ${random.below(100)} WHERE id = ${id}`,
          `UPDATE d.t SET g = ${geometry()} WHERE MBRIntersects(g, ${geometry()}) LIMIT 2`,
          `DELETE FROM d.t WHERE id = ${id}`,
          pick(random, ['BEGIN', 'COMMIT', 'ROLLBACK']),
        ]),
      );
      const where = `WHERE ${condition()} ORDER BY id`;
      const scanned = await sql.query(`SELECT id FROM d.t IGNORE INDEX (g) ${where}`).catch((error: unknown) => {
        if (!(error instanceof SqlError) || !UNRELATABLE.includes(error.errno)) throw error;
      });
      if (scanned === undefined) continue;
      assert.deepEqual((await sql.query(`SELECT id FROM d.t FORCE INDEX (g) ${where}`)).rows, scanned.rows, where);
      if (scanned.rows.length > 0) searchesWithRows++;
    }
    assert.ok(searchesWithRows > 60, `only ${searchesWithRows} searches found rows`);
    assert.equal((await sql.query('CHECK TABLE d.t')).rows.at(-1)?.[3], 'OK');
  });
}
