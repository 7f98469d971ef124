/** The migration that Kysely's programs share. */

import { require } from './program.mjs';

const { sql } = require('kysely');

export const migrations = {
  '1_shop': {
    async up(db) {
      await db.schema
        .createTable('author')
        .addColumn('id', 'bigint', (column) => column.unsigned().autoIncrement().primaryKey())
        .addColumn('name', 'varchar(100)', (column) => column.notNull().unique())
        .execute();
      await db.schema
        .createTable('book')
        .addColumn('id', 'integer', (column) => column.autoIncrement().primaryKey())
        .addColumn('author_id', 'bigint', (column) => column.unsigned().notNull())
        .addColumn('title', 'varchar(200)', (column) => column.notNull())
        .addColumn('sold', 'datetime(3)', (column) => column.defaultTo(sql`CURRENT_TIMESTAMP(3)`).notNull())
        .addForeignKeyConstraint('book_author', ['author_id'], 'author', ['id'], (key) => key.onDelete('cascade'))
        .execute();
      await db.schema.createIndex('book_title').on('book').columns(['title', 'author_id']).execute();
    },
    async down(db) {
      await db.schema.dropTable('book').execute();
      await db.schema.dropTable('author').execute();
    },
  },
};
