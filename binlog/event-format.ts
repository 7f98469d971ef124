/** Upgrades the binlog's event format. This is allowed only when every binlog node supports the new format. */

import {
  binlogSettingsKey,
  decodeBinlogSettings,
  EVENT_FORMAT,
  encodeBinlogRecord,
  inTransaction,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';

/** Switches to the newest event format for all transactions that commit after this call. */
export async function useNewestFormat(storage: Storage): Promise<void> {
  await inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogSettingsKey);
    if (record === undefined) return;
    const settings = decodeBinlogSettings(record);
    if ((settings.eventFormat ?? 1) >= EVENT_FORMAT) return;
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...settings, eventFormat: EVENT_FORMAT }));
  });
  storage.notices?.publish('settings');
}
