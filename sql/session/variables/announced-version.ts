/** The MySQL version that a database announces. It is stored in the KV, so that an upgrade of Shoal never changes it. */

import { keyOf } from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { changeKeys } from '../../metadata/metadata-transaction.ts';

const KEY = keyOf('mshoal:mysql-version');
const RELEASES = { '8.0': '8.0.44', '8.4': '8.4.7' } as const;

export type MysqlVersion = keyof typeof RELEASES;

/** Returns the version string for the greeting and VERSION(). Clients use it to decide which features to use. */
export function serverVersion(shoalVersion: string, announced: MysqlVersion): string {
  return `${RELEASES[announced]}-Shoal-${shoalVersion}`;
}

/** Call it in the transaction that creates the database. */
export function storeInitialVersion(transaction: Transaction): void {
  transaction.put(KEY, Buffer.from('8.4'));
}

/** Returns the database's version, after changing it to `chosen` if that is given. Without a record, it is 8.0. */
export async function announcedVersion(storage: Storage, chosen: MysqlVersion | undefined): Promise<MysqlVersion> {
  const value = await storage.snapshot(await storage.currentTs()).get(KEY);
  const stored = value !== undefined && Buffer.from(value).toString() === '8.4' ? '8.4' : '8.0';
  if (chosen === undefined || chosen === stored) return stored;
  await changeKeys(storage, [{ key: KEY, value: Buffer.from(chosen) }]);
  return chosen;
}

/** Converts a version such as `8.0.44-…` to 80044. */
export function versionIdOf(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split(/\D/, 3).map(Number);
  return major * 10_000 + minor * 100 + patch;
}

/** The first release with the feature `collation-keys`. */
const COLLATION_KEYS_VERSION_ID = versionIdOf('0.19.0');

/** Returns whether a result of `serverVersion` names a release of Shoal that writes only legacy keys. */
export function writesLegacyKeys(announced: string): boolean {
  const shoalVersion = announced.split('-Shoal-')[1];
  return shoalVersion !== undefined && versionIdOf(shoalVersion) < COLLATION_KEYS_VERSION_ID;
}
