/** The translation of MariaDB's dialect. The `migrate` suite compares the results with real servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  DEFAULT_PARSER_MODE,
  fromMariaDbCollation,
  type MariaDbContext,
  mariaDbCollationName,
  parse,
  translateFromMariaDb,
} from '../../parser/index.ts';
import { isCondition } from '../../sql/index.ts';

const EMPTY: MariaDbContext = { mode: DEFAULT_PARSER_MODE, table: () => undefined, hasCheck: () => false, isCondition };

/** Every result must also be valid in Shoal's own grammar. */
function translated(sql: string, context: Partial<MariaDbContext> = {}): string {
  const { statements } = translateFromMariaDb(Buffer.from(sql), { ...EMPTY, ...context });
  for (const statement of statements) parse(statement);
  return statements
    .join('; ')
    .replace(/\s+/g, ' ')
    .replace(/ ([,)])/g, '$1')
    .trim();
}

function assertTranslations(pairs: readonly (readonly [string, string])[], context?: Partial<MariaDbContext>): void {
  for (const [given, expected] of pairs) assert.equal(translated(given, context), expected);
}

test('a statement that means the same in MySQL keeps its buffer', () => {
  const text = Buffer.from("CREATE TABLE t (a INT DEFAULT -1 COMMENT 'rank JSON ü', b TEXT DEFAULT NULL) /* uuid */");
  assert.equal(translateFromMariaDb(text, EMPTY).statements[0], text);
});

test('each word that only MySQL reserves is quoted wherever it is a name', () => {
  const words =
    `cube cume_dist database dense_rank empty first_value function generated get grouping groups io_after_gtids
    io_before_gtids json_table lag last_value lateral lead master_bind nth_value ntile of optimizer_costs option
    percent_rank rank row schema stored system virtual window`.split(/\s+/);
  const templates = [
    'CREATE TABLE ~ (~ INT, b INT AS (~ + 1) VIRTUAL, KEY ~ (~), FOREIGN KEY (~) REFERENCES ~ (~))',
    'ALTER TABLE ~ ADD ~ INT AFTER ~, DROP ~, RENAME COLUMN ~ TO ~',
    'CREATE VIEW ~ AS SELECT ~, 1 AS ~ FROM ~ WHERE ~ > 0 GROUP BY ~ ORDER BY ~',
    'CREATE PROCEDURE ~(~ INT) BEGIN DECLARE ~ INT; SET ~ = ~; INSERT INTO ~ (~) VALUES (~); UPDATE ~ SET ~ = 1; END',
    'GRANT SELECT (~) ON ~.t TO u',
  ];
  for (const word of words)
    assertTranslations(templates.map((sql) => [sql.replaceAll('~', word), sql.replaceAll('~', `\`${word}\``)]));
});

test('the same words stay keywords where MariaDB has them too', () => {
  for (const sql of [
    'CREATE VIEW v AS SELECT RANK() OVER w, LAG(a) OVER (ROWS CURRENT ROW), DATABASE(), ROW(1, 2) = ROW(a, b) FROM t WINDOW w AS (ORDER BY a)',
    'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW GET DIAGNOSTICS @n = NUMBER',
    'CREATE TABLE t (a INT GENERATED ALWAYS AS (1) STORED)',
    'GRANT EXECUTE ON FUNCTION f TO u WITH GRANT OPTION',
    'DROP SCHEMA d',
  ])
    assert.equal(translated(sql), sql);
});

test('a rewritten expression keeps the name of its result column', () => {
  assert.equal(
    translated('CREATE VIEW v AS SELECT rank+1, NVL(a, 0) b FROM t'),
    'CREATE VIEW v AS SELECT `rank`+1 AS `rank+1`, ifnull(a, 0) b FROM t',
  );
});

test('types and defaults get the form that MySQL needs', () => {
  const columns: [string, string][] = [
    ["TEXT NOT NULL DEFAULT ''", "TEXT NOT NULL DEFAULT ('')"],
    ["BLOB DEFAULT x'00'", "BLOB DEFAULT (x'00')"],
    ['INT DEFAULT b', 'INT DEFAULT (b)'],
    ['INT DEFAULT (5)', 'INT DEFAULT 5'],
    ['DATE DEFAULT NOW()', 'DATE DEFAULT (NOW())'],
    ['DATETIME(6) DEFAULT NOW(3)', 'DATETIME(6) DEFAULT (NOW(3))'],
    [
      'DATETIME(3) DEFAULT NOW() ON UPDATE NOW()',
      'DATETIME(3) DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3)',
    ],
    ['INT AS (b) PERSISTENT', 'INT AS (b) STORED'],
    ['UUID DEFAULT UUID()', 'char(36) CHARACTER SET ascii DEFAULT (UUID())'],
    ['INET6', 'varchar(39) CHARACTER SET ascii'],
    ['INET4', 'varchar(15) CHARACTER SET ascii'],
    ['JSON', 'longtext CHARACTER SET utf8mb4 COLLATE utf8mb4_bin, CONSTRAINT `t.a` CHECK (json_valid(`a`))'],
    ['INT /*M!100100 DEFAULT 4 */', 'INT /*! DEFAULT 4 */'],
  ];
  assertTranslations(
    columns.map(([given, expected]) => [`CREATE TABLE t (a ${given})`, `CREATE TABLE t (a ${expected})`]),
  );
});

test('checks are conditions, and get names that no other table has', () => {
  const sql = 'CREATE TABLE t (a INT CHECK (a), CHECK (b), CONSTRAINT own CHECK (c > 0), CONSTRAINT shared CHECK (d))';
  assert.equal(
    translated(sql, { hasCheck: (_, name) => ['shared', 't.a'].includes(name) }),
    'CREATE TABLE t (a INT, CONSTRAINT `t2.a` CHECK (`a` <> 0), CONSTRAINT `t_chk_1` CHECK (`b` <> 0), CONSTRAINT `own` CHECK (`c` > 0), CONSTRAINT `t:shared` CHECK (`d` <> 0))',
  );
  const long = translated(`CREATE TABLE ${'t'.repeat(64)} (${'c'.repeat(64)} JSON, CHECK (1))`);
  assert.deepEqual(
    [...long.matchAll(/CONSTRAINT `(.*?)`/g)].map(([, name = '']) => name.length),
    [64, 64],
  );
});

test('a character set without a collation gets the default collation of the source', () => {
  assertTranslations([
    ['CREATE DATABASE d CHARSET utf8mb4', 'CREATE DATABASE d CHARSET utf8mb4 COLLATE utf8mb4_general_ci'],
    ['ALTER TABLE t CONVERT TO CHARSET utf8mb4', 'ALTER TABLE t CONVERT TO CHARSET utf8mb4 COLLATE utf8mb4_general_ci'],
    ['ALTER TABLE t CHARSET utf8mb4, COLLATE utf8mb4_bin', 'ALTER TABLE t CHARSET utf8mb4, COLLATE utf8mb4_bin'],
    ['ALTER TABLE t CHARSET latin1', 'ALTER TABLE t CHARSET latin1'],
  ]);
  assert.equal(
    translated('CREATE TABLE t (a TEXT CHARSET utf8, b TEXT CHARSET utf8 NULL COLLATE utf8_bin)', {
      defaultCollations: { utf8mb3: 'utf8mb3_uca1400_ai_ci' },
    }),
    'CREATE TABLE t (a TEXT CHARSET utf8 COLLATE utf8mb3_unicode_520_ci, b TEXT CHARSET utf8 NULL COLLATE utf8_bin)',
  );
});

test('a collation keeps its padding if MySQL has one that does, and otherwise the loss is noted', () => {
  const match = (id: number) => fromMariaDbCollation(mariaDbCollationName(id) ?? '');
  assert.deepEqual(
    [45, 1070, 2048, 2304, 2305, 2307, 2308, 2368].map((id) => match(id).name),
    [
      'utf8mb4_general_ci',
      'utf8mb4_0900_bin',
      'utf8mb3_unicode_520_ci',
      'utf8mb4_unicode_520_ci',
      'utf8mb4_uca1400_ai_cs',
      'utf8mb4_0900_as_cs',
      'utf8mb4_0900_ai_ci',
      'utf8mb4_sv_0900_ai_ci',
    ],
  );
  assert.deepEqual(
    [2304, 2307, 2308].map((id) => match(id).note?.includes('trailing spaces')),
    [false, true, false],
  );
});

test('CREATE OR REPLACE drops the object first, also inside a program', () => {
  assertTranslations([
    ['CREATE OR REPLACE TABLE d.t (a INT)', 'DROP TABLE IF EXISTS `d`.`t`; CREATE TABLE d.t (a INT)'],
    ['CREATE OR REPLACE INDEX i ON t (a)', 'DROP INDEX IF EXISTS `i` ON `t`; CREATE INDEX i ON t (a)'],
    ['CREATE OR REPLACE DEFINER = u VIEW v AS SELECT 1', 'CREATE OR REPLACE DEFINER = u VIEW v AS SELECT 1'],
    [
      'CREATE OR REPLACE PROCEDURE p() CREATE OR REPLACE TEMPORARY TABLE t (a INT)',
      'DROP PROCEDURE IF EXISTS `p`; CREATE PROCEDURE p() BEGIN DROP TEMPORARY TABLE IF EXISTS `t`; CREATE TEMPORARY TABLE t (a INT); END',
    ],
  ]);
});

test('clauses about storage and locking are left out with their commas', () => {
  assertTranslations([
    ['ALTER ONLINE TABLE t WAIT 3 ALGORITHM=NOCOPY, LOCK=NONE, ADD a INT', 'ALTER TABLE t ADD a INT'],
    ['ALTER TABLE t ADD a INT, ALGORITHM INSTANT, DROP b, LOCK=NONE', 'ALTER TABLE t ADD a INT, DROP b'],
    ['ALTER TABLE t PAGE_CHECKSUM=1, COMMENT "c"', 'ALTER TABLE t COMMENT "c"'],
    [
      "CREATE TABLE t (a INT) `PAGE_COMPRESSED`='1', ENGINE=Aria, ROW_FORMAT=PAGE",
      'CREATE TABLE t (a INT) ENGINE=MyISAM',
    ],
    ['CREATE TABLE t (a INT) ENCRYPTED=YES', "CREATE TABLE t (a INT) ENCRYPTION='Y'"],
    ['SET STATEMENT lock_wait_timeout = 1 FOR TRUNCATE t NOWAIT', 'TRUNCATE t'],
    ['FLUSH QUERY CACHE', ''],
    ['RENAME TABLE IF EXISTS a TO b', ''],
  ]);
});

test('a logged hash does not become the password', () => {
  const hash = `*${'A'.repeat(40)}`;
  assertTranslations([
    [`SET PASSWORD FOR 'u'@'%'='${hash}'`, `ALTER USER \`u\`@\`%\` IDENTIFIED WITH mysql_native_password AS '${hash}'`],
    ["CREATE USER u IDENTIFIED VIA p USING PASSWORD('x')", "CREATE USER u IDENTIFIED WITH p BY 'x'"],
    ['REVOKE SLAVE MONITOR, BINLOG MONITOR ON *.* FROM u', 'REVOKE REPLICATION CLIENT ON *.* FROM u'],
    ["SET DEFAULT ROLE 'NONE' FOR u", 'SET DEFAULT ROLE NONE TO u'],
  ]);
});

test('what Shoal cannot keep is refused by name', () => {
  for (const [sql, message] of [
    ['CREATE TABLE t (a TEXT /*M!100301 COMPRESSED*/)', /compressed columns/],
    ['CREATE TABLE t (a INT) WITH SYSTEM VERSIONING', /SYSTEM VERSIONING/],
    ['CREATE USER u IDENTIFIED VIA unix_socket OR ed25519', /alternative authentication/],
    ["SET PASSWORD FOR u = 'ZIgUREUg5PVgQ6LskhXmO'", /without mysql_native_password/],
  ] as const)
    assert.throws(() => translated(sql), { errno: 1235, message });
});
