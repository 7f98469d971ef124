/**
 * Builds the query of `shoal export`. The text protocol loses information about two types: a FLOAT has only six digits, and a TIMESTAMP is
 * a local time, which is ambiguous when clocks are set back. The select list therefore converts such columns. The session keeps its time
 * zone, on which the meaning of a query or a view depends.
 */

import type { FieldPacket } from 'mysql2';
import type { Connection } from 'mysql2/promise';
import { quoteIdentifier } from '../../parser/index.ts';
import { encodeStatement } from '../shell/log-in.ts';
import type { RawRow } from '../shell/query-events.ts';

const QUERY = /^\s*(\(|(select|with|table|values|show)\s)/i;
const FLOAT_TYPE = 4;
const TIMESTAMP_TYPE = 7;
/** This many digits identify every single-precision number. */
const MAX_FLOAT_DIGITS = 9;
const MAX_FLOAT = (2 - 2 ** -23) * 2 ** 127;

interface Selection {
  readonly sql: string;
  /** The definitions of the columns before their conversion. */
  readonly fields?: readonly FieldPacket[];
}

/** For Parquet, the query returns TIMESTAMP values in UTC. Otherwise, it does so only for those that a local time would misstate. */
export async function selectionOf(
  driver: Connection,
  source: string,
  { database, isParquet }: { readonly database: string; readonly isParquet: boolean },
): Promise<Selection> {
  if (QUERY.test(source)) return convertedQuery(driver, source, isParquet);
  const dot = source.indexOf('.');
  const table = (dot < 0 ? [database, source] : [source.slice(0, dot), source.slice(dot + 1)])
    .map(quoteIdentifier)
    .join('.');
  // SHOW COLUMNS includes invisible columns, but omits those that the account may not read. For these, SELECT * fails.
  await driver.query(encodeStatement(`SELECT * FROM ${table} LIMIT 0`));
  const [columns] = await driver.query(encodeStatement(`SHOW COLUMNS FROM ${table}`));
  const names = (columns as unknown as RawRow[]).map(([name]) => quoteIdentifier(String(name)));
  const [, fields] = await driver.query(encodeStatement(`SELECT ${names.join(', ')} FROM ${table} LIMIT 0`));
  return { sql: `SELECT ${selectList(names, fields, isParquet)} FROM ${table}`, fields };
}

async function convertedQuery(driver: Connection, query: string, isParquet: boolean): Promise<Selection> {
  if (/^\s*show/i.test(query)) {
    // SHOW cannot be a derived table.
    if (isParquet) await driver.query("SET time_zone = '+00:00'");
    return { sql: query };
  }
  const prepared = await driver.prepare(encodeStatement(query));
  const fields = (prepared as unknown as { readonly statement: { readonly columns: FieldPacket[] } }).statement.columns;
  await prepared.close();
  if (!fields.some(({ columnType }) => columnType === FLOAT_TYPE || columnType === TIMESTAMP_TYPE))
    return { sql: query };
  const names = fields.map((_, at) => `c${at}`);
  // The outer query only projects, so it keeps the order of the rows.
  return {
    sql: `SELECT ${selectList(names, fields, isParquet)} FROM (${query.trimEnd().replace(/;$/, '')}\n) AS exported (${names.join(', ')})`,
    fields,
  };
}

function selectList(names: readonly string[], fields: readonly FieldPacket[], inUtc: boolean): string {
  const items = names.map((name, at) => {
    const { columnType, decimals } = fields[at] as FieldPacket;
    if (columnType === FLOAT_TYPE) return `${name} * 1e0`;
    if (columnType !== TIMESTAMP_TYPE) return name;
    const local = `CONCAT(${name})`;
    const utc = `CAST(${name} AT TIME ZONE '+00:00' AS DATETIME(${Math.min(decimals, 6)}))`;
    // The cast gives NULL for a zero date, which must reach the encoder.
    if (inUtc) return `COALESCE(${utc}, ${local})`;
    return `CASE WHEN UNIX_TIMESTAMP(${name}) = 0 THEN ${local}
      WHEN UNIX_TIMESTAMP(${name}) <> UNIX_TIMESTAMP(${local}) THEN CONCAT(${utc}, '+00:00') ELSE ${local} END`;
  });
  return items.join(', ');
}

/** Returns the fewest digits that identify a single-precision number. */
function shortestFloatText(value: Buffer): Buffer {
  const exact = Number(value.toString());
  // The server refuses the shortest text of the largest FLOAT, which is above it.
  if (exact === 0 || Math.abs(exact) === MAX_FLOAT) return value;
  let digits = 1;
  while (digits < MAX_FLOAT_DIGITS && Math.fround(Number(exact.toPrecision(digits))) !== exact) digits++;
  return Buffer.from(String(Number(exact.toPrecision(digits))));
}

export function withShortestFloatText(
  rows: readonly RawRow[],
  fields: readonly FieldPacket[] | undefined,
): readonly RawRow[] {
  if (fields?.some(({ columnType }) => columnType === FLOAT_TYPE) !== true) return rows;
  return rows.map((row) =>
    row.map((value, at) =>
      value !== null && fields[at]?.columnType === FLOAT_TYPE ? shortestFloatText(value) : value,
    ),
  );
}
