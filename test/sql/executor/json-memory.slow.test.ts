/** Tests how JSON documents count towards the memory limit of a statement. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { startServer } from '../../support/server-process.ts';

const DOCUMENTS = 100;
const ITEMS = 200;
const EXPANDED = "t, JSON_TABLE(doc, '$[*]' COLUMNS (n INT PATH '$.n')) AS items";

describe('20 MB of JSON documents under a statement memory limit of 8 MiB', () => {
  let server: Awaited<ReturnType<typeof startServer>>;
  let client: Connection;

  const rowCount = async (sql: string): Promise<number> => ((await client.query(sql))[0] as unknown[]).length;

  before(async () => {
    server = await startServer({
      extraArguments: ['--helper', 'off'],
      environment: { SHOAL_LIMITS_STATEMENT_MEMORY_MB: '8' },
    });
    client = await createConnection(server.url);
    await client.query('CREATE DATABASE d');
    await client.query('USE d');
    await client.query('CREATE TABLE t (id INT PRIMARY KEY, doc JSON)');
    const doc = JSON.stringify(Array.from({ length: ITEMS }, (_, n) => ({ n, text: 'x'.repeat(1000) })));
    for (let id = 0; id < DOCUMENTS; id++) await client.query('INSERT INTO t VALUES (?, ?)', [id, doc]);
  });

  after(async () => {
    await client.end();
    await server.stop();
  });

  it('fails an aggregate that holds all documents with error 1037', async () => {
    await assert.rejects(client.query('SELECT JSON_LENGTH(JSON_ARRAYAGG(doc)) FROM t'), { errno: 1037 });
  });

  it('sorts all documents', async () => {
    assert.equal(await rowCount('SELECT doc FROM t ORDER BY CRC32(id)'), DOCUMENTS);
  });

  it('counts a document once if many buffered rows share it', async () => {
    const query = `SELECT JSON_LENGTH(doc), LAG(n) OVER (ORDER BY n) FROM ${EXPANDED} WHERE id < 3`;
    assert.equal(await rowCount(query), 3 * ITEMS);
  });

  it('does not buffer the documents that only JSON_TABLE reads', async () => {
    assert.equal(await rowCount(`SELECT LAG(n) OVER (ORDER BY n) FROM ${EXPANDED}`), DOCUMENTS * ITEMS);
  });
});
