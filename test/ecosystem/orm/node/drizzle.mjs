import assert from 'node:assert/strict';
import { authors, books, migrateTwice, schema, tables } from './drizzle-shop.mjs';
import { require, server } from './program.mjs';

const { eq, sql } = require('drizzle-orm');
const { drizzle } = require('drizzle-orm/mysql2');
const { migrate } = require('drizzle-orm/mysql2/migrator');
const { pushMySQLSchema } = require('drizzle-kit/api');
const { createPool } = require('mysql2/promise');

const pool = createPool(server);
const db = drizzle(pool, { schema, mode: 'default' });

await migrateTwice(migrate, db, tables);
// Reads the tables that are there and compares them with the schema.
const { statementsToExecute } = await pushMySQLSchema(tables, db, server.database);
assert.deepEqual(
  statementsToExecute.filter((statement) => !statement.includes('__drizzle_migrations')),
  [],
);

const [{ insertId }] = await db.insert(authors).values({ name: 'Woolf', notes: { home: 'London' } });
await db.insert(books).values([
  { authorId: insertId, title: 'Orlando' },
  { authorId: insertId, title: 'The Waves', price: '4.25' },
]);
const found = await db.query.authors.findMany({
  columns: { name: true, notes: true },
  with: {
    books: {
      columns: { title: true, price: true },
      orderBy: books.title,
      extras: { loud: sql`upper(${books.title})`.as('loud') },
    },
  },
});
assert.deepEqual(found, [
  {
    name: 'Woolf',
    notes: { home: 'London' },
    books: [
      { title: 'Orlando', price: '9.5', loud: 'ORLANDO' },
      { title: 'The Waves', price: '4.25', loud: 'THE WAVES' },
    ],
  },
]);
const book = await db.query.books.findFirst({ with: { author: true }, where: eq(books.title, 'Orlando') });
assert.equal(book.author.name, 'Woolf');
assert.ok(Math.abs(Date.now() - book.made) < 60_000);

await db
  .insert(authors)
  .values({ id: insertId, name: 'Woolf' })
  .onDuplicateKeyUpdate({ set: { notes: null } });
const undone = db.transaction(async (tx) => {
  await tx.update(books).set({ price: '1.00' });
  await tx.transaction((nested) => nested.delete(books).where(eq(books.title, 'Orlando')));
  assert.equal(await tx.$count(books), 1);
  tx.rollback();
});
await assert.rejects(undone, /Rollback/);
const sums = await db
  .select({ name: authors.name, notes: authors.notes, total: sql`sum(${books.price})` })
  .from(authors)
  .leftJoin(books, eq(books.authorId, authors.id))
  .groupBy(authors.id);
assert.deepEqual(sums, [{ name: 'Woolf', notes: null, total: '13.75' }]);
await db.delete(authors).where(eq(authors.id, insertId));
assert.equal(await db.$count(books), 0);
await pool.end();
