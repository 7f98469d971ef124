/**
 * Generates queries that must return no rows. They cover results that are constrained but not determined, such as a
 * random sample, and faults that every variant would share.
 */

import type { Choices } from '../choices.ts';
import type { Expressions } from '../expressions.ts';
import { type Piece, sql } from '../piece.ts';
import { scopeColumns, type Table } from '../tables.ts';

export function drawViolations(choices: Choices, expressions: Expressions, table: Table): Piece {
  const { name } = table;
  const columns = scopeColumns(table, name);
  const key = choices.of(choices.once(2) ? columns : columns.filter(({ kind }) => kind === 'text'));
  const ofKey = expressions.of(key.kind, { columns: [{ ...key, sql: 'k' }] }, choices.below(2));
  const filter = choices.once(8) ? 'RAND() < 0.5' : sql`CRC32(${ofKey}) % 3 > 0`;
  const isPartial = `n <> (SELECT COUNT(*) FROM ${name} WHERE ${key.sql} <=> d.k)`;
  const condition = expressions.of('condition', { columns }, 2);
  const count = (where: Piece): Piece => sql`(SELECT COUNT(*) FROM ${name} WHERE ${where})`;
  const micros = String(BigInt(choices.below(2 ** 28)) * 1_000_000_007n);
  const charset = choices.of(['ascii', 'latin1', 'utf8mb3']);
  const converted = `CONVERT(${columns[2]?.sql} USING ${charset})`;
  return choices.of([
    // A converted string has only characters that its bytes can represent.
    sql`SELECT id FROM ${name} WHERE ${converted} <> CONVERT(CAST(${converted} AS BINARY) USING ${charset})`,
    // Whichever of its equal values represents a group, a filter keeps or drops all of its rows.
    sql`SELECT * FROM (SELECT ${key.sql} AS k, COUNT(*) AS n FROM ${name} GROUP BY k HAVING ${filter}) d WHERE ${isPartial}`,
    sql`SELECT * FROM (SELECT ${key.sql} AS k, COUNT(*) OVER (PARTITION BY ${key.sql}) AS n FROM ${name}) d WHERE ${filter} AND ${isPartial}`,
    sql`SELECT k FROM (SELECT ${key.sql} AS k FROM ${name} EXCEPT SELECT ${key.sql} FROM ${name} WHERE id % 2) d WHERE ${filter} AND k IN (SELECT ${key.sql} FROM ${name} WHERE id % 2)`,
    // A filter sees the same random value as the result.
    sql`SELECT k FROM (SELECT FLOOR(RAND() * 3) AS k FROM ${name} GROUP BY k HAVING k = 1 LIMIT 9) d WHERE k <> 1`,
    // A condition is true, false or NULL for each row.
    sql`SELECT 1 FROM DUAL WHERE ${count(condition)} + ${count(sql`NOT (${condition})`)} + ${count(sql`(NOT (${condition})) IS NULL`)} <> ${count(sql`TRUE`)}`,
    // Date arithmetic is exact over the whole range of years.
    sql`SELECT 1 FROM DUAL WHERE TIMESTAMPDIFF(MICROSECOND, '1000-01-01', '1000-01-01' + INTERVAL ${micros} MICROSECOND) <> ${micros}`,
  ]);
}
