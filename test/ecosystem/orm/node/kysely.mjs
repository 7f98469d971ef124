import assert from 'node:assert/strict';
import { migrations } from './kysely-shop.mjs';
import { require, server } from './program.mjs';

const { Kysely, MysqlDialect, sql } = require('kysely');
const { Migrator } = require('kysely/migration');
const { jsonArrayFrom } = require('kysely/helpers/mysql');
const { createPool } = require('mysql2');

const db = new Kysely({ dialect: new MysqlDialect({ pool: createPool(server) }) });

const migrator = new Migrator({ db, provider: { getMigrations: async () => migrations } });
const { error, results } = await migrator.migrateToLatest();
assert.equal(error, undefined);
assert.deepEqual(
  results.map(({ status }) => status),
  ['Success'],
);
assert.deepEqual((await migrator.migrateToLatest()).results, []);

const tables = await db.introspection.getTables();
const book = tables.find(({ name }) => name === 'book');
assert.deepEqual(
  book.columns.map(({ name, dataType, isNullable, isAutoIncrementing, hasDefaultValue }) =>
    [name, dataType, isNullable, isAutoIncrementing, hasDefaultValue].join(' '),
  ),
  [
    'id int false true false',
    'author_id bigint false false false',
    'title varchar false false false',
    'sold datetime false false true',
  ],
);

const { insertId } = await db.insertInto('author').values({ name: 'Homer' }).executeTakeFirstOrThrow();
await db
  .insertInto('book')
  .values(['Iliad', 'Odyssey'].map((title) => ({ title, author_id: insertId })))
  .execute();
const nested = await db
  .selectFrom('author')
  .select(({ selectFrom }) => [
    'name',
    jsonArrayFrom(
      selectFrom('book').select(['title']).whereRef('book.author_id', '=', 'author.id').orderBy('title'),
    ).as('books'),
  ])
  .execute();
assert.deepEqual(nested, [{ name: 'Homer', books: [{ title: 'Iliad' }, { title: 'Odyssey' }] }]);

await db
  .insertInto('author')
  .values({ id: insertId, name: 'Homer' })
  .onDuplicateKeyUpdate({ name: sql`concat(values(name), '?')` })
  .execute();
const undone = db.transaction().execute(async (trx) => {
  await trx.updateTable('book').set({ title: 'Lost' }).where('title', 'like', 'O%').execute();
  const { n } = await trx
    .selectFrom('book')
    .select(({ fn }) => fn.countAll().as('n'))
    .where('title', '=', 'Lost')
    .executeTakeFirstOrThrow();
  assert.equal(n, 1);
  throw new Error('changed my mind');
});
await assert.rejects(undone, /changed my mind/);
const ranked = await db
  .with('titles', (db) => db.selectFrom('book').innerJoin('author', 'author.id', 'author_id').select(['name', 'title']))
  .selectFrom('titles')
  .select(['name', 'title', sql`row_number() over (order by title desc)`.as('place')])
  .orderBy('place')
  .execute();
assert.deepEqual(ranked, [
  { name: 'Homer?', title: 'Odyssey', place: 1 },
  { name: 'Homer?', title: 'Iliad', place: 2 },
]);
await db.deleteFrom('author').where('id', '=', insertId).execute();
assert.deepEqual(await db.selectFrom('book').selectAll().execute(), []);
assert.equal((await migrator.migrateDown()).error, undefined);
await db.destroy();
