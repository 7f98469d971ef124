/**
 * Expression templates, grouped by result type. The placeholders are `:n` for a number, `:s` a string, `:d` a date or
 * datetime, `:t` a time, `:j` JSON, `:c` a condition, `:x` any of those, `:i` a small integer, and `:u` a time unit.
 */

import type { Kind } from './piece.ts';

type ValueKind = Exclude<Kind, 'clause' | 'list' | 'other'>;

const NUMBERS = `
:n + :n|:n - :n|:n * :n|:n / :n|:n DIV :n|:n % :n|-:n|(:n)|:n & :n|:n \\| :n|:n ^ :n|~:n|:n << :i|:n >> :i
ABS(:n)|SIGN(:n)|CEILING(:n)|FLOOR(:n)|ROUND(:n)|ROUND(:n, :i)|TRUNCATE(:n, :i)|MOD(:n, :n)|POW(:n, :i)|SQRT(:n)|EXP(:i)|LN(:n)|LOG2(:n)|LOG10(:n)
LOG(:n, :n)|SIN(:n)|COS(:n)|TAN(:i)|ATAN(:n)|ATAN2(:n, :n)|DEGREES(:n)|RADIANS(:n)|CRC32(:s)|BIT_COUNT(:n)
IF(:c, :n, :n)|IFNULL(:n, :n)|NULLIF(:n, :n)|COALESCE(:n, :n, :n)|CASE WHEN :c THEN :n ELSE :n END|CASE :n WHEN :n THEN :n END
GREATEST(:n, :n)|LEAST(:n, :n, :n)|INTERVAL(:n, :n, :n)|FIELD(:s, :s, :s)|ELT(:i, :n, :n)
LENGTH(:s)|CHAR_LENGTH(:s)|BIT_LENGTH(:s)|ASCII(:s)|ORD(:s)|LOCATE(:s, :s)|LOCATE(:s, :s, :i)|INSTR(:s, :s)|POSITION(:s IN :s)|FIND_IN_SET(:s, :s)|STRCMP(:s, :s)
YEAR(:d)|MONTH(:d)|DAYOFMONTH(:d)|DAYOFWEEK(:d)|DAYOFYEAR(:d)|WEEKDAY(:d)|WEEK(:d)|WEEK(:d, :i)|YEARWEEK(:d)|QUARTER(:d)|TO_DAYS(:d)|TO_SECONDS(:d)
HOUR(:t)|MINUTE(:t)|SECOND(:t)|MICROSECOND(:t)|TIME_TO_SEC(:t)|DATEDIFF(:d, :d)|TIMESTAMPDIFF(:u, :d, :d)|EXTRACT(:u FROM :d)|UNIX_TIMESTAMP(:d)|PERIOD_ADD(202001, :i)|PERIOD_DIFF(202101, 202003)
CAST(:x AS SIGNED)|CAST(:x AS UNSIGNED)|CAST(:x AS DECIMAL(10, 2))|CAST(:x AS DOUBLE)|CAST(:n AS DECIMAL(20, 5))|CAST(:n AS FLOAT)|CAST(:d AS YEAR)|:s + 0|:d + 0|:t + 0
CONV(:s, 16, 10) + 0|INET_ATON('10.0.0.1')|JSON_LENGTH(:j)|JSON_DEPTH(:j)|ISNULL(:x)|REGEXP_INSTR(:s, '[b-d]')|LENGTH(HEX(:x))
`;

const TEXTS = `
CONCAT(:s, :s)|CONCAT(:s, :n)|CONCAT_WS(',', :s, :x)|CONCAT(:d, :t)|UPPER(:s)|LOWER(:s)|LEFT(:s, :i)|RIGHT(:s, :i)|SUBSTRING(:s, :i)|SUBSTRING(:s, :i, :i)|SUBSTRING(:s FROM -2)|SUBSTRING_INDEX(:s, ' ', :i)
TRIM(:s)|LTRIM(:s)|RTRIM(:s)|TRIM(LEADING 'a' FROM :s)|TRIM(BOTH :s FROM :s)|LPAD(:s, :i, :s)|RPAD(:s, :i, 'xy')|REPEAT(:s, :i)|REVERSE(:s)|REPLACE(:s, :s, :s)|INSERT(:s, :i, :i, :s)|SPACE(:i)
QUOTE(:s)|HEX(:s)|HEX(:n)|HEX(:i)|UNHEX(HEX(:s))|BIN(:n)|OCT(:n)|CONV(:i, 10, 2)|CHAR(:i + 65)|CHAR(77, 121 USING utf8mb4)|SOUNDEX(:s)|FORMAT(:n, :i)|SHA2(:s, 256)|TO_BASE64(:s)|FROM_BASE64(TO_BASE64(:s))
IF(:c, :s, :s)|IFNULL(:s, :s)|NULLIF(:s, :s)|COALESCE(:s, :s)|CASE WHEN :c THEN :s ELSE :s END|CASE :s WHEN :s THEN :s ELSE :n END|IF(:c, :x, :x)|IFNULL(:x, :x)|COALESCE(:x, :x)|CASE WHEN :c THEN :x ELSE :x END
GREATEST(:s, :s)|LEAST(:s, :s)|GREATEST(:x, :x)|LEAST(:x, :x)|ELT(:i, :s, :s)|MAKE_SET(:i, :s, :s)|EXPORT_SET(:i, 'Y', 'N', ',', 4)
DATE_FORMAT(:d, '%Y-%m-%d %H:%i:%s')|DATE_FORMAT(:d, '%a %b %c %D %e %f %h %I %j %k %l %M %p %r %T %U %u %V %v %W %w %X %x %y %%')|TIME_FORMAT(:t, '%H %k %h %i %s %f %p')|DAYNAME(:d)|MONTHNAME(:d)|GET_FORMAT(DATE, 'EUR')
CAST(:x AS CHAR)|CAST(:x AS CHAR(3))|CAST(:s AS BINARY)|CAST(:x AS BINARY(4))|CONVERT(:s USING latin1)|CONVERT(:s USING utf8mb4)|:s COLLATE utf8mb4_bin|:s COLLATE utf8mb4_general_ci
JSON_UNQUOTE(JSON_EXTRACT(:j, '$.a'))|JSON_TYPE(:j)|JSON_QUOTE(:s)|REGEXP_REPLACE(:s, '[a-c]+', 'X')|REGEXP_SUBSTR(:s, '[a-z]+')|INET_NTOA(:i)|COLLATION(:x)|CHARSET(:x)|CAST(:j AS CHAR)
`;

const MOMENTS = `
DATE(:d)|TIMESTAMP(:d)|TIMESTAMP(:d, :t)|DATE_ADD(:d, INTERVAL :i :u)|DATE_SUB(:d, INTERVAL :i :u)|:d + INTERVAL :i DAY|:d - INTERVAL 1 MONTH|DATE_ADD(:d, INTERVAL '1:2' HOUR_MINUTE)|DATE_ADD(:d, INTERVAL '1 2' DAY_HOUR)|DATE_ADD(:d, INTERVAL 1.5 SECOND)
ADDDATE(:d, :i)|SUBDATE(:d, :i)|ADDTIME(:d, :t)|SUBTIME(:d, :t)|LAST_DAY(:d)|MAKEDATE(2020, :i)|FROM_DAYS(TO_DAYS(:d))|FROM_UNIXTIME(:i * 86400)|STR_TO_DATE('2020-03-04', '%Y-%m-%d')|STR_TO_DATE('4.3.2020 5:06', '%e.%c.%Y %H:%i')|TIMESTAMPADD(:u, :i, :d)
CAST(:d AS DATE)|CAST(:d AS DATETIME)|CAST(:s AS DATETIME)|CAST(:d AS DATETIME(3))|CAST(:n AS DATE)|CONVERT_TZ(:d, '+00:00', '+02:30')|IF(:c, :d, :d)|IFNULL(:d, :d)|COALESCE(:d, :d)|GREATEST(:d, :d)|LEAST(:d, :d)|NULLIF(:d, :d)
`;

const TIMES = `
TIME(:d)|TIME(:t)|ADDTIME(:t, :t)|SUBTIME(:t, :t)|TIMEDIFF(:t, :t)|TIMEDIFF(:d, :d)|SEC_TO_TIME(:n)|SEC_TO_TIME(:i)|MAKETIME(:i, :i, :i)|MAKETIME(:i, :i, 5.25)|CAST(:t AS TIME)|CAST(:t AS TIME(2))|CAST(:s AS TIME)|CAST(:d AS TIME)|DATE_ADD(:t, INTERVAL :i MINUTE)|IF(:c, :t, :t)|IFNULL(:t, :t)|COALESCE(:t, :t)
`;

const JSONS = `
JSON_ARRAY(:x, :x)|JSON_OBJECT('a', :x, 'b', :x)|JSON_EXTRACT(:j, '$.a')|JSON_EXTRACT(:j, '$[0]')|JSON_EXTRACT(:j, '$.*', '$[last]')|:j->'$.b'|JSON_SET(:j, '$.a', :x)|JSON_INSERT(:j, '$.c', :x)|JSON_REPLACE(:j, '$[0]', :x)|JSON_REMOVE(:j, '$.a')
JSON_ARRAY_APPEND(:j, '$', :x)|JSON_ARRAY_INSERT(:j, '$[0]', :x)|JSON_MERGE_PATCH(:j, :j)|JSON_MERGE_PRESERVE(:j, :j)|JSON_KEYS(:j)|JSON_SEARCH(:j, 'all', :s)|CAST(:x AS JSON)|IF(:c, :j, :j)|IFNULL(:j, :j)
`;

const CONDITIONS = `
:n = :n|:n <> :n|:n < :n|:n <= :n|:n > :n|:n >= :n|:n <=> :n|:s = :s|:s < :s|:s >= :s|:s <=> :s|:d = :d|:d < :d|:d >= :d|:t = :t|:t > :t|:x = :x|:x < :x|:j = :j|:d > :s|:n = :s
:c AND :c|:c OR :c|:c XOR :c|NOT :c|(:c)|:x IS NULL|:x IS NOT NULL|:c IS TRUE|:c IS NOT FALSE|:n|:n BETWEEN :n AND :n|:s NOT BETWEEN :s AND :s|:d BETWEEN :d AND :d|:n IN (:n, :n, :n)|:n NOT IN (:n, :n)|:s IN (:s, :s)|:x IN (:x, :x)|(:n, :s) = (:n, :s)|(:n, :n) IN ((:n, :n), (:n, :n))
:s LIKE :s|:s LIKE 'a%'|:s NOT LIKE '%b_'|:s REGEXP '^[a-c]'|REGEXP_LIKE(:s, 'B', 'c')|JSON_VALID(:s)|JSON_CONTAINS(:j, :j)|JSON_CONTAINS_PATH(:j, 'one', '$.a')|JSON_OVERLAPS(:j, :j)|:n MEMBER OF(:j)
`;

export function words(text: string): readonly string[] {
  return text
    .trim()
    .split(/\n|(?<!\\)\|/)
    .map((word) => word.replaceAll('\\|', '|'));
}

export const TEMPLATES: Readonly<Record<ValueKind, readonly string[]>> = {
  number: words(NUMBERS),
  text: words(TEXTS),
  moment: words(MOMENTS),
  time: words(TIMES),
  json: words(JSONS),
  condition: words(CONDITIONS),
};

export const AGGREGATES: Readonly<Record<'number' | 'text' | 'moment', readonly string[]>> = {
  number: words(
    'COUNT(*)|COUNT(:x)|COUNT(DISTINCT :x)|COUNT(DISTINCT :n, :s)|SUM(:n)|SUM(DISTINCT :n)|AVG(:n)|MIN(:n)|MAX(:n)|BIT_AND(:n)|BIT_OR(:n)|BIT_XOR(:n)|MAX(:n) - MIN(:n)|SUM(:c)|STD(:i)|VAR_SAMP(:n)',
  ),
  text: words(
    "MIN(:s)|MAX(:s)|GROUP_CONCAT(:n ORDER BY 1)|GROUP_CONCAT(DISTINCT LOWER(:s) ORDER BY 1 DESC)|GROUP_CONCAT(CONVERT(:s USING utf8mb4) COLLATE utf8mb4_0900_bin ORDER BY 1 SEPARATOR '-')|MAX(:x)",
  ),
  moment: words('MIN(:d)|MAX(:d)'),
};

/** Over the rows of a query in the order of `:o`, which leaves no two alike. */
export const WINDOWS: Readonly<Record<'number' | 'text', readonly string[]>> = {
  number: words(
    'ROW_NUMBER() OVER (ORDER BY :o)|RANK() OVER (ORDER BY :n + 0)|DENSE_RANK() OVER (ORDER BY LOWER(:s))|PERCENT_RANK() OVER (ORDER BY :n + 0)|CUME_DIST() OVER (ORDER BY :n + 0)|NTILE(3) OVER (ORDER BY :o)|COUNT(:x) OVER (PARTITION BY :c)|SUM(:i) OVER (ORDER BY :o ROWS BETWEEN 2 PRECEDING AND CURRENT ROW)|SUM(:n) OVER (ORDER BY :o)|LAG(:n) OVER (ORDER BY :o)|LEAD(:n, 2, 0) OVER (ORDER BY :o)|AVG(:i) OVER (PARTITION BY :c ORDER BY :o ROWS 1 PRECEDING)',
  ),
  text: words(
    'FIRST_VALUE(:s) OVER (ORDER BY :o)|LAST_VALUE(:s) OVER (ORDER BY :o ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)|NTH_VALUE(:s, 2) OVER (ORDER BY :o)|MAX(:s) OVER (PARTITION BY :c)|LAG(:d, 1) OVER (ORDER BY :o DESC)',
  ),
};

export const UNITS = ['DAY', 'MONTH', 'YEAR', 'HOUR', 'MINUTE', 'SECOND', 'WEEK', 'QUARTER', 'MICROSECOND'] as const;

/** The templates that a generator draws from. */
export interface Vocabulary {
  readonly scalars: typeof TEMPLATES;
  readonly aggregates: typeof AGGREGATES;
  readonly windows: typeof WINDOWS;
  /** Whether literals may have control characters, and characters that a column's character set lacks. */
  readonly hasSpecialStrings?: boolean;
}

export const FULL_VOCABULARY: Vocabulary = { scalars: TEMPLATES, aggregates: AGGREGATES, windows: WINDOWS };

/** It adds narrowing conversions, and bare values of every type as conditions. */
export const EXTENDED_VOCABULARY: Vocabulary = {
  ...FULL_VOCABULARY,
  scalars: {
    ...TEMPLATES,
    text: [
      ...TEMPLATES.text,
      ...words('CONVERT(:s USING ascii)|CONVERT(:s USING utf8mb3)|CAST(:s AS CHAR CHARSET latin1)'),
    ],
    condition: [...TEMPLATES.condition, ...words(':s|:d|:t|:j')],
  },
  hasSpecialStrings: true,
};
