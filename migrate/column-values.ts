/** How the values of each column type are read, written and checksummed without loss. */

import { quoteIdentifier } from '../parser/index.ts';
import type { Column, Table } from './schema.ts';
import { zoneDependentColumns } from './time-zones.ts';

/**
 * - `plain`: numbers, times, and MariaDB's UUIDs and addresses, whose text is exact and ASCII.
 * - `float`: the text of a FLOAT has only six digits, so the value is read as a DOUBLE. Like Shoal, the addition
 *   turns a negative zero into zero.
 * - `bits`: BIT, ENUM and SET are read as numbers. The text of an ENUM cannot tell the error value from an empty member.
 * - `text` and `bytes`: the stored bytes, without conversion.
 */
export type ValueKind = 'plain' | 'float' | 'bits' | 'json' | 'text' | 'bytes';

export function kindOf({ type, charset }: Column): ValueKind {
  if (/^(\w*int|decimal|date|datetime|timestamp|time|year|uuid|inet[46])$/.test(type) && !type.endsWith('point'))
    return 'plain';
  if (type === 'float' || type === 'double') return 'float';
  if (type === 'bit' || type === 'enum' || type === 'set') return 'bits';
  if (type === 'json') return 'json';
  return charset?.startsWith('utf8') === true ? 'text' : 'bytes';
}

/** Returns the columns whose values are copied. The target computes the virtual ones. */
export function storedColumns({ columns }: Table): readonly Column[] {
  return columns.filter(({ isVirtual }) => !isVirtual);
}

export function selectExpression(column: Column): string {
  const [name, kind] = [quoteIdentifier(column.name), kindOf(column)];
  if (kind === 'float') return `${name} + 0e0`;
  if (column.type === 'vector') return `CAST(${name} AS BINARY)`;
  return kind === 'bits' ? `CAST(${name} AS UNSIGNED)` : name;
}

/** Like `selectExpression`, for a target session in any time zone. A zero TIMESTAMP takes no offset. */
export function selectWithZoneOffset(column: Column): string {
  const value = selectExpression(column);
  return column.type === 'timestamp' ? `CONCAT(${value}, IF(YEAR(${value}) > 0, '+00:00', ''))` : value;
}

/** Returns the part of LOAD DATA after the table's name. Fields are separated by tabs and escaped with backslashes. */
export function loadDataClauses(columns: readonly Column[]): string {
  // The target reads UTF-8 faster than binary data.
  const isBinary = columns.some((column) => kindOf(column) === 'bytes');
  const assignments: string[] = [];
  const fields = columns.map((column, i) => {
    const [name, kind] = [quoteIdentifier(column.name), kindOf(column)];
    if (kind === 'bits') assignments.push(`${name} = CAST(@f${i} AS UNSIGNED)`);
    else if (kind === 'json' && isBinary) assignments.push(`${name} = CONVERT(@f${i} USING utf8mb4)`);
    else return name;
    return `@f${i}`;
  });
  const set = assignments.length === 0 ? '' : ` SET ${assignments.join(', ')}`;
  return `CHARACTER SET ${isBinary ? 'binary' : 'utf8mb4'} (${fields.join(', ')})${set}`;
}

/** Returns the SQL literal for a value that `selectExpression` has read. */
export function literalOf(column: Column, value: Buffer | null): string {
  if (value === null) return 'NULL';
  const kind = kindOf(column);
  if (kind === 'bits') return value.toString();
  if (kind === 'plain' || kind === 'float') return `'${value.toString()}'`;
  return kind === 'json' ? `CONVERT(x'${value.toString('hex')}' USING utf8mb4)` : `x'${value.toString('hex')}'`;
}

/**
 * Returns the binary exponent and the mantissa of a number as integers. MySQL shortens the text of a DOUBLE inside an
 * expression. The odd offset keeps rounding errors of the logarithm away from powers of two.
 */
function exactFloatExpression(name: string): string {
  const exponent = `FLOOR(LOG2(GREATEST(ABS(${name} + 0e0), 1e-307)) - 0.4321e0)`;
  return `CONCAT(CAST(${exponent} AS SIGNED), ':', CAST(${name} / POW(2, ${exponent}) * POW(2, 55) AS SIGNED))`;
}

/** Returns an expression for a 32-bit hash of a row, which has the same value in MySQL, MariaDB and Shoal. */
export function rowHash(table: Table): string {
  const zoned = zoneDependentColumns(table);
  const parts = table.columns.map((column) => {
    if (zoned.includes(column)) return "''";
    const kind = kindOf(column);
    const value = kind === 'float' ? exactFloatExpression(quoteIdentifier(column.name)) : selectExpression(column);
    // Strings are hashed separately, which avoids ambiguous separators, mixed character sets and max_allowed_packet.
    const text = kind === 'plain' || kind === 'bits' ? `CONCAT(${value})` : `CRC32(${value})`;
    // The number of a member says nothing about its text.
    const member = column.type === 'enum' || column.type === 'set' ? `, CRC32(${quoteIdentifier(column.name)})` : '';
    return `IFNULL(${text}, 'N')${member}`;
  });
  return `CRC32(CONCAT_WS('#', ${parts.join(', ')}))`;
}
