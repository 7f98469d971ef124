/** The arguments, results and errors of `query`, `sql` and `run`. */

import { deepEqual, equal, match, ok, rejects, throws } from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, test } from 'node:test';
import { Shoal, SqlError } from '../../embedded/index.ts';
import { ERROR_NAMES } from '../../engine/errors/generated/error-names.ts';

const db = await Shoal.create();
after(() => db.close());
await db.run('CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(9), `a``b` JSON, place POINT)');

test('a query error has the same code as in mysql2, and a stack trace that includes the caller', async () => {
  function readMissingTable(): Promise<unknown> {
    return db.query('SELECT * FROM missing').catch((error: unknown) => error);
  }
  const error = await readMissingTable();
  ok(error instanceof SqlError);
  deepEqual([error.code, error.errno, error.sqlState], ['ER_NO_SUCH_TABLE', 1146, '42S02']);
  match(error.stack ?? '', /^SqlError: Table 'test.missing' doesn't exist\n +at readMissingTable /);
  await rejects(
    db.transaction((session) => session.sql`SELECT nothing FROM item WHERE id = ${1}`),
    { code: 'ER_BAD_FIELD_ERROR' },
  );
  await rejects(db.query("SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 60000"), { code: 'ER_60000' });
});

test('every error name is the same as in mysql2', () => {
  const require = createRequire(import.meta.url);
  const names = require(require.resolve('mysql2/package.json').replace('package.json', 'lib/constants/errors.js'));
  for (let errno = 1000; errno < 10_000; errno++) equal(ERROR_NAMES[errno], names[errno]);
});

test('an error of a script names the line of its statement', async () => {
  await rejects(db.run("SELECT 'ü';\n\n-- a note\n/* and\nanother */\nSELEC 2"), { code: 'ER_PARSE_ERROR', line: 6 });
});

test('a stored program in a script works with and without DELIMITER', async () => {
  await db.run(`
    CREATE PROCEDURE one() BEGIN SET @a = 1; IF @a THEN SET @b = ';'; END IF; END;
    DELIMITER //
    CREATE FUNCTION two() RETURNS INT NO SQL BEGIN DECLARE n INT DEFAULT 2; RETURN n; END//
    DELIMITER ;
    CALL one();
    CREATE FUNCTION three() RETURNS INT NO SQL BEGIN RETURN 3; END`);
  deepEqual((await db.query('SELECT @b, two(), three()', [], { rowMode: 'array' })).rows, [[';', 2, 3]]);
  await rejects(db.run('SELECT 1;\nCREATE PROCEDURE bad() BEGIN SELECT 1; SELEC 2; END'), { errno: 1064, line: 2 });
});

test('a result describes its columns, and rows as arrays keep columns with the same name', async () => {
  deepEqual((await db.query('SELECT id, name AS n, place, 1.5 AS x FROM item i LIMIT 0')).fields, [
    { name: 'id', table: 'i', type: 'int', nullable: false },
    { name: 'n', table: 'i', type: 'varchar', nullable: true },
    { name: 'place', table: 'i', type: 'point', nullable: true },
    { name: 'x', table: '', type: 'decimal', nullable: false },
  ]);
  deepEqual((await db.query('DO 1')).fields, []);
  deepEqual((await db.query('SELECT ? AS a, NULL AS a', [1], { rowMode: 'array' })).rows, [[1, null]]);
});

test('values interpolated into a tagged template literal are passed as query parameters', async () => {
  const text = "' OR '1' = '1";
  const { rows } = await db.sql`SELECT ${text} AS a, '?' AS \`b\`, 2 IN (${[1, 2]}) AS c`;
  deepEqual(rows, [{ a: text, b: '?', c: 1 }]);
  await rejects(db.sql`SELECT '${text}'`, /has 0 parameters, 1 values/);
  await rejects(db.sql`SELECT '\unknown'`, /invalid escape/);
});

test('placeholders expand to rows, assignments and identifiers as in mysql2', async () => {
  const rows = [
    [1, 'tea'],
    [2, 'jam'],
  ];
  await db.query('INSERT INTO ?? (??) VALUES ?', ['test.item', ['id', 'name'], rows]);
  await db.query('UPDATE item SET ? WHERE id = ?', [{ name: 'rum', 'a`b': [1] }, 2]);
  await db.query('INSERT INTO item SET ? ON DUPLICATE KEY UPDATE ?', [{ id: 1 }, { name: null }]);
  deepEqual((await db.query('SELECT name, ?? FROM item ORDER BY id', ['a`b'], { rowMode: 'array' })).rows, [
    [null, null],
    ['rum', [1]],
  ]);
  deepEqual((await db.query('SELECT id FROM item WHERE name = ?', [{ name: 1 }])).rows, []);
  await rejects(db.query('INSERT INTO item VALUES ?', [[]]), /one or more rows/);
  await rejects(db.query('SELECT ?? FROM item', [{}]), /takes a name/);
});

test('invalid arguments are refused with a message that shows the correct call', async () => {
  const query = db.query.bind(db) as (...args: readonly unknown[]) => Promise<unknown>;
  await rejects(query('SELECT ?', 1), { name: 'TypeError', message: /must be an array/ });
  await rejects(query('SELECT :id', { id: 1 }), /must be an array/);
  await rejects(query`SELECT ${1}`, /use sql`…`/);
  await rejects(query('SELECT 1', [], { rowsAsArray: true }), /rowMode/);
  await rejects(Reflect.apply(db.sql, db, ['SELECT 1']), /template tag/);
  throws(() => Reflect.construct(Shoal, []), /Shoal\.create\(\)/);
});

test('a query with parameters follows USE, although its prepared statement is cached', async () => {
  const current = async () => (await db.query('SELECT DATABASE() AS name FROM DUAL WHERE ?', [1])).rows;
  deepEqual(await current(), [{ name: 'test' }]);
  await db.run('USE mysql');
  deepEqual(await current(), [{ name: 'mysql' }]);
  await db.run('USE test');
});

test('a statement with RETURNING has rows, affectedRows and insertId', async () => {
  await db.run('CREATE TABLE ticket (id INT AUTO_INCREMENT PRIMARY KEY, title TEXT)');
  const { rows, affectedRows, insertId } = await db.query("INSERT INTO ticket (title) VALUES (?), ('b') RETURNING *", [
    'a',
  ]);
  deepEqual(rows, [
    { id: 1, title: 'a' },
    { id: 2, title: 'b' },
  ]);
  deepEqual([affectedRows, insertId], [2, 1]);
});
