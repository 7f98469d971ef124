/** Asks a source for the settings that affect the meaning of its events and are not logged. */

import { findTimeZone, MICROS_PER_SECOND, type TimeZone } from '../../../../engine/index.ts';
import type { SourceDefaults } from '../../../statement/source-stream.ts';
import { offsetText } from '../../variables/ttl-settings.ts';
import type { SourceConnection } from './source-connection.ts';

/** Days in winter, in summer, and between the American and European transitions. Zones are compared on these. */
const TIME_ZONE_PROBE_DATES = ['2024-01-15', '2024-03-20', '2024-07-15', '2024-10-30'];

/**
 * MySQL knows only an abbreviation of its system zone, so that zone is recognized by its offsets. `systemTimeZone` is
 * undefined if none of the candidates has them.
 */
export async function readSourceDefaults(
  connection: Pick<SourceConnection, 'query'>,
  own: { readonly systemTimeZone: TimeZone; readonly timeZone: string },
): Promise<SourceDefaults> {
  const probes = TIME_ZONE_PROBE_DATES.map(
    (day) => `TIMESTAMPDIFF(SECOND, '${day}', CONVERT_TZ('${day} 00:00:00', '+00:00', 'SYSTEM'))`,
  );
  const [lowerCase, timeZone, systemName, ...offsets] = await connection.query(
    `SELECT @@GLOBAL.lower_case_table_names, @@GLOBAL.time_zone, @@GLOBAL.system_time_zone, ${probes.join(', ')}`,
  );
  const systemTimeZone = ['SYSTEM', own.timeZone, offsetText(Number(offsets[0])), systemName ?? ''].find((name) => {
    const zone = name === 'SYSTEM' ? own.systemTimeZone : findTimeZone(name);
    return TIME_ZONE_PROBE_DATES.every(
      (day, i) => zone?.offsetSecondsAt((Date.parse(day) / 1000) * MICROS_PER_SECOND) === Number(offsets[i]),
    );
  });
  // MariaDB and MySQL 5.7 do not have the variable.
  const [, partialRevokes] = await connection.query("SHOW GLOBAL VARIABLES LIKE 'partial_revokes'");
  return {
    systemTimeZone,
    timeZone: timeZone ?? undefined,
    foldsNames: lowerCase === '1',
    hasLiteralGrants: partialRevokes === 'ON',
  };
}
