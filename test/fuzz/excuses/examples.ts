/**
 * A true case for each excuse. Braces mark the subexpressions of a statement. After a change to this file or to an
 * excuse, `npm run fuzz -- record` stores MySQL's answers again.
 */

import type { Conditions } from '../conditions.ts';

export interface Example {
  readonly kind: string;
  readonly sql: string;
  /** The definition of the table `r1` after its column `id`, and its rows without that column. */
  readonly table?: readonly [columns: string, ...rows: string[]];
  readonly conditions?: Partial<Conditions>;
  /** The collation of the database. */
  readonly collation?: string;
  /** Plausible results of a query with one value that the excuse must reject, besides the usual falsifications. */
  readonly rejected?: readonly (string | null)[];
}

const LENIENT = { sqlMode: [] };
const UTF16 = 'utf16_general_ci';
const LATIN1 = 'latin1_swedish_ci';
const REPEATED_HOUR = ['c1 TIMESTAMP NULL', "'2025-10-26 00:45:00+00:00'", "'2025-10-26 01:15:00+00:00'"] as const;

const RESULTS: readonly Example[] = [
  {
    kind: 'regexp-of-bytes',
    sql: "SELECT {REGEXP_REPLACE({t1.c1}, '[a-c]+', 'X')} FROM r1 t1",
    table: ['c1 BLOB', "'Malmö'"],
  },
  {
    kind: 'bytes-beside-string',
    sql: "SELECT {{t1.c1} BETWEEN {'b'} AND {CHAR({t1.c2})}} FROM r1 t1",
    table: ['c1 VARCHAR(5), c2 INT', "'a', 165"],
  },
  { kind: 'date-string-as-time', sql: "SELECT {ADDTIME({'2020-02-29'}, {'23:59:59'})}" },
  {
    kind: 'date-string-as-time',
    sql: "SELECT {LENGTH({TIMEDIFF({DATE'2020-01-02'}, {TIMESTAMP'2020-01-01 10:00:00'})})}",
  },
  {
    kind: 'temporal-beside-other-type',
    sql: 'SELECT {{t1.c1} IN ({t1.c2}, {200102}, {NULL})} FROM r1 t1',
    table: ['c1 DATE, c2 DATETIME', "'2020-01-02', '2020-01-01 10:10:10'"],
  },
  {
    kind: 'year-column-conversion',
    sql: 'SELECT {CAST({t1.c1} AS DATE)} FROM r1 t1',
    table: ['c1 YEAR', '2020', '1999'],
  },
  {
    kind: 'json-date-as-time',
    sql: 'SELECT {CAST({t1.c1} AS TIME)} FROM r1 t1',
    table: ['c1 JSON', '\'"2020-02-29"\'', '\'"1000"\''],
  },
  { kind: 'json-date-as-time', sql: "SELECT {HOUR({CAST({TIMESTAMP'2020-01-02 03:04:05'} AS JSON)})}" },
  { kind: 'invalid-offset-as-time', sql: "SELECT {MINUTE({'2020-01-02 03:04:05-01:00:00'})}" },
  { kind: 'rounded-quotient', sql: 'SELECT {{t1.c1} / {7}} FROM r1 t1', table: ['c1 TIME(6)', "'10:20:30'"] },
  { kind: 'negated-temporal', sql: 'SELECT {-{t1.c1}} FROM r1 t1', table: ['c1 TIME', "'00:00:00'", "'10:20:30'"] },
  { kind: 'year-zero-in-sum', sql: 'SELECT {TIMESTAMPADD(HOUR, 1, {t1.c1})} FROM r1 t1', table: ['c1 YEAR', '0'] },
  {
    kind: 'copied-value',
    sql: 'SELECT {SUM(DISTINCT {t1.c1})} FROM r1 t1',
    table: ['c1 DATETIME(3)', "'2020-01-02 03:04:05.678'"],
  },
  {
    kind: 'repeated-hour',
    sql: 'SELECT {COUNT(DISTINCT {t1.c1})} FROM r1 t1',
    table: ['c1 TIMESTAMP NULL', "'2025-10-26 00:30:00+00:00'", "'2025-10-26 01:30:00+00:00'"],
  },
  { kind: 'repeated-hour', sql: 'SELECT {MAX({t1.c1})} FROM r1 t1', table: REPEATED_HOUR },
  { kind: 'repeated-hour', sql: 'UPDATE r1 SET c1 = {IFNULL({r1.c1}, {NULL})} ORDER BY id', table: REPEATED_HOUR },
  { kind: 'daylight-saving-after-2037', sql: 'SELECT {FROM_UNIXTIME({65535} * 86400)}' },
  { kind: 'daylight-saving-after-2037', sql: "SELECT {UNIX_TIMESTAMP({'2040-07-01 12:00:00'})}" },
  {
    kind: 'unsigned-interval',
    sql: "SELECT {DATE_ADD({DATE'2020-01-02'}, INTERVAL {t1.c1} DAY)} FROM r1 t1",
    table: ['c1 BIGINT UNSIGNED', '1', '18446744073709551614'],
  },
  {
    kind: 'end-of-year-9999',
    sql: 'SELECT {CAST({t1.c1} AS SIGNED)} FROM r1 t1',
    table: ['c1 DATETIME(3)', "'9999-12-31 23:59:59.999'"],
  },
  {
    kind: 'zero-byte-in-json',
    sql: 'SELECT {CAST({t1.c1} AS JSON)} FROM r1 t1',
    table: ['c1 CHAR(5)', "X'310032'"],
  },
  { kind: 'nullif-result', sql: "SELECT {YEARWEEK({NULLIF({'2020-02-29'}, {NULL})})}" },
  { kind: 'nullif-result', sql: "SELECT {NULLIF({DATE'2020-01-02'}, {NULL})}" },
  {
    kind: 'result-read-as-other-type',
    sql: 'SELECT {DAYOFWEEK({LAST_DAY({t1.c1})})} FROM r1 t1',
    table: ['c1 DATE', "'2000-10-00'"],
    conditions: LENIENT,
  },
  {
    kind: 'result-read-as-other-type',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{IF({TRUE}, {t1.c1}, {t1.c2})} = {1}}',
    table: ["c1 SET('x','y'), c2 JSON", "'x', '5'"],
    collation: LATIN1,
  },
  {
    kind: 'result-read-as-other-type',
    sql: 'SELECT {REVERSE({IFNULL({t1.c1}, {1})})} FROM r1 t1',
    table: ['c1 FLOAT', '12.34'],
  },
  { kind: 'result-read-as-other-type', sql: "SELECT {{DAYNAME({'2020-01-02'})} + 0}" },
  {
    kind: 'row-in-with-fractions',
    sql: 'SELECT {({1}, {t1.id}) IN (({1}, {2}), ({0.5}, {t1.id}))} FROM r1 t1',
    table: ['c1 INT', '1', '2'],
  },
  {
    kind: 'json-beside-other-type',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{1 = 1} < {t1.c1}}',
    table: ['c1 JSON', "'[1]'", '\'"a"\''],
  },
  {
    kind: 'temporal-beside-other-type',
    sql: "SELECT {{t1.c1} IN ({'23:59:59'}, {NULL})} FROM r1 t1",
    table: ['c1 TIME', "'23:59:59'"],
  },
  {
    kind: 'mixed-in-list',
    sql: 'SELECT {CASE {18446744073709551615} WHEN {-1} THEN {1} END}',
  },
  {
    kind: 'mixed-in-list',
    sql: 'SELECT {{-1} IN ({t1.c1}, {NULL}, {2})} FROM r1 t1',
    table: ['c1 BIGINT UNSIGNED', '18446744073709551615'],
  },
  {
    kind: 'mixed-in-list',
    sql: "SELECT {{'10'} IN ({TRUE}, {t1.c1})} FROM r1 t1",
    table: ['c1 TIMESTAMP NULL', '0', "'2020-01-02'"],
    conditions: LENIENT,
  },
  { kind: 'invalid-offset-as-time', sql: "SELECT {CAST({'2020-01-01 00:00:00-01:00:00'} AS TIME)}" },
  {
    kind: 'condition-in-json',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{1} MEMBER OF({JSON_ARRAY({t1.c1}, {1 = 1})})}',
    table: ['c1 INT', '2'],
  },
  {
    kind: 'character-set-of-date',
    sql: 'SELECT {COLLATION({t2.c1})} FROM (SELECT * FROM r1) t1 LEFT JOIN (SELECT * FROM r1) t2 ON TRUE',
    table: ['c1 DATETIME(3)', "'2020-01-02'"],
  },
  { kind: 'collation-inside-hash', sql: "SELECT {SHA2({LEAST({'a'}, {'B'})}, 256)}" },
  { kind: 'result-read-as-other-type', sql: "SELECT {COLLATION({COALESCE({NULL}, {DATE'2021-12-31'})})}" },
  {
    kind: 'aggregate-of-constant-subquery',
    sql: 'SELECT {COUNT(DISTINCT {(SELECT {1} FROM r1 t2 WHERE {NULL} ORDER BY t2.id LIMIT 1)})} FROM r1 t1',
    table: ['c1 INT', '1'],
  },
  {
    kind: 'quote-of-null',
    sql: 'SELECT {QUOTE({t1.c1})} FROM r1 t1',
    table: ['c1 TEXT', "'a'", 'NULL'],
    collation: UTF16,
  },
  { kind: 'json-valid', sql: 'SELECT {JSON_VALID({t1.c1})} FROM r1 t1', table: ["c1 ENUM('a')", 'NULL', "'a'"] },
  {
    kind: 'multibyte-positions',
    sql: "SELECT {POSITION({'é'} IN {'zebra'})}",
    conditions: { connectionCollation: 'utf8mb4_unicode_ci' },
  },
  { kind: 'strcmp-of-number', sql: "SELECT {STRCMP({'[1]'}, {0})}" },
  {
    kind: 'order-of-sum',
    sql: 'SELECT {SUM(DISTINCT {t1.c1})} FROM r1 t1',
    table: ['c1 DOUBLE', '1e17', '-1e17', '3.5', '70', '70', '0.25'],
    // The sum is 73.75. These lack a row, count one twice, or lack all.
    rejected: ['73.5', '70.25', '3.75', '1e17', '143.75', '0', null],
  },
  {
    kind: 'order-of-sum',
    sql: 'SELECT t1.c2 FROM r1 t1 GROUP BY t1.c2 HAVING {SUM(DISTINCT {t1.c1})} > 1',
    table: ['c1 DOUBLE, c2 INT', '1e300, 1', '-1e300, 1', '3.5, 1', '0.5, 2'],
  },
  {
    kind: 'number-beyond-bigint',
    sql: 'SELECT {BIT_OR({t1.c1})} FROM r1 t1',
    table: ['c1 VARCHAR(20)', "'11111111111111111111'"],
  },
  {
    kind: 'result-read-as-other-type',
    sql: 'SELECT {MAX({0x41}) - MIN({t1.c1})} FROM r1 t1',
    table: ['c1 DECIMAL(10,2)', '1.5'],
  },
  {
    kind: 'json-partition',
    sql: 'SELECT {AVG({t1.id}) OVER (PARTITION BY {t1.c1} ORDER BY t1.id ROWS 1 PRECEDING)} FROM r1 t1 ORDER BY t1.id',
    table: ['c1 JSON', "'[1]'", "'[2]'", "'[1]'"],
  },
  {
    kind: 'copied-value',
    sql: 'SELECT {t1.c1} FROM r1 t1 UNION ALL SELECT {t2.c2} FROM r1 t2',
    table: ['c1 TINYINT, c2 YEAR', '1, 1999'],
  },
  { kind: 'result-read-as-other-type', sql: 'SELECT {~{IF(TRUE, {NULL}, {NULL})}}' },
  {
    kind: 'skipped-error',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{t1.c2} BETWEEN {0} AND ({{t1.c1} - {2}})}',
    table: ['c1 INT UNSIGNED, c2 INT', '9, 1', '1, -1'],
  },
  {
    kind: 'long-time-in-json',
    sql: "SELECT {{CAST({t1.c1} AS JSON)} NOT BETWEEN {'B'} AND {NULL}} FROM r1 t1",
    table: ['c1 TIME', "'-838:59:59'"],
  },
  {
    kind: 'copied-value',
    sql: 'SELECT {-2.50} FROM r1 t1 UNION ALL SELECT {ASCII({t2.c1})} FROM r1 t2',
    table: ['c1 TEXT', "'n'"],
  },
  {
    kind: 'year-zero-in-sum',
    sql: 'SELECT {DATE_SUB({t1.c1}, INTERVAL 2 HOUR)} FROM r1 t1',
    table: ['c1 YEAR', '1901', '0'],
  },
  { kind: 'year-zero-in-sum', sql: "SELECT {SUBDATE({DATE'2020-02-29'}, {737849})}" },
  { kind: 'year-zero-in-sum', sql: "SELECT {SUBDATE({DATE'0001-01-01'}, {1})}" },
  { kind: 'zero-in-date', sql: "SELECT {DATE_FORMAT({1000}, '%W')}" },
  { kind: 'member-as-json', sql: "SELECT {{t1.c1}->'$.b'} FROM r1 t1", table: ["c1 ENUM('1')", "'1'"] },
  {
    kind: 'union-of-character-sets',
    sql: "SELECT {CONVERT({'a'} USING ascii)} UNION ALL SELECT {REPLACE({'b'}, {t1.c1}, {t1.c2})} FROM r1 t1",
    table: ['c1 CHAR(1), c2 CHAR(1)', "'b', 'ß'"],
    collation: LATIN1,
  },
  { kind: 'unreported-conversion', sql: 'SELECT {{CONV({730485}, 10, 2)} | {0}}' },
  {
    kind: 'mixed-in-list',
    sql: "SELECT {{CAST({TIME'10:20:30'} AS TIME(2))} IN ({TIME'10:20:30'}, {TIME'01:02:03'})}",
  },
  {
    kind: 'evaluation-order',
    sql: 'DELETE FROM r1 WHERE {{1} BETWEEN {100} AND {{r1.c1} + 0}} ORDER BY id',
    table: ['c1 VARCHAR(5)', "'n1'"],
    collation: UTF16,
  },
  {
    kind: 'copied-value',
    sql: "SELECT {{3} / {t1.c1}} FROM r1 t1 UNION ALL SELECT {'a'}",
    table: ['c1 DECIMAL(10,2)', '7'],
  },
  {
    kind: 'unchecked-operand',
    sql: "SELECT {1} FROM r1 t1 WHERE {{CONVERT({NULL} USING latin1)} > ALL (SELECT {'表'} FROM r1 t2)}",
    table: ['c1 INT', '1'],
  },
  {
    kind: 'year-column-conversion',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {ADDDATE({CAST({t1.c1} AS DATE)}, {1})}',
    table: ['c1 YEAR', '0', '2020'],
  },
  { kind: 'result-read-as-other-type', sql: 'SELECT {BIT_OR({CASE {0} WHEN {1} THEN {NULL} END})}' },
  { kind: 'insert-after-last-character', sql: "SELECT {INSERT({'Zoë'}, 4, 0, {'a'})}" },
  { kind: 'condition-before-member-of', sql: 'SELECT {{1} MEMBER OF({{1} = {1}})}' },
  {
    kind: 'member-as-json',
    sql: 'SELECT {CAST({t1.c1} AS JSON)} FROM (SELECT * FROM r1) t1 ORDER BY t1.id',
    table: ["c1 SET('x')", "'x'"],
  },
  {
    kind: 'bit-column',
    sql: "SELECT {JSON_ARRAY({t1.c1}, {1})}, {CAST({t1.c1} AS CHAR)}, {COALESCE({t1.c1}, {'a'})}, {CAST({t1.c1} AS TIME)}, {NULLIF({t1.c1}, {1})} FROM r1 t1",
    table: ['c1 BIT(8)', '10'],
  },
  {
    kind: 'grouped-bit-column',
    sql: 'SELECT t1.c1, {SUM({t1.c1})} FROM (SELECT * FROM r1) t1 GROUP BY t1.c1 ORDER BY 2',
    table: ['c1 BIT(8)', '65', '1'],
  },
  { kind: 'bytes-beside-string', sql: "SELECT {{t1.c1} LIKE {UNHEX({'E9'})}} FROM r1 t1", table: ['c1 TEXT', "'a'"] },
  { kind: 'invalid-bytes-as-string', sql: "SELECT {CONVERT({CAST({'é'} AS BINARY)} USING ascii)}" },
  { kind: 'invalid-bytes-as-string', sql: "SELECT {CAST({UNHEX('61FF')} AS CHAR)}", conditions: LENIENT },
  { kind: 'replace-inside-conversion', sql: "SELECT {CONVERT({REPLACE({'a'}, {'a'}, {'Zoë'})} USING ascii)}" },
  { kind: 'zero-in-date', sql: "SELECT {TIMESTAMP({CAST({100000} AS DATE)}, {TIME'10:00:00'})}", conditions: LENIENT },
  { kind: 'replace-inside-conversion', sql: "SELECT {CONVERT({LPAD({'a'}, 3, {'é'})} USING latin1)}" },
  {
    kind: 'collation-of-number',
    sql: "SELECT {COLLATION({CONCAT({''}, {INSTR({t1.c1}, {'a'})})})} FROM r1 t1",
    table: ['c1 TEXT', "'a'"],
    collation: LATIN1,
  },
  {
    kind: 'json-order-in-group',
    sql: 'SELECT {GROUP_CONCAT({t1.c1} ORDER BY 1)} FROM r1 t1',
    table: ['c1 JSON', "'[1]'", "'10'", "'9'"],
  },
  {
    kind: 'mix-of-character-sets',
    sql: "SELECT {t1.id} FROM r1 t1 WHERE {CASE WHEN {FALSE} THEN {'a😀'} ELSE {t1.c1} END}",
    table: ["c1 SET('x','y')", "'x'", "''"],
    collation: LATIN1,
  },
  {
    kind: 'mix-of-character-sets',
    sql: 'SELECT {HEX({CONCAT({CHARSET({t1.c1})}, {t1.c1})})} FROM r1 t1',
    table: ['c1 TEXT', "'é'"],
    collation: LATIN1,
  },
  {
    kind: 'union-of-character-sets',
    sql: "SELECT {JSON_QUOTE({t1.c1})} FROM r1 t1 UNION ALL SELECT {CONVERT({'a'} USING utf8mb3)}",
    table: ['c1 TEXT', "'a😀'"],
  },
  { kind: 'overwritten-constant', sql: "SELECT {OCT({TIME'10:20:30'})} FROM r1 t1", table: ['c1 INT', '1', '2'] },
  {
    kind: 'long-sort-key',
    sql: "SELECT {t1.id} FROM r1 t1 ORDER BY ({LPAD({t1.c1}, 2000, {'a'})}), t1.id",
    table: ['c1 TEXT', "'c'", "'b'"],
    collation: UTF16,
  },
  {
    kind: 'condition-in-json',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{ISNULL({NULL})} MEMBER OF({t1.c1})}',
    table: ['c1 JSON', "'[1]'", "'[true]'"],
  },
  {
    kind: 'unconverted-list',
    sql: 'SELECT {FIND_IN_SET({t1.c1}, {t1.c2})} FROM r1 t1',
    table: ['c1 TEXT, c2 TEXT CHARSET latin1', "'é', 'x,é,y'"],
  },
  { kind: 'bytes-beside-string', sql: "SELECT {{CONVERT({'a'} USING utf8mb3)} <=> {FROM_BASE64(TO_BASE64({'a😀'}))}}" },
  { kind: 'bytes-beside-string', sql: "SELECT {{t1.c1} LIKE {UNHEX({'DF'})}} FROM r1 t1", table: ['c1 JSON', "'1'"] },
  {
    kind: 'mix-of-character-sets',
    sql: 'SELECT {IF({t1.c1}, {JSON_UNQUOTE({t1.c2})}, {t1.c1})} FROM r1 t1',
    table: ["c1 ENUM('a'), c2 JSON", "'a', '1'"],
    collation: LATIN1,
  },
  { kind: 'stored-negative-zero', sql: 'UPDATE r1 SET c1 = c1 % 2 ORDER BY id', table: ['c1 DOUBLE', '-2', '2.5'] },
  { kind: 'negative-zero-time', sql: "SELECT {CAST({'-0 0 AM'} AS TIME)}" },
  { kind: 'date-as-added-time', sql: "SELECT {ADDTIME({TIME'01:02:03'}, {'2000-01-01 10:11:12'})}" },
  { kind: 'multibyte-positions', sql: "SELECT {POSITION({UNHEX('C3A9')} IN {'abe'})}" },
  {
    kind: 'least-bigint-quotient',
    sql: 'SELECT {{t1.c1} DIV {1}} FROM r1 t1',
    table: ['c1 BIGINT', '-9223372036854775808'],
  },
  { kind: 'number-beyond-bigint', sql: 'SELECT {CAST({t1.c1} AS SIGNED)} FROM r1 t1', table: ['c1 FLOAT', '3e38'] },
  {
    kind: 'copied-value',
    sql: "SELECT {FORMAT({t1.c1}, 0)} FROM r1 t1 UNION ALL SELECT {'a'}",
    table: ['c1 DOUBLE', '1e100'],
  },
  {
    kind: 'copied-value',
    sql: "SELECT {CHARSET({t1.c1})} FROM (SELECT * FROM r1) t1 UNION ALL SELECT {'a'}",
    table: ['c1 JSON', "'1'"],
  },
  {
    kind: 'stored-in-utf16',
    sql: "INSERT INTO r1 VALUES (2, {'abc  '})",
    table: ['c1 VARCHAR(3)', "'a'"],
    collation: UTF16,
  },
  {
    kind: 'stored-in-utf16',
    sql: 'UPDATE r1 SET c1 = {r1.c2} ORDER BY id',
    table: ["c1 SET('x','y'), c2 TEXT", "'x', 'a'", "'x', '1 '", "'x', 'Y'"],
    collation: UTF16,
    conditions: LENIENT,
  },
  {
    kind: 'stored-in-utf16',
    sql: "INSERT INTO r1 (id, c1, c2) VALUES (2, {'q'}, {'b'}), (3, {'q'}, {CONVERT({'q'} USING utf16)})",
    table: ["c1 TEXT, c2 SET('a','b')", "'x', 'a'"],
    collation: UTF16,
  },
  {
    kind: 'alter-as-insert',
    sql: "ALTER TABLE r1 MODIFY c1 ENUM('a','y') NULL",
    table: ["c1 SET('x','y')", "'x'", "'y'", "'x,y'"],
    collation: UTF16,
    conditions: LENIENT,
  },
  ...['INT', 'DOUBLE', 'DATE'].map((type) => ({
    kind: 'alter-as-insert',
    sql: `ALTER TABLE r1 MODIFY c1 ${type} NULL`,
    table: ['c1 JSON', "'1.5'", "'true'", "'null'", `'"12abc"'`, `'"2020-01-02"'`] as const,
    conditions: LENIENT,
  })),
  {
    kind: 'utf16-bytes',
    sql: 'SELECT {CAST({t1.c1} AS SIGNED)} FROM r1 t1',
    table: ['c1 VARCHAR(5)', "X'2D33'"],
    collation: UTF16,
  },
  {
    kind: 'utf16-bytes',
    sql: 'SELECT {{JSON_ARRAY({1})} < {t1.c1}} FROM r1 t1',
    table: ["c1 SET('x','y')", "'x'"],
    collation: UTF16,
  },
  {
    kind: 'union-of-character-sets',
    sql: 'SELECT {t1.c1} FROM r1 t1 UNION ALL SELECT {COLLATION({t2.c2})} FROM (SELECT * FROM r1) t2',
    table: ["c1 SET('x','y'), c2 DATETIME(3)", "'x', '2020-01-02'"],
    collation: LATIN1,
  },
  {
    kind: 'collation-of-number',
    sql: "SELECT {GROUP_CONCAT({FIELD({t1.c1}, {'a'}, {'a'})} ORDER BY 1)} FROM r1 t1",
    table: ["c1 ENUM('a','b')", "'a'", "'b'", "'a'"],
    collation: UTF16,
  },
  { kind: 'year-zero-in-sum', sql: "SELECT {ADDTIME({'0000-03-01 10:00:00'}, {'01:00:00'})}" },
  { kind: 'year-zero-in-sum', sql: "SELECT {SUBTIME({TIMESTAMP'0001-01-01 00:00:00'}, {'01:00:00'})}" },
  { kind: 'exponent-as-time', sql: "INSERT INTO r1 VALUES (2, {'1e3'})", table: ['c1 TIME', "'1:00'"] },
  { kind: 'exponent-as-time', sql: 'UPDATE IGNORE r1 SET c1 = {r1.c2}', table: ['c1 TIME, c2 TEXT', "'1:00', '1e3'"] },
  {
    kind: 'exponent-as-time',
    sql: 'ALTER TABLE r1 MODIFY c1 TIME NULL',
    table: ['c1 TEXT', "'1e3'"],
    conditions: LENIENT,
  },
  {
    kind: 'skipped-error',
    sql: 'SELECT {{{t1.c1} - {2}} > ALL (SELECT {t2.id} FROM r1 t2 WHERE {FALSE})} FROM r1 t1',
    table: ['c1 BIGINT UNSIGNED', '1'],
  },
  {
    kind: 'utf16-bytes',
    sql: "SELECT {JSON_INSERT({'[]'}, '$[0]', {t1.c1})} FROM r1 t1",
    table: ["c1 ENUM('a')", "'a'"],
    collation: UTF16,
  },
  {
    kind: 'stored-in-utf16',
    sql: "INSERT INTO r1 VALUES (2, {UNHEX('2D33')}, {'3'})",
    table: ["c1 CHAR(5), c2 SET('x','y')", "'a', 'x'"],
    collation: UTF16,
    conditions: LENIENT,
  },
  {
    kind: 'json-as-number-warning',
    sql: 'DELETE FROM r1 WHERE {IF({NULL}, {r1.c1}, {JSON_ARRAY(1)})} ORDER BY id',
    table: ['c1 VARCHAR(5)', "'a'"],
  },
  {
    kind: 'stored-in-utf16',
    sql: "INSERT INTO r1 VALUES (2, {'1'})",
    table: ["c1 ENUM('a')", "'a'"],
    collation: UTF16,
  },
  {
    kind: 'number-beyond-bigint',
    sql: 'SELECT {HEX({t1.c1})}, {BIT_AND({t1.c1})} FROM r1 t1 GROUP BY t1.id',
    table: ['c1 FLOAT', '3.4e38', '2'],
  },
  {
    kind: 'huge-number-of-digits',
    sql: 'SELECT {ROUND({1.25}, {t1.c1})} FROM r1 t1',
    table: ['c1 FLOAT', '3.4e38', '1'],
  },
  {
    kind: 'rounded-time-constant',
    sql: 'SELECT {{t1.c1} = {SEC_TO_TIME({0.5})}} FROM r1 t1',
    table: ['c1 TIME', "'00:00:01'", "'00:00:02'"],
  },
  { kind: 'last-digit', sql: 'SELECT {MOD({4000000000}, {LN({3})})}' },
  {
    kind: 'distinct-zeros',
    sql: "SELECT {COUNT(DISTINCT {CEILING({t1.c1})}, {'a'})} FROM r1 t1",
    table: ['c1 DOUBLE', '0', '-0.5'],
  },
  {
    kind: 'copied-value',
    sql: 'SELECT t1.c2, {MAX({CONVERT({t1.c1} USING utf8mb4)})} FROM r1 t1 GROUP BY t1.c2',
    table: ['c1 VARCHAR(20), c2 INT', "'A', 1", "'zebra', 2"],
    collation: UTF16,
  },
  {
    kind: 'quantified-comparison',
    sql: 'SELECT {{9.5} > ALL (SELECT {t2.c1} FROM r1 t2)} FROM r1 t1',
    table: ['c1 VARCHAR(5) NOT NULL', "'9'", "'10'"],
  },
  { kind: 'collation-inside-hash', sql: "SELECT {SHA2({REGEXP_REPLACE({'Abc'}, '[a-c]+', 'X')}, 256)}" },
  { kind: 'replace-inside-conversion', sql: "SELECT {{INSERT({'a'}, 1, 1, {'a😀'})} = {CONVERT({'a'} USING latin1)}}" },
  {
    kind: 'unused-operand',
    sql: 'SELECT {t1.id} FROM r1 t1 WHERE {{t1.c1} MEMBER OF({5})}',
    table: ['c1 INT', 'NULL'],
  },
  {
    kind: 'copied-value',
    sql: 'SELECT t2.id, {AVG({ASCII({t1.c1})})} FROM r1 t1 LEFT JOIN r1 t2 ON {TRUE} GROUP BY t2.id WITH ROLLUP',
    table: ['c1 VARCHAR(5)', "'n'"],
  },
  {
    kind: 'copied-value',
    sql: 'SELECT {LAG({ELT(2, {1}, {t1.c1})}) OVER (ORDER BY t1.id)} FROM r1 t1',
    table: ['c1 DOUBLE', '-1.7976931348623157e308', '1'],
  },
  {
    kind: 'trailing-zeros',
    sql: "SELECT {UNIX_TIMESTAMP({IF({NULL}, {DATE_ADD({NULL}, INTERVAL 1.5 SECOND)}, {'2020-02-29'})})}",
  },
  {
    kind: 'json-beside-other-type',
    sql: "SELECT {t1.id} FROM r1 t1 WHERE {{{1} << {-1}} IN ({{t1.c1} REGEXP '^[a-c]'}, {JSON_ARRAY_APPEND({NULL}, '$', {NULL})})}",
    table: ['c1 VARCHAR(5)', "'n'"],
  },
  { kind: 'negated-temporal', sql: "SELECT {ABS({TIME'01:02:03'})}" },
  {
    kind: 'invalid-bytes-as-string',
    sql: "SELECT {REGEXP_LIKE({CONVERT({t1.c1} USING ascii)}, 'B')} FROM r1 t1",
    table: ['c1 VARBINARY(5)', "X'FF'"],
  },
  {
    kind: 'repeated-hour',
    sql: 'SELECT {NULLIF({t1.c1}, {t2.c1})} FROM r1 t1 JOIN r1 t2 ON {TRUE} ORDER BY t1.id, t2.id',
    table: ['c1 TIMESTAMP NULL', "'2025-10-26 00:30:00+00:00'", "'2025-10-26 01:30:00+00:00'"],
  },
  {
    kind: 'unreported-conversion',
    sql: "SELECT {SEC_TO_TIME({RPAD({'a'}, 4, 'xy')})} FROM r1 t1",
    table: ['c1 INT', '1'],
  },
  {
    kind: 'unconvertible-constant',
    sql: "SELECT {{LPAD({t1.c1}, 4, {'表'})} COLLATE utf8mb4_bin} FROM r1 t1",
    table: ['c1 VARCHAR(5)', "'a'"],
    collation: LATIN1,
  },
  { kind: 'unconvertible-constant', sql: "SELECT {GREATEST({COALESCE({'é'}, {'z'})}, {CONVERT({'a'} USING ascii)})}" },
  {
    kind: 'first-of-two-errors',
    sql: "SELECT {t1.id} FROM r1 t1 WHERE {{t1.c2} = ANY (SELECT {t2.c3} FROM r1 t2 WHERE {{t2.c1} = {'😀'}})}",
    table: [
      'c1 CHAR(1) CHARSET latin1, c2 CHAR(1) COLLATE utf8mb4_general_ci, c3 CHAR(1) COLLATE utf8mb4_unicode_ci',
      "'a', 'a', 'a'",
    ],
  },
  { kind: 'first-of-two-errors', sql: "SELECT {JSON_MERGE_PATCH({DATE'2020-01-02'}, {CAST({'x'} AS JSON)})}" },
  { kind: 'year-column-conversion', sql: 'SELECT {SUBDATE({t1.c1}, 3)} FROM r1 t1', table: ['c1 YEAR', '1970'] },
  { kind: 'rounded-quotient', sql: 'SELECT {SEC_TO_TIME({{2} / {3}})}' },
  {
    kind: 'optimized-condition',
    sql: "SELECT {t1.id} FROM r1 t1 WHERE {{t1.c1} = {'B'}}",
    table: ["c1 ENUM('a','b'), KEY k0 (c1)", "'q'", "'b'"],
    collation: 'utf8mb4_bin',
  },
  {
    kind: 'zero-date',
    sql: 'SELECT {DATE({t1.c1})} FROM r1 t1 UNION ALL SELECT {NULL} FROM r1 t2',
    table: ['c1 TIMESTAMP NULL', "'2020-01-02'", "'0000-00-00'"],
  },
  { kind: 'year-zero', sql: 'SELECT {LAG({t1.c1}) OVER (ORDER BY t1.id)} FROM r1 t1', table: ['c1 YEAR', '0', '2020'] },
  { kind: 'float-digits', sql: 'SELECT {CONCAT({IFNULL({t1.c1}, {1})})} FROM r1 t1', table: ['c1 FLOAT', '12.34'] },
  { kind: 'trailing-zeros', sql: 'SELECT {JSON_ARRAY({COALESCE({2}, {-2.50})})}' },
  { kind: 'zero-fraction-of-second', sql: "SELECT {LENGTH({CONCAT({TIME({LEFT({'10:00:00.5'}, {8})})})})}" },
  { kind: 'long-time-in-json', sql: "SELECT {JSON_ARRAY({TIME'838:59:59'})}" },
  {
    kind: 'choice-among-equal-strings',
    sql: 'SELECT t1.c2, {MIN({t1.c1})} FROM r1 t1 GROUP BY t1.c2 WITH ROLLUP',
    table: ['c1 VARCHAR(5), c2 INT', "'s', 2", "'ß', 1"],
    collation: 'utf8mb4_general_ci',
  },
  {
    kind: 'choice-among-equal-strings',
    sql: 'SELECT t1.c2, {MIN({t1.c1})} FROM r1 t1 GROUP BY t1.c2 WITH ROLLUP',
    table: ['c1 TEXT, c2 INT', "'a', 2", "'A', 1"],
  },
  {
    kind: 'unsigned-in-json',
    sql: 'SELECT {JSON_TYPE({CAST({t1.c1} AS JSON)})} FROM r1 t1',
    table: ['c1 INT UNSIGNED', '1'],
  },
  {
    kind: 'binary-type-in-json',
    sql: 'SELECT {JSON_ARRAY({FROM_BASE64({t1.c1})}, {IFNULL({t1.c2}, {t1.c1})})} FROM r1 t1',
    table: ['c1 TEXT, c2 BLOB', "'YQ==', 'b'"],
  },
  {
    kind: 'bit-beside-null',
    sql: 'SELECT {COALESCE({NULL}, {t1.c1})} FROM (SELECT * FROM r1) t1 LEFT JOIN r1 t2 ON TRUE ORDER BY t1.id, t2.id',
    table: ['c1 BIT(8)', '3'],
  },
  {
    kind: 'year-beside-unsigned',
    sql: 'SELECT {ABS({t1.c1})} FROM r1 t1 UNION ALL SELECT {CAST({NULL} AS YEAR)} FROM r1 t2',
    table: ['c1 INT UNSIGNED', '1'],
  },
  { kind: 'long-column-name', sql: `SELECT {CONCAT({'😀'}, {'${'a'.repeat(300)}'})}` },
  { kind: 'negated-temporal', sql: "SELECT {-{DATE'2020-01-02'}}" },
  { kind: 'type-of-number', sql: 'SELECT {-{-1}}' },
];

const MESSAGES: readonly Example[] = [
  { kind: 'value-in-message', sql: "SELECT {CAST({'aéé'} AS BINARY(4))}" },
  { kind: 'advice-warnings', sql: "SELECT {CONVERT({'a'} USING utf8mb3)}" },
  { kind: 'expression-in-message', sql: 'SELECT {POW({1e3}, {1e3})}' },
  {
    kind: 'value-in-message',
    sql: "DELETE FROM r1 WHERE {{r1.c1} > {'a'}} ORDER BY id",
    table: ['c1 DATETIME', "'2020-01-02'"],
  },
  { kind: 'split-character-in-message', sql: `SELECT {'1'->'$.b'}, {'${'表'.repeat(30)}'}` },
  { kind: 'evaluation-order', sql: "SELECT {{NULL} >= {CAST({'a'} AS DATETIME)}}" },
  {
    kind: 'extreme-of-year-cast',
    sql: 'SELECT {MAX({1}) - MIN({CAST({t1.c1} AS YEAR)})} FROM r1 t1',
    table: ['c1 DATE', "'2020-01-02'"],
  },
  { kind: 'unreported-conversion', sql: 'SELECT {{t1.c1} + 0} FROM r1 t1', table: ['c1 VARCHAR(9)', "'n1'", "'a'"] },
  { kind: 'invalid-bytes-warning', sql: "SELECT {ISNULL({CONVERT({CAST({'é'} AS BINARY)} USING ascii)})} * 0" },
  {
    kind: 'value-in-message',
    sql: 'UPDATE r1 SET c2 = {SEC_TO_TIME({r1.c1})} ORDER BY id',
    table: ['c1 DATETIME(3), c2 TIME', "'2020-04-29', NULL"],
  },
  {
    kind: 'invalid-bytes-warning',
    sql: "SELECT {JSON_SEARCH({NULL}, 'all', {t1.c1})} FROM r1 t1",
    table: ['c1 BLOB', "REPEAT(X'FF', 40)"],
  },
  {
    kind: 'first-of-two-errors',
    sql: 'INSERT INTO r1 (id, c1, c2) VALUES (1, {1000}, {NULL}), (2, {1}, {JSON_QUOTE({TRUE})})',
    table: ['c1 TINYINT, c2 TEXT'],
  },
  { kind: 'unused-operand', sql: 'SELECT {LOG({t1.c1}, {NULL})} FROM r1 t1', table: ['c1 INT', '0'] },
  {
    kind: 'index-lookup-warning',
    sql: "SELECT {t1.id} FROM r1 t1 WHERE {{t1.c1} > {DATE'1900-01-01'}}",
    table: ['c1 TIMESTAMP NULL, KEY k0 (c1)', "'2020-01-02'"],
  },
  {
    kind: 'json-as-number-warning',
    sql: 'SELECT {t1.id} FROM r1 t1 JOIN r1 t2 ON {{t2.id} = {t1.c1}}',
    table: ['c1 JSON', "'[1]'", "'2'"],
  },
  {
    kind: 'zero-date-in-temporary-table',
    sql: 'SELECT t1.c2, {MAX({t1.c1})} FROM r1 t1 GROUP BY t1.c2',
    table: ['c1 TIMESTAMP NULL, c2 INT', "'0000-00-00', 1"],
  },
  {
    kind: 'null-json-into-not-null',
    sql: "UPDATE r1 SET c1 = {JSON_KEYS({'[1]'})} ORDER BY id",
    table: ['c1 JSON NOT NULL', "'1'"],
  },
  {
    kind: 'unchecked-operand',
    sql: 'SELECT {1} FROM r1 t1 WHERE {{t1.c1} = ANY (SELECT {t2.c2} FROM r1 t2 WHERE {NULL})}',
    table: ['c1 TEXT COLLATE utf8mb4_general_ci, c2 TEXT', "'a', 'a'"],
  },
  {
    kind: 'unconvertible-constant',
    sql: "SELECT {{RIGHT({'表'}, 5)} >= {t1.c1}} FROM r1 t1",
    table: ['c1 TEXT', "'a'"],
    collation: LATIN1,
  },
  { kind: 'overflow-of-sum', sql: 'SELECT {SUM({t1.c1})} FROM r1 t1', table: ['c1 DOUBLE', '1.7e308', '1.7e308'] },
  {
    kind: 'invisible-change',
    sql: 'UPDATE r1 SET c1 = {IFNULL({NULL}, {r1.c1})}, c2 = {NULL} ORDER BY id',
    table: ['c1 JSON NOT NULL, c2 INT', "JSON_KEYS('1'), NULL", "'[]', 1"],
  },
  {
    kind: 'repeated-warnings',
    sql: "UPDATE IGNORE r1 SET c1 = {3} WHERE {{'23:59:59'} OR {r1.c1}} ORDER BY id",
    table: ['c1 INT', '1', '2'],
  },
  {
    kind: 'mix-of-character-sets',
    sql: "SELECT {CONCAT({t1.c1}, {'表'})} FROM r1 t1",
    table: ['c1 TEXT', "'a'"],
    collation: LATIN1,
  },
  {
    kind: 'union-of-character-sets',
    sql: 'SELECT {t1.c1} FROM r1 t1 UNION ALL SELECT {t2.c2} FROM r1 t2',
    table: ['c1 TEXT COLLATE utf8mb4_general_ci, c2 TEXT', "'a', 'b'"],
  },
  {
    kind: 'first-of-two-errors',
    sql: "SELECT {{t1.c2} COLLATE latin1_bin} FROM r1 t1 WHERE {{t1.c1} > {'a'}}",
    table: ['c1 TIMESTAMP NULL, c2 TEXT', "'2020-01-02', 'a'"],
  },
  {
    kind: 'sort-memory',
    sql: 'SELECT {t1.id} FROM r1 t1 ORDER BY ({REPEAT({t1.c2}, {t1.c1})}), t1.id',
    table: ['c1 INT, c2 TEXT', "1, 'a'", "100000, 'abc'"],
  },
  {
    kind: 'filtered-group-warning',
    sql: "SELECT {GROUP_CONCAT({REPEAT({'a'}, 600)} ORDER BY 1)} FROM r1 t1 HAVING {COUNT(*)} > 2",
    table: ['c1 INT', '1', '2'],
  },
];

const ALTERATIONS: readonly Example[] = [
  { kind: 'multibyte-positions', sql: "SELECT {FIND_IN_SET({'á'}, {'a'})}" },
  { kind: 'unused-operand', sql: 'SELECT {{NULL} | {POW({t1.c1}, 6)}} FROM r1 t1', table: ['c1 INT', '100000'] },
  {
    kind: 'invisible-change',
    sql: 'UPDATE r1 SET c1 = {{r1.c1} * {IF(TRUE, -SIGN(1 = 1), 0)}} ORDER BY id',
    table: ['c1 DOUBLE', '0', '1.5'],
  },
  {
    kind: 'skipped-error',
    sql: "DELETE FROM r1 WHERE {INSTR({r1.c1}, {'表'})} ORDER BY id",
    table: ['c1 VARCHAR(20)'],
    collation: LATIN1,
  },
  { kind: 'zero-date', sql: 'SELECT {MONTH({t1.c1})} FROM r1 t1', table: ['c1 INT', '0', '20200102'] },
  {
    kind: 'unused-operand',
    sql: 'REPLACE INTO r1 (id, c1) VALUES (1, {LOG({-2.50}, {NULL})})',
    table: ['c1 INT'],
  },
  {
    kind: 'unreported-conversion',
    sql: 'UPDATE r1 SET c1 = {CAST({POW({3.14}, {r1.c1})} AS DECIMAL(20, 5))} ORDER BY id',
    table: ['c1 DOUBLE', '255'],
  },
  {
    kind: 'result-read-as-other-type',
    sql: 'SELECT {FIND_IN_SET({t1.c1}, {t1.c1})} FROM r1 t1',
    table: ["c1 SET('x','y')", "'y'"],
  },
  {
    kind: 'overwritten-constant',
    sql: "UPDATE r1 SET c1 = {CONCAT({CAST({DATE'2021-12-31'} AS CHAR(3))}, {1})} ORDER BY id",
    table: ['c1 TEXT', "''", "''", "''"],
    conditions: LENIENT,
  },
  {
    kind: 'mix-of-character-sets',
    sql: "SELECT {FIELD({t1.c1}, {'a'}, {'表'})} FROM r1 t1",
    table: ['c1 VARCHAR(20)', "'a'"],
    collation: LATIN1,
  },
  {
    kind: 'zero-byte-in-pattern',
    sql: "SELECT {{'a'} LIKE {t1.c1}} FROM r1 t1",
    table: ['c1 VARCHAR(20)', "X'0061'", "'a'"],
    conditions: { sqlMode: ['NO_BACKSLASH_ESCAPES'] },
  },
  ...["{FIND_IN_SET({''}, {r1.c2})}", '{CASE {1} WHEN {2} THEN {r1.c1} ELSE {1e3} END}'].map((condition) => ({
    kind: 'utf16-bytes',
    sql: `DELETE FROM r1 WHERE ${condition} ORDER BY id`,
    table: ["c1 VARCHAR(20), c2 SET('x','y')", "'.5', 'x'", "'1', 'y'"] as const,
    collation: UTF16,
  })),
  {
    kind: 'evaluation-order',
    sql: 'DELETE FROM r1 WHERE {{CONV({r1.c1}, 16, 10)} + 0} ORDER BY id',
    table: ['c1 VARCHAR(20)', "'.5'"],
    collation: UTF16,
  },
  {
    kind: 'unreported-conversion',
    sql: 'DELETE FROM r1 WHERE {{NULL + 1} = {COLLATION({r1.c1})}} ORDER BY id',
    table: ['c1 INT'],
  },
  {
    kind: 'optimized-condition',
    sql: "DELETE FROM r1 WHERE {({{r1.c1} LIKE 'a%'})} ORDER BY id",
    table: ['c1 VARCHAR(20), KEY k0 (c1)', "'a'", "'a\t'", ...Array.from({ length: 20 }, () => "'b'")],
    collation: 'utf8mb4_bin',
  },
  {
    kind: 'temporal-beside-other-type',
    sql: "DELETE FROM r1 WHERE {{TIME'-01:00:00'} < {r1.c1}} ORDER BY id",
    table: ['c1 YEAR', '2001', '1999'],
  },
  {
    kind: 'unreported-conversion',
    sql: "UPDATE r1 SET c2 = 1 WHERE {{r1.c1} = {RTRIM({''})}} ORDER BY id",
    table: ['c1 DECIMAL(10,2), c2 INT, KEY k0 (c1)', '0, 0', '1, 0'],
  },
  {
    kind: 'alter-member-in-key',
    sql: 'ALTER TABLE r1 MODIFY c1 VARCHAR(20)',
    table: ["c1 ENUM('a','Zebra'), KEY k0 (c1)", "'Zebra'"],
    collation: LATIN1,
  },
  {
    kind: 'alter-empty-text-default',
    sql: "ALTER TABLE r1 ALTER COLUMN c1 SET DEFAULT ''",
    table: ['c1 TEXT', "'a'"],
    conditions: LENIENT,
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 DATE NULL',
    table: ['c1 INT', '20200102', '128'],
    conditions: LENIENT,
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 BIGINT UNSIGNED NULL',
    table: ['c1 DECIMAL(30,10)', '18446744073709551498', '-0.0000000001', '-1'],
  },
  { kind: 'alter-as-insert', sql: 'ALTER TABLE r1 MODIFY c1 INT NULL', table: ['c1 JSON', "'1'", "'[1]'"] },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 INT NULL',
    table: ['c1 JSON', "'2.5'", `'"10"'`],
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 TIME NULL',
    table: ['c1 JSON', "CAST(DATE'2020-02-29' AS JSON)", "CAST(TIMESTAMP'2020-01-01 10:00:00' AS JSON)"],
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 DATETIME NULL',
    table: ['c1 DOUBLE', '1000', '-2.5'],
    conditions: { sqlMode: ['STRICT_ALL_TABLES'] },
  },
  {
    kind: 'alter-as-insert',
    sql: "ALTER TABLE r1 MODIFY c2 ENUM('a','b') NULL",
    table: ['c1 DATE, c2 TEXT', "'0000-00-00', 'a'", "NULL, 'q'"],
  },
  { kind: 'alter-as-insert', sql: 'ALTER TABLE r1 MODIFY c1 YEAR NULL', table: ['c1 DATE', "'2020-01-02'"] },
  {
    kind: 'alter-virtual-column',
    sql: 'ALTER TABLE r1 MODIFY g FLOAT NULL',
    table: ['g INT AS (id * 2) VIRTUAL', 'DEFAULT'],
  },
  {
    kind: 'exponent-as-time',
    sql: 'ALTER TABLE r1 MODIFY c1 TIME NULL',
    table: ['c1 TEXT', "'e3b0'", "'4294967296'"],
    conditions: LENIENT,
  },
  {
    kind: 'alter-null-timestamp',
    sql: 'ALTER TABLE r1 MODIFY c1 TIMESTAMP NOT NULL',
    table: ['c1 TIMESTAMP NULL, c2 DATETIME, CONSTRAINT r1_h1 CHECK (c2 IS NOT NULL OR id > 0)', 'NULL, NULL'],
  },
  {
    kind: 'alter-as-insert',
    sql: "ALTER TABLE r1 MODIFY c1 ENUM('a','b') NULL",
    table: ['c1 YEAR', '0'],
    conditions: LENIENT,
    collation: UTF16,
  },
  {
    kind: 'alter-first-of-two-errors',
    sql: 'ALTER TABLE r1 MODIFY c1 TIME NULL',
    table: ['c1 TEXT', "'1e2'", "'zebra'"],
  },
  {
    kind: 'alter-first-of-two-errors',
    sql: 'ALTER TABLE r1 CHANGE c1 n1 DATE NULL, DROP COLUMN c2',
    table: ['c1 INT, c2 INT, CONSTRAINT r1_h1 CHECK (c1 > id), CONSTRAINT r1_h2 CHECK (c2 > id)', '2, 2'],
  },
  {
    kind: 'alter-first-of-two-errors',
    sql: 'ALTER TABLE r1 CHANGE c1 n1 JSON NULL',
    table: ['c1 INT, KEY k0 (c1), CONSTRAINT r1_h1 CHECK (c1 > 0)', '1'],
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 ADD UNIQUE KEY k1 (c1)',
    table: ['c1 CHAR(5)', "'a'", "'b'", "'c'", "'c'", "'b'", "'a'"],
  },
  {
    kind: 'alter-row-count',
    sql: 'ALTER TABLE r1 DROP COLUMN c1',
    table: ['c1 INT, g INT AS (id * 2) VIRTUAL, KEY k0 (c1, g)', '1, DEFAULT'],
  },
  {
    kind: 'alter-ansi-quotes',
    sql: 'ALTER TABLE r1 DROP KEY k0',
    table: ['g INT AS (id * 2) VIRTUAL, KEY k0 (g)', 'DEFAULT'],
    conditions: { sqlMode: ['ANSI_QUOTES'] },
  },
  {
    kind: 'alter-null-message',
    sql: 'ALTER TABLE r1 MODIFY c1 INT NOT NULL, DROP COLUMN c2',
    table: ['c1 INT, c2 INT, g INT AS (id * 2) VIRTUAL, KEY k0 (c2, g)', 'NULL, 1, DEFAULT'],
  },
  {
    kind: 'alter-null-message',
    sql: 'ALTER TABLE r1 MODIFY c1 INT NOT NULL, ADD CONSTRAINT r1_h1 CHECK (id > 0)',
    table: ['c1 INT', 'NULL'],
  },
  {
    kind: 'alter-duplicate-index-warning',
    sql: 'ALTER TABLE r1 DROP COLUMN c2',
    table: ['c1 INT, c2 INT, KEY k0 (c1, c2), KEY k1 (c1, c2)', '1, 1'],
  },
  {
    kind: 'alter-duplicate-index-warning',
    sql: 'ALTER TABLE r1 DROP COLUMN c2, ADD KEY k1 (c1)',
    table: ['c1 INT, c2 INT, KEY k0 (c1, c2)', '1, 1'],
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 INT',
    table: ['c1 CHAR(5)', "'1.2e-'"],
    conditions: LENIENT,
  },
  { kind: 'alter-prefix-of-number', sql: 'ALTER TABLE r1 ADD KEY k1 (c1(2))', table: ['c1 SMALLINT', '1'] },
  {
    kind: 'alter-decimal-default',
    sql: "ALTER TABLE r1 ADD COLUMN n1 DECIMAL(10,2) NULL DEFAULT '12abc'",
    table: ['c1 INT', '1'],
  },
  {
    kind: 'alter-as-insert',
    sql: 'ALTER TABLE r1 MODIFY c1 TIME NULL',
    table: ['c1 BIGINT', '9223372036854775807', '100', '99'],
    conditions: LENIENT,
  },
];

export const EXAMPLES: readonly Example[] = [...RESULTS, ...MESSAGES, ...ALTERATIONS];
