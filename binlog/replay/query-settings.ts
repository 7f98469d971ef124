/** Converts the status variables of a QUERY event to session variables. */

import { quoteShowCreateString } from '../../parser/index.ts';
import { type QueryEvent, STOPWORDS_OFF } from '../format/events.ts';
import { OPTION } from '../translate/status-variables.ts';

/** The modes of MySQL 5.7 and MariaDB that MySQL 8.0 has removed, such as NO_AUTO_CREATE_USER. */
const REMOVED_SQL_MODES = 0x1003_ff00n;

/** Returns the session variables of a QUERY event, with their values as SQL literals. */
export function querySettings(
  event: QueryEvent,
  seconds: number,
  timeZone = event.timeZone,
): Readonly<Record<string, string>> {
  const { options = 0, sqlMode, collations } = event;
  const isOn = (flag: number): string => ((options & flag) === 0 ? '1' : '0');
  const [client, connection, server] = collations;
  const [increment, offset] = event.increments ?? [1, 1];
  return {
    foreign_key_checks: isOn(OPTION.noForeignKeyChecks),
    unique_checks: isOn(OPTION.relaxedUniqueChecks),
    timestamp: `${seconds}.${String(event.microseconds ?? 0).padStart(6, '0')}`,
    sql_mode: String(sqlMode & ~REMOVED_SQL_MODES),
    character_set_client: String(client),
    collation_connection: String(connection),
    collation_server: String(server),
    auto_increment_increment: String(increment),
    auto_increment_offset: String(offset),
    lc_time_names: String(event.locale ?? 0),
    ...(event.text.endsWith(STOPWORDS_OFF) && { innodb_ft_enable_stopword: '0' }),
    ...(timeZone !== undefined && { time_zone: quoteShowCreateString(timeZone) }),
    ...(event.timestampsAreNullable !== undefined && {
      explicit_defaults_for_timestamp: event.timestampsAreNullable ? '1' : '0',
    }),
    ...(event.defaultCollation !== undefined && { default_collation_for_utf8mb4: String(event.defaultCollation) }),
  };
}
