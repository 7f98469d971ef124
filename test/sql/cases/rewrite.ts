/**
 * `node dist/test/sql/cases/rewrite.js mysql://root@host:port [WORDS…]`: records the expected results of all case
 * files, or of those whose names contain one of the words, from MySQL 8. A newer MySQL must run with
 * innodb_native_foreign_keys=ON. Ids have no gaps with innodb_autoinc_lock_mode=0. Cases that use files need a local
 * server and a secure_file_priv that both processes can write to.
 */

import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { askForCase, DATABASE, openForCases } from './case-client.ts';
import { type CaseRecord, FILES, parseCases, printCases } from './case-file.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'cases');

/** A new folder below secure_file_priv. */
async function folderOf(connection: Connection): Promise<string> {
  const [rows] = await connection.query({ sql: 'SELECT @@secure_file_priv', rowsAsArray: true });
  const [[place]] = rows as unknown as [[string | null]];
  if (place === null) throw new Error('the server has secure_file_priv=NULL');
  const folder = mkdtempSync(join(place || tmpdir(), 'cases-'));
  chmodSync(folder, 0o777);
  return folder;
}

const [url, ...words] = process.argv.slice(2);
if (url === undefined) throw new Error('usage: rewrite.js mysql://user@host:port [WORDS…]');
const isWanted = (name: string): boolean => words.length === 0 || words.some((word) => name.includes(word));
for (const name of readdirSync(folder).filter((file) => file.endsWith('.test') && isWanted(file))) {
  const connection = await openForCases(url);
  const path = join(folder, name);
  const text = readFileSync(path, 'utf8');
  const files = text.includes(FILES) ? await folderOf(connection) : undefined;
  const records: CaseRecord[] = [];
  for (const record of parseCases(text)) {
    const lines = await askForCase(connection, { ...record, sql: record.sql.replaceAll(FILES, files ?? FILES) });
    records.push({ ...record, expected: lines.map((line) => (files ? line.replaceAll(files, FILES) : line)) });
  }
  writeFileSync(path, printCases(records));
  if (files !== undefined) rmSync(files, { recursive: true });
  await connection.query(`DROP DATABASE IF EXISTS ${DATABASE}`);
  await connection.end();
}
