/** Tests that the binlog contains passwords only as hashes, the same ones that are stored for the accounts. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT, readQuery } from '../../../binlog/index.ts';
import { quoteLoggedString } from '../../../parser/index.ts';
import { openLoggedServer } from './logged-server.ts';

test('no logged statement contains a plaintext password', async () => {
  const server = await openLoggedServer();
  try {
    const events = await server.log([
      "CREATE USER a IDENTIFIED BY 'secret'",
      "CREATE USER IF NOT EXISTS a IDENTIFIED BY 'secret'",
      "ALTER USER USER() IDENTIFIED BY 'secret'",
      "ALTER USER USER() IDENTIFIED BY 'secret' REPLACE 'secret' DEFAULT ROLE NONE",
      "SET PASSWORD FOR a = 'secret'",
    ]);
    const texts = events
      .filter(({ type }) => type === EVENT.query)
      .map(({ body, flags }) => readQuery(body, flags).text);
    assert.equal(texts.length, 5);
    for (const text of texts) {
      assert.ok(!text.includes('secret'));
      assert.match(
        text,
        /^(CREATE|ALTER) USER (IF NOT EXISTS )?('a'@'%'|'root'@'localhost') IDENTIFIED WITH 'caching_sha2_password' AS '\$A\$005\$/,
      );
    }
    const { rows } = await server.sql.query("SELECT authentication_string FROM mysql.user WHERE user = 'a'");
    assert.ok(texts.at(-1)?.endsWith(` AS ${quoteLoggedString(rows[0]?.[0] ?? '')}`));
  } finally {
    await server.close();
  }
});
