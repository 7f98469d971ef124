/**
 * A statement sees one state of the database after a lock wait, indexes agree with a transaction's own writes, and row locks
 * survive schema changes. The results are MySQL's. Each scenario begins like those of `scenarios.ts`.
 */

import { finished, in_, type Scenario, type Step } from './steps.ts';

const a = in_('a');
const b = in_('b');
const c = in_('c');

const LINES = [
  a.ok('DROP TABLE IF EXISTS line'),
  a.ok('CREATE TABLE line (id INT PRIMARY KEY, t INT, n INT, KEY (t))'),
];
/** Session a holds row 1 of t and has added a line to it. */
const ADDING_A_LINE = [
  ...LINES,
  a.ok('BEGIN'),
  a.ok('UPDATE t SET v = 5 WHERE id = 1', 1),
  a.ok('INSERT INTO line VALUES (1, 1, 5)'),
];
const SUM = '(SELECT COALESCE(SUM(n), 0) FROM line WHERE line.t = 1)';

function afterWait(name: string, sql: string, outcome: Pick<Step, 'rows' | 'affected'>, v: string): Scenario {
  return {
    name: `after a lock wait, ${name} reads other tables as they are then`,
    steps: [
      ...ADDING_A_LINE,
      b.waits('waiting', sql),
      a.ok('COMMIT'),
      finished('waiting', outcome),
      b.rows('SELECT v FROM t WHERE id = 1', [v]),
    ],
  };
}

/** Session a has a snapshot of w, which session b then changes. */
function behindSnapshot(...changes: readonly string[]): readonly Step[] {
  return [
    a.ok('DROP TABLE IF EXISTS w'),
    a.ok('CREATE TABLE w (id INT PRIMARY KEY, k INT, u INT, n INT, KEY (k), UNIQUE KEY (u))'),
    a.ok('INSERT INTO w VALUES (1, 10, 100, 0), (2, 20, 200, 0)'),
    a.ok('BEGIN'),
    a.rows('SELECT COUNT(*) FROM w', ['2']),
    ...changes.map((sql) => b.ok(sql)),
  ];
}

/** Every index of w shows these rows of id, k and u. */
function everyIndexShows(...rows: readonly (readonly [string, string, string])[]): readonly Step[] {
  return [
    a.rows('SELECT id, k, u FROM w FORCE INDEX (PRIMARY) ORDER BY id', ...rows),
    a.rows('SELECT id, k FROM w FORCE INDEX (k) WHERE k > 0 ORDER BY k', ...rows.map(([id, k]) => [id, k])),
    a.rows('SELECT id FROM w FORCE INDEX (k) WHERE k > 0 ORDER BY k DESC', ...rows.map(([id]) => [id]).reverse()),
    a.rows('SELECT id, k, u FROM w FORCE INDEX (u) WHERE u > 0 ORDER BY u', ...rows),
    ...rows.map(([id, , u]) => a.rows(`SELECT id FROM w WHERE u = ${u}`, [id])),
  ];
}

export const CONSISTENCY_SCENARIOS: readonly Scenario[] = [
  afterWait(
    'a DELETE',
    'DELETE FROM t WHERE id = 1 AND NOT EXISTS (SELECT 1 FROM line WHERE line.t = t.id)',
    { affected: 0 },
    '5',
  ),
  afterWait(
    'an UPDATE',
    'UPDATE t SET v = 100 + (SELECT COALESCE(SUM(n), 0) FROM line WHERE line.t = t.id) WHERE id = 1',
    {},
    '105',
  ),
  afterWait('an upsert', `INSERT INTO t VALUES (1, 0) ON DUPLICATE KEY UPDATE v = 100 + ${SUM}`, {}, '105'),
  afterWait(
    'a locking join',
    'SELECT v, n FROM t LEFT JOIN line ON line.t = t.id WHERE t.id = 1 FOR UPDATE',
    { rows: [['5', '5']] },
    '5',
  ),
  {
    name: 'after waiting for LOCK TABLES, a write sees the rows that were added meanwhile',
    steps: [
      a.ok('LOCK TABLES t WRITE'),
      b.waits('waiting', 'UPDATE t SET v = 0 WHERE id > 3'),
      a.ok('INSERT INTO t VALUES (4, 40)'),
      a.ok('UNLOCK TABLES'),
      finished('waiting', { affected: 1 }),
    ],
  },
  {
    name: 'indexes show an own update of a row that changed behind the snapshot, until it is rolled back',
    steps: [
      ...behindSnapshot('UPDATE w SET k = k + 1, u = u + 1'),
      a.ok('SAVEPOINT s'),
      a.ok('UPDATE w SET n = 1 WHERE id = 1', 1),
      ...everyIndexShows(['1', '11', '101'], ['2', '20', '200']),
      a.rows('SELECT id FROM w WHERE u = 100'),
      a.ok('UPDATE w SET k = k + 1 WHERE id = 1', 1),
      ...everyIndexShows(['1', '12', '101'], ['2', '20', '200']),
      a.ok('ROLLBACK TO s'),
      ...everyIndexShows(['1', '10', '100'], ['2', '20', '200']),
      a.ok('COMMIT'),
      ...everyIndexShows(['1', '11', '101'], ['2', '21', '201']),
    ],
  },
  {
    name: 'indexes show an own delete, upsert and insert of rows that changed behind the snapshot',
    steps: [
      ...behindSnapshot(
        'UPDATE w SET k = 11 WHERE id = 1',
        'DELETE FROM w WHERE id = 2',
        'INSERT INTO w VALUES (3, 30, 300, 0)',
      ),
      a.ok('DELETE FROM w WHERE id = 1', 1),
      a.ok('INSERT INTO w VALUES (2, 22, 202, 0)'),
      a.ok('INSERT INTO w VALUES (9, 90, 300, 0) ON DUPLICATE KEY UPDATE n = 1'),
      ...everyIndexShows(['2', '22', '202'], ['3', '30', '300']),
      a.ok('COMMIT'),
    ],
  },
  {
    name: 'indexes show own updates of thousands of rows that came behind the snapshot',
    steps: [
      ...behindSnapshot(
        'SET cte_max_recursion_depth = 9000',
        'INSERT INTO w WITH RECURSIVE r (i) AS (SELECT 1000 UNION ALL SELECT i + 1 FROM r WHERE i < 5199) SELECT i, i, i, 0 FROM r',
      ),
      a.ok('UPDATE w SET n = 1', 4202),
      a.rows('SELECT COUNT(*) FROM w FORCE INDEX (k) WHERE k > 0', ['4202']),
      a.ok('COMMIT'),
    ],
  },
  ...['FOR UPDATE', 'FOR SHARE'].map(
    (lock): Scenario => ({
      name: `a copying ALTER TABLE waits for rows that are held ${lock}`,
      steps: [
        a.ok('BEGIN'),
        a.rows(`SELECT v FROM t WHERE id = 1 ${lock}`, ['10']),
        b.waits('alter', 'ALTER TABLE t MODIFY v VARCHAR(20)'),
        a.ok('COMMIT'),
        finished('alter'),
      ],
    }),
  ),
  {
    name: 'a copying ALTER TABLE waits for rows that the source of an INSERT has locked',
    steps: [
      ...LINES,
      a.ok('BEGIN'),
      a.ok('INSERT INTO line SELECT id, id, v FROM t WHERE id = 1 FOR UPDATE', 1),
      b.waits('alter', 'ALTER TABLE t MODIFY v VARCHAR(20)'),
      a.ok('COMMIT'),
      finished('alter'),
    ],
  },
  {
    name: 'LOCK TABLES … WRITE waits for FOR UPDATE, and LOCK TABLES … READ goes together with FOR SHARE',
    steps: [
      a.ok('BEGIN'),
      a.rows('SELECT v FROM t WHERE id = 1 FOR UPDATE', ['10']),
      b.waits('lock', 'LOCK TABLES t WRITE'),
      a.ok('UPDATE t SET v = 11 WHERE id = 1', 1),
      a.ok('COMMIT'),
      finished('lock'),
      b.ok('UNLOCK TABLES'),
      a.ok('BEGIN'),
      a.rows('SELECT v FROM t WHERE id = 1 FOR SHARE', ['11']),
      b.ok('LOCK TABLES t READ'),
      c.rows('SELECT v FROM t WHERE id = 2 FOR SHARE', ['20']),
      a.waits('write', 'UPDATE t SET v = 12 WHERE id = 1'),
      b.ok('UNLOCK TABLES'),
      finished('write', { affected: 1 }),
      a.ok('COMMIT'),
    ],
  },
];
