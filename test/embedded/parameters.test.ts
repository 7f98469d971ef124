/** A parameter has its plain meaning or raises a TypeError, and results have the values of mysql2. */

import { deepEqual, equal, notDeepEqual, ok, rejects } from 'node:assert/strict';
import { after, test } from 'node:test';
import { Shoal } from '../../embedded/index.ts';

const db = await Shoal.create();
after(() => db.close());
await db.run(`CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(8,2), j JSON, v VECTOR(2));
  INSERT INTO t (id, d) VALUES (1, 0), (2, 19.99), (3, NULL)`);

async function values(sql: string, ...parameters: unknown[]): Promise<unknown[]> {
  return (await db.query(sql, parameters, { rowMode: 'array' })).rows.flat();
}

const ids = (condition: string, ...parameters: unknown[]): Promise<unknown[]> =>
  values(`SELECT id FROM t WHERE ${condition} ORDER BY id`, ...parameters);

test('an empty array is the empty set', async () => {
  for (const condition of [
    'd NOT IN (?)',
    'NOT (d IN (/* none */ ?))',
    '(id, d) NOT IN (?)',
    'IFNULL(d, 1) NOT IN (?)',
  ])
    deepEqual(await ids(condition, []), [1, 2, 3], condition);
  deepEqual(await ids('id NOT IN (?, 1, ?)', [], []), [2, 3]);
  deepEqual(await ids('id NOT IN (?, ?)', [], []), [1, 2, 3]);
  deepEqual(await values('SELECT JSON_ARRAY(?), FIELD(1, ?)', [], []), [[], 0]);
});

test('a write with an empty list does not wait for row locks', async () => {
  await using other = await db.session();
  await other.run('BEGIN; SELECT * FROM t FOR UPDATE');
  await db.run('SET innodb_lock_wait_timeout = 1');
  equal((await db.query('DELETE FROM t WHERE id IN (?)', [[]])).affectedRows, 0);
});

test('an array expands where a list belongs', async () => {
  deepEqual(
    await ids('(id, d) IN (?)', [
      [2, '19.99'],
      [3, 0],
    ]),
    [2],
  );
  deepEqual(await values('SELECT id FROM t ORDER BY FIELD(id, ?) LIMIT ?', [3, 2, 1], [1, 2]), [2, 1]);
  deepEqual(await values('SELECT POW(?), COALESCE(?)', [2, 3], [null, 4]), [8, 4]);
  await db.query('INSERT INTO t (id) VALUES (?), (?)', [[4], [5]]);
  equal((await db.query('DELETE FROM t WHERE id IN (?)', [[4, 5]])).affectedRows, 2);
});

test('an array in the place of one value is a TypeError that names the parameter', async () => {
  for (const sql of [
    'UPDATE t SET j = ?',
    'UPDATE t SET j = COALESCE(?, j)',
    "UPDATE t SET j = JSON_SET(j, '$.a', ?)",
    'INSERT INTO t (id, j) VALUES (9, ?)',
    'INSERT INTO t (id, v) VALUES (9, ?)',
    'SELECT VEC_L2_DISTANCE(v, ?) FROM t',
    'SELECT CAST(? AS JSON)',
    'SELECT 1 MEMBER OF (?)',
    'SELECT id FROM t WHERE id = (?)',
  ]) {
    for (const array of [[], [1], [{ a: 1 }], [1, 2]])
      await rejects(db.query(sql, [array]), { name: 'TypeError', message: /parameter 1 is an array/ }, sql);
  }
});

test('an object stands for the scalar that its toJSON returns', async () => {
  deepEqual(await ids('d = ?', { toJSON: () => '19.99' }), [2]);
  deepEqual(await ids('d = ?', Object('19.99')), [2]);
  deepEqual(await values('SELECT ?', { toJSON: () => '2001-09-09T10:46:40.000+09:00' }), [new Date(1e12)]);
});

test('a bigint keeps all of its digits', async () => {
  deepEqual(await values('SELECT ? + 1, ?', 10n ** 30n, { a: 2n ** 63n }), [
    `${10n ** 30n + 1n}`,
    `{"a":${2n ** 63n}}`,
  ]);
});

test('values that would be lost are refused', async () => {
  const circular: Record<string, unknown> = {};
  circular['self'] = circular;
  for (const value of [
    { a: Number.NaN },
    { a: new Date('x') },
    new (class {})(),
    { toSqlString: () => 'NOW()' },
    circular,
    10n ** 65n,
    new Date(8e15),
  ])
    await rejects(values('SELECT ?', value), TypeError);
  await rejects(ids('id IN (?)', new Array(2)), TypeError);
});

test('values are copied at the call', async () => {
  const [bytes, record, list, date] = [Buffer.of(1), { a: 1 }, [1], new Date(0)];
  const result = values('SELECT HEX(?), ?, 1 IN (?), YEAR(?)', bytes, record, list, date);
  bytes[0] = record.a = list[0] = 2;
  date.setTime(1e12);
  deepEqual(await result, ['01', '{"a":1}', 1, 1970]);
});

test('dates follow the time zone of the session in both directions', async () => {
  const [, result] = await Promise.all([
    db.run("SET time_zone = '+09:00'"),
    values('SELECT UNIX_TIMESTAMP(?), FROM_UNIXTIME(1000000000)', new Date(1e12)),
    db.run('SET time_zone = DEFAULT'),
  ]);
  deepEqual(result, ['1000000000.000', new Date(1e12)]);
});

test('a FLOAT has its decimal digits, and the bytes of a POINT have coordinates', async () => {
  await db.run('CREATE TABLE f (a FLOAT(7,2), b FLOAT, p POINT); INSERT INTO f VALUES (19.99, 0.1, POINT(1, 2))');
  const [a, b, point] = await values('TABLE f');
  const { x, y } = point as { x: number; y: number };
  deepEqual([a, b, x, y], [19.99, 0.1, 1, 2]);
  ok(Buffer.isBuffer(point));
});

test('a CALL returns all of its result sets', async () => {
  await db.run('CREATE PROCEDURE two() BEGIN SELECT 1 AS a; SELECT 2 AS b; END');
  const { rows, resultSets } = await db.query('CALL two()');
  deepEqual(rows, [{ b: 2 }]);
  deepEqual(
    resultSets?.map((set) => set.rows),
    [[{ a: 1 }], [{ b: 2 }]],
  );
});

test('a seed fixes UUID(), but a fork does not repeat the values of its source', async () => {
  const generate = async (): Promise<unknown[]> => {
    await using first = await Shoal.create({ seed: 7 });
    await using second = await first.fork();
    await using third = await second.fork();
    return await Promise.all([first, second, third].map(async (it) => (await it.query('SELECT UUID()')).rows));
  };
  const uuids = await generate();
  deepEqual(await generate(), uuids);
  notDeepEqual(uuids[1], uuids[2]);
});
