/** The shapes that put one large query, or one large expression, into each place where the grammar allows it. */

import { after, linear, list, type Script, type Shape } from './shape.ts';

const JOINED = `SELECT t0.a + # a FROM o t0 ${list(9, 'JOIN o t§ ON t§.a = t0.a', ' ')}`;
const COPY = 'CREATE TABLE x (a INT)';

type Contexts = Readonly<Record<string, (text: string) => Script | Script['run']>>;

const AROUND_QUERY: Contexts = {
  'a derived table': (query) => `SELECT * FROM o JOIN (${query}) d USING (a)`,
  'a lateral table': (query) => `SELECT * FROM o, LATERAL (${query} WHERE t0.a = o.a) d`,
  'a shared CTE': (query) => `WITH c AS (${query}) SELECT 1 FROM c, c d LIMIT 1`,
  'a recursive CTE': (query) => `WITH RECURSIVE c AS (${query} UNION SELECT a FROM c) SELECT COUNT(*) FROM c`,
  'a select list': (query) => `SELECT (${query} LIMIT 1) FROM o`,
  'a function': (query) => `SELECT COALESCE((${query} LIMIT 1), 0) FROM o`,
  'a row comparison': (query) => `SELECT (1, 1) = (SELECT a, a FROM (${query}) d LIMIT 1)`,
  IN: (query) => `SELECT * FROM o WHERE a IN (${query})`,
  'a correlated EXISTS': (query) => `SELECT * FROM o WHERE a = 2 OR EXISTS (${query} WHERE t0.a = o.a)`,
  ON: (query) => `SELECT * FROM o LEFT JOIN t ON t.a IN (${query})`,
  HAVING: (query) => `SELECT a FROM o GROUP BY a HAVING a IN (${query})`,
  'ORDER BY': (query) => `SELECT a FROM o ORDER BY a IN (${query})`,
  EXPLAIN: (query) => `EXPLAIN ${query}`,
  'a prepared statement': (query) => ({ prepared: `${query} LIMIT ?`, values: [1] }),
  PREPARE: (query) => [`PREPARE s FROM '${query}'`, 'EXECUTE s'],
  SET: (query) => `SET @a = (${query} LIMIT 1)`,
  DO: (query) => `DO (${query} LIMIT 1)`,
  'INSERT SELECT': (query) => after(COPY, `INSERT INTO x ${query}`),
  'INSERT VALUES': (query) => after(COPY, `INSERT INTO x VALUES ((${query} LIMIT 1))`),
  'an upsert': (query) => `INSERT INTO t (id) VALUES (1) ON DUPLICATE KEY UPDATE a = (${query} LIMIT 1)`,
  UPDATE: (query) => `UPDATE t SET a = (${query} LIMIT 1) WHERE id = 1`,
  DELETE: (query) => `DELETE FROM t WHERE a IN (${query})`,
  'a joined DELETE': (query) => `DELETE t FROM t JOIN (${query}) d USING (a)`,
  'CREATE SELECT': (query) => `CREATE TABLE x ${query}`,
  'a temporary table': (query) => `CREATE TEMPORARY TABLE x ${query}`,
  'a view': (query) => [`CREATE VIEW v AS ${query}`, 'SELECT * FROM v', 'SHOW COLUMNS FROM v', 'CHECK TABLE v'],
  'a view of a changed table': (query) => after(`CREATE VIEW v AS ${query}`, 'ALTER TABLE o MODIFY a BIGINT'),
  'a procedure': (query) => after(`CREATE PROCEDURE p () ${query}`, 'CALL p'),
  'a cursor': (query) => after(`CREATE PROCEDURE p () BEGIN DECLARE c CURSOR FOR ${query}; OPEN c; END`, 'CALL p'),
  'a stored function': (query) =>
    after(`CREATE FUNCTION f () RETURNS INT READS SQL DATA RETURN (${query} LIMIT 1)`, 'SELECT f()'),
  'a trigger': (query) =>
    after(
      [COPY, `CREATE TRIGGER g BEFORE INSERT ON x FOR EACH ROW SET NEW.a = (${query} LIMIT 1)`],
      'INSERT INTO x VALUES (1)',
    ),
};

/** The expression reads the column `a`. */
const AROUND_EXPRESSION: Contexts = {
  'GROUP BY': (value) => `SELECT ${value} FROM o GROUP BY ${value}`,
  ROLLUP: (value) => `SELECT ${value} v, COUNT(*) FROM o GROUP BY v WITH ROLLUP`,
  DISTINCT: (value) => `SELECT DISTINCT ${value} FROM o ORDER BY ${value}`,
  'an aggregate': (value) => `SELECT SUM(DISTINCT ${value}), GROUP_CONCAT(a ORDER BY ${value}) FROM o`,
  'a window': (value) => `SELECT SUM(${value}) OVER (PARTITION BY ${value}) FROM o`,
  'an outer join': (value) => `SELECT 1 FROM (SELECT id FROM t) d LEFT JOIN o ON d.id = o.id AND (${value})`,
  'a filter of groups': (value) => `SELECT * FROM (SELECT a, COUNT(*) FROM t GROUP BY a) d WHERE ${value}`,
  'a filter of a UNION': (value) => `SELECT * FROM (SELECT a FROM o UNION SELECT a FROM t) d WHERE ${value}`,
  'a correlated subquery': (value) => `SELECT (SELECT COUNT(*) FROM (SELECT id FROM t) d WHERE ${value}) FROM t`,
  'a locking read': (value) => `SELECT a FROM t WHERE ${value} FOR UPDATE`,
  'a read of partitions': (value) =>
    after(
      [`${COPY} PARTITION BY HASH (a) PARTITIONS 8`, 'INSERT INTO x SELECT a FROM t'],
      `SELECT a FROM x WHERE ${value}`,
    ),
  'EXPLAIN ANALYZE': (value) => `EXPLAIN ANALYZE SELECT a FROM t WHERE ${value}`,
  'an upsert': (value) => `INSERT INTO t (id) VALUES (1) ON DUPLICATE KEY UPDATE b = (${value})`,
  'an ordered UPDATE': (value) => `UPDATE t SET b = (${value}) ORDER BY ${value} LIMIT 1`,
  'a checked view': (value) =>
    after(`CREATE VIEW v AS SELECT * FROM o WHERE ${value} WITH CHECK OPTION`, 'INSERT INTO v VALUES (2, 2)'),
  'a generated column': (value) => [
    `CREATE TABLE x (a INT, b INT AS (${value}), KEY (b))`,
    'INSERT INTO x (a) VALUES (1)',
  ],
  'a functional index': (value) => [`CREATE INDEX f ON o ((${value}))`, `SELECT 1 FROM o WHERE (${value}) = 1`],
  'a condition of a procedure': (value) =>
    after(`CREATE PROCEDURE p (a INT) IF ${value} THEN SELECT 1; END IF`, 'CALL p(1)'),
  HANDLER: (value) => after('HANDLER o OPEN', `HANDLER o READ FIRST WHERE ${value}`),
  SHOW: (value) => `SHOW VARIABLES WHERE variable_name = 'port' AND (${value.replaceAll(/\ba\b/g, 'value')})`,
};

export const CONTEXTS: readonly Shape[] = [
  ...Object.entries(AROUND_QUERY).map(([name, around]) =>
    linear(`a large query in ${name}`, 400, (n) => around(list(n, JOINED, ' UNION ALL '))),
  ),
  ...Object.entries(AROUND_EXPRESSION).map(([name, around]) =>
    linear(`a large expression in ${name}`, 5_000, (n) => around(list(n, 'a > # AND a <= §', ' OR '))),
  ),
];
