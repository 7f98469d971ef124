/**
 * Configures the optional binlogs that are written in addition to the main one, which the code calls "side logs". They
 * are a binlog in MariaDB's format, and the streams `stream1` to `streamN`, which each hold a part of the changes.
 */

import { createHash } from 'node:crypto';
import type { Ts } from '../../../base/index.ts';
import type { GtidSet } from '../../../engine/index.ts';
import { type BinlogSettings, MARIADB_LOG, type SecondaryBinlog } from './binlog-records.ts';

/** The starting point for a new side log: the timestamp `after`, and the main log's GTID set at that time. */
export interface SecondaryBinlogOrigin {
  readonly uuid: string;
  readonly after: Ts;
  readonly executed: GtidSet;
}

/** Derives a deterministic GTID source UUID for a side log. */
export function sideLogUuid({ uuid, after }: Omit<SecondaryBinlogOrigin, 'executed'>, name: string): string {
  const hex = createHash('sha256').update(`${uuid} ${after} ${name}`).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

function newSecondaryBinlog(
  place: SecondaryBinlogOrigin,
  { sides: _, ...settings }: BinlogSettings,
  name: string,
): SecondaryBinlog {
  // One purged GTID represents all older data.
  const purged = place.executed.isEmpty ? 0 : 1;
  return {
    name,
    start: { uuid: sideLogUuid(place, name), after: String(place.after), purged, firstFile: 1, settings },
  };
}

export function withMariaDbLog(settings: BinlogSettings, place: SecondaryBinlogOrigin, isOn: boolean): BinlogSettings {
  const { sides = [] } = settings;
  const others = sides.filter(({ name }) => name !== MARIADB_LOG);
  if (!isOn) return { ...settings, sides: others };
  return others.length < sides.length
    ? settings
    : { ...settings, sides: [...others, newSecondaryBinlog(place, settings, MARIADB_LOG)] };
}

export function binlogStreamsOf({ sides = [] }: BinlogSettings): readonly SecondaryBinlog[] {
  return sides.filter(({ part }) => part !== undefined);
}

/** Configures the logs `stream1` to `stream<count>`. Changing the count restarts all of them. */
export function withBinlogStreams(
  settings: BinlogSettings,
  place: SecondaryBinlogOrigin,
  count: number,
): BinlogSettings {
  if (binlogStreamsOf(settings).length === count) return settings;
  const others = (settings.sides ?? []).filter(({ part }) => part === undefined);
  const syncUuid = sideLogUuid(place, 'streams');
  const streams = Array.from({ length: count }, (_, index) => ({
    ...newSecondaryBinlog(place, settings, `stream${index + 1}`),
    part: { index, count },
    syncUuid,
  }));
  return { ...settings, sides: [...others, ...streams] };
}

/** Restarts all side logs together with the main log. */
export function restartSecondaryBinlogs(
  sides: readonly SecondaryBinlog[] | undefined,
  after: string,
): readonly SecondaryBinlog[] | undefined {
  return sides?.map(({ start: { uuid, settings }, ...side }) => ({
    ...side,
    start: { uuid, after, purged: 0, firstFile: 1, settings },
  }));
}
