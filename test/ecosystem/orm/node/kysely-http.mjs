/** Kysely's PlanetScale dialect, compared with its mysql2 dialect. */

import assert from 'node:assert/strict';
import { assertRows, BIGINT_AS_STRING, COLUMNS, PARSED_GEOMETRIES, sampleRows, utcDate } from './column-types.mjs';
import { migrations as shopMigrations } from './kysely-shop.mjs';
import { require, server, url } from './program.mjs';

const { Kysely, MysqlDialect, sql } = require('kysely');
const { Migrator } = require('kysely/migration');
const { PlanetScaleDialect } = require('kysely-planetscale');
const { createPool } = require('mysql2');

// The PlanetScale dialect reads DATETIME and TIMESTAMP as a Date in UTC, and DATE as a string.
const pool = createPool({ ...server, ...BIGINT_AS_STRING, timezone: 'Z', dateStrings: ['DATE'] });
const socket = new Kysely({ dialect: new MysqlDialect({ pool }) });
const http = new Kysely({ dialect: new PlanetScaleDialect({ url }) });
const DATES = { moment: utcDate, stamp: utcDate };

const migrations = {
  ...shopMigrations,
  '2_sample': {
    async up(db) {
      let table = db.schema.createTable('sample').addColumn('id', 'integer', (column) => column.primaryKey());
      for (const [name, [type]] of Object.entries(COLUMNS)) table = table.addColumn(name, sql.raw(type));
      await table.execute();
    },
    down: (db) => db.schema.dropTable('sample').execute(),
  },
};
const migrator = new Migrator({ db: http, provider: { getMigrations: async () => migrations } });

/** Also checks that the migrator has released its lock, so that the next migration does not wait. */
async function migrate(method, expectedNames) {
  const { error, results } = await migrator[method]();
  assert.ifError(error);
  assert.deepEqual(
    results.map(({ migrationName }) => migrationName),
    expectedNames,
  );
  const { rows } = await sql`select is_free_lock('ea586330-2c93-47c8-908d-981d9d270f9d') as free`.execute(socket);
  assert.equal(Number(rows[0].free), 1);
}

await migrate('migrateToLatest', ['1_shop', '2_sample']);
await migrate('migrateToLatest', []);
assert.deepEqual(await http.introspection.getTables(), await socket.introspection.getTables());

for (const [name, writer] of Object.entries({ http, socket })) {
  const expectedOf = (db) => sampleRows(db === http ? DATES : { ...DATES, ...PARSED_GEOMETRIES });
  await writer.deleteFrom('sample').execute();
  const rows = sampleRows({ stamp: utcDate, doc: JSON.stringify });
  await writer.insertInto('sample').values(rows).execute();
  for (const [readerName, reader] of Object.entries({ http, socket })) {
    const read = await reader.selectFrom('sample').selectAll().orderBy('id').execute();
    assertRows(read, expectedOf(reader), `${name} to ${readerName}`);
  }
  const { rows: returned } = await writer.executeQuery(writer.deleteFrom('sample').returningAll());
  assertRows(returned, expectedOf(writer), `RETURNING over ${name}`);
}

// The driver's decoder removes a byte order mark from the start of a text.
const marked = async (db) => (await sql`select ${'\ufeffa'} as text`.execute(db)).rows[0].text;
assert.deepEqual([await marked(http), await marked(socket)], ['a', '\ufeffa']);

const names = async (db) => (await db.selectFrom('author').select('name').orderBy('id').execute()).map((r) => r.name);
const addAuthor = (db, name) => db.insertInto('author').values({ name });
await http.transaction().execute(async (trx) => {
  assert.equal((await addAuthor(trx, 'Homer').executeTakeFirstOrThrow()).insertId, 1n);
  await sql`savepoint draft`.execute(trx);
  await addAuthor(trx, 'Nobody').execute();
  await sql`rollback to draft`.execute(trx);
  assert.deepEqual([await names(trx), await names(http), await names(socket)], [['Homer'], [], []]);
});
const undone = http.transaction().execute(async (trx) => {
  await addAuthor(trx, 'Sappho').execute();
  await addAuthor(trx, 'Homer').execute();
});
await assert.rejects(undone, /errno 1062/);
assert.deepEqual(await names(socket), ['Homer']);

for (const [level, seesCommit] of [
  ['repeatable read', false],
  ['read committed', true],
]) {
  const trx = await http.startTransaction().setIsolationLevel(level).execute();
  await names(trx);
  await addAuthor(socket, level).execute();
  assert.equal((await names(trx)).includes(level), seesCommit);
  await trx.commit().execute();
}

// The dialect ignores the access mode, and has no savepoint methods.
const readOnly = await http.startTransaction().setAccessMode('read only').execute();
await addAuthor(readOnly, 'Ovid').execute();
await assert.rejects(async () => readOnly.savepoint('draft').execute(), /not supported/);
await readOnly.rollback().execute();

// Both dialects use Kysely's MySQL adapter, with which `execute()` returns counts instead of the rows of RETURNING.
for (const db of [http, socket]) {
  const returned = async (query) => (await db.executeQuery(query)).rows;
  const inserted = db.insertInto('book').values({ author_id: 1, title: 'Ἰλιάς' }).returning(['author_id', 'title']);
  assert.deepEqual(await returned(inserted), [{ author_id: '1', title: 'Ἰλιάς' }]);
  const updated = db.updateTable('book').set({ title: 'Iliad' });
  assert.deepEqual(await returned(updated.returning('title')), [{ title: 'Iliad' }]);
  assert.equal((await updated.executeTakeFirstOrThrow()).numUpdatedRows, 1n);
  // In MySQL's protocol, a result set has no count of affected rows.
  assert.equal((await updated.returning('title').executeTakeFirstOrThrow()).numUpdatedRows, db === http ? 1n : 0n);
  const deleted = db.deleteFrom('book').returning('title');
  // Kysely writes RETURNING before LIMIT, where MariaDB's grammar does not allow it.
  await assert.rejects(returned(deleted.limit(1)), /error in your SQL syntax/);
  assert.deepEqual(await returned(deleted), [{ title: 'Iliad' }]);
}

await migrate('migrateDown', ['2_sample']);
await migrate('migrateDown', ['1_shop']);
assert.deepEqual(await http.introspection.getTables(), []);
await socket.destroy();
