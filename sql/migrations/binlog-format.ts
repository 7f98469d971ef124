/** Upgrades the binlog's event format. This is allowed only when every binlog node supports the new format. */

import { eventFormatAt, version } from '../../base/index.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import {
  binlogSettingsKey,
  decodeBinlogSettings,
  encodeBinlogRecord,
  hasRetiredEventFormat,
} from '../schema/catalog/binlog-records.ts';
import { serverVersion, versionIdOf } from '../session/variables/announced-version.ts';
import type { RecordMigrationContext } from './migration.ts';

/**
 * Switches to the newest event format that the active feature version allows, for all transactions that commit after this
 * call. Returns whether it has changed the log's settings. The files of a retired format end before this commit, which
 * each binlog node sees to (`binlog/format-change.ts`).
 *
 * A log that a release before 0.19.0 began also names this release from its next file on. Otherwise, 0.19.0 would give
 * the tables that it creates from this log string keys of format 1.
 */
export async function adoptNewestFormat({ storage, featureVersion }: RecordMigrationContext): Promise<boolean> {
  const hasChanged = await inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogSettingsKey);
    if (record === undefined) return false;
    const settings = decodeBinlogSettings(record);
    const release = settings.serverVersion.split('-Shoal-')[1];
    const renames = release !== undefined && versionIdOf(release) < versionIdOf('0.19.0');
    const eventFormat = Math.max(settings.eventFormat ?? 1, eventFormatAt(featureVersion));
    if (eventFormat === settings.eventFormat && !renames) return false;
    const renamed = renames && { serverVersion: serverVersion(version, '8.0') };
    const migrated = hasRetiredEventFormat(settings) && { wasMigrated: true as const };
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...settings, eventFormat, ...renamed, ...migrated }));
    return true;
  });
  if (hasChanged) storage.notices?.publish('settings');
  return hasChanged;
}
