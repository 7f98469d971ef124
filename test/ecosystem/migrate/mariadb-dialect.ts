/** A MariaDB with default settings is copied and followed, and Shoal then answers as it does. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { MigrateProcess } from '../../support/migrate-process.ts';
import type { Server } from '../dumps/programs.ts';
import { rowsOf } from './servers.ts';

const FOLDER = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'ecosystem', 'migrate');
const REFUSED = `CREATE DATABASE refused; USE refused; CREATE SEQUENCE numbers;
  CREATE TABLE history (a INT) WITH SYSTEM VERSIONING; CREATE TABLE packed (a TEXT COMPRESSED);
  CREATE TABLE hashed (a TEXT, UNIQUE (a)); CREATE TABLE secret (a VARCHAR(9) COLLATE utf8mb4_thai_520_w2);
  CREATE PROCEDURE tidy() SELECT JSON_COMPACT('[1, 2]')`;
const PROBLEMS = [
  /refused\.numbers: .*SEQUENCE/,
  /refused\.history: .*SYSTEM VERSIONED/,
  /refused\.packed: .*compressed columns/,
  /refused\.hashed: .*without a key length/,
  /refused\.secret: .*utf8mb4_thai_520_w2/,
  /refused\.tidy: .*JSON_COMPACT/,
];

/** Each gives the same rows on both servers, or fails on both. */
const QUESTIONS = [
  'SELECT * FROM ranking ORDER BY name',
  "SELECT `rank + 1` FROM ranking WHERE name = 'first'",
  "SELECT rank_of('123E4567-E89B-12D3-A456-426614174000', ''), one()",
  "SELECT word FROM words WHERE word IN ('strauss', 'PADDED', '🥑') ORDER BY HEX(word)",
  "INSERT INTO words VALUES ('padded')",
  "INSERT INTO `groups` (name) VALUES ('defaults')",
  "SELECT LENGTH(id), `rank`, settings, note, motto, HEX(badge), HEX(mask) FROM `groups` WHERE name = 'DEFAULTS '",
  "INSERT INTO `groups` (name, settings) VALUES ('broken', '{')",
  "INSERT INTO `groups` (name, labels) VALUES ('long', '[1,2,3,4,5,6,7,8,9]')",
  "INSERT INTO `groups` (name, `rank`) VALUES ('high', 50)",
  "INSERT INTO `groups` (name, `rank`) VALUES ('low', -9)",
  "INSERT INTO `groups` (name) VALUES ('None')",
  'INSERT INTO visits (id) VALUES (99)',
  'SELECT address, `row`, copy, twice, `empty`, hidden, code, remark, memo FROM visits WHERE id = 99',
  "CALL summary('[1 ]')",
  "CALL summary('{')",
];

function script(name: string): string {
  return readFileSync(join(FOLDER, `${name}.sql`), 'utf8');
}

async function answerOf({ connection }: Server, sql: string): Promise<unknown> {
  const [result] = await connection.query({ sql, typeCast: (field) => field.string('utf8') }).catch(() => ['error']);
  if (!Array.isArray(result)) return result === 'error' ? result : 'ok';
  return sql.startsWith('CALL') ? result[0] : result;
}

async function assertProblemsAreNamed(source: Server, shoal: Server, url: string): Promise<void> {
  await source.connection.query(REFUSED);
  const output = await new MigrateProcess(shoal.port, [`${url}/refused`, '--no-accounts']).expect(1);
  for (const problem of [...PROBLEMS, /found 6 problems; nothing was copied/]) assert.match(output, problem);
  await source.connection.query('DROP DATABASE refused');
}

export async function followMariaDbDialect(source: Server, shoal: Server): Promise<void> {
  const url = `mysql://root@127.0.0.1:${source.port}`;
  const databases = ['copied', 'followed'];
  await assertProblemsAreNamed(source, shoal, url);
  await source.connection.query(`CREATE DATABASE copied; USE copied; ${script('mariadb-schema')}`);
  const copy = await new MigrateProcess(shoal.port, [url, '--exclude', 'root@127.0.0.1']).expect(0);
  assert.match(copy, /uca1400_ai_ci becomes utf8mb4_unicode_520_ci.*Copying the/s);
  assert.match(copy, /the type UUID becomes CHAR\(36\).*Copying the/s);
  assert.match(copy, /are equal, apart from the changes that the warnings name/);
  await source.connection.query(`CREATE OR REPLACE DATABASE followed CHARSET utf8mb4 COMMENT 'new'; USE followed;
    ${script('mariadb-schema')}`);
  await new MigrateProcess(shoal.port, []).expect(0);
  for (const database of databases) await source.connection.query(`USE ${database}; ${script('mariadb-changes')}`);
  await new MigrateProcess(shoal.port, []).expect(0);

  await shoal.connection.query("SET sql_log_bin = 0; UPDATE copied.groups SET note = 'lost' WHERE name = 'nil'");
  assert.match(await new MigrateProcess(shoal.port, []).expect(1), /copied\.groups/);
  await shoal.connection.query('ALTER TABLE followed.groups ALTER note DROP DEFAULT');
  assert.match(await new MigrateProcess(shoal.port, []).expect(1), /only the source has column 7 `note` .* DEFAULT/);
  await new MigrateProcess(shoal.port, ['--resync']).expect(0);
  await new MigrateProcess(shoal.port, ['--cutover', '--compare-all', '--allow-source-writes']).expect(0);

  for (const database of databases) {
    for (const server of [source, shoal]) await server.connection.query(`USE ${database}`);
    for (const sql of QUESTIONS) {
      const expected = await answerOf(source, sql);
      assert.ok(expected !== 'error' || !sql.startsWith('SELECT'), sql);
      assert.deepEqual(await answerOf(shoal, sql), expected, `${database}: ${sql}`);
    }
  }
  await (await createConnection({ host: '127.0.0.1', port: shoal.port, user: 'clerk', password: 'second' })).end();
  assert.deepEqual(await rowsOf(shoal, "SELECT DEFAULT_ROLE_USER FROM mysql.default_roles WHERE USER = 'clerk'"), [
    ['auditor'],
  ]);
}
