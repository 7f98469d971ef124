import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { rowsOf, startSqlServer } from '../session/sql-server.ts';
import { SearchedTable } from './searched-table.ts';

const TEXT = '[1,-0.1]';
const PACKED = Buffer.from(Float32Array.of(1, -0.1).buffer);
const HEX = `x'${PACKED.toString('hex')}'`;

describe('the format of a VECTOR column', () => {
  let server: Awaited<ReturnType<typeof startSqlServer>>;
  let writer: SearchedTable;
  let reader: SearchedTable;

  before(async () => {
    server = await startSqlServer();
    writer = new SearchedTable(await server.connect());
    await writer.run('CREATE DATABASE d', 'USE d');
    reader = new SearchedTable(await server.connect({ database: 'd' }));
  });
  after(() => server.close());

  const create = (): Promise<void> =>
    writer.run('DROP TABLE IF EXISTS t', 'CREATE TABLE t (id INT, e VECTOR(2), f VECTOR)');

  it('is text or binary according to the first value written, also in statements prepared earlier by another session', async () => {
    await create();
    await reader.client.execute('SELECT e, f FROM t');
    await assert.rejects(writer.run(`INSERT INTO t (e) VALUES ('${TEXT}'), ('[1]')`), { errno: 1105 });
    await writer.client.execute('INSERT INTO t (e, f) VALUES (?, ?), (?, ?)', [PACKED, TEXT, TEXT, TEXT]);
    assert.deepEqual(await writer.values('SHOW WARNINGS'), []);
    await writer.client.execute('INSERT INTO t (e, f) VALUES (?, ?)', [TEXT, PACKED]);
    assert.deepEqual(await writer.values('SHOW WARNINGS'), ['Note']);
    const rows = Array(3).fill({ e: PACKED, f: TEXT });
    assert.deepEqual((await reader.client.execute('SELECT e, f FROM t'))[0], rows);
    assert.deepEqual(await rowsOf(reader.client, 'SELECT e, f FROM t'), rows);
  });

  const insert = `INSERT INTO t (e) VALUES (${HEX})`;
  for (const [name, statements] of Object.entries({
    'an UPDATE': ['INSERT INTO t (e) VALUES (NULL)', `UPDATE t SET e = ${HEX}`],
    'a transaction that has read the table': ['BEGIN', 'SELECT e FROM t', insert],
    "MySQL's STRING_TO_VECTOR": [`INSERT INTO t (e) VALUES (STRING_TO_VECTOR('${TEXT}'))`],
    "MariaDB's VEC_FromText in a query": [`INSERT INTO t (e) SELECT VEC_FromText(x) FROM (SELECT '${TEXT}' x) s`],
    'a write under LOCK TABLES': ['LOCK TABLES t WRITE', insert],
    'an XA transaction': ["XA START 'x'", insert, "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'"],
    'a trigger': [
      'CREATE TABLE u (id INT)',
      `CREATE TRIGGER g AFTER INSERT ON u FOR EACH ROW ${insert}`,
      'INSERT INTO u VALUES (1), (2)',
    ],
    'a stored function': [
      `CREATE FUNCTION put() RETURNS INT DETERMINISTIC BEGIN ${insert}; RETURN (SELECT COUNT(*) FROM t); END`,
      'SELECT put(), put()',
    ],
    'a write through a view': ['CREATE VIEW v AS SELECT e FROM t', `INSERT INTO v VALUES (${HEX})`],
    'a write to a temporary table': [
      'DROP TABLE t',
      'CREATE TEMPORARY TABLE t (e VECTOR(2))',
      'BEGIN',
      'SELECT e FROM t',
      insert,
    ],
  })) {
    it(`becomes binary if the first vector is written as bytes by ${name}`, async () => {
      await create();
      await writer.run(...statements);
      assert.deepEqual(await writer.values('SELECT DISTINCT e FROM t'), [PACKED]);
      await writer.run('COMMIT', 'UNLOCK TABLES');
    });
  }

  const recreate = (definition: string): string[] => ['DROP TABLE t', `CREATE TABLE t ${definition}`];
  for (const [name, statements] of Object.entries({
    'the NEW row of another table': [
      'CREATE TABLE source (e VECTOR(2))',
      'CREATE TRIGGER copies AFTER INSERT ON source FOR EACH ROW INSERT INTO t (e) VALUES (NEW.e)',
      'INSERT INTO source VALUES (?)',
      'DROP TABLE source',
    ],
    'a parameter and a local variable': [
      'CREATE PROCEDURE p(a VECTOR(2)) BEGIN DECLARE b VECTOR(2); SET b = a; INSERT INTO t (e) VALUES (b); END',
      'CALL p(?)',
      'DROP PROCEDURE p',
    ],
    'SET NEW in a trigger that has run before': [
      'CREATE TRIGGER sets BEFORE INSERT ON t FOR EACH ROW IF NEW.id = 1 THEN SET NEW.e = ?; END IF',
      "INSERT INTO t (f) VALUES ('[1]')",
      'DELETE FROM t',
      'INSERT INTO t (id) VALUES (1)',
    ],
    'a default': [...recreate('(e VECTOR(2) DEFAULT (?))'), 'INSERT INTO t VALUES ()'],
    'a virtual column': [...recreate('(f VECTOR(2), e VECTOR(2) AS (f))'), 'INSERT INTO t (f) VALUES (?)'],
    'a stored column': [...recreate('(f VECTOR(2), e VECTOR(2) AS (f) STORED)'), 'INSERT INTO t (f) VALUES (?)'],
    'CREATE TABLE … SELECT': recreate('(e VECTOR(2)) SELECT ? e'),
    'a partitioned CREATE TABLE … SELECT': recreate('(id INT, e VECTOR(2)) PARTITION BY HASH (id) SELECT 1 id, ? e'),
    'CREATE TEMPORARY TABLE … SELECT': ['DROP TABLE t', 'CREATE TEMPORARY TABLE t (e VECTOR(2)) SELECT ? e'],
  })) {
    it(`is text or binary according to the first value, when that is written through ${name}`, async () => {
      for (const [literal, expected] of [
        [HEX, PACKED],
        [`'${TEXT}'`, TEXT],
      ] as const) {
        await create();
        await writer.run(...statements.map((sql) => sql.replace('?', literal)));
        assert.deepEqual(await writer.values('SELECT e FROM t'), [expected]);
      }
    });
  }

  it('stays unset after an UPDATE assigns the column to itself, so a later INSERT of bytes makes it binary', async () => {
    await create();
    await writer.run(...recreate('(e LONGBLOB)'), insert, 'ALTER TABLE t MODIFY e VECTOR(2)', 'UPDATE t SET e = e');
    assert.deepEqual(await reader.values('SELECT e FROM t'), [TEXT]);
    await writer.run(insert);
    assert.deepEqual(await reader.values('SELECT e FROM t'), [PACKED, PACKED]);
  });

  it('stays unset after an autocommit INSERT of a text value fails with a duplicate key', async () => {
    const session = new SearchedTable(await server.connect({ database: 'd' }));
    await session.run('CREATE TABLE keyed (id INT PRIMARY KEY, e VECTOR(2))', 'INSERT INTO keyed VALUES (1, NULL)');
    await assert.rejects(session.run(`INSERT INTO keyed VALUES (1, '${TEXT}')`), { errno: 1062 });
    await session.run(`UPDATE keyed SET e = ${HEX}`);
    assert.deepEqual(await reader.values('SELECT e FROM keyed'), [PACKED]);
  });

  it('is reported in a note to a session inserting bytes if a concurrent INSERT sets it to text first', async () => {
    await create();
    await reader.run("DO GET_LOCK('finish', 0)");
    const written = writer.run(
      `INSERT INTO t (e, id) VALUES (${HEX}, GET_LOCK('started', 0) + GET_LOCK('finish', 60))`,
    );
    while ((await reader.values("SELECT 1 FROM dual WHERE IS_FREE_LOCK('started')")).length > 0);
    await Promise.all([reader.run(`INSERT INTO t (e) VALUES ('${TEXT}')`, 'DO RELEASE_ALL_LOCKS()'), written]);
    assert.match(JSON.stringify(await rowsOf(writer.client, 'SHOW WARNINGS')), /Note.*SET VECTOR FORMAT BINARY/);
  });

  it('stays binary after an ALTER TABLE that waited for the transaction that wrote the first vector as bytes', async () => {
    await create();
    await writer.run('BEGIN', 'INSERT INTO t (id) VALUES (1)');
    const altered = reader.run('ALTER TABLE t MODIFY id CHAR(9)');
    const waiting = "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'ALTER%'";
    while ((await writer.values(waiting)).length === 0);
    await Promise.all([writer.run(`UPDATE t SET e = ${HEX}`, 'COMMIT'), altered]);
    assert.deepEqual(await reader.values('SELECT e FROM t'), [PACKED]);
  });

  it('is not set by an INSERT during an online ALTER TABLE, which gets a warning, but by the next INSERT after it', async () => {
    await create();
    const rows = Array.from({ length: 1100 }, (_, id) => `(${id})`);
    await writer.run(`INSERT INTO t (id) VALUES ${rows.join()}`, 'BEGIN', 'DELETE FROM t WHERE id = 0');
    const altered = reader.run('ALTER TABLE t ADD INDEX (id)');
    const observer = new SearchedTable(await server.connect());
    while ((await observer.values("SELECT 1 FROM information_schema.ddl_jobs WHERE state = 'running'")).length === 0);
    await writer.run(insert);
    assert.deepEqual(await writer.values('SHOW WARNINGS'), ['Warning']);
    await Promise.all([writer.run('COMMIT'), altered]);
    await writer.run(insert);
    assert.deepEqual(await reader.values('SELECT e FROM t WHERE id IS NULL'), [PACKED, PACKED]);
  });

  it('can be set by the first INSERT without failing an online ALTER TABLE that is already planned', async (context) => {
    await create();
    await writer.run(`INSERT INTO t (id) VALUES ${Array.from({ length: 1100 }, (_, id) => `(${id})`).join()}`);
    const { catalog } = server.sql;
    const changes = context.mock.method(catalog, 'changeSchema').mock;
    const untilQueued = async (count: number) => {
      while (changes.callCount() < count) await setImmediate();
    };
    // Schema changes run in order, so this one holds back those of the write and of the ALTER TABLE.
    const held = catalog.changeSchema(() => untilQueued(3));
    const written = writer.run(insert);
    await untilQueued(2);
    await Promise.all([held, written, reader.run('ALTER TABLE t ADD INDEX (id)')]);
    assert.deepEqual(await reader.values('SELECT e FROM t FORCE INDEX (id) WHERE id IS NULL'), [PACKED]);
  });

  it('is not saved in the schema by the first INSERT until another session releases the global read lock', async () => {
    await create();
    await reader.run("DO GET_LOCK('resume', 0)");
    const written = writer.run(
      "CREATE TRIGGER pauses AFTER INSERT ON t FOR EACH ROW DO GET_LOCK('begun', 0), GET_LOCK('resume', 60)",
      insert,
    );
    while ((await reader.values("SELECT 1 FROM dual WHERE IS_FREE_LOCK('begun')")).length > 0);
    const { version } = server.sql.catalog.snapshot();
    await reader.run('FLUSH TABLES WITH READ LOCK', 'DO RELEASE_ALL_LOCKS()');
    const waiting = "SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for commit lock'";
    while ((await reader.values(waiting)).length === 0);
    const versionUnderLock = server.sql.catalog.snapshot().version;
    await Promise.all([reader.run('UNLOCK TABLES'), written]);
    assert.equal(versionUnderLock, version);
    assert.deepEqual(await reader.values('SELECT e FROM t'), [PACKED]);
  });

  it('stays binary after ALTER TABLE and TRUNCATE, and is inherited by table copies, views and unions', async () => {
    await create();
    await writer.run(
      'CREATE VIEW w AS SELECT e FROM t',
      insert,
      'ALTER TABLE t MODIFY e VECTOR NOT NULL, MODIFY id CHAR(9)',
      'TRUNCATE t',
      `INSERT INTO t (e) VALUES ('${TEXT}')`,
      'CREATE TABLE selected SELECT * FROM t',
      'CREATE TABLE alike LIKE t',
      `INSERT INTO alike (e) VALUES ('${TEXT}')`,
      'CREATE TABLE filled (e VECTOR)',
      'INSERT INTO filled SELECT e FROM t',
    );
    for (const source of ['t', 'w', 'selected', 'alike', 'filled', 't UNION SELECT e FROM t'])
      assert.deepEqual(await reader.values(`SELECT e FROM ${source}`), [PACKED], source);
  });

  const formats = (): Promise<unknown> =>
    reader.values(
      "SELECT vector_format FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position",
    );

  it('is shown once it is decided, and survives a dump of the definition', async () => {
    await create();
    assert.deepEqual(await formats(), [null, null, null]);
    await writer.run(`INSERT INTO t VALUES (1, ${HEX}, VEC_FROM_TEXT('${TEXT}'))`);
    assert.deepEqual(await formats(), [null, 'BINARY', 'TEXT']);
    const [shown] = await rowsOf(reader.client, 'SHOW CREATE TABLE t');
    await writer.run('DROP TABLE t', String(shown?.['Create Table']), `INSERT INTO t VALUES (1, '${TEXT}', ${HEX})`);
    assert.deepEqual(await rowsOf(reader.client, 'SELECT e, f FROM t'), [{ e: PACKED, f: TEXT }]);
  });

  it('is set by the definition of an added or modified column', async () => {
    await create();
    await writer.run(insert, 'ALTER TABLE t MODIFY e VECTOR(2) VECTOR FORMAT TEXT, ADD g VECTOR VECTOR FORMAT BINARY');
    assert.deepEqual(await formats(), [null, 'TEXT', null, 'BINARY']);
    await assert.rejects(writer.run('ALTER TABLE t ADD h INT VECTOR FORMAT TEXT'), { errno: 1063 });
  });

  it('is set by ALTER COLUMN, before or after the first write', async () => {
    await create();
    await writer.run('ALTER TABLE t ALTER COLUMN e SET VECTOR FORMAT TEXT', insert);
    assert.deepEqual(await reader.values('SELECT e FROM t'), [TEXT]);
    await writer.run('ALTER TABLE t ALTER e SET VECTOR FORMAT BINARY');
    assert.deepEqual(await reader.values('SELECT e FROM t'), [PACKED]);
    await assert.rejects(writer.run('ALTER TABLE t ALTER id SET VECTOR FORMAT BINARY'), { errno: 1063 });
  });
});
