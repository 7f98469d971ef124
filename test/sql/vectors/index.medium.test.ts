import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { packedLiteral } from '../../support/vectors.ts';
import { type ColumnarServer, startColumnarServer } from '../columnar/columnar-server.ts';
import { COLUMNS, DIMENSION, INDEX, SearchedTable } from './searched-table.ts';

const ROWS = 5000;

describe('a vector index that was created on an empty table', () => {
  let server: ColumnarServer;
  let table: SearchedTable;

  before(async () => {
    server = await startColumnarServer(undefined, undefined, { shoal_verify_plans: 1 });
    table = new SearchedTable(await server.connect());
    await table.run('CREATE DATABASE d', 'USE d', `CREATE TABLE t (${COLUMNS}, ${INDEX})`);
    await table.untilIndexed();
    await table.write(0, ROWS);
    await table.run('CREATE TABLE owner (id INT PRIMARY KEY) SELECT id FROM t WHERE id % 3 = 0');
    await table.untilIndexed();
  });

  after(async () => {
    await server.close();
    assert.deepEqual([...server.failures, ...server.internalErrors], []);
  });

  it('a vector index finds 95% of the nearest rows after the table has grown, also with filters', async () => {
    for (const where of ['', 'WHERE tenant < 20', 'WHERE tenant = 7', "WHERE meta->'$.k' = 1"])
      await table.assertRecall(where);
    const [indexed] = await table.values('SELECT ROWS_STABLE_INDEXED FROM information_schema.tiflash_indexes');
    assert.ok(Number(indexed) >= ROWS - 1024);
  });

  it('a vector index keeps its recall after half of the rows are replaced by dissimilar vectors', async () => {
    const other = new SearchedTable(table.client, 2);
    await other.write(ROWS / 4, ROWS / 2);
    await table.assertRecall();
    await table.untilIndexed();
    await other.assertRecall();
  });

  it('a vector search misses rows at the lowest shoal_vector_search_effort, and none at the highest', async () => {
    await table.run('SET shoal_vector_search_effort = 1');
    assert.ok((await table.recall()) < 1);
    await table.run('SET shoal_vector_search_effort = 10000');
    assert.equal(await table.recall(), 1);
  });

  it('a vector index is used in subqueries, views and joins, with OFFSET, and to order by similarity', async () => {
    const d = table.distance();
    await table.run('CREATE VIEW w AS SELECT id, e FROM t', 'SET @q = (SELECT e FROM t WHERE id = 9)');
    for (const sql of [
      `SELECT id, ${d} AS d FROM t ORDER BY d, id LIMIT 20, 5`,
      `SELECT * FROM (SELECT id, tenant, ${d} AS d FROM t ORDER BY d LIMIT 50) s WHERE tenant > 20 ORDER BY d LIMIT 5`,
      `SELECT * FROM (SELECT id, ${d} AS d FROM t) s WHERE d < 0.9 ORDER BY d LIMIT 5`,
      `WITH s AS (SELECT id, 1.0 - ${d} AS score FROM t) SELECT id FROM s ORDER BY score DESC LIMIT 5`,
      `SELECT id FROM w WHERE e IS NOT NULL ORDER BY ${d} LIMIT 5`,
      `SELECT t.id FROM owner JOIN t USING (id) ORDER BY ${d} LIMIT 5`,
      `SELECT id FROM t WHERE id IN (SELECT id FROM owner) ORDER BY ${d} LIMIT 5`,
      'SELECT id FROM t ORDER BY VEC_DISTANCE(@q, e) LIMIT 5',
      "SELECT id FROM t ORDER BY DISTANCE(e, (SELECT e FROM t WHERE id = 8), 'cosine') LIMIT 5",
      `SELECT n.id FROM t q, LATERAL (SELECT id FROM t WHERE id <> q.id ORDER BY VEC_COSINE_DISTANCE(e, q.e) LIMIT 1) n
       WHERE q.id < 5 ORDER BY q.id`,
    ])
      assert.equal((await table.check(sql)).length, 5);
  });

  it('a vector index serves a query vector from a joined input of at most one row', async () => {
    const d = 'VEC_COSINE_DISTANCE(t.e, q.e)';
    for (const select of [
      'SELECT t.id FROM t JOIN t q ON q.id = 5',
      'SELECT t.id FROM t JOIN t q ON q.id = -5',
      'SELECT t.id + q.id, q.* FROM t q JOIN t ON t.tenant = q.tenant AND t.id <> q.id WHERE q.id = 6',
      'SELECT t.id FROM t q, owner o JOIN t USING (id) LEFT JOIN owner p ON p.id = t.tenant WHERE q.id = 7',
      'SELECT t.id FROM t, (SELECT e FROM t ORDER BY id LIMIT 1) q',
      `WITH q AS (SELECT VEC_FROM_TEXT('[${table.nextVector().join()}]') AS e) SELECT id FROM t, q`,
      'WITH q AS (SELECT id, e FROM t WHERE id = 8) SELECT t.id FROM t, q WHERE t.id <> (SELECT id FROM q)',
      `SELECT t.id * RANK() OVER (ORDER BY ${d}) FROM t JOIN t q ON q.id = 5`,
    ])
      await table.check(`${select} ORDER BY ${d} LIMIT 2, 5`);
    for (const join of ['JOIN t q ON q.id IN (5, 6)', 'LEFT JOIN t q ON q.id = -5'])
      await table.assertExact(`SELECT t.id FROM t ${join} ORDER BY ${d}, t.id LIMIT 5`);
  });

  it('a vector index serves scaled scores, unless their constants reverse or remove the order', async () => {
    const d = table.distance();
    for (const key of [
      `1 - ${d} / 2 DESC`,
      `${d} * -1 DESC`,
      `100 * (1 - ${d}) DESC`,
      `1 / (1 + ${d}) DESC`,
      `EXP(-${d}) DESC`,
      `SQRT(2 * ${d})`,
      `1 - POW(${d}, 2) / 2 DESC`,
    ])
      await table.check(`SELECT id FROM t ORDER BY ${key} LIMIT 5`);
    await table.check(`SELECT id, 1 - ${d} / 2 AS s FROM t HAVING s > 0.999 ORDER BY s DESC LIMIT 5`);
    for (const clauses of [
      `ORDER BY ${d} * ?`,
      `ORDER BY 1 / (? + ${d}) DESC`,
      `WHERE (${d} - 1) * ? < 0 ORDER BY ${d}`,
    ]) {
      const sql = `SELECT id FROM t ${clauses}, id LIMIT 5`;
      for (const constant of [2, -1, 0, null]) {
        const [rows] = await table.client.execute({ sql, rowsAsArray: true }, [constant]);
        assert.deepEqual((rows as unknown[]).flat(), await table.exact(sql.replace('?', String(constant))));
      }
    }
  });

  it('a vector index serves DISTINCT and ranks, but no window that depends on farther rows', async () => {
    const d = table.distance();
    await table.check(`SELECT DISTINCT tenant, ${d} AS d FROM t ORDER BY d LIMIT 5`);
    await table.check(`SELECT id * DENSE_RANK() OVER (ORDER BY ${d}) FROM t ORDER BY ${d} LIMIT 3, 5`);
    await table.check(`SELECT id, ROW_NUMBER() OVER (ORDER BY 1 - ${d} DESC) AS r FROM t ORDER BY r LIMIT 5`);
    for (const call of [
      'COUNT(*) OVER ()',
      'RANK() OVER (ORDER BY id)',
      `RANK() OVER (ORDER BY ${d} DESC)`,
      `PERCENT_RANK() OVER (ORDER BY ${d})`,
    ])
      await table.assertExact(`SELECT ${call} FROM t ORDER BY ${d} LIMIT 5`);
  });

  it('a vector search returns all matching rows if there are fewer than its LIMIT', async () => {
    const d = table.distance();
    assert.equal((await table.check(`SELECT id FROM t WHERE tenant = 3 ORDER BY ${d} LIMIT 100`)).length, ROWS / 200);
    await table.check(`SELECT id, ${d} AS d FROM t HAVING d < 0.01 ORDER BY d LIMIT 10`);
    await table.check(`SELECT id FROM t WHERE 1 - ${d} > 0.99 ORDER BY ${d} LIMIT 10`);
  });

  it('a vector search fills its LIMIT even if its filter rejects all of the nearest rows', async () => {
    const d = table.distance();
    assert.equal((await table.check(`SELECT id FROM t WHERE ${d} > 1.2 ORDER BY ${d} LIMIT 10`, 2 * ROWS)).length, 10);
  });

  it('a vector index is not used if a hint or the query asks for an exact search', async () => {
    const d = table.distance();
    const usesIndex = async (sql: string): Promise<boolean> =>
      /Vector index search on t using v/.test(String(await table.values(`EXPLAIN FORMAT=TREE ${sql}`)));
    assert.ok(await usesIndex(`SELECT id FROM t ORDER BY ${d} LIMIT 5`));
    for (const sql of [
      `SELECT id FROM t IGNORE INDEX (v) ORDER BY ${d} LIMIT 5`,
      `SELECT /*+ NO_INDEX(t v) */ id FROM t ORDER BY ${d} LIMIT 5`,
      `SELECT /*+ READ_FROM_STORAGE(TIKV[t]) */ id FROM t ORDER BY ${d} LIMIT 5`,
      `SELECT SQL_CALC_FOUND_ROWS id FROM t ORDER BY ${d} LIMIT 5`,
      `SELECT id FROM t ORDER BY ${d} DESC LIMIT 5`,
      `SELECT id FROM t ORDER BY ${d} LIMIT 5 FOR UPDATE`,
      `SELECT id FROM t ORDER BY ${table.distance('VEC_L2_DISTANCE')} LIMIT 5`,
    ])
      assert.ok(!(await usesIndex(sql)), sql);
  });

  for (const level of ['REPEATABLE READ', 'READ COMMITTED']) {
    it(`a vector search sees committed rows and its own writes, but no deleted row, under ${level}`, async () => {
      const other = new SearchedTable(await server.connect({ database: 'd' }));
      const vector = packedLiteral(table.nextVector());
      const sql = `SELECT id FROM t ORDER BY VEC_COSINE_DISTANCE(e, ${vector}), id LIMIT 10`;
      await table.run(`SET TRANSACTION ISOLATION LEVEL ${level}`, 'BEGIN');
      const nearest = await table.check(sql);
      await other.run(`INSERT INTO t (id, e) VALUES (-2, ${vector})`);
      assert.equal((await other.indexed(sql))[0], -2);
      await table.run(`DELETE FROM t WHERE id IN (${nearest.join()})`, `INSERT INTO t (id, e) VALUES (-1, ${vector})`);
      // Own rows that are far away must not fill the places of the deleted ones.
      await table.write(ROWS, 20);
      assert.equal((await table.check(sql)).indexOf(-1), level === 'READ COMMITTED' ? 1 : 0);
      assert.ok(!(await other.indexed(sql)).includes(-1));
      await table.run('COMMIT', 'DELETE FROM t WHERE id < 0');
      assert.deepEqual(
        (await table.check(sql)).filter((id) => nearest.includes(id) || Number(id) < 0),
        [],
      );
    });
  }

  it('a vector index is used by prepared statements and stored programs', async () => {
    const vector = packedLiteral(table.nextVector());
    await table.run(
      `CREATE FUNCTION nearest(q VECTOR(${DIMENSION})) RETURNS INT READS SQL DATA
       RETURN (SELECT id FROM t ORDER BY VEC_COSINE_DISTANCE(e, q) LIMIT 1)`,
      "PREPARE s FROM 'SELECT id FROM t ORDER BY VEC_COSINE_DISTANCE(e, ?) LIMIT ?'",
      `SET @q = ${vector}, @k = 1`,
    );
    const { queries } = server.sql.columnar!;
    const before = queries.queries;
    assert.deepEqual(await table.values('SELECT nearest(@q)'), await table.values('EXECUTE s USING @q, @k'));
    assert.equal(queries.queries, before + 2);
  });

  it('only accounts with privileges on a table can search or list its vector index', async () => {
    await table.run('CREATE USER reader', 'GRANT SELECT ON d.owner TO reader');
    const reader = new SearchedTable(await server.connect({ user: 'reader', database: 'd' }));
    const sql = `SELECT id FROM t ORDER BY ${table.distance()} LIMIT 3`;
    assert.deepEqual(await reader.values('SELECT * FROM information_schema.tiflash_indexes'), []);
    await table.run('GRANT SELECT (id) ON d.t TO reader');
    await assert.rejects(reader.values(sql), { errno: 1143 });
    await table.run('GRANT SELECT (e) ON d.t TO reader');
    assert.equal((await reader.values(sql)).length, 3);
    await assert.rejects(reader.run('CREATE VECTOR INDEX w ON t (e)'), { errno: 1142 });
  });

  it('a vector index treats NULL, zero and invalid vectors as an exact search does', async () => {
    const zero = packedLiteral(new Float32Array(DIMENSION));
    await table.run(`INSERT INTO t (id, e) VALUES (-2, NULL), (-1, ${zero})`);
    for (const rowsAfter of [0, 1100]) {
      await table.write(ROWS, rowsAfter);
      await table.untilIndexed();
      const d = table.distance();
      assert.deepEqual((await table.check(`SELECT id FROM t ORDER BY ${d}, id LIMIT 5`)).slice(0, 2), [-2, -1]);
      await table.check(`SELECT id FROM t WHERE e IS NOT NULL ORDER BY ${d} LIMIT 5`);
      await table.check(`SELECT id FROM t WHERE id + 0 < 3 ORDER BY -${d} DESC, id LIMIT 4`);
    }
    const search = (query: string): Promise<unknown[]> =>
      table.values(`SELECT id FROM t ORDER BY VEC_COSINE_DISTANCE(e, ${query}), id LIMIT 1`);
    assert.deepEqual([await search(zero), await search('NULL')], [[-2], [-2]]);
    await assert.rejects(search("'[1,2]'"), /different dimensions: 24 and 2/);
  });

  it('a vector index works after ALTER TABLE, and after FLASHBACK recovers its dropped table', async () => {
    for (const statements of [
      ['ALTER TABLE t ADD note INT DEFAULT 1 FIRST, ADD VECTOR INDEX l2 (e)'],
      ['ALTER TABLE t DROP INDEX v', 'ALTER TABLE t PARTITION BY HASH (id) PARTITIONS 3'],
      ['DROP TABLE t', 'FLASHBACK TABLE t', 'ANALYZE TABLE t', 'ADMIN CHECK TABLE t'],
    ]) {
      await table.run(...statements);
      await table.untilIndexed();
      await table.check(`SELECT id FROM t WHERE note = 1 ORDER BY ${table.distance('VEC_L2_DISTANCE')} LIMIT 5`);
    }
    await table.check(`SELECT id FROM t PARTITION (p1) ORDER BY ${table.distance('VEC_L2_DISTANCE')} LIMIT 5`);
  });
});
