/** Drizzle's PlanetScale driver, compared with its mysql2 driver. */

import assert from 'node:assert/strict';
import { assertRows, BIGINT_AS_STRING, mapColumns, PARSED_GEOMETRIES, sampleRows, utcDate } from './column-types.mjs';
import { authors, books, migrateTwice, schema, tables } from './drizzle-shop.mjs';
import { require, server, url } from './program.mjs';

const { Client } = require('@planetscale/database');
const { eq, sql } = require('drizzle-orm');
const core = require('drizzle-orm/mysql-core');
const { migrate } = require('drizzle-orm/planetscale-serverless/migrator');
const { createPool } = require('mysql2/promise');

const unsigned = { unsigned: true };
const BUILDERS = {
  flag: core.boolean(),
  i8: core.tinyint(),
  u8: core.tinyint(unsigned),
  i16: core.smallint(),
  u16: core.smallint(unsigned),
  i24: core.mediumint(),
  u24: core.mediumint(unsigned),
  i32: core.int(),
  u32: core.int(unsigned),
  i64: core.bigint({ mode: 'bigint' }),
  u64: core.bigint({ mode: 'bigint', ...unsigned }),
  f32: core.float(),
  f64: core.double(),
  exact: core.decimal({ precision: 65, scale: 30 }),
  era: core.year(),
  day: core.date({ mode: 'string' }),
  clock: core.time({ fsp: 3 }),
  span: core.time({ fsp: 6 }),
  moment: core.datetime({ mode: 'string', fsp: 6 }),
  stamp: core.timestamp({ fsp: 3 }),
  letters: core.char({ length: 3 }),
  words: core.varchar({ length: 100 }),
  text8: core.tinytext(),
  text16: core.text(),
  text24: core.mediumtext(),
  text32: core.longtext(),
  choice: core.mysqlEnum(['plain', 'süß']),
  doc: core.json(),
};
const CONVERSIONS = { flag: Boolean, i64: BigInt, u64: BigInt, stamp: utcDate };
const samples = core.mysqlTable('samples', {
  id: core.int().primaryKey(),
  ...mapColumns((name, [type]) => BUILDERS[name] ?? core.customType({ dataType: () => type })()),
});
const codes = core.mysqlTable('codes', { fixed: core.binary({ length: 3 }), varying: core.varbinary({ length: 3 }) });

const pool = createPool({ ...server, ...BIGINT_AS_STRING });
const socket = require('drizzle-orm/mysql2').drizzle(pool, { schema, mode: 'planetscale' });
const http = require('drizzle-orm/planetscale-serverless').drizzle({ client: new Client({ url }), schema });

await migrateTwice(migrate, http, { ...tables, samples, codes });
assert.equal(await socket.$count(sql`__drizzle_migrations`), 1);

for (const [name, writer] of Object.entries({ http, socket })) {
  await writer.delete(samples);
  await writer.insert(samples).values(sampleRows(CONVERSIONS));
  const read = (db) => db.select().from(samples).orderBy(samples.id);
  assertRows(await read(http), sampleRows(CONVERSIONS), `${name} to http`);
  assertRows(await read(socket), sampleRows({ ...CONVERSIONS, ...PARSED_GEOMETRIES }), `${name} to socket`);
}

// Drizzle's own binary types decode a Buffer as text, but turn each byte of a Uint8Array into the digit 0 or 1.
await http.insert(codes).values({ fixed: 'a1b', varying: 'a1' });
assert.deepEqual(await socket.select().from(codes), [{ fixed: 'a1b', varying: 'a1' }]);
assert.deepEqual(await http.select().from(codes), [{ fixed: '010', varying: '01' }]);

const [{ id: authorId }] = await http.transaction(async (tx) => {
  const ids = await tx
    .insert(authors)
    .values({ name: 'Woolf', notes: { mood: '🌊' } })
    .$returningId();
  const add = (db, title) => db.insert(books).values({ authorId: ids[0].id, title });
  await tx.transaction((nested) => add(nested, 'Orlando'));
  const undone = tx.transaction(async (nested) => {
    await add(nested, 'Draft');
    nested.rollback();
  });
  await assert.rejects(undone, /Rollback/);
  assert.deepEqual([await tx.$count(books), await http.$count(books), await socket.$count(books)], [1, 0, 0]);
  return ids;
});
const undone = http.transaction(async (tx) => {
  assert.equal((await tx.delete(books).where(eq(books.authorId, authorId))).rowsAffected, 1);
  await tx.insert(authors).values({ name: 'Woolf' });
});
await assert.rejects(undone, ({ cause }) => /errno 1062/.test(cause.message));
const [found, expected] = await Promise.all(
  [http, socket].map((db) => db.query.authors.findMany({ with: { books: true } })),
);
assert.deepEqual(found, expected);
assert.deepEqual(
  found.map(({ notes, books }) => [notes, books.map(({ title }) => title)]),
  [[{ mood: '🌊' }, ['Orlando']]],
);

// The PlanetScale driver of Drizzle ignores the options of a transaction.
const writeInReadOnly = (db) => db.transaction((tx) => tx.delete(codes), { accessMode: 'read only' });
await assert.rejects(writeInReadOnly(socket), ({ cause }) => cause.errno === 1792);
assert.equal((await writeInReadOnly(http)).rowsAffected, 1);
await pool.end();
