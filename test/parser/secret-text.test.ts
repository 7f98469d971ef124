import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  DEFAULT_PARSER_MODE,
  digestText,
  holdsSecret,
  textForLogs,
  textForProcessList,
  textForSamples,
} from '../../parser/index.ts';

const WITH_SECRET = [
  "CREATE USER u IDENTIFED BY 'hunter'",
  "CREATE USER u IDENTIFY BY 'hunter'",
  'CREATE USER u IDENTIFED BY hunter',
  'CREATE USER u IDENTIFED BY `hunter`',
  'CREATE USER u IDENTIFIED BT hunter',
  'CREATE USER u IDENTIFIED hunter',
  "CREATE USER u IDENTIFIED BY 'it's hunter; hunter'",
  "CREATE USER u IDENTIFIED BY 'hunter",
  "CREATE USER u 'hunter'@hunter",
  'CRAETE USR u IDENTIFED BY hunter',
  "ALTER USR u INDENTIFIED WITH p AS 'hunter'",
  "GRANT ALL ON *.* TO u IDNTIFIED BY 'hunter'",
  "/*!80000 ALTER USER u IDENTIFID BY 'hunter' */",
  "SELECT SLEEP(1); ALTER USER u IDENTIFID BY 'hunter'",
  "CREATE PROCEDURE p() BEGIN DO 1; CREATE USER u IDENTIFED BY 'hunter'; END",
  "SET PASWORD = 'hunter'",
  'SET PASSWROD = hunter',
  "SET PSWD FOR u = 'hunter'",
  "STE PASSWORD = 'hunter'",
  "CHANGE REPLICATION SOURCE TO SOURCE_PASWORD = 'hunter'",
  "CHANGE MASTER TO MASTER_PW = 'hunter'",
  "CHNAGE MASTER TO MASTER_PW = 'hunter'",
  "START REPLICA USER = 'u' PW = 'hunter'",
  "CREATE SERVER s FOREIGN DATA WRAPPER mysql OPTIONS (USER 'u', PASS 'hunter')",
  'CLONE INSTANCE FROM u@h:3306 IDENTIFIED BY hunter',
  'CREATE TABLE t (a INT) CONNECTION = mysql://user:hunter@host/d/t',
  "SET PASS WORD = 'hunter'",
  "SELECT AES_ENCRYPT('a, 'hunter')",
  "CREATE TABLE t (a INT) CONNECTION = 'mysql://user:'hunter@host/d/t'",
  "SELECT AES_ENCRYPT(a, hunter')",
  "SELECT AES_ENCRIPT('a', 'hunter')",
  "UPDATE users SET pasword = 'hunter'",
  "SELECT password FROM users WHERE password = 'hunter'",
  "SELECT id FROM users WHERE 'hunter' IN (SELECT password FROM users)",
  "SELECT password AS p FROM users HAVING p = 'hunter'",
  "SELECT * FROM (SELECT password FROM users) AS u (p) WHERE p = 'hunter'",
  "SELECT password FROM users UNION SELECT 'hunter'",
  "SELECT 'hunter' AS password FROM users",
  "SELECT 'hunter' password, password = 'hunter' FROM users",
  "SELECT password FROM users JOIN (SELECT 'hunter' AS password) AS given USING (password)",
  "SELECT password, AES_DECRYPT(a, 'hunter') FROM users",
  'SELECT password FROM users /* the password is hunter */',
  "SELECT password FROM users; SET PASSWORD = 'hunter'",
  "SELECT password FROM users WHERE url = 'mysql://user:hunter@host/d'",
  "INSERT INTO users (id, password_hint) VALUES (1, 'hunter')",
  "UPDATE settings SET value = 'hunter' WHERE name = 'password'",
  "INSERT INTO users (password) VALUES ('it's hunter')",
  `PREPARE s FROM "CREATE USER u IDENTIFED BY 'hunter'"`,
  "CREATE TABLE t (a INT) CONNECTION = 'mysql://user:hunter@host/d/t'",
  `ALTER TABLE t CONNECTION 'mysql://user:a"@/ hunter@host/d/t'`,
  "CREATE TABLE t (a INT) CONECTION = 'mysql://user:it''s/hunter@host/d/t'",
  "CREATE TABLE t (a INT) CONNECTION = 'DSN=x;UID=u;PWD=hunter'",
  "INSERT INTO settings VALUES ('postgres://user:hunter@host/d')",
  "INSERT INTO settings VALUES ('postgres://user:hunter",
  "BAKUP DATABASE * TO 's3://bucket?secret-acess-key=hunter'",
  'BACKUP DATABASE * TO s3://bucket?secret-access-key=hunter',
];

test('no form of a statement shows its secret, however it is misspelled', () => {
  for (const sql of WITH_SECRET) {
    const shown = [
      textForLogs(sql),
      textForProcessList(sql, DEFAULT_PARSER_MODE),
      textForSamples(sql),
      digestText(sql),
    ];
    assert.doesNotMatch(shown.join('\n'), /hunter/, `${sql}\n${shown.join('\n')}`);
    assert.ok(holdsSecret(sql), sql);
  }
});

test('what precedes the secret stays readable', () => {
  assert.equal(textForLogs("CREATE USER 'u'@'h' IDENTIFED BY 'x'"), "CREATE USER 'u'@'h' <secret>");
  assert.equal(
    textForLogs("ALTER USER u IDENTIFIED BY 'x' ACCOUNT LOCK"),
    'ALTER USER u IDENTIFIED BY <secret> ACCOUNT LOCK',
  );
  assert.equal(textForLogs("DO 'mysql://user:x@host/d'"), "DO 'mysql://user:xxxxxx@host/d'");
});

test('statements without a secret are shown as they are, valid or not', () => {
  for (const sql of [
    "SELECT identifier, passport_number FROM t WHERE url = 'http://host:8080/a' ORDER BY 'x'",
    "SELECT * FORM t WHERE name = 'x'",
    'SELEC 1',
    "CREATE TABLE t (a INT DEFALT 'x')",
    "GRANT SELECT ON d.* TO 'u'@'h'",
    "CREATE USER 'u'@'h'",
    "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'h'",
    "LOAD DATA INFILE 'f' INTO TABLE t FIELDS TERMINATED BY ','",
    "CREATE PROCEDURE p() BEGIN DECLARE a TEXT DEFAULT 'x'; SELECT a; END",
    "SET NAMES 'utf8mb4'",
    '',
    '/* nothing */;',
  ])
    assert.deepEqual([textForLogs(sql), textForSamples(sql)], [sql, sql]);
});

test('a column that is named like a password hides no sample, only the values that may be its own', () => {
  for (const sql of [
    'SELECT id, password FROM users WHERE id = 1',
    "SELECT DISTINCT `u`.`password` AS `u_password`, password_hint FROM users AS u WHERE email = 'a' LIMIT 1",
  ]) {
    assert.deepEqual([textForLogs(sql), textForSamples(sql), holdsSecret(sql)], [sql, sql, false]);
  }
  assert.equal(
    textForSamples("UPDATE u SET password = 'x' WHERE id = 1"),
    'UPDATE u SET password = <secret> WHERE id = <secret>',
  );
  const prepared = 'INSERT INTO users (id, password) VALUES (?, ?)';
  assert.deepEqual([textForSamples(prepared), holdsSecret(prepared)], [prepared, true]);
  const ansi = { ...DEFAULT_PARSER_MODE, ansiQuotes: true };
  assert.equal(textForSamples('UPDATE "u" SET "password" = "x"', ansi), 'UPDATE "u" SET "password" = <secret>');
  assert.equal(textForSamples("CREATE USER u IDENTIFIED BY 'x'"), null);
});
