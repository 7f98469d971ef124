/** The rewriting of logged statements. The `sources` suite compares the results with real servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TS } from '../../../base/index.ts';
import { withAccountChange } from '../../../sql/background/replica/grant-account-clauses.ts';
import { translateSourceStatement } from '../../../sql/background/replica/source-dialect.ts';
import { CatalogSnapshot, type SourceServer } from '../../../sql/index.ts';

const MYSQL: SourceServer = { product: 'mysql', version: 80_033 };

function rewritten(sql: string, { server = MYSQL, settings = {}, foldsNames = false } = {}): string {
  const [text, database] = [Buffer.from(sql), 'd'];
  const source = {
    kind: 'statement',
    server,
    text,
    database,
    usesDatabase: true,
    settings,
    invoker: undefined,
  } as const;
  const schema = new CatalogSnapshot(0, NO_TS, new Map(), new Map());
  return translateSourceStatement(text, {
    source,
    database,
    schema,
    parsing: {},
    foldsNames,
    warn: assert.fail,
  })
    .map((each) => each.text)
    .join('; ');
}

test('replicated DDL omits the foreign keys that the source server ignores, as on MyISAM tables', () => {
  const inline = 'CREATE TABLE t (a INT REFERENCES p (a))';
  assert.equal(rewritten(inline), 'CREATE TABLE t (a INT )');
  assert.equal(rewritten(inline, { server: { product: 'mysql', version: 90_000 } }), inline);
  assert.equal(
    rewritten(
      'CREATE TABLE t (a INT KEY, b INT, FOREIGN KEY (a) REFERENCES p (a), CONSTRAINT c FOREIGN KEY (b) REFERENCES p (a)) ENGINE=MyISAM',
    ),
    'CREATE TABLE t (a INT KEY, b INT, KEY `c` (`b`) ) ENGINE=MyISAM',
  );
});

test('replicated DDL spells out the attributes that the source gives TIMESTAMP columns implicitly', () => {
  assert.equal(
    rewritten('CREATE TABLE t (a TIMESTAMP(2), b TIMESTAMP NULL, c TIMESTAMP)', {
      settings: { explicit_defaults_for_timestamp: '0' },
    }),
    "CREATE TABLE t (a TIMESTAMP(2) NOT NULL DEFAULT CURRENT_TIMESTAMP(2) ON UPDATE CURRENT_TIMESTAMP(2) , b TIMESTAMP NULL, c TIMESTAMP NOT NULL DEFAULT '0000-00-00 00:00:00' )",
  );
});

test('lowercasing the names in replicated SQL changes only databases, tables and table aliases', () => {
  // The names in angle brackets are those to fold.
  for (const marked of [
    'CREATE DATABASE <`Été`>',
    'ALTER TABLE <D.T> ADD CONSTRAINT Fk FOREIGN KEY (Id) REFERENCES <P> (Id), RENAME TO <U>',
    "CREATE VIEW <V> AS WITH <W> AS (SELECT 'T' AS T) SELECT <A>.*, <D.T>.Id, <D>.Fn() FROM <W> <A>, <T>",
    'CREATE TRIGGER <D>.Audit AFTER DELETE ON <T> FOR EACH ROW BEGIN DELETE FROM <Log>; UPDATE <U> SET <U>.N = 1; END',
    'GRANT SELECT (Id) ON <D.T> TO Ann',
  ]) {
    const expected = marked.replace(/<(.*?)>/g, (_, name: string) => name.toLowerCase());
    assert.equal(rewritten(marked.replace(/[<>]/g, ''), { foldsNames: true }), expected);
  }
});

test('a GRANT replicated from an old Shoal version has the internal prefix removed from its routine name', () => {
  const server = { product: 'shoal', version: 80_044 } as const;
  assert.equal(
    rewritten("GRANT EXECUTE ON FUNCTION `d`.`\0FUNCTION\0f` TO 'u'@'%'", { server }),
    "GRANT EXECUTE ON FUNCTION `d`.`f` TO 'u'@'%'",
  );
});

test('the account clauses of a replicated GRANT run as ALTER USER', () => {
  const applied = (sql: string) => withAccountChange({ text: Buffer.from(sql) }, {}).map(({ text }) => text.toString());
  const grant =
    "GRANT SELECT ON d.* TO a IDENTIFIED BY 'it''s', b IDENTIFIED BY PASSWORD '*A' REQUIRE SSL WITH GRANT OPTION MAX_USER_CONNECTIONS 2";
  assert.deepEqual(applied(grant), [
    "ALTER USER `a`@`%` IDENTIFIED BY 'it\\'s', `b`@`%` IDENTIFIED WITH 'mysql_native_password' AS X'2a41' REQUIRE SSL WITH MAX_USER_CONNECTIONS 2",
    grant,
  ]);
  assert.deepEqual(applied('GRANT SELECT ON d.* TO a'), ['GRANT SELECT ON d.* TO a']);
});
