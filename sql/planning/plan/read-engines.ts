/** Parses tidb_isolation_read_engines, which lists the storage engines that a session's queries may read. */

import type { Datum } from '../../../engine/index.ts';

export interface ReadEngines {
  /** `tikv`: the row store. */
  readonly rows: boolean;
  /** `tiflash`: columnar replicas. */
  readonly columns: boolean;
}

const ENGINE_NAMES: ReadonlySet<string> = new Set(['tikv', 'tiflash', 'tidb']);

function engineNamesIn(value: Datum): readonly string[] {
  return String(value ?? '')
    .toLowerCase()
    .split(',')
    .map((name) => name.trim());
}

/** Returns whether the value is valid for the variable. */
export function areReadEngines(value: Datum): boolean {
  return engineNamesIn(value).every((name) => ENGINE_NAMES.has(name));
}

/** `value` is valid. */
export function readEngines(value: Datum): ReadEngines {
  const names = String(value ?? '').toLowerCase();
  return { rows: names.includes('tikv'), columns: names.includes('tiflash') };
}
