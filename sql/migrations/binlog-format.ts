/** Upgrades the binlog's event format. This is allowed only when every binlog node supports the new format. */

import { eventFormatAt, hasFeature, version } from '../../base/index.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import { binlogSettingsKey, decodeBinlogSettings, encodeBinlogRecord } from '../schema/catalog/binlog-records.ts';
import { serverVersion, writesLegacyKeys } from '../session/variables/announced-version.ts';
import type { RecordMigrationContext } from './migration.ts';

/**
 * Switches to the newest event format that the active feature version allows, for all transactions that commit after this
 * call. Returns whether it has changed the log's settings.
 *
 * A log that an earlier release began also names this release from its next file on. Until then, replicas and restores
 * give the log's new tables legacy keys.
 */
export async function adoptNewestFormat({ storage, featureVersion }: RecordMigrationContext): Promise<boolean> {
  const eventFormat = eventFormatAt(featureVersion);
  const hasCollationKeys = hasFeature(featureVersion, 'collation-keys');
  const hasChanged = await inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogSettingsKey);
    if (record === undefined) return false;
    const settings = decodeBinlogSettings(record);
    const renames = hasCollationKeys && writesLegacyKeys(settings.serverVersion);
    if ((settings.eventFormat ?? 1) >= eventFormat && !renames) return false;
    const renamed = renames && { serverVersion: serverVersion(version, '8.0') };
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...settings, eventFormat, ...renamed }));
    return true;
  });
  if (hasChanged) storage.notices?.publish('settings');
  return hasChanged;
}
