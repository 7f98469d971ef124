/** Translates a reporting query for DuckDB. `{a ~ b}` stands for `a` in MySQL's dialect and for `b` in DuckDB's. */

import type { Query } from '../workload.ts';

/** The value of NOW() in both systems, which is the end of the data. */
export const NOW = '2025-01-01 00:00:00';

const ALTERNATIVES = /\{([^~]*)~([^}]*)\}/g;

/** MySQL's functions that DuckDB lacks. DuckDB expands a macro before it optimizes the query. */
export const DIALECT_MACROS: readonly string[] = [
  'date_format(t, pattern) AS strftime(t, pattern)',
  'unix_timestamp(t) AS epoch_ms(t) // 1000',
  'from_unixtime(seconds) AS epoch_ms(seconds::BIGINT * 1000)',
  'days_between(later, earlier) AS later::DATE - earlier::DATE',
  'convert_tz(t, source, target) AS timezone(target, timezone(source, t))',
];

export function inBothDialects(sql: string): Omit<Query, 'name'> {
  const forDuckDb = sql
    .replace(ALTERNATIVES, '$2')
    .replaceAll('NOW()', `TIMESTAMP '${NOW}'`)
    .replaceAll('CURDATE()', `DATE '${NOW.slice(0, 10)}'`)
    .replaceAll('DATEDIFF(', 'days_between(')
    .replaceAll(' DIV ', ' // ')
    .replace(/[\w.]+->>'[^']*'/g, '($&)')
    .replace(/JSON_UNQUOTE\(JSON_EXTRACT\(([^)]*)\)\)/g, 'json_extract_string($1)')
    .replace(/TIMESTAMPDIFF\((\w+),/g, "date_sub('$1',")
    .replace(/GROUP BY (.*) WITH ROLLUP/, 'GROUP BY ROLLUP ($1)');
  return { forShoal: sql.replace(ALTERNATIVES, '$1'), forDuckDb };
}
