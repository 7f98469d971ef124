/**
 * Finds the rows of a target table that differ from a new snapshot of the source. Both servers group the rows of a key
 * range into buckets by row hash, and the buckets whose checksums differ are replaced. This needs no record of how far an
 * earlier attempt came. A table without a primary key is one range.
 *
 * The ranges divide the rows of each server, even if the two order some keys differently. Such a row only makes a bucket
 * differ in two ranges.
 */

import { quoteIdentifier } from '../parser/index.ts';
import { literalOf, rowHash, selectExpression } from './column-values.ts';
import type { Connection, RawRow } from './connection.ts';
import type { Table } from './schema.ts';
import { sqlName } from './sql-text.ts';

const ROWS_PER_RANGE = 200_000;
const DELETED_ROWS_PER_TRANSACTION = 50_000;
const ROWS_PER_CHECKSUM_BUCKET = 8;
const MIN_CHECKSUM_BUCKETS = 64;
const MAX_CHECKSUM_BUCKETS = 1 << 17;
/** If a larger share of the buckets differs, the whole range is replaced. */
const MAX_RECOPIED_FRACTION = 0.25;

interface TablePair {
  readonly source: Connection;
  readonly target: Connection;
  readonly table: Table;
}

export interface TableRepair {
  readonly keptRows: number;
  /** Conditions that select the source's other rows. */
  readonly missing: readonly string[];
}

/** Returns the ORDER BY clause for the primary key, if the table has one. */
export function keyOrder({ key }: Table, direction: 'ASC' | 'DESC' = 'ASC'): string {
  return key.length === 0
    ? ''
    : `ORDER BY ${key.map(({ name }) => `${quoteIdentifier(name)} ${direction}`).join(', ')}`;
}

/** MySQL uses no index for an inequality of rows, so the comparison is spelled out. */
function compareKey({ key }: Table, operator: '>' | '<=', values: RawRow): string {
  return key.reduceRight((rest, column, at) => {
    const [name, value] = [quoteIdentifier(column.name), literalOf(column, values[at] ?? null)];
    if (rest === '') return `${name} ${operator} ${value}`;
    return `(${name} ${operator[0]} ${value} OR ${name} = ${value} AND ${rest})`;
  }, '');
}

/** Divides the rows of the target, which must have some. `rest` selects the keys after its last row. */
async function keyRanges({ target, table }: TablePair): Promise<{ ranges: string[]; rest: string[] }> {
  if (table.key.length === 0) return { ranges: ['TRUE'], rest: [] };
  const select = `SELECT ${table.key.map(selectExpression).join(', ')} FROM ${sqlName(table)}`;
  const [last = []] = await target.rawRows(`${select} ${keyOrder(table, 'DESC')} LIMIT 1`);
  const ranges: string[] = [];
  for (let from = 'TRUE'; ;) {
    const [end] = await target.rawRows(`${select} WHERE ${from} ${keyOrder(table)} LIMIT ${ROWS_PER_RANGE}, 1`);
    ranges.push(`${from} AND ${compareKey(table, '<=', end ?? last)}`);
    from = compareKey(table, '>', end ?? last);
    if (end === undefined) return { ranges, rest: [from] };
  }
}

/** Returns the row count and the sum of the hashes of each bucket, one after the other. */
async function bucketChecksums(
  server: Connection,
  table: Table,
  range: string,
  buckets: number,
): Promise<BigUint64Array> {
  const sums = new BigUint64Array(2 * buckets);
  const hash = rowHash(table);
  const query = `SELECT ${hash} % ${buckets} AS shoal_bucket, COUNT(*), SUM(${hash})
    FROM ${sqlName(table)} WHERE ${range} GROUP BY 1`;
  for await (const rows of server.batches(query)) {
    for (const [bucket, count, sum] of rows) sums.set([BigInt(`${count}`), BigInt(`${sum}`)], 2 * Number(`${bucket}`));
  }
  return sums;
}

async function compareRange({ source, target, table }: TablePair, range: string): Promise<TableRepair> {
  const rows = Number(await target.value(`SELECT COUNT(*) FROM ${sqlName(table)} WHERE ${range}`));
  const buckets = Math.min(
    Math.max(Math.ceil(rows / ROWS_PER_CHECKSUM_BUCKET), MIN_CHECKSUM_BUCKETS),
    MAX_CHECKSUM_BUCKETS,
  );
  const [expected, found] = await Promise.all([
    bucketChecksums(source, table, range, buckets),
    bucketChecksums(target, table, range, buckets),
  ]);
  const different: number[] = [];
  let keptRows = 0;
  for (let bucket = 0, at = 0; bucket < buckets; bucket++, at += 2) {
    if (expected[at] === found[at] && expected[at + 1] === found[at + 1]) keptRows += Number(found[at]);
    else different.push(bucket);
  }
  if (different.length > buckets * MAX_RECOPIED_FRACTION) return { keptRows: 0, missing: [range] };
  const condition = `${range} AND ${rowHash(table)} % ${buckets} IN (${different.join()})`;
  return { keptRows, missing: different.length === 0 ? [] : [condition] };
}

/**
 * Deletes all outdated rows before any is replaced, because they may hold the unique keys of the new ones. Returns
 * undefined, without changing anything, if no row is worth keeping.
 */
export async function deleteOutdatedRows(pair: TablePair): Promise<TableRepair | undefined> {
  const { ranges, rest } = await keyRanges(pair);
  const outdated: string[] = [];
  let keptRows = 0;
  for (const range of ranges) {
    const repair = await compareRange(pair, range);
    keptRows += repair.keptRows;
    outdated.push(...repair.missing);
  }
  if (keptRows === 0) return undefined;
  for (const condition of outdated) {
    const deletion = `DELETE FROM ${sqlName(pair.table)} WHERE ${condition} LIMIT ${DELETED_ROWS_PER_TRANSACTION}`;
    while ((await pair.target.run(deletion)).affectedRows === DELETED_ROWS_PER_TRANSACTION);
  }
  return { keptRows, missing: [...outdated, ...rest] };
}
