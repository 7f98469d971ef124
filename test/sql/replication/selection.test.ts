/** What remains of a logged statement under the selection of a migration. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filterStatementText, parseReplicaSelections, parseSqlMode } from '../../../sql/index.ts';

const SELECTION = { databases: ['my_shop'], excluded: ['my_shop.big', 'own@%'], hasAccounts: true };
const ORIGIN = { database: 'my_shop', invoker: 'own@%', sqlMode: parseSqlMode('') };

function selected(sql: string, protectsExcluded = false): string | undefined {
  const text = filterStatementText(SELECTION, Buffer.from(sql), { ...ORIGIN, protectsExcluded });
  return text?.toString().replace(/ +/g, ' ').trim();
}

test('partial replication leaves statements on selected objects and accounts unchanged', () => {
  const statements = [
    'DROP DATABASE my_shop',
    'CREATE TABLE c (a INT, FOREIGN KEY (a) REFERENCES p (a))',
    'GRANT SELECT ON `my\\_sh%`.* TO app',
    'GRANT SELECT ON performance_schema.* TO app',
    'REVOKE ALL PRIVILEGES, GRANT OPTION FROM app',
    'FLUSH PRIVILEGES',
  ];
  for (const sql of statements) assert.equal(selected(sql), sql);
});

test('partial replication skips statements on unselected objects and accounts', () => {
  const statements = [
    'DROP DATABASE other',
    'DROP PROCEDURE other.p',
    'ALTER EVENT big DISABLE',
    'CREATE TRIGGER g BEFORE INSERT ON big FOR EACH ROW DO 1',
    'CREATE TABLE other.t LIKE t',
    'TRUNCATE mysql.time_zone',
    'GRANT SELECT ON other.* TO app',
    'REVOKE SELECT ON big FROM app',
    'GRANT own TO app',
    'ALTER USER CURRENT_USER ACCOUNT LOCK',
  ];
  for (const sql of statements) assert.equal(selected(sql), undefined, sql);
});

test('partial replication removes the unselected objects from a statement that lists several', () => {
  const statements = {
    'DROP TABLE other.t, a, big, b, other.u': 'DROP TABLE a , b',
    'RENAME TABLE a TO b, other.a TO other.b': 'RENAME TABLE a TO b',
    "ALTER USER own IDENTIFIED BY 'a,b', app ACCOUNT LOCK": 'ALTER USER app ACCOUNT LOCK',
    'GRANT own, reader TO app, own': 'GRANT reader TO app',
    'CREATE USER app DEFAULT ROLE own ACCOUNT LOCK': 'CREATE USER app ACCOUNT LOCK',
    'SET DEFAULT ROLE own TO app': 'SET DEFAULT ROLE NONE TO app',
    'ALTER USER app DEFAULT ROLE ALL EXCEPT own': 'ALTER USER app DEFAULT ROLE ALL',
  };
  for (const [sql, expected] of Object.entries(statements)) assert.equal(selected(sql), expected);
});

test('a statement that involves both replicated and excluded objects fails with error 13121', () => {
  const statements = [
    'RENAME TABLE t TO other.t',
    'ALTER TABLE other.t RENAME TO t',
    'ALTER TABLE big EXCHANGE PARTITION p WITH TABLE t',
    'ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES big (a)',
    'CREATE TABLE t LIKE other.t',
    'ALTER EVENT e RENAME TO other.e',
    'RENAME USER own TO app',
    'DROP DATABASE my_shop',
  ];
  for (const sql of statements) assert.throws(() => selected(sql, true), { errno: 13121 }, sql);
});

test('a malformed list of objects to replicate is refused', () => {
  assert.deepEqual(parseReplicaSelections(JSON.stringify({ AB: SELECTION })), new Map([['ab', SELECTION]]));
  for (const text of ['{', '[]', '{"1": {}}', JSON.stringify({ 1: { ...SELECTION, exclude: [] } })]) {
    assert.equal(parseReplicaSelections(text), undefined, text);
  }
});
