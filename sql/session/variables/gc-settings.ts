/**
 * `tidb_gc_life_time` and `tidb_gc_max_wait_time`. As in TiDB, SET GLOBAL stores them in the cluster, where every
 * garbage collector reads them, so they survive a restart.
 */

import { parseDuration } from '../../../base/index.ts';
import { type Datum, type SqlWarning, sqlErrors } from '../../../engine/index.ts';
import { changeRetention, DEFAULT_RETENTION, readRetention, type Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { requireVariable } from './variable-definition.ts';
import type { GlobalVariables } from './variable-store.ts';

export const GC_LIFE_TIME = 'tidb_gc_life_time';
const GC_MAX_WAIT_TIME = 'tidb_gc_max_wait_time';
const MIN_LIFE_MS = DEFAULT_RETENTION.lifeMs;
const MAX_LIFE_MS = 365 * 86_400_000;

/** As TiDB shows it: '10m0s', '24h0m0s'. */
function lifeTimeText(ms: number): string {
  const hours = Math.floor(ms / 3_600_000);
  return `${hours > 0 ? `${hours}h` : ''}${Math.floor(ms / 60_000) % 60}m${(ms % 60_000) / 1000}s`;
}

/** Returns the canonical text. A duration out of range is clamped with warning 1292; anything else is error 1231. */
export function gcLifeTimeValue(given: Datum, warn: (warning: SqlWarning) => void): string {
  const text = String(given ?? 'NULL');
  const ms = parseDuration(text);
  if (ms === undefined) throw sqlErrors.wrongValueForVariable(GC_LIFE_TIME, text);
  const clamped = Math.min(MAX_LIFE_MS, Math.max(MIN_LIFE_MS, ms));
  if (clamped !== ms) {
    const { errno, message } = sqlErrors.truncatedWrongValue(GC_LIFE_TIME, text);
    warn({ level: 'Warning', errno, message });
  }
  return lifeTimeText(Math.round(clamped));
}

/** Stores a value that SET GLOBAL has checked. Does nothing for other variables. */
export async function storeGcSetting(storage: Storage, name: string, value: Datum): Promise<void> {
  if (name !== GC_LIFE_TIME && name !== GC_MAX_WAIT_TIME) return;
  const change =
    name === GC_LIFE_TIME
      ? { lifeMs: parseDuration(String(value)) ?? MIN_LIFE_MS }
      : { maxWaitMs: Number(value) * 1000 };
  await inTransaction(storage, (transaction) => changeRetention(transaction, change));
}

/** Gives the variables the values that are stored. */
export async function loadGcSettings(storage: Storage, globals: GlobalVariables): Promise<void> {
  const { lifeMs, maxWaitMs } = await readRetention(storage);
  globals.set(requireVariable(GC_LIFE_TIME), lifeTimeText(lifeMs));
  globals.set(requireVariable(GC_MAX_WAIT_TIME), maxWaitMs / 1000);
}
