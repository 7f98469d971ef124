/** Converts MySQL 8 features that MariaDB lacks (collations, JSON columns and some statements) for MariaDB replicas. */

import { type ColumnInfo, findCollation, valueFormatterOf } from '../../engine/index.ts';
import { columnFormat, MYSQL_TYPE, type ValueWriter } from './column-format.ts';
import type { QueryEvent } from './events.ts';
import type { ColumnFormatAndCollation } from './table-format.ts';

/** Collation ids above this one differ between MySQL and MariaDB, or do not exist in MariaDB. */
const LAST_SHARED_COLLATION_ID = 247;
const GENERAL_COLLATION = { id: 45, name: 'utf8mb4_general_ci' };
const BINARY_COLLATION = { id: 46, name: 'utf8mb4_bin' };

function replacementCollation(name: string): typeof GENERAL_COLLATION {
  return /_(bin|cs)$/i.test(name) ? BINARY_COLLATION : GENERAL_COLLATION;
}

/** Returns the id of the same or the closest collation in MariaDB. */
export function mariaDbCollation(id: number): number {
  const collation = id > LAST_SHARED_COLLATION_ID ? findCollation(id) : undefined;
  return collation?.charset === 'utf8mb4' ? replacementCollation(collation.name).id : id;
}

/** Returns a column's format for MariaDB, which stores JSON as text. */
export function mariaDbColumn({ type, declaredType }: ColumnInfo): ColumnFormatAndCollation {
  if (type.name !== 'json' || declaredType !== undefined)
    return { format: columnFormat(type, declaredType), collationId: mariaDbCollation(type.collation.id) };
  const textOf = valueFormatterOf(type);
  const write: ValueWriter = (out, value) => void out.sizedText(textOf(value) ?? '', 4);
  return { format: { type: MYSQL_TYPE.blob, metadata: [4], write }, collationId: BINARY_COLLATION.id };
}

/**
 * Matches utf8mb4_0900 collation names. The first group matches strings, quoted names and comments, which are left
 * unchanged.
 */
const MYSQL_0900_COLLATION_PATTERN =
  /('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\/\*(?!!)[\s\S]*?\*\/)|\butf8mb4_(?:0900|\w+_0900)_\w+/gi;
const START_TRANSACTION_SUFFIX = /(\n\)) START TRANSACTION(?= |$)/;

/** Matches account management statements, which are omitted because MariaDB uses other authentication methods. */
const ACCOUNT_STATEMENT_PATTERN =
  /^\s*(?:(?:create|alter|drop|rename)\s+(?:user|role)|grant|revoke|set\s+(?:password|default\s+role))\b/i;

/** Matches the form in which Shoal logs this option, which MariaDB lacks. */
const READ_ONLY_DATABASE_PATTERN = /^ALTER DATABASE `(?:[^`]|``)+` READ ONLY = [01]$/;

export function isOmittedForMariaDb({ text }: Pick<QueryEvent, 'text'>): boolean {
  return ACCOUNT_STATEMENT_PATTERN.test(text) || READ_ONLY_DATABASE_PATTERN.test(text);
}

/** Rewrites a QUERY event to use only collations and syntax that MariaDB supports. */
export function mariaDbQuery<Event extends Pick<QueryEvent, 'collations'> & { readonly text?: string }>(
  event: Event,
): Event {
  const collations = event.collations.map(mariaDbCollation) as [number, number, number];
  if (event.text === undefined) return { ...event, collations };
  const text = event.text
    .replace(
      MYSQL_0900_COLLATION_PATTERN,
      (found, quoted: string | undefined) => quoted ?? replacementCollation(found).name,
    )
    .replace(START_TRANSACTION_SUFFIX, '$1');
  return { ...event, collations, text };
}
