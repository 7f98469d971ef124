/** Upgrades the binlog's event format. This is allowed only when every binlog node supports the new format. */

import {
  allGatewaysRecordCascades,
  binlogSettingsKey,
  CASCADE_FORMAT,
  decodeBinlogSettings,
  EVENT_FORMAT,
  encodeBinlogRecord,
  inTransaction,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';

/**
 * Switches to the newest event format that the gateways support, for all transactions that commit after this call.
 * Returns false if an older gateway holds the format back.
 */
export async function useNewestFormat(storage: Storage): Promise<boolean> {
  const ts = await storage.currentTs();
  const eventFormat = (await allGatewaysRecordCascades(storage.snapshot(ts), ts)) ? EVENT_FORMAT : CASCADE_FORMAT - 1;
  await inTransaction(storage, async (transaction) => {
    const record = await transaction.get(binlogSettingsKey);
    if (record === undefined) return;
    const settings = decodeBinlogSettings(record);
    if ((settings.eventFormat ?? 1) >= eventFormat) return;
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...settings, eventFormat }));
  });
  storage.notices?.publish('settings');
  return eventFormat === EVENT_FORMAT;
}
