import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

const MEGABYTE = 1 << 20;
const ROWS =
  'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) SELECT COUNT(*) AS c FROM ';
const WIDE = "(SELECT CONCAT(REPEAT('x', 500), a.i, '-', b.i) AS r FROM n a, n b";

let server: SqlServer;

before(async () => {
  server = await startSqlServer({ statementBytes: MEGABYTE, serverBytes: 2 * MEGABYTE });
});

after(() => server.close());

const account = (): SqlServer['sql']['context']['memory'] => server.sql.context.memory;

const greedy: readonly (readonly [string, string, number])[] = [
  ['sort', `${ROWS}${WIDE} ORDER BY r LIMIT 9999) q`, 9999],
  ['grouping', `${ROWS}${WIDE} GROUP BY r) q`, 10_000],
  ['join', `${ROWS}${WIDE}) p JOIN ${WIDE}) q ON p.r = q.r`, 10_000],
  [
    'duplicate elimination',
    `${ROWS}(SELECT DISTINCT CONCAT(REPEAT('y', 500), a.i, '-', b.i) AS r FROM n a, n b) q`,
    10_000,
  ],
];

for (const [name, sql, count] of greedy) {
  test(`a ${name} that exceeds the statement memory limit spills to disk`, async () => {
    const connection = await server.connect();
    const made = account().files?.createdCount ?? 0;
    assert.deepEqual(await rowsOf(connection, sql), [{ c: count }]);
    assert.ok((account().files?.createdCount ?? 0) > made);
    assert.equal(account().files?.fileCount, 0);
    assert.equal(account().usedBytes, 0);
  });
}

test('a value that exceeds the statement memory limit fails only its statement, with error 1037', async () => {
  const connection = await server.connect();
  const other = await server.connect();
  const sql = `${ROWS.replace('COUNT(*)', 'LENGTH(JSON_ARRAYAGG(r))')}${WIDE}) p`;
  await assert.rejects(connection.query(sql), (error: { errno?: number }) => error.errno === 1037);
  assert.deepEqual(await rowsOf(other, 'SELECT 1 AS alive'), [{ alive: 1 }]);
  assert.equal(account().usedBytes, 0);
});

test('large user variables count against the memory limit until their session ends', async () => {
  const connection = await server.connect();
  await assert.rejects(
    async () => {
      for (let i = 0; i < 40; i++) await connection.query(`SET @v${i} = REPEAT('ab', 50000)`);
    },
    (error: { errno?: number }) => error.errno === 1037,
  );
  assert.deepEqual(await rowsOf(connection, 'SELECT LENGTH(@v0) AS n, @v39 AS none'), [{ n: 100_000, none: null }]);
  await connection.query('SET @v0 = NULL');
  await connection.query("SET @v39 = REPEAT('ab', 40000)");
  await connection.end();
  const next = await server.connect();
  await next.query("SET @v = REPEAT('ab', 500000)");
});
