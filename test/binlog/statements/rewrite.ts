/**
 * `node dist/test/binlog/statements/rewrite.js mysql://root@host:port [WORDS…]`: fills the case files, or those whose names
 * contain a word, with the events of a MySQL 9.7 on this machine. It runs with --binlog-row-metadata=FULL.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { readEvents } from '../../../binlog/index.ts';
import { parseCases, printCases, type StatementCase } from './case-file.ts';
import { eventLines } from './event-lines.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'binlog', 'statements', 'cases');

async function firstRow(connection: Connection, sql: string): Promise<Readonly<Record<string, unknown>>> {
  const [rows] = await connection.query<RowDataPacket[]>(sql);
  return rows[0] ?? {};
}

async function eventsOf(session: Connection, observer: Connection, { statements }: StatementCase): Promise<string[]> {
  await observer.query('FLUSH BINARY LOGS');
  for (const statement of statements) await session.query(statement).catch(() => undefined);
  const { File: name } = await firstRow(observer, 'SHOW BINARY LOG STATUS');
  const { path } = await firstRow(observer, 'SELECT @@log_bin_basename AS path');
  return eventLines(readEvents(readFileSync(join(dirname(String(path)), String(name)))));
}

const [url, ...words] = process.argv.slice(2);
if (url === undefined) throw new Error('usage: rewrite.js mysql://user@host:port [WORDS…]');
const observer = await createConnection({ uri: url });
for (const name of readdirSync(folder).filter((file) => words.every((word) => file.includes(word)))) {
  // Disables the capability flags that only this driver sets.
  const session = await createConnection({ uri: url, flags: ['-IGNORE_SPACE', '-FOUND_ROWS'] });
  await session.query('SET NAMES utf8mb4');
  await session.query('DROP DATABASE IF EXISTS d');
  const path = join(folder, name);
  const cases: StatementCase[] = [];
  for (const one of parseCases(readFileSync(path, 'utf8')))
    cases.push({ ...one, expected: await eventsOf(session, observer, one) });
  writeFileSync(path, printCases(cases));
  await session.query('DROP DATABASE IF EXISTS d');
  await session.end();
}
await observer.end();
