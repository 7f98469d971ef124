/** TPC-DS, with the generator and the 99 queries of DuckDB's extension. */

import type { Query, Workload } from './workload.ts';

/** MySQL has no NULLS FIRST or NULLS LAST, so both systems run the queries without them. */
function withoutNullOrder(sql: string): string {
  return sql
    .replace(/\s+NULLS\s+(FIRST|LAST)/gi, '')
    .trim()
    .replace(/;$/, '');
}

/** Uses MySQL's syntax for ROLLUP and for a cast to an integer. Its table aliases are case-sensitive. */
function inMysqlDialect(sql: string): string {
  return sql
    .replace(/GROUP\s+BY\s+ROLLUP\s*\(([^)]*)\)/gi, 'GROUP BY $1 WITH ROLLUP')
    .replace(/\bAS INT(EGER)?\)/gi, 'AS SIGNED)')
    .replace(/\b(CATALOG|STORE)\b/g, (alias) => alias.toLowerCase());
}

/** DuckDB computes quotients in floating point, so 29/200 would be rounded to 0.14. MySQL's decimal gives 0.15. */
function withHalvesRoundedUp(sql: string): string {
  return sql.replace('round((ss_qty*1.00)/', 'round(1e-12 + (ss_qty*1.00)/');
}

export const tpcds: Workload = {
  database: 'tpcds',
  // The queries quote names with double quotes, and concatenate with `||`.
  sessionSettings: "sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,IGNORE_SPACE,STRICT_TRANS_TABLES'",

  async generate(duckDb, scale): Promise<void> {
    await duckDb.loadExtension('tpcds');
    await duckDb.query(`CALL dsdgen(sf = ${scale})`);
  },

  primaryKey(table, columns): readonly string[] {
    if (table === 'inventory') return columns.slice(0, 3);
    if (!/_(sales|returns)$/.test(table)) return columns.slice(0, 1);
    return [/_item_sk$/, /_(ticket|order)_number$/].flatMap((part) => columns.filter((name) => part.test(name)));
  },

  columnType: (type) => (type === 'BIGINT' ? 'INT' : undefined),

  async queries(duckDb): Promise<readonly Query[]> {
    await duckDb.loadExtension('tpcds');
    const rows = await duckDb.query('SELECT query_nr, query FROM tpcds_queries() ORDER BY query_nr');
    return rows.map(([number, text]) => {
      const sql = withoutNullOrder(String(text));
      return { name: String(number), forDuckDb: withHalvesRoundedUp(sql), forShoal: inMysqlDialect(sql) };
    });
  },
};
