/** The shapes that grow a clause of a query or of a DML statement. */

import {
  after,
  each,
  endless,
  linear,
  list,
  nested,
  partitioned,
  quadratic,
  refused,
  rows,
  type Shape,
  wide,
} from './shape.ts';

const joined = (count: number, join: string): string => `FROM o t0 ${list(count, join, ' ')}`;
const where = (count: number, condition: string, operator = 'AND'): string =>
  `SELECT COUNT(*) FROM o WHERE ${list(count, condition, ` ${operator} `)}`;

/** Each join has the columns of all earlier tables, and compares all remaining tables to find the next one. */
const JOINS: readonly Shape[] = [
  quadratic('cross join', 500, (n) => `SELECT 1 FROM ${list(n, 'e t#')}`),
  quadratic('chain of joins', 500, (n) => `SELECT 1 ${joined(n, 'JOIN o t§ ON t§.id = t#.a')}`),
  quadratic('star of joins', 500, (n) => `SELECT * ${joined(n, 'JOIN o t§ ON t§.a = t0.a')}`),
  quadratic('joins with a constant', 500, (n) => `SELECT 1 ${joined(n, 'JOIN o t§ ON t§.a = t#.a')} WHERE t0.a = 1`),
  quadratic('outer joins', 500, (n) => `SELECT * ${joined(n, 'LEFT JOIN o t§ ON t§.id = t#.a')}`),
  quadratic('right joins', 200, (n) => `SELECT 1 ${joined(n, 'RIGHT JOIN o t§ ON t§.id = t#.a')}`),
  quadratic('joins with USING', 500, (n) => `SELECT * ${joined(n, 'JOIN o t§ USING (id)')}`),
  quadratic('natural joins', 500, (n) => `SELECT * ${joined(n, 'NATURAL JOIN o t§')}`),
  quadratic('straight joins', 500, (n) => `SELECT 1 ${joined(n, 'STRAIGHT_JOIN o t§ ON t§.id = t#.a')}`),
  quadratic(
    'grouped joins',
    500,
    (n) => `SELECT t0.id, t${n}.a, COUNT(*) ${joined(n, 'JOIN o t§ ON t§.id = t#.a')} GROUP BY t0.id`,
  ),
  quadratic('ordered joins', 500, (n) => `SELECT 1 ${joined(n, 'JOIN o t§ ON t§.id = t#.a')} ORDER BY t0.id LIMIT 1`),
  quadratic('derived tables', 500, (n) => `SELECT 1 ${joined(n, 'JOIN (SELECT MAX(a) a FROM o) t§ ON t§.a = t#.a')}`),
  quadratic(
    'lateral tables',
    300,
    (n) => `SELECT 1 ${joined(n, 'JOIN LATERAL (SELECT MAX(a) a FROM o WHERE id = t#.a) t§')}`,
  ),
  quadratic('joins of wide tables', 60, (n) =>
    after(wide(1_000), `SELECT 1 FROM w t0 ${list(n, 'JOIN w t§ ON t§.c0 = t#.c1', ' ')}`),
  ),
  quadratic('EXPLAIN of joins', 500, (n) => `EXPLAIN FORMAT=TREE SELECT 1 ${joined(n, 'JOIN o t§ ON t§.id = t#.a')}`),
  quadratic('tables of UPDATE', 300, (n) => `UPDATE o t0 ${list(n, 'JOIN o t§ ON t§.id = t#.a', ' ')} SET t0.a = 2`),
  quadratic('tables of DELETE', 300, (n) => `DELETE ${list(n, 't#')} ${joined(n, 'JOIN o t§ ON t§.id = t#.a')}`),
  quadratic('tables of FOR UPDATE', 300, (n) => `SELECT 1 FROM ${list(n, 'o t#')} FOR UPDATE OF ${list(n, 't#')}`),
  linear('blocks of ten joins', 200, (n) =>
    list(n, `SELECT # ${joined(9, 'JOIN o t§ ON t§.a = t0.a')}`, ' UNION ALL '),
  ),
  quadratic('joins of 30 columns', 500, (n) =>
    after(wide(30), `SELECT 1 FROM w t0 ${list(n, 'LEFT JOIN w t§ ON t§.c0 = t#.c1', ' ')}`),
  ),
  quadratic(
    'cliques',
    100,
    (n) =>
      `SELECT 1 FROM ${list(n, 'o t#')} WHERE ${each(n, 't#.a')
        .map((one) => list(n, `${one} = t#.a`, ' AND '))
        .join(' AND ')}`,
  ),
  quadratic(
    'nested joins',
    100,
    (n) => `SELECT 1 FROM ${nested(n, 'o t# LEFT JOIN (', `o t${n}`, ') ON t#.a = t§.a')}`,
  ),
  quadratic('full joins', 10, (n) => `SELECT 1 ${joined(n, 'FULL OUTER JOIN o t§ ON t§.id = t#.a')}`),
  quadratic(
    'JSON tables',
    300,
    (n) => `SELECT 1 FROM o, ${list(n, "JSON_TABLE(JSON_ARRAY(o.a), '$[*]' COLUMNS (a INT PATH '$')) j#")}`,
  ),
  refused('joined columns', 300, 1116, (n) => after(wide(4_000), `SELECT 1 FROM ${list(n, 'w t#')}`)),
  refused('tables', 20_000, 1116, (n) => `SELECT 1 FROM ${list(n, 'e t#')}`),
  refused('joins', 20_000, 1116, (n) => `SELECT 1 ${joined(n, 'LEFT JOIN o t§ ON t§.id = t#.a')}`),
  refused('tables of DELETE', 20_000, 1116, (n) => `DELETE ${list(n, 't#')} FROM ${list(n, 'e t#')}`),
  linear('tables through views', 100, (n) =>
    after(`CREATE VIEW v AS SELECT 1 x FROM ${list(50, 'e t#')}`, `SELECT 1 FROM ${list(n, 'v v#')}`),
  ),
];

const SUBQUERIES: readonly Shape[] = [
  linear('NOT EXISTS', 500, (n) => where(n, 'NOT EXISTS (SELECT 1 FROM e WHERE e.a = o.a + #)')),
  linear('EXISTS', 500, (n) => where(n, 'EXISTS (SELECT 1 FROM t WHERE t.a = o.a AND b > -§)')),
  linear('IN subqueries', 500, (n) => where(n, 'a IN (SELECT id FROM t WHERE b > -§)')),
  linear('NOT IN subqueries', 500, (n) => where(n, 'a NOT IN (SELECT a FROM e WHERE id > #)')),
  linear('OR of EXISTS', 500, (n) => where(n, 'EXISTS (SELECT 1 FROM e WHERE e.a = o.a + #)', 'OR')),
  linear('ALL subqueries', 500, (n) => where(n, 'a > ALL (SELECT a FROM e WHERE id > o.id + #)')),
  linear('correlated columns', 500, (n) => `SELECT ${list(n, '(SELECT MAX(b) FROM t WHERE t.a = o.a + #)')} FROM o`),
  linear(
    'subqueries in CASE',
    500,
    (n) => `SELECT CASE a ${list(n, 'WHEN # THEN (SELECT b FROM t WHERE id = o.a)', ' ')} END FROM o`,
  ),
  linear('uncorrelated columns', 5_000, (n) => `SELECT ${list(n, '(SELECT a FROM t WHERE id = #)')}`),
  linear(
    'nested subqueries',
    60,
    (n) => `SELECT ${nested(n, '(SELECT a FROM o t# WHERE a = o.a AND a IN ', '(1)', ')')} FROM o`,
  ),
  quadratic(
    'nested derived tables',
    60,
    (n) => `SELECT * FROM ${nested(n, '(SELECT a + a a FROM ', 'e', ' WHERE a > 0) d#')}`,
  ),
  refused('subqueries', 8_000, 1436, (n) => where(n, 'NOT EXISTS (SELECT 1 FROM e WHERE e.a = o.a + #)')),
  refused('references to a large view', 2_000, 1436, (n) =>
    after(
      `CREATE VIEW v AS SELECT a FROM o WHERE ${list(500, 'a <> -§', ' AND ')}`,
      `SELECT ${list(n, '(SELECT a FROM v)')}`,
    ),
  ),
  linear('huge UNION', 25_000, (n) => list(n, 'SELECT a FROM t WHERE a = #', ' UNION ALL ')),
  linear(
    'joins in a CTE',
    600,
    (n) =>
      `WITH c AS (${list(n, `SELECT # ${joined(9, 'JOIN o t§ ON t§.a = t0.a')}`, ' UNION ALL ')}) SELECT 1 FROM c, c d LIMIT 1`,
  ),
  linear(
    'joins in subqueries',
    200,
    (n) => `SELECT ${list(n, `(SELECT # ${joined(9, 'JOIN o t§ ON t§.a = t0.a')} WHERE t0.a = o.a)`)} FROM o`,
  ),
  linear('blocks of many joins', 50, (n) => list(n, `SELECT # FROM ${list(200, 'e t#')}`, ' UNION ALL ')),
  linear('blocks of many subqueries', 50, (n) =>
    list(n, where(100, 'NOT EXISTS (SELECT 1 FROM e WHERE e.a = o.a + #)'), ' UNION ALL '),
  ),
  linear('references to a large view', 150, (n) =>
    after(
      `CREATE VIEW v AS SELECT a FROM o WHERE ${list(500, 'a <> -§', ' AND ')}`,
      `SELECT ${list(n, '(SELECT a FROM v)')}`,
    ),
  ),
  linear('outer references', 10_000, (n) => `SELECT ${list(n, 'a + # c#')}, (SELECT CONCAT(${list(n, 'c#')})) FROM o`),
  linear(
    'aliases in HAVING',
    10_000,
    (n) => `SELECT ${list(n, 'SUM(a + #) c#')} FROM o HAVING ${list(n, 'c# > 0', ' AND ')}`,
  ),
  linear('different tables', 500, (n) =>
    after(each(n, 'CREATE TABLE x# (a INT)'), list(n, 'SELECT * FROM x#', ' UNION ')),
  ),
  linear('huge WHERE of UPDATE', 150_000, (n) => `UPDATE o JOIN e ON ${list(n, 'o.a', ' AND ')} SET o.a = 2`),
  linear(
    'huge WHERE of a subquery',
    150_000,
    (n) => `SELECT 1 FROM o WHERE EXISTS (SELECT 1 FROM e WHERE e.a = o.a AND ${list(n, 'a', ' AND ')})`,
  ),
  linear('huge COUNT DISTINCT', 150_000, (n) => `SELECT COUNT(DISTINCT ${list(n, 'a')}) FROM o`),
  linear('huge GROUP BY', 150_000, (n) => `SELECT COUNT(*) FROM o GROUP BY ${list(n, 'a')}`),
  linear('huge ORDER BY', 150_000, (n) => `SELECT a FROM o ORDER BY ${list(n, 'a')}`),
  linear('UNION ALL', 10_000, (n) => list(n, 'SELECT #', ' UNION ALL ')),
  linear('UNION of tables', 5_000, (n) => list(n, 'SELECT a FROM t WHERE id = #', ' UNION ')),
  linear(
    'filtered UNION',
    3_000,
    (n) => `SELECT * FROM (${list(n, 'SELECT a, # x FROM o', ' UNION ALL ')}) u WHERE a = 1 ORDER BY x LIMIT 1`,
  ),
  linear('INTERSECT and EXCEPT', 240, (n) => list(n, 'SELECT a FROM t INTERSECT SELECT #', ' EXCEPT ')),
  linear('unused CTEs', 10_000, (n) => `WITH ${list(n, 'c# AS (SELECT #)')} SELECT 1`),
  linear(
    'CTEs in a UNION',
    3_000,
    (n) => `WITH ${list(n, 'c# AS (SELECT a FROM o)')} ${list(n, 'SELECT * FROM c#', ' UNION ALL ')}`,
  ),
  linear(
    'references to a CTE',
    3_000,
    (n) => `WITH c AS (SELECT a FROM o) ${list(n, 'SELECT * FROM c WHERE a = #', ' UNION ALL ')}`,
  ),
  linear(
    'chain of CTEs',
    200,
    (n) => `WITH c0 AS (SELECT a FROM o), ${list(n, 'c§ AS (SELECT a + 1 a FROM c#)')} SELECT * FROM c${n}`,
  ),
  linear('VALUES rows', 50_000, (n) => `SELECT COUNT(*) FROM (VALUES ${list(n, 'ROW(#, 1)')}) v`),
];

const CLAUSES: readonly Shape[] = [
  linear('select list', 30_000, (n) => `SELECT ${list(n, 'a + # c#')} FROM o`),
  linear('select list of constants', 30_000, (n) => `SELECT ${list(n, '#')}`),
  linear('stars', 10_000, (n) => `SELECT ${list(n, 'o.*')} FROM o`),
  linear('DISTINCT columns', 10_000, (n) => `SELECT DISTINCT ${list(n, 'a + #')} FROM o ORDER BY ${list(n, 'a + #')}`),
  linear(
    'columns of a derived table',
    4_000,
    (n) => `SELECT ${list(n, 'c#')} FROM (SELECT ${list(n, 'a + #')} FROM o) d (${list(n, 'c#')})`,
  ),
  linear(
    'columns of a CTE',
    4_000,
    (n) => `WITH c (${list(n, 'c#')}) AS (SELECT ${list(n, '#')}) SELECT * FROM c, c d`,
  ),
  linear('columns of a UNION', 10_000, (n) => list(2, `SELECT ${list(n, 'a')} FROM o`, ' UNION ')),
  linear('columns of USING', 4_000, (n) => after(wide(n), `SELECT * FROM w JOIN w x USING (${list(n, 'c#')})`)),
  linear('columns of a wide table', 4_000, (n) =>
    after(wide(n), `SELECT ${list(n, 'c#')} FROM w WHERE ${list(n, 'c# = 1', ' AND ')}`),
  ),
  linear('equal columns', 4_000, (n) =>
    after(wide(n + 1), `SELECT 1 FROM w WHERE c0 = 1 AND ${list(n, 'c# = c§', ' AND ')}`),
  ),
  linear(
    'columns of JSON_TABLE',
    4_000,
    (n) => `SELECT * FROM JSON_TABLE('[1]', '$[*]' COLUMNS (${list(n, "c# INT PATH '$'")})) j`,
  ),
  linear(
    'nested paths of JSON_TABLE',
    250,
    (n) => `SELECT c0 FROM JSON_TABLE('[]', '$' COLUMNS (${list(n, "NESTED '$[*]' COLUMNS (c# INT PATH '$')")})) j`,
  ),
  linear('ungrouped columns', 4_000, (n) =>
    after(
      [`CREATE TABLE w (id INT PRIMARY KEY, ${list(n, 'c# TINYINT')})`],
      `SELECT *, COUNT(*) FROM w GROUP BY id ORDER BY ${list(n, 'c#')} LIMIT 1`,
    ),
  ),
  linear('ORDER BY columns', 4_000, (n) =>
    after(wide(n), `SELECT DISTINCT * FROM w ORDER BY ${list(n, 'c#')} LIMIT 1`),
  ),
  linear(
    'aggregates over a join',
    4_000,
    (n) => `SELECT o.a, ${list(n, 'SUM(t.a + #)')} FROM o JOIN t ON t.b = o.a GROUP BY o.a`,
  ),
  linear('aggregates in ORDER BY', 10_000, (n) => `SELECT b FROM t GROUP BY b ORDER BY ${list(n, 'MAX(a + #)')}`),
  linear(
    'columns of a row subquery',
    4_000,
    (n) => `SELECT 1 FROM o WHERE (${list(n, 'a')}) IN (SELECT ${list(n, 'a + #')} FROM t)`,
  ),
  linear('aggregates', 10_000, (n) => `SELECT ${list(n, 'SUM(a + #)')} FROM t GROUP BY b`),
  linear('distinct aggregates', 4_000, (n) => `SELECT ${list(n, 'COUNT(DISTINCT a + #)')} FROM o`),
  linear('MIN and MAX', 4_000, (n) => `SELECT ${list(n, 'MAX(a) + #')} FROM t`),
  linear('GROUP BY expressions', 10_000, (n) => `SELECT ${list(n, 'a + #')} FROM o GROUP BY ${list(n, 'a + #')}`),
  linear('GROUP BY aliases', 10_000, (n) => `SELECT ${list(n, 'a + # c#')} FROM o GROUP BY ${list(n, 'c#')}`),
  linear('GROUP BY columns', 4_000, (n) => after(wide(n), `SELECT * FROM w GROUP BY ${list(n, 'c#')}`)),
  quadratic('ROLLUP', 300, (n) => `SELECT COUNT(*) FROM o GROUP BY ${list(n, 'a + #')} WITH ROLLUP`),
  linear('grouping sets', 1_000, (n) => `SELECT COUNT(*) FROM o GROUP BY GROUPING SETS (${list(n, '(a, id)')})`),
  linear('ORDER BY expressions', 20_000, (n) => `SELECT a FROM o ORDER BY ${list(n, 'a + #')}`),
  linear('ORDER BY aliases', 10_000, (n) => `SELECT ${list(n, 'a + # c#')} FROM o ORDER BY ${list(n, 'c#')} LIMIT 1`),
  linear('ORDER BY positions', 10_000, (n) => `SELECT ${list(n, 'a + #')} FROM o ORDER BY ${list(n, '§')}`),
  linear('window functions', 5_000, (n) => `SELECT ${list(n, 'SUM(a + #) OVER w')} FROM o WINDOW w AS (ORDER BY id)`),
  linear('windows', 120, (n) => `SELECT ${list(n, 'SUM(a) OVER (ORDER BY id + #)')} FROM t`),
  linear(
    'keys of a window',
    5_000,
    (n) => `SELECT RANK() OVER (PARTITION BY ${list(n, 'a + #')} ORDER BY ${list(n, 'a - #')}) FROM o`,
  ),
  linear('named windows', 120, (n) => `SELECT 1 FROM o WINDOW w0 AS (), ${list(n, 'w§ AS (w#)')}`),
  refused('windows', 5_000, 4086, (n) => `SELECT ${list(n, 'SUM(a) OVER (ORDER BY id + #)')} FROM o`),
  refused('named windows', 20_000, 4086, (n) => `SELECT 1 FROM o WINDOW w0 AS (), ${list(n, 'w§ AS (w#)')}`),
  refused('items of ROLLUP', 20_000, 1235, (n) => `SELECT COUNT(*) FROM o GROUP BY ${list(n, 'a + #')} WITH ROLLUP`),
  refused('result columns', 100, 1117, (n) => after(wide(4_000), `SELECT ${list(n, 'w.*')} FROM w`)),
  linear('index hints', 20_000, (n) => `SELECT 1 FROM t ${list(n, 'USE INDEX (a, b)', ' ')} WHERE a = 1`),
  linear('optimizer hints', 20_000, (n) => `SELECT /*+ ${list(n, 'NO_INDEX(t a) QB_NAME(q#)', ' ')} */ 1 FROM t`),
  linear('select options', 100_000, (n) => `SELECT ${list(n, 'SQL_SMALL_RESULT', ' ')} 1`),
  linear('INTO variables', 20_000, (n) => `SELECT ${list(n, '#')} INTO ${list(n, '@v#')}`),
  linear(
    'EXPLAIN of a select list',
    10_000,
    (n) => `EXPLAIN SELECT ${list(n, 'a + #')} FROM o WHERE ${list(n, 'a <> #', ' AND ')}`,
  ),
  linear(
    'EXPLAIN of a UNION',
    3_000,
    (n) => `EXPLAIN FORMAT=JSON ${list(n, 'SELECT a FROM t WHERE a = #', ' UNION ')}`,
  ),
  linear('ranges of partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT COUNT(*) FROM p WHERE ${list(n, 'id BETWEEN #0 AND #5', ' OR ')}`),
  ),
  linear('rows of partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT COUNT(*) FROM p WHERE (id, a) IN (${list(n, '(#, #)')})`),
  ),
  linear('ordered keys of partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT id FROM p WHERE id IN (${list(n, '#')}) ORDER BY id LIMIT 5`),
  ),
  linear('named partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT COUNT(*) FROM p PARTITION (${list(n, 'p#')})`),
  ),
  linear('pruned partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT COUNT(*) FROM p WHERE id IN (${list(n, '#')})`),
  ),
  linear('keys in all partitions', 4_000, (n) =>
    after(partitioned(n), `SELECT COUNT(*) FROM p WHERE a IN (${list(n, '#')})`),
  ),
  linear('joined partitions', 4_000, (n) =>
    after(
      [...partitioned(n), ...rows(n)],
      ['id', 'a'].map((key) => `SELECT COUNT(*) FROM r JOIN p ON p.${key} = r.a`),
    ),
  ),
  linear('ordered partitions', 4_000, (n) => after(partitioned(n), 'SELECT id FROM p ORDER BY a LIMIT 5')),
  endless('cross product', 8, (n) => `SELECT COUNT(*) FROM ${list(n, 't t#')} WHERE ${list(n, 't#.a', ' + ')} < 0`),
  endless('recursive CTE', 1e9, (n) =>
    after(
      `SET cte_max_recursion_depth = ${n}`,
      `WITH RECURSIVE c (x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT COUNT(*) FROM c`,
    ),
  ),
];

const WRITES: readonly Shape[] = [
  // Both sizes are too large for a one-phase commit, which costs half as much for each row.
  linear('INSERT rows', 500_000, (n) => `INSERT INTO e VALUES ${list(n, '(#, #)')}`),
  linear('INSERT rows of expressions', 30_000, (n) => `INSERT INTO e VALUES ${list(n, '(# + 1, ABS(#))')}`),
  linear(
    'INSERT rows of subqueries',
    3_000,
    (n) => `INSERT INTO e VALUES ${list(n, '(#, (SELECT a FROM t WHERE id = #))')}`,
  ),
  linear('INSERT parameters', 30_000, (n) => ({
    prepared: `INSERT INTO e VALUES ${list(n, '(?, 1)')}`,
    values: [...Array(n).keys()],
  })),
  linear(
    'upserts of one row',
    20_000,
    (n) => `INSERT INTO o VALUES ${list(n, '(1, #)')} ON DUPLICATE KEY UPDATE a = VALUES(a)`,
  ),
  linear('INSERT SET', 4_000, (n) => after(wide(n), `INSERT INTO w SET ${list(n, 'c# = 1')}`)),
  linear(
    'assignments of an upsert',
    20_000,
    (n) => `INSERT INTO o VALUES (1, 1) ON DUPLICATE KEY UPDATE ${list(n, 'a = a + 1')}`,
  ),
  linear('REPLACE of one row', 20_000, (n) => `REPLACE INTO o VALUES ${list(n, '(1, #)')}`),
  linear('INSERT columns', 4_000, (n) => after(wide(n), `INSERT INTO w (${list(n, 'c#')}) VALUES (${list(n, '1')})`)),
  linear('INSERT with a row alias', 4_000, (n) =>
    after(
      wide(n),
      `INSERT INTO w VALUES (${list(n, '1')}) AS x (${list(n, 'd#')}) ON DUPLICATE KEY UPDATE ${list(n, 'c# = d#')}`,
    ),
  ),
  linear('INSERT SELECT columns', 4_000, (n) => after(wide(n), 'INSERT INTO w SELECT * FROM w')),
  linear('UPDATE columns', 4_000, (n) => after(wide(n), `UPDATE w SET ${list(n, 'c# = c# + 1')}`)),
  linear('UPDATE of one column', 20_000, (n) => `UPDATE o SET ${list(n, 'a = a + 1')}`),
  linear(
    'UPDATE with CASE',
    5_000,
    (n) => `UPDATE t SET a = CASE id ${list(n, 'WHEN # THEN 1', ' ')} END WHERE id IN (${list(n, '#')})`,
  ),
  linear('RETURNING', 10_000, (n) => `DELETE FROM o RETURNING ${list(n, 'a + #')}`),
  linear('DELETE of keys', 20_000, (n) => after(rows(n), `DELETE FROM r WHERE id IN (${list(n, '#')})`)),
  linear('writes to all partitions', 4_000, (n) =>
    after(partitioned(n), [
      'UPDATE p SET a = a + 1',
      'INSERT INTO p SELECT * FROM p ON DUPLICATE KEY UPDATE a = 0',
      'DELETE FROM p',
    ]),
  ),
  linear('OR over 60 indexes', 3_000, (n) =>
    after(
      `CREATE TABLE x (${list(60, 'c# INT, KEY (c#)')})`,
      `DELETE FROM x WHERE ${Array.from({ length: n }, (_, i) => `c${i % 60} = ${i}`).join(' OR ')}`,
    ),
  ),
  linear('IN on 16 key parts', 3_000, (n) =>
    after(
      `CREATE TABLE x (${list(16, 'c# INT')}, KEY (${list(16, 'c#')}))`,
      `DELETE FROM x WHERE ${list(16, 'c#', ` IN (${list(n, '#')}) AND `)} = 1`,
    ),
  ),
  linear('subqueries of UPDATE', 500, (n) =>
    after(wide(n), `UPDATE w SET ${list(n, 'c# = (SELECT MAX(a) FROM o WHERE a = c#)')}`),
  ),
  quadratic(
    'branches of a recursive CTE',
    1_000,
    (n) =>
      `INSERT INTO e WITH RECURSIVE c (x) AS (SELECT 0 UNION ${list(n, 'SELECT § FROM c WHERE x = 0', ' UNION ')}) SELECT x, x FROM c`,
  ),
  // Each statement passes the rows that the earlier ones have deleted, as in InnoDB.
  quadratic('DELETE of the first row', 1_500, (n) =>
    after([...rows(n), 'BEGIN'], each(n, 'DELETE FROM r ORDER BY id LIMIT 1')),
  ),
];

export const QUERIES: readonly Shape[] = [...JOINS, ...SUBQUERIES, ...CLAUSES, ...WRITES];
