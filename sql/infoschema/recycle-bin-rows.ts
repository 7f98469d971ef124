/** The rows of information_schema.RECYCLE_BIN: what FLASHBACK TABLE and FLASHBACK DATABASE can bring back. */

import { MICROS_PER_MS, physicalMsOf } from '../../base/index.ts';
import type { DateTime } from '../../engine/index.ts';
import { readRetention } from '../../tikv-lite/index.ts';
import { listRecycled, oldestRecoverable, readableEntries } from '../schema/catalog/recycle-bin.ts';
import { type RowProviders, type VirtualContext, type VirtualRow, zonedTime } from './virtual-rows.ts';

async function recycleBin({ server, statement: { access, evaluation } }: VirtualContext): Promise<VirtualRow[]> {
  const { storage, clockHistory } = server;
  const { lifeMs } = await readRetention(storage);
  const reader = storage.snapshot(await storage.currentTs());
  const entries = await readableEntries(
    await listRecycled(reader, await oldestRecoverable(storage), () => true),
    access,
  );
  const time = (ms: number): DateTime | null =>
    zonedTime((ms - clockHistory.skew.largeSkewMs) * MICROS_PER_MS, evaluation.timeZone);
  return entries.map(({ database, table, statement, ts, rows }) => ({
    TABLE_SCHEMA: database,
    TABLE_NAME: table ?? null,
    STATEMENT: statement,
    TABLE_ROWS: rows ?? null,
    DROP_TIME: time(physicalMsOf(ts)),
    EXPIRY_TIME: time(physicalMsOf(ts) + lifeMs),
    SNAPSHOT_TSO: String(ts),
  }));
}

export const recycleBinRows: RowProviders = { recycle_bin: recycleBin };
