/** Converts session variables to the status variables of a QUERY event. */

import { findCharset, findCollation } from '../../engine/index.ts';
import { CLIENT_COLLATION, localeNumber, type SessionSettings, sqlModeNumber } from '../../sql/index.ts';
import type { QueryEvent } from '../format/events.ts';

const DEFAULT_COLLATION = 255;
const DEFAULT_SQL_MODE = 1_168_113_696n;
/** MySQL's session option bits in QUERY events. */
export const OPTION = { autoIsNull: 1 << 14, noForeignKeyChecks: 1 << 26, relaxedUniqueChecks: 1 << 27 } as const;

function collationId(name: string | number | null | undefined): number {
  return findCollation(String(name ?? ''))?.id ?? DEFAULT_COLLATION;
}

/**
 * Returns the client's collation id. SET NAMES and the handshake set the same collation for the client and the
 * connection.
 */
function clientCollation(charset: string, settings: SessionSettings): number {
  const named = settings[CLIENT_COLLATION] ?? settings['collation_connection'] ?? 'utf8mb4_0900_ai_ci';
  const collation = findCollation(String(named));
  return collation?.charset === charset ? collation.id : collationId(findCharset(charset)?.defaultCollation);
}

/**
 * Returns the status variables of a session. Missing settings have their defaults. `charset` is that of the SQL text,
 * if it differs from the client's.
 */
export function statusVariablesOf(
  settings: SessionSettings,
  charset = String(settings['character_set_client'] ?? 'utf8mb4'),
): Omit<QueryEvent, 'text' | 'database'> {
  const mode = settings['sql_mode'];
  const increments = ['auto_increment_increment', 'auto_increment_offset'].map((name) => Number(settings[name] ?? 1));
  const locale = localeNumber(String(settings['lc_time_names'] ?? 'en_US'));
  return {
    threadId: 0,
    options:
      (settings['sql_auto_is_null'] === 1 ? OPTION.autoIsNull : 0) |
      (settings['foreign_key_checks'] === 0 ? OPTION.noForeignKeyChecks : 0) |
      (settings['unique_checks'] === 0 ? OPTION.relaxedUniqueChecks : 0),
    sqlMode: mode === undefined ? DEFAULT_SQL_MODE : sqlModeNumber(String(mode)),
    collations: [
      clientCollation(charset, settings),
      collationId(settings['collation_connection']),
      collationId(settings['collation_server']),
    ],
    defaultCollation: collationId(settings['default_collation_for_utf8mb4']),
    ...(increments.every((value) => value === 1) ? {} : { increments: increments as [number, number] }),
    ...(locale === 0 ? {} : { locale }),
    ...(settings['time_zone'] === undefined ? {} : { timeZone: String(settings['time_zone']) }),
  };
}
