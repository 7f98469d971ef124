/**
 * Generates the expressions of reporting tools: time buckets, time zones, rounded quotients, parts of strings and JSON
 * paths. The columnar engine compiles or memoizes them, and filters on them prune packs and partitions. None can fail.
 */

import type { Choices } from '../choices.ts';
import { NAMED_ZONES } from '../conditions.ts';
import type { ScopeColumn } from '../expressions.ts';
import { words } from '../templates.ts';

export type ReportColumn = Pick<ScopeColumn, 'sql' | 'kind' | 'type' | 'boundaries'>;
type Kind = 'moment' | 'number' | 'text' | 'json';

/** The templates by the kinds of their operand `#` and of their result. `:other` is another temporal column or a literal. */
const TEMPLATES: Readonly<Record<Kind, Partial<Record<Kind, readonly string[]>>>> = {
  moment: {
    moment: words(`
DATE(#)|CAST(# AS DATE)|CAST(# AS DATETIME)|CAST(# AS DATETIME(6))|LAST_DAY(#)|COALESCE(#, :other)|GREATEST(#, :other)
(# + INTERVAL :amount :unit)|(# - INTERVAL :amount :unit)|(# + INTERVAL 1.5 SECOND)|(# - INTERVAL '1:30' HOUR_MINUTE)
CONVERT_TZ(#, :zone, :zone)|CONVERT_TZ(#, @@time_zone, :zone)|DATE(# - INTERVAL WEEKDAY(#) DAY)
(DATE(#) + INTERVAL HOUR(#) HOUR)|FROM_UNIXTIME(UNIX_TIMESTAMP(#) DIV :divisor * 900)|FROM_UNIXTIME(UNIX_TIMESTAMP(#))
(MAKEDATE(YEAR(#), 1) + INTERVAL QUARTER(#) QUARTER)|STR_TO_DATE(DATE_FORMAT(#, '%Y-%m-01'), '%Y-%m-%d')`),
    number: words(`
YEAR(#)|QUARTER(#)|MONTH(#)|DAYOFWEEK(#)|WEEKDAY(#)|YEARWEEK(#, 3)|YEARWEEK(#)|HOUR(#)|MINUTE(#)|TIME_TO_SEC(#)|TO_DAYS(#)
TO_SECONDS(#)|UNIX_TIMESTAMP(#)|UNIX_TIMESTAMP(#)|EXTRACT(:unit FROM #)|EXTRACT(YEAR_MONTH FROM #)|(# < :other)|(# = :other)
DATEDIFF(#, :other)|DATEDIFF(:other, #)|TIMESTAMPDIFF(:unit, #, :other)|TIMESTAMPDIFF(:unit, :other, #)`),
    text: words(`
DATE_FORMAT(#, :format)|DATE_FORMAT(#, :format)|LEFT(#, :length)|DAYNAME(#)|CONCAT(TIME(#))|TIME_FORMAT(#, '%H')
CONCAT(YEAR(#), '-Q', QUARTER(:other))|FROM_UNIXTIME(UNIX_TIMESTAMP(#), :format)`),
  },
  number: {
    number: words(`
FLOOR(# / :divisor)|CEIL(# / :divisor)|ROUND(# / :divisor, :digits)|TRUNCATE(# / :divisor, :digits)|ROUND(#, :digits)
(# DIV :divisor)|(# % :divisor)|(# * 2.5)|(# - 7.0)|(0.5 - #)|CAST(# / :divisor AS SIGNED)|ROUND(# / 8e0, :digits)
CAST(# / :divisor AS DECIMAL(12, 2))|((# > 5) IS NOT TRUE)|(# IS FALSE)|SQRT(#)|LOG10(#)|POW(# % 100, 2)
ROUND(# * 1.0 / :divisor * 100, :digits)|FLOOR(# * 1.0 / :divisor * 3)`),
    text: words(`CONCAT(#, '')|CONCAT_WS('-', #, DATE(:other))`),
    moment: words('FROM_UNIXTIME(#)|FROM_UNIXTIME(# / 1000)'),
  },
  text: {
    text: words(`
LEFT(#, :length)|RIGHT(#, :length)|SUBSTRING(#, :digits, :length)|SUBSTRING(#, :digits)|LOWER(#)|UPPER(#)
SUBSTRING_INDEX(#, :delimiter, :digits)|SUBSTRING_INDEX(#, :delimiter, :digits)|COALESCE(#, 'none')|TRIM(#)|RTRIM(#)
REPLACE(#, :delimiter, :delimiter)|CONCAT(' ', #, id)|SUBSTRING(#, LOCATE('@', #) + 1)|LEFT(#, id % 4)`),
    number: words(
      `(LOWER(#) LIKE '%a%')|(UPPER(#) LIKE 'M_L%')|(LOWER(#) > 'b')|CHAR_LENGTH(#)|CAST(# AS DECIMAL(8, 1))|(# > 1.5)`,
    ),
  },
  json: {
    json: words('JSON_EXTRACT(#, :path)|JSON_EXTRACT(#, :path, :path)|JSON_EXTRACT(#, :paths)|JSON_KEYS(#, :path)'),
    text: words(`
JSON_UNQUOTE(JSON_EXTRACT(#, :path))|JSON_VALUE(#, :path)|JSON_VALUE(#, :path DEFAULT 'none' ON EMPTY)|JSON_TYPE(#)
JSON_UNQUOTE(JSON_EXTRACT(#, '$.a'))|CONCAT_WS('/', JSON_EXTRACT(#, :path), JSON_EXTRACT(#, :path))`),
    number: words(`
JSON_LENGTH(#, :path)|JSON_CONTAINS(#, '1', :path)|JSON_CONTAINS_PATH(#, 'all', :path, :paths)|(JSON_EXTRACT(#, :path) > 1)
(2 MEMBER OF (JSON_EXTRACT(#, :path)))|CAST(JSON_EXTRACT(#, :path) AS DECIMAL(10, 2))|(JSON_EXTRACT(#, :path) IS NULL)`),
  },
};

const ARGUMENTS: Readonly<Record<string, readonly string[]>> = {
  amount: words('0|1|-1|7|90|9000'),
  unit: words('MICROSECOND|SECOND|MINUTE|HOUR|DAY|DAY|WEEK|MONTH|QUARTER|YEAR'),
  zone: ['UTC', 'SYSTEM', '+05:45', '-09:30', ...NAMED_ZONES].map((zone) => `'${zone}'`),
  format: words(`'%Y'|'%Y-%m'|'%Y%m%d'|'%Y-%m-%d'|'%Y-%m-%d %H:00'|'%Y-%m-01'|'%x-%v'|'%H:%i'|'%d.%m. %T'`),
  length: words('0|1|4|7|10|12|13|15|18'),
  divisor: words('1|3|-7|2.5|50.0|900|1000|86400'),
  digits: words('-2|-1|0|1|2|5'),
  delimiter: words(`'a'|'-'|'@'|'ss'|'al'|''`),
  path: words(`'$'|'$.a'|'$.a'|'$.b'|'$.a.b'|'$.b.c'|'$.b[1]'|'$[0]'|'$[0].a'`),
  paths: words(`'$.*'|'$.a.*'|'$.b[*]'|'$**.b'`),
};

const LITERALS = words(`DATE'2020-02-29'|TIMESTAMP'2021-10-31 02:30:00'|TIMESTAMP'2024-01-31 12:00:00.5'`);
/** Larger numbers could overflow, and other strings may not be valid in the connection's character set. */
const SUITABLE_TYPES = /^(DATE|TIMESTAMP|JSON|INT$|DECIMAL\((\d|1[0-2]),|VARCHAR\(\d+\)$)/;

export class ReportExpressions {
  readonly #choices: Choices;
  readonly #columns: readonly ReportColumn[];

  constructor(choices: Choices, columns: readonly ReportColumn[]) {
    this.#choices = choices;
    this.#columns = columns.filter(({ type }) => SUITABLE_TYPES.test(type) && !type.includes('UNSIGNED'));
  }

  /** Returns a query on a table that has the columns and an `id`. */
  query(table: string): string {
    const choices = this.#choices;
    if (choices.once(2)) return `SELECT COUNT(*), SUM(id) FROM ${table} WHERE ${this.#filter()}`;
    const column = choices.of(this.#columns);
    const { template, kind } = this.#function(column);
    const value = template.replaceAll('#', () => column.sql);
    if (kind === 'text' && choices.once(2))
      return `SELECT id, v FROM (SELECT id, ${value} AS v FROM ${table} LIMIT 1000) AS d ORDER BY v`;
    if (kind === 'text' || kind === 'json') return `SELECT SUM(CRC32(${value}) * (id + 0.0)) FROM ${table}`;
    if (choices.once(2)) return `SELECT id, ${value} FROM ${table}`;
    return `SELECT MIN(id), COUNT(*) FROM ${table} GROUP BY ${value}`;
  }

  /** Compares a function of a column with its result for values that the column may have. */
  #filter(): string {
    const choices = this.#choices;
    if (choices.once(6))
      return `${choices.of(['', 'NOT '])}(${this.#filter()} ${choices.of(['AND', 'OR'])} ${this.#filter()})`;
    const column = choices.of(this.#columns.filter(({ boundaries }) => boundaries.length > 0));
    const { template, kind } = this.#function(column);
    const value = template.replaceAll('#', () => column.sql);
    if (kind === 'json') return `${value} IS NULL`;
    const bound = (): string => {
      const literal = choices.of(column.boundaries);
      const typed =
        column.kind === 'moment' ? `CAST(${literal} AS ${column.type.replace('TIMESTAMP', 'DATETIME')})` : literal;
      return template.replaceAll('#', () => typed);
    };
    if (choices.once(6)) return `${value} BETWEEN ${bound()} AND ${bound()}`;
    if (choices.once(6)) return `${value} IN (${bound()}, ${bound()})`;
    const sides = choices.once(4) ? [bound(), value] : [value, bound()];
    return sides.join(choices.of([' = ', ' = ', ' < ', ' <= ', ' > ', ' >= ']));
  }

  /** Composes up to three templates. */
  #function(column: ReportColumn): { readonly template: string; readonly kind: Kind } {
    const choices = this.#choices;
    const moments = this.#columns.filter(({ kind }) => kind === 'moment').map(({ sql }) => sql);
    const argument = (name: string): string => choices.of(ARGUMENTS[name] ?? (choices.once(2) ? moments : LITERALS));
    let [template, kind] = ['#', column.kind as Kind];
    for (let depth = choices.of([0, 1, 1, 1, 1, 2, 2, 2, 3]); depth > 0; depth--) {
      const all = Object.entries(TEMPLATES[kind]).flatMap(([result, texts]) => texts.map((text) => ({ result, text })));
      const { result, text } = choices.of(all);
      template = text.replace(/:([a-z]+)|#/g, (_, name?: string) => (name === undefined ? template : argument(name)));
      kind = result as Kind;
    }
    return { template, kind };
  }
}
