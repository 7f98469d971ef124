/**
 * The expressions that are compared with MySQL. They leave out the shapes that `differences.md` lists, mostly by giving
 * each operand a precise type.
 *
 * A placeholder is `:k` for a signed integer of at most 32 bits, `:b` any integer, `:m` a DECIMAL, `:f` a DOUBLE, `:s` a
 * string, `:d` a DATE or DATETIME, `:t` a TIME, `:j` JSON, and `:c` a condition. `:e` is any exact number, `:n` any number,
 * and `:x` any of these. `:i` is a small literal, `:u` a unit of time, and `:o` an order that leaves no two rows alike.
 */

import { words } from '../templates.ts';

export type Type = 'k' | 'b' | 'm' | 'f' | 's' | 'd' | 't' | 'j' | 'c';

export const TYPE_GROUPS: Readonly<Record<string, readonly Type[]>> = {
  e: ['k', 'k', 'b', 'm'],
  n: ['k', 'b', 'm', 'f'],
  x: ['k', 'b', 'm', 'f', 's', 'd', 't', 'j', 'c'],
};

export const LITERALS: Readonly<Record<Type, readonly string[]>> = {
  k: words('0|1|-1|2|3|7|10|255|-128|100000'),
  b: words('0|1|2|255|2147483648|9007199254740993|-9223372036854775807|9223372036854775807'),
  m: words('3.14|0.5|-2.50|.1|12.34|100.00|99999999999999999999.99'),
  f: words('1e3|1.5e-3|-2.5e0|1e0|0.5e0'),
  s: words("''|'a'|'B'|'abc'|'Abc d'|' x '|'10'|'-3.5'|'é'|'a,b,c'|'zebra'|'a\t'|'abc\r'|'?'|'Zoë'|'%_'"),
  d: words(`DATE'2020-02-29'|DATE'2021-12-31'|TIMESTAMP'2020-01-01 00:00:00'|TIMESTAMP'2000-01-01 10:11:12'
TIMESTAMP'1999-12-31 23:59:59.499999'|TIMESTAMP'2022-06-15 12:00:00.25'`),
  t: words("TIME'10:20:30'|TIME'-01:00:00'|TIME'23:59:59'|TIME'00:00:00'|TIME'00:00:00.123456'"),
  j: words(`CAST('{"a": 1, "b": [2, "x"]}' AS JSON)|CAST('[1, 2.5, "a", null]' AS JSON)|JSON_ARRAY(1, 'a', NULL)
CAST('"text"' AS JSON)|CAST('{"a": {"b": true}}' AS JSON)`),
  c: words('TRUE|FALSE|(1 = 1)'),
};

function choices(type: Type): string {
  const one = `:${type}`;
  return `IF(:c, ${one}, ${one})|IFNULL(${one}, ${one})|COALESCE(${one}, NULL, ${one})|CASE WHEN :c THEN ${one} ELSE ${one} END|IF(:c, ${one}, NULL)`;
}

function comparisons(operand: string): string {
  return '# = #|# <> #|# < #|# >= #|# <=> #|# BETWEEN # AND #|# IN (#, #, #)|# NOT IN (#, #)'.replaceAll('#', operand);
}

/** These raise no error or warning for any operands, so it does not matter for which rows a plan evaluates them. */
export const TOTAL: Readonly<Record<Type, readonly string[]>> = {
  k: words(`${choices('k')}
:k % 7|:k DIV 3|:k % 1000 + :k % 1000|:k % 1000 - :i|(:k % 1000) * :i|SIGN(:n)|BIT_COUNT(:b)|NULLIF(:k, :k)|CASE :k WHEN :k THEN :k END
GREATEST(:k, :k)|LEAST(:k, :k, :k)|INTERVAL(:k, 0, 10, 300)|FIELD(:s, :s, :s)|ISNULL(:x)
LENGTH(:s)|CHAR_LENGTH(:s)|BIT_LENGTH(:s)|ASCII(:s)|ORD(:s)|LOCATE('b', :s)|LOCATE(' ', :s, :i)|INSTR(:s, 'bc')|FIND_IN_SET('b', :s)|STRCMP(:s, :s)
YEAR(:d) + 0|MONTH(:d)|DAYOFMONTH(:d)|DAYOFWEEK(:d)|DAYOFYEAR(:d)|WEEKDAY(:d)|WEEK(:d)|WEEK(:d, :i)|YEARWEEK(:d)|QUARTER(:d)|TO_DAYS(:d)|DATEDIFF(:d, :d)
HOUR(:t)|MINUTE(:t)|SECOND(:t)|MICROSECOND(:t)|HOUR(:d)|EXTRACT(:u FROM :d)|PERIOD_DIFF(202101, 202003)|JSON_LENGTH(:j)|JSON_DEPTH(:j)|REGEXP_INSTR(:s, '[b-d]')`),
  b: words(`:k + :k|:k - :k|:k * :k|0 - :k|ABS(:k)|:b & :b|:b \\| :b|:b ^ :b|~:k|:b << :i|:b >> :i|:b % 10|IF(:c, :k + :k, :k)
CRC32(:s)|TO_SECONDS(:d)|TIMESTAMPDIFF(:u, :d, :d)|INET_ATON('10.0.0.1')`),
  m: words(`CAST(IF(:c, :m, :e) AS DECIMAL(40, 10))|CAST(COALESCE(:m, :m) AS DECIMAL(40, 2))
:m + :e|:e - :m|:k * 1.5|:m % 7|ABS(:m)|-:m|ROUND(:m, 1)|TRUNCATE(:m, 1)|CAST(:b AS DECIMAL(30, 5))|ROUND(:e / 7, 3)|GREATEST(:m, :m)|NULLIF(:m, :m)`),
  f: words(`${choices('f')}
CAST(:e AS DOUBLE)|ABS(:f)|:f / 4|:f + :k|:k * 0.1e0 + 1|SQRT(ABS(:n))|GREATEST(:f, :f)|LEAST(:f, :k)|FLOOR(ABS(:f))`),
  s: words(`${choices('s')}
CONCAT(:s, :s)|CONCAT(:s, :b)|CONCAT_WS(',', :s, :k)|UPPER(:s)|LOWER(:s)|LEFT(:s, :i)|RIGHT(:s, :i)|SUBSTRING(:s, :i)|SUBSTRING(:s, :i, :i)|SUBSTRING(:s FROM -2)|SUBSTRING_INDEX(:s, ' ', :i)
TRIM(:s)|LTRIM(:s)|RTRIM(:s)|TRIM(LEADING 'a' FROM :s)|TRIM(BOTH :s FROM :s)|LPAD(:s, :i, :s)|RPAD(:s, :i, 'xy')|REPEAT(LEFT(:s, 9), :i)|REVERSE(:s)|REPLACE(:s, :s, 'r')|SPACE(:i)
NULLIF(:s, :s)|CASE :s WHEN :s THEN :s END|GREATEST(:s, :s)|LEAST(:s, :s)|ELT(:i, :s, :s)|MAKE_SET(:i, :s, :s)|HEX(:b)|DATE_FORMAT(:d, '%Y-%m-%d %H:%i:%s')`),
  d: words(`${choices('d')}
DATE(:d)|TIMESTAMP(:d)|LAST_DAY(:d)|CAST(:d AS DATE)|CAST(:d AS DATETIME(6))|GREATEST(:d, :d)|LEAST(:d, :d)|MAKEDATE(2020, :i)|FROM_DAYS(TO_DAYS(:d))|FROM_UNIXTIME(:i * 86400)
DATE'2020-01-31' + INTERVAL :k % 100 :u|STR_TO_DATE('4.3.2020 5:06', '%e.%c.%Y %H:%i')`),
  t: words(`${choices('t')}
TIME(:d)|TIME(:t)|CAST(:t AS TIME(6))|SEC_TO_TIME(:k % 100000)|MAKETIME(:i, :i, :i)|MAKETIME(:i, :i, 5.25)`),
  j: words(`IF(:c, :j, :j)|IFNULL(:j, :j)
JSON_ARRAY(:k, :s)|JSON_OBJECT('a', :j, 'b', :s)|JSON_EXTRACT(:j, '$.a')|JSON_EXTRACT(:j, '$[0]')|JSON_EXTRACT(:j, '$.*', '$[last]')|JSON_SET(:j, '$.a', :k)|JSON_INSERT(:j, '$.c', :s)|JSON_REPLACE(:j, '$[0]', :d)|JSON_REMOVE(:j, '$.a')
JSON_ARRAY_APPEND(:j, '$', :j)|JSON_ARRAY_INSERT(:j, '$[0]', :k)|JSON_MERGE_PATCH(:j, :j)|JSON_MERGE_PRESERVE(:j, :j)|JSON_KEYS(:j)|JSON_SEARCH(:j, 'all', 'a%')`),
  c: words(`${[':k', ':e', ':s', ':s', ':d'].map(comparisons).join('|')}
:f = :f|:f < :f|:f > :k|:t = :t|:t > :t|:t BETWEEN :t AND :t|:j = :j|:d > '2020-02-29'|:d <= '2000-01-01 10:11:12'|:k = '10'|:k NOT IN (:k, NULL)|:s IN (:s, NULL)
:c AND :c|:c AND :c|:c OR :c|:c OR :c|:c XOR :c|NOT :c|:x IS NULL|:x IS NOT NULL|:c IS TRUE|:c IS NOT FALSE|:e IS TRUE|(:k, :s) = (:k, :s)|(:k, :k) IN ((:k, :k), (:k, :k))
:s LIKE :s|:s LIKE 'a%'|:s NOT LIKE '%b_'|:s REGEXP '^[a-c]'|REGEXP_LIKE(:s, 'B', 'c')|JSON_CONTAINS(:j, :j)|JSON_CONTAINS_PATH(:j, 'one', '$.a')|JSON_OVERLAPS(:j, :j)|:k MEMBER OF(:j)`),
};

/** These may fail or warn, or give a type that is no safe operand. They are evaluated for every row, and may be stored. */
export const OUTERMOST: Readonly<Record<Exclude<Type, 'k' | 'b' | 'f' | 'c'>, readonly string[]>> = {
  m: words(`:n + :n|:n - :n|:e * :e|:e / :e|:k / :k * 3|:e DIV :k|:e % :e|-:m|ABS(:n)|CEILING(:e)|FLOOR(:n)|ROUND(:e)|ROUND(:e, :i)|TRUNCATE(:e, :i)
IF(:c, :n, :n)|COALESCE(:e, :e)|GREATEST(:n, :n)|LEAST(:e, :e, :e)|CAST(:b AS SIGNED)|CAST(:b AS UNSIGNED)|CAST(:e AS DECIMAL(10, 2))|CAST(:k AS FLOAT)
CONCAT(:s) + 0|CAST(CONCAT(:s) AS SIGNED)|CAST(CONCAT(:s) AS DOUBLE)|DATE(:d) + 0|TIMESTAMP(:d) + 0|:t + 0|TIME_TO_SEC(:t)|PERIOD_ADD(202001, :i)|CONV(:b, 16, 10) + 0|LENGTH(HEX(:s))`),
  s: words(`CONCAT(:s, :e)|CONCAT(:d, :t)|QUOTE(IFNULL(:s, ''))|HEX(:s)|UNHEX(HEX(:s))|BIN(:b)|OCT(:k)|CONV(:i, 10, 2)|CHAR(:i + 65)|CHAR(77, 121 USING utf8mb4)|SOUNDEX(:s)|FORMAT(:e, :i)
SHA2(CONCAT(:s), 256)|TO_BASE64(:s)|FROM_BASE64(TO_BASE64(:s))|INSERT(:s, 1, :i, 'new')|EXPORT_SET(:i, 'Y', 'N', ',', 4)|IF(:c, :s, :k)|COALESCE(:d, :s)
DATE_FORMAT(:d, '%a %b %c %D %e %f %h %I %j %k %l %M %p %r %T %U %u %V %v %W %w %X %x %y %%')|TIME_FORMAT(:t, '%H %k %h %i %s %f %p')|DAYNAME(:d)|MONTHNAME(:d)|GET_FORMAT(DATE, 'EUR')
CAST(:b AS CHAR)|CAST(:f AS CHAR)|CAST(:d AS CHAR)|CAST(:j AS CHAR)|CAST(:s AS BINARY)|CAST(:b AS CHAR(3))|CONVERT(:s USING latin1)|CONVERT(:s USING utf8mb4)|CONVERT(:s USING ascii)|:s COLLATE utf8mb4_bin
JSON_UNQUOTE(JSON_EXTRACT(:j, '$.b'))|JSON_QUOTE(:s)|REGEXP_REPLACE(:s, '[a-c]+', 'X')|REGEXP_SUBSTR(:s, '[a-z]+')|INET_NTOA(:i)|COLLATION(:s)`),
  d: words(`DATE_ADD(:d, INTERVAL :i :u)|DATE_SUB(:d, INTERVAL :i :u)|:d + INTERVAL :i DAY|:d - INTERVAL 1 MONTH|DATE_ADD(:d, INTERVAL '1:2' HOUR_MINUTE)|DATE_ADD(:d, INTERVAL '1 2' DAY_HOUR)|DATE_ADD(:d, INTERVAL 1.5 SECOND)
ADDDATE(:d, :i)|SUBDATE(:d, :i)|TIMESTAMPADD(:u, :i, :d)|TIMESTAMP(:d, :t)|CAST(:d AS DATETIME)|CAST(:d AS DATETIME(3))|CAST(CONCAT(:s) AS DATETIME)|CAST(TIMESTAMP'1999-12-31 23:59:59.999999' AS DATETIME)|CONVERT_TZ(:d, '+00:00', '+02:30')|'2020-02-29' + INTERVAL :i :u`),
  t: words(
    'ADDTIME(:t, :t)|SUBTIME(:t, :t)|TIMEDIFF(:t, :t)|SEC_TO_TIME(:k)|CAST(:t AS TIME)|CAST(:t AS TIME(2))|CAST(:d AS TIME)|DATE_ADD(:t, INTERVAL :i MINUTE)',
  ),
  j: words(
    "JSON_ARRAY(:b, :f)|JSON_OBJECT('a', :d, 'b', :c)|CAST(:b AS JSON)|CAST(:d AS JSON)|JSON_EXTRACT(CONCAT('[', :b, ']'), '$')",
  ),
};

/** Like `OUTERMOST`, but never stored. The last digit of most depends on the mathematical library. */
export const ONLY_SELECTED: readonly string[] = words(`
POW(:k, :i)|POW(:m, :i)|POW(ABS(:k), 1.5)|SQRT(:n)|EXP(:i)|LN(:n)|LOG2(:n)|LOG10(:n)|LOG(2, :n)|SIN(:k)|COS(:k)|TAN(:i)|ATAN(:n)|ATAN2(:k, :k)|DEGREES(:k)|RADIANS(:k)
:n * :n|:n / :n|-:f|ROUND(:f, :i)|CEILING(:f)|JSON_VALID(IFNULL(:s, ''))|JSON_TYPE(:j)|:s = '表'`);

export const AGGREGATES: readonly string[] = words(`
COUNT(*)|COUNT(:x)|COUNT(DISTINCT :e)|COUNT(DISTINCT :d)|COUNT(DISTINCT :k, :b)|SUM(:e)|SUM(DISTINCT :e)|AVG(:e + 0.0)|MIN(:n)|MAX(:n)|BIT_AND(:b)|BIT_OR(:k)|BIT_XOR(:b)|MAX(:k) - MIN(:k)|SUM(:c)|STD(:i)`);

/** HAVING compares its aggregate with a number, so these are only selected. Strings that compare equal must be equal. */
export const OTHER_AGGREGATES: readonly string[] = words(`
MIN(:d)|MAX(:d)|MAX(:t)|MIN(CONVERT(:s USING utf8mb4) COLLATE utf8mb4_0900_bin)|GROUP_CONCAT(:k ORDER BY 1)|GROUP_CONCAT(DISTINCT :k ORDER BY 1 DESC)
GROUP_CONCAT(LEFT(CONVERT(:s USING utf8mb4), 2) COLLATE utf8mb4_0900_bin ORDER BY 1 SEPARATOR '-')`);

export const WINDOWS: readonly string[] = words(`
ROW_NUMBER() OVER (ORDER BY :o)|RANK() OVER (ORDER BY :e + 0)|DENSE_RANK() OVER (ORDER BY LOWER(:s))|PERCENT_RANK() OVER (ORDER BY :e + 0)|CUME_DIST() OVER (ORDER BY :e + 0)|NTILE(3) OVER (ORDER BY :o)
COUNT(:x) OVER (PARTITION BY :c)|SUM(:k) OVER (ORDER BY :o ROWS BETWEEN 2 PRECEDING AND CURRENT ROW)|SUM(:e) OVER (ORDER BY :o)|LAG(:n) OVER (ORDER BY :o)|LEAD(:k, 2, 0) OVER (ORDER BY :o)|AVG(:i) OVER (PARTITION BY :c ORDER BY :o ROWS 1 PRECEDING)
FIRST_VALUE(:s) OVER (ORDER BY :o)|LAST_VALUE(:s) OVER (ORDER BY :o ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)|NTH_VALUE(:s, 2) OVER (ORDER BY :o)|MAX(:d) OVER (PARTITION BY :c)|LAG(:d, 1) OVER (ORDER BY :o DESC)`);
