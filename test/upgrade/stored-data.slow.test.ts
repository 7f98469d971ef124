/**
 * Tests opening data stored by earlier versions. Each folder that is named after a commit is a data directory of that
 * version, which ran `contents.sql` and was killed while a transaction held locks. The current version must show the same
 * contents as a new database built from the same statements.
 */

import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { unpackDirectory } from '../support/packed-directory.ts';
import { startServer } from '../support/server-process.ts';
import { connect, contentsAfter, FIXTURES, show } from './stored-contents.ts';

const versions = (await readdir(FIXTURES)).filter((name) => /^[0-9a-f]+$/.test(name));
assert.ok(versions.length > 0);
const expected = await contentsAfter(['contents.sql']);

for (const name of versions) {
  test(`the current version reads, changes and keeps the data of a single server of ${name}`, async () => {
    const dataDirectory = await unpackDirectory(join(FIXTURES, name));
    let server = await startServer({ dataDirectory });
    let connection = await connect(server);
    assert.deepEqual(await show(connection), expected, name);
    await connection.query('USE shop');
    await connection.query('INSERT INTO orders (customer, price, amount) VALUES (20, 2, 2)');
    await connection.query('UPDATE many SET v = 9 WHERE id < 100');
    await connection.query('ALTER TABLE many ADD KEY by_pad (pad)');
    await connection.query('DELETE FROM customers WHERE id = 1');
    const changed = await show(connection);
    connection.destroy();
    await server.kill();
    server = await startServer({ dataDirectory });
    connection = await connect(server);
    assert.deepEqual(await show(connection), changed, name);
    await connection.end();
    await server.stop();
    await rm(dataDirectory, { recursive: true, force: true });
  });
}
