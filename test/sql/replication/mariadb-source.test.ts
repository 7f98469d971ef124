/** Statements and row values of a MariaDB source that depend on the tables of the replica. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { MYSQL_TYPE } from '../../../binlog/format/column-format.ts';
import { defaultCollationsOf, fromMariaDbQuery } from '../../../binlog/format/mariadb-reader.ts';
import { readQuery } from '../../../binlog/format/statement-reader.ts';
import { textFormOf } from '../../../binlog/replay/mariadb-values.ts';
import { translateSourceStatement } from '../../../sql/background/replica/source-dialect.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const each of ['CREATE DATABASE d', 'USE d']) await sql.query(each);
});
after(() => sql.close());

async function apply(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) {
    const [text, database] = [Buffer.from(statement), 'd'];
    const server = { product: 'mariadb', version: 110_809 } as const;
    const source = {
      kind: 'statement',
      server,
      text,
      database,
      usesDatabase: true,
      settings: {},
      invoker: undefined,
    } as const;
    const context = { source, database, schema: sql.layer.catalog.snapshot(), parsing: {}, warn: () => {} };
    for (const each of translateSourceStatement(text, context)) await sql.query(each.text.toString());
  }
}

function checksOf(table: string): readonly string[] {
  const checks = sql.layer.catalog.snapshot().table('d', table)?.checks ?? [];
  return checks.map(({ name, text }) => `${name} ${text.replaceAll('`', '')}`).sort();
}

test('the check of a column follows its name, and ends with its definition', async () => {
  await apply('CREATE TABLE t (a INT, b INT CHECK (b > a), j JSON, CHECK (a < 9))');
  await apply('ALTER TABLE t RENAME COLUMN j TO k, CHANGE a c INT');
  assert.deepEqual(checksOf('t'), ['t.b (b > c)', 't.k json_valid(k)', 't_chk_1 (c < 9)']);
  await apply('ALTER TABLE t MODIFY k TEXT, DROP b, ADD COLUMN IF NOT EXISTS c JSON, ADD CHECK (c > 0)');
  assert.deepEqual(checksOf('t'), ['t_chk_1 (c < 9)', 't_chk_2 (c > 0)']);
});

test('a check is found by the name that it has in MariaDB after its table was copied and renamed', async () => {
  await apply(
    'CREATE TABLE u (j JSON, CHECK (j <> 1), CONSTRAINT two CHECK (j <> 2))',
    'CREATE TABLE u_new LIKE u',
    'RENAME TABLE u TO u_old, u_new TO u',
    'CREATE TABLE u_new LIKE u',
  );
  assert.deepEqual(checksOf('u'), ['u_chk_1 (j <> 1)', 'u_new.j json_valid(j)', 'u_new:two (j <> 2)']);
  await apply(
    'ALTER TABLE u DROP CONSTRAINT two, DROP CONSTRAINT CONSTRAINT_1, DROP CONSTRAINT IF EXISTS x, MODIFY j TEXT',
  );
  assert.deepEqual([checksOf('u').length, checksOf('u_old').length, checksOf('u_new').length], [0, 3, 3]);
});

test('ALTER COLUMN gives a TEXT a default, and leaves NULL when it drops one', async () => {
  await apply(
    'CREATE TABLE v (a TEXT, b INT DEFAULT 1)',
    "ALTER TABLE v ALTER a SET DEFAULT 'x', ALTER b DROP DEFAULT",
  );
  await sql.query('INSERT INTO v VALUES ()');
  assert.deepEqual((await sql.query('SELECT * FROM v')).rows, [['x', null]]);
});

test('bytes are not converted to a UUID as if they were its text', async () => {
  await apply('CREATE TABLE w (id BINARY(16))');
  await assert.rejects(apply('ALTER TABLE w MODIFY id UUID'), { errno: 1235 });
});

test('UUID, INET6 and INET4 values get the text that MariaDB shows', async () => {
  await apply('CREATE TABLE x (u UUID, a INET6, b INET4, c CHAR(36))');
  const types =
    sql.layer.catalog
      .snapshot()
      .table('d', 'x')
      ?.columns.map(({ type }) => type) ?? [];
  const textOf = (column: number, hex: string): string | undefined => {
    const [type, value] = [types[column], Buffer.from(hex.replaceAll(' ', ''), 'hex')];
    return (
      type && textFormOf({ type: MYSQL_TYPE.string, metadata: [MYSQL_TYPE.string, value.length] }, type)?.format(value)
    );
  };
  assert.equal(textOf(0, '00112233 44551677 8899aabb ccddeeff'), '00112233-4455-1677-8899-aabbccddeeff');
  assert.equal(textOf(3, '00112233 44551677 8899aabb ccddeeff'), undefined);
  assert.equal(textOf(2, '0a000001'), '10.0.0.1');
  for (const [hex, text] of [
    ['00000000 00000000 00000000 00000000', '::'],
    ['00000000 00000000 00000000 00000100', '::100'],
    ['00000000 00000000 00000000 00010000', '::0.1.0.0'],
    ['00000000 00000000 0000ffff 01020304', '::ffff:1.2.3.4'],
    ['00010000 00020003 00040005 00060000', '1::2:3:4:5:6:0'],
    ['00010000 00000002 00000000 00000000', '1:0:0:2::'],
    ['00010002 00030004 00050006 0007abcd', '1:2:3:4:5:6:7:abcd'],
  ] as const)
    assert.equal(textOf(1, hex), text);
});

test("the status variables after MariaDB 11's default collations are read", () => {
  const status = '83 02 2100 0008 2d00 0009  04 2100 0008 0009  80 010000';
  const body = Buffer.from(`07000000 00000000 00 0000 1500 ${status} 00`.replaceAll(' ', ''), 'hex');
  const event = fromMariaDbQuery(readQuery(body, 0));
  assert.deepEqual([event.collations, event.microseconds], [[33, 214, 246], 1]);
  assert.deepEqual(defaultCollationsOf(event), { utf8mb3: 'utf8mb3_uca1400_ai_ci', utf8mb4: 'utf8mb4_uca1400_ai_ci' });
});
