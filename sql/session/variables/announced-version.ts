/** The MySQL version that a database announces. It is stored in the KV, so that an upgrade of Shoal never changes it. */

import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { mysqlVersionKey } from '../../metadata/meta-keys.ts';
import { changeKeys } from '../../metadata/metadata-transaction.ts';

const RELEASES = { '8.0': '8.0.44', '8.4': '8.4.7' } as const;

export type MysqlVersion = keyof typeof RELEASES;

/** Returns the version string for the greeting and VERSION(). Clients use it to decide which features to use. */
export function serverVersion(shoalVersion: string, announced: MysqlVersion): string {
  return `${RELEASES[announced]}-Shoal-${shoalVersion}`;
}

/** Call it in the transaction that creates the database. */
export function storeInitialVersion(transaction: Transaction): void {
  transaction.put(mysqlVersionKey, Buffer.from('8.4'));
}

/** A database without a record announces 8.0. */
async function storedVersion(storage: Storage): Promise<MysqlVersion> {
  const value = await storage.snapshot(await storage.currentTs()).get(mysqlVersionKey);
  return value !== undefined && Buffer.from(value).toString() === '8.4' ? '8.4' : '8.0';
}

/** The version that a running server announces. A restore changes it, unless the server was started with a choice. */
export class AnnouncedVersion {
  readonly #storage: Storage;
  readonly #shoalVersion: string;
  readonly #chosen: MysqlVersion | undefined;
  /** A result of `serverVersion`. */
  text = '';

  private constructor(storage: Storage, shoalVersion: string, chosen: MysqlVersion | undefined) {
    this.#storage = storage;
    this.#shoalVersion = shoalVersion;
    this.#chosen = chosen;
  }

  static async open(
    storage: Storage,
    shoalVersion: string,
    chosen: MysqlVersion | undefined,
  ): Promise<AnnouncedVersion> {
    const version = new AnnouncedVersion(storage, shoalVersion, chosen);
    await version.storeChoice();
    await version.reload();
    return version;
  }

  /** Stores the version that the server was started with, if there is one. */
  async storeChoice(): Promise<void> {
    const chosen = this.#chosen;
    if (chosen !== undefined && chosen !== (await storedVersion(this.#storage)))
      await changeKeys(this.#storage, [{ key: mysqlVersionKey, value: Buffer.from(chosen) }]);
  }

  /** Returns whether the version has changed. */
  async reload(): Promise<boolean> {
    const before = this.text;
    this.text = serverVersion(this.#shoalVersion, this.#chosen ?? (await storedVersion(this.#storage)));
    return this.text !== before;
  }

  /** The system variables that show the version. */
  get variables(): readonly (readonly [name: string, value: string])[] {
    return [
      ['version', this.text],
      ['innodb_version', this.text.replace(/-.*/, '')],
    ];
  }
}

/** Converts a version such as `8.0.44-…` to 80044. */
export function versionIdOf(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split(/\D/, 3).map(Number);
  return major * 10_000 + minor * 100 + patch;
}
