/** The schema and the migration that Drizzle's programs share. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { require } from './program.mjs';

const { relations, sql } = require('drizzle-orm');
const { datetime, decimal, index, int, json, mysqlEnum, mysqlTable, varchar } = require('drizzle-orm/mysql-core');
const { generateMySQLDrizzleJson, generateMySQLMigration } = require('drizzle-kit/api');

export const authors = mysqlTable('authors', {
  id: int().autoincrement().primaryKey(),
  name: varchar({ length: 100 }).notNull().unique(),
  notes: json(),
});
export const books = mysqlTable(
  'books',
  {
    id: int().autoincrement().primaryKey(),
    authorId: int('author_id')
      .notNull()
      .references(() => authors.id, { onDelete: 'cascade' }),
    title: varchar({ length: 200 }).notNull(),
    price: decimal({ precision: 8, scale: 2 }).default('9.50'),
    form: mysqlEnum(['novel', 'poem']).default('novel').notNull(),
    made: datetime({ fsp: 3 }).default(sql`(now(3))`),
  },
  (table) => [index('by_title').on(table.title)],
);
export const tables = { authors, books };
export const schema = {
  ...tables,
  authorRelations: relations(authors, ({ many }) => ({ books: many(books) })),
  bookRelations: relations(books, ({ one }) => ({
    author: one(authors, { fields: [books.authorId], references: [authors.id] }),
  })),
};

/** Generates a migration that creates the tables, and gives it to a driver's `migrate` twice. */
export async function migrateTwice(migrate, db, created) {
  const statements = await generateMySQLMigration(
    await generateMySQLDrizzleJson({}),
    await generateMySQLDrizzleJson(created),
  );
  const migrationsFolder = mkdtempSync(join(tmpdir(), 'shoal-drizzle-'));
  try {
    mkdirSync(join(migrationsFolder, 'meta'));
    const entries = [{ idx: 0, version: '5', when: 1, tag: '0000_shop', breakpoints: true }];
    writeFileSync(
      join(migrationsFolder, 'meta', '_journal.json'),
      JSON.stringify({ version: '7', dialect: 'mysql', entries }),
    );
    writeFileSync(join(migrationsFolder, '0000_shop.sql'), statements.join('\n--> statement-breakpoint\n'));
    await migrate(db, { migrationsFolder });
    await migrate(db, { migrationsFolder });
  } finally {
    rmSync(migrationsFolder, { recursive: true });
  }
}
