/**
 * `event-format-5/` is the data directory of the last version with event format 5, after these statements in the zone +09:00:
 *
 *   CREATE TABLE d.t (id INT PRIMARY KEY, at TIMESTAMP DEFAULT '2020-01-01 12:00:00');
 *   INSERT INTO t (id) VALUES (1), (2);
 *   ALTER TABLE t ADD doc JSON NOT NULL, LOCK=NONE;
 *   DELETE FROM t WHERE id = 2;
 */

import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { FILE_FLAGS_OFFSET } from '../../../binlog/files/listed-files.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';
import { startServer } from '../../support/server-process.ts';

const packed = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'binlog', 'statements', 'event-format-5');

test('a binlog from an older Shoal version keeps its bytes, and new DDL is logged in a form that MySQL accepts', async (t) => {
  const dataDirectory = await unpackDirectory(packed);
  const file = join(dataDirectory, 'binlog', 'binlog.000001');
  const oldBytes = await readFile(file);
  const server = await startServer({ dataDirectory });
  const connection = await createConnection({ uri: server.url, database: 'd', rowsAsArray: true, dateStrings: true });
  t.after(async () => {
    await connection.end();
    await server.stop();
    await rm(dataDirectory, { recursive: true });
  });
  const values = async (sql: string): Promise<unknown[]> => ((await connection.query(sql))[0] as unknown[]).flat();

  await connection.query('ALTER TABLE t ADD n INT, LOCK=NONE');
  await connection.query('SHOW MASTER STATUS');
  const alterations = [
    ...(await values('SHOW BINLOG EVENTS')),
    ...(await values("SHOW BINLOG EVENTS IN 'binlog.000002'")),
  ].flatMap((value) => /ALTER.*(?= \/\*)/.exec(String(value)) ?? []);
  assert.deepEqual(alterations, ['ALTER TABLE t ADD doc JSON NOT NULL, LOCK=NONE', 'ALTER TABLE t ADD n INT']);
  const bytes = (await readFile(file)).subarray(0, oldBytes.length);
  // The rotation marks the file as closed, in the background.
  for (const each of [bytes, oldBytes]) each[FILE_FLAGS_OFFSET] = 0;
  assert.deepEqual(bytes, oldBytes);

  assert.deepEqual(await values('SELECT JSON_TYPE(doc) FROM t'), ['NULL']);
  // The old definition does not know its zone, so its default stays a local time.
  await connection.query("SET time_zone = '+00:00'");
  await connection.query("INSERT INTO t (id, doc) VALUES (3, '1')");
  assert.deepEqual(await values('SELECT at FROM t ORDER BY id'), ['2020-01-01 03:00:00', '2020-01-01 12:00:00']);
});
