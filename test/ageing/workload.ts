/** The statements of the ageing test. Every period does the same work, and leaves the same amount of live data. */

const OPERATIONS = 40;
const DELAYED_JOBS = 10;
const KEPT_PARTITIONS = 2;
const NUMBERS = Array.from({ length: OPERATIONS }, (_, i) => i);

export const SETUP: readonly string[] = [
  'CREATE DATABASE app',
  'USE app',
  'SET GLOBAL binlog_expire_logs_seconds = 600',
  'CREATE TABLE numbers (n INT PRIMARY KEY)',
  `INSERT INTO numbers VALUES (${NUMBERS.join('), (')})`,
  'CREATE TABLE job (id BIGINT PRIMARY KEY AUTO_INCREMENT, is_due BOOL)',
  `INSERT INTO job (is_due) SELECT FALSE FROM numbers LIMIT ${DELAYED_JOBS}`,
  'CREATE TABLE counter (id INT PRIMARY KEY, name VARCHAR(20) UNIQUE, n INT)',
  "INSERT INTO counter VALUES (1, 'hits', 0), (2, 'event', -1)",
  'CREATE TABLE total (id INT PRIMARY KEY AUTO_INCREMENT, item INT UNIQUE, n INT, KEY (n))',
  'ALTER TABLE total SET TIFLASH REPLICA 1',
  `CREATE TABLE log (period INT, n INT, KEY (n)) PARTITION BY RANGE (period)
   (PARTITION p0 VALUES LESS THAN (-1), PARTITION p1 VALUES LESS THAN (0))`,
  `CREATE TABLE session (id INT PRIMARY KEY AUTO_INCREMENT, period INT, seen DATETIME)
   TTL = seen + INTERVAL 5 MINUTE TTL_JOB_INTERVAL = '5m'`,
  'CREATE TABLE staging (id INT AUTO_INCREMENT, n INT, KEY (id))',
];

/** The tables that are created, filled and dropped. */
const TABLE_KINDS: readonly string[] = [
  '(n INT)',
  '(id INT PRIMARY KEY AUTO_INCREMENT, n INT, FOREIGN KEY (n) REFERENCES app.numbers (n))',
  '(id BIGINT PRIMARY KEY AUTO_RANDOM, n INT)',
  '(id INT PRIMARY KEY AUTO_INCREMENT, n INT, UNIQUE KEY (n) GLOBAL) PARTITION BY HASH (id) PARTITIONS 2',
  "(n INT, words VARCHAR(20) DEFAULT 'some words', FULLTEXT (words))",
  '(n INT, place POINT NOT NULL SRID 0 DEFAULT (POINT(1, 2)), SPATIAL KEY (place))',
  '(n INT PRIMARY KEY, v VECTOR(2), VECTOR INDEX ((VEC_L2_DISTANCE(v))))',
  '(n INT, seen DATETIME DEFAULT NOW()) TTL = seen + INTERVAL 1 YEAR',
  'AS SELECT -1 AS n',
];

function transactions(period: number): readonly string[] {
  return [
    'DELETE FROM job ORDER BY id LIMIT 1',
    'INSERT INTO job (is_due) VALUES (FALSE)',
    ...NUMBERS.flatMap((n) => [
      'INSERT INTO job (is_due) VALUES (TRUE)',
      'BEGIN',
      'SELECT id INTO @job FROM job WHERE is_due ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED',
      'DELETE FROM job WHERE id = @job',
      "UPDATE counter SET n = n + 1 WHERE name = 'hits'",
      `INSERT INTO total (item, n) VALUES (${n}, 1) ON DUPLICATE KEY UPDATE n = n + 1`,
      'COMMIT',
    ]),
    'BEGIN',
    'DELETE FROM total',
    'ROLLBACK',
    `XA START 'x${period}'`,
    `INSERT INTO session (period, seen) SELECT ${period}, NOW() FROM numbers`,
    ...['END', 'PREPARE', 'COMMIT'].map((step) => `XA ${step} 'x${period}'`),
  ];
}

function maintenance(period: number, backupDirectory: string): readonly string[] {
  return [
    `ALTER TABLE log ADD PARTITION (PARTITION p${period + KEPT_PARTITIONS} VALUES LESS THAN (${period + 1}))`,
    `INSERT INTO log SELECT ${period}, n FROM numbers`,
    `ALTER TABLE log DROP PARTITION p${period}`,
    'INSERT INTO staging (n) SELECT n FROM numbers',
    'ANALYZE TABLE staging, log, job, total, session, counter, numbers',
    'ALTER TABLE staging ADD INDEX by_n (n)',
    `ALTER TABLE staging DROP INDEX by_n, MODIFY n ${period % 2 === 0 ? 'VARCHAR(9)' : 'INT'}`,
    'TRUNCATE staging',
    `BACKUP DATABASE app TO 'local://${backupDirectory}'`,
    // The end of the connection releases these.
    'CREATE TEMPORARY TABLE scratch (id INT PRIMARY KEY AUTO_INCREMENT) SELECT n FROM numbers',
    "PREPARE lookup FROM 'SELECT n FROM scratch WHERE id = ?'",
    `DO GET_LOCK('${period}', 0)`,
  ];
}

/** A tenant lives for one period, so that the background tasks meet its objects. */
function newTenant(period: number): readonly string[] {
  const name = `tenant${period}`;
  return [
    `CREATE DATABASE ${name}`,
    `USE ${name}`,
    ...TABLE_KINDS.flatMap((kind, i) => [`CREATE TABLE t${i} ${kind}`, `INSERT INTO t${i} (n) VALUES (1), (2)`]),
    'ALTER TABLE t0 SET TIFLASH REPLICA 1',
    'ANALYZE TABLE t0, t3',
    'CREATE VIEW v AS SELECT n FROM t1',
    'CREATE TRIGGER doubled BEFORE INSERT ON t0 FOR EACH ROW SET NEW.n = 2 * NEW.n',
    'CREATE PROCEDURE copy_rows() INSERT INTO t0 SELECT n FROM v',
    'CALL copy_rows()',
    `CREATE EVENT tick ON SCHEDULE EVERY 5 MINUTE DO UPDATE app.counter SET n = GREATEST(n, ${period}) WHERE id = 2`,
    `CREATE ROLE role${period}`,
    `GRANT SELECT ON ${name}.* TO role${period}`,
    `CREATE USER ${name} DEFAULT ROLE role${period}`,
  ];
}

function dropTenant(period: number): readonly string[] {
  return [
    `DROP TABLE tenant${period}.t${period % TABLE_KINDS.length}`,
    `DROP DATABASE tenant${period}`,
    `DROP USER tenant${period}`,
    `DROP ROLE role${period}`,
  ];
}

export function statementsOf(period: number, backupDirectory: string): readonly string[] {
  return [
    'USE app',
    ...transactions(period),
    ...maintenance(period, backupDirectory),
    ...(period === 0 ? [] : dropTenant(period - 1)),
    ...newTenant(period),
  ];
}

/** A query with the one number that it must return. */
export type Expectation = readonly [query: string, value: number];

/** Returns what holds once the event scheduler, row expiry and the columnar replica have caught up with a period. */
export function backgroundResults(period: number): readonly Expectation[] {
  return [
    ["SELECT n FROM app.counter WHERE name = 'event'", period],
    [`SELECT COUNT(*) FROM app.session WHERE period < ${period}`, 0],
    ["SELECT available FROM information_schema.tiflash_replica WHERE table_name = 'total'", 1],
  ];
}

export function committedResults(period: number): readonly Expectation[] {
  const operations = (period + 1) * OPERATIONS;
  return [
    ['SELECT COUNT(*) FROM app.job', DELAYED_JOBS],
    ["SELECT n FROM app.counter WHERE name = 'hits'", operations],
    ['SELECT /*+ READ_FROM_STORAGE(TIKV[t]) */ SUM(n) FROM app.total t', operations],
    ['SELECT /*+ READ_FROM_STORAGE(TIFLASH[t]) */ SUM(n) FROM app.total t', operations],
    ['SELECT COUNT(*) FROM app.log', Math.min(period + 1, KEPT_PARTITIONS) * OPERATIONS],
  ];
}
