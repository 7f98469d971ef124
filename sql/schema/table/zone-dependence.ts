/**
 * Finds the generated columns, index expressions and CHECK constraints whose results may depend on the session's time
 * zone. The test is textual, and errs on the side of a dependence. The binlog's bytes depend on it, so a change needs a
 * new event format.
 */

import type { TableInfo } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';

/** `text` is an expression as the table stores it, in which all column names are quoted. */
export function dependsOnTimeZone({ columns }: TableInfo, text: string): boolean {
  const lower = text.toLowerCase();
  return (
    /\b(from_unixtime|unix_timestamp)\(/.test(lower) ||
    columns.some(({ name, type }) => type.name === 'timestamp' && lower.includes(quoteIdentifier(name.toLowerCase())))
  );
}

export function hasTimeZoneDependentRules(table: TableInfo): boolean {
  return (
    table.checks.some(({ text, enforced }) => enforced && dependsOnTimeZone(table, text)) ||
    table.columns.some(
      ({ generated, type }) =>
        generated !== undefined && (type.name === 'timestamp' || dependsOnTimeZone(table, generated.text)),
    )
  );
}
