/**
 * Assigns numbers to the combinations of session settings (sql_mode, character sets, ...) that the binlog logs with
 * each transaction. A cluster has few distinct combinations, which the code calls "kinds". Each is stored once in an
 * immutable KV record, and a transaction's changes carry only its number (`Transaction.beginStatement`).
 */

import { type Key, type KeyRange, keyOf, LruCache, prefixRange, reportIfBug } from '../../../base/index.ts';
import { MAX_SESSION_SETTINGS_ID, type Reader, type Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';

const PREFIX = 'mshoal:binlog:session:';
const SETTINGS_RANGE: KeyRange = prefixRange(keyOf(PREFIX));

/** System variables by name, in the same form as `DdlJob.session`. */
export type SessionSettings = Readonly<Record<string, string | number | null>>;

/**
 * A pseudo-variable for the client's collation, if it is neither the connection collation nor the default of the client
 * character set.
 */
export const CLIENT_COLLATION = 'client_collation';

function settingsKey(number: number): Key {
  return keyOf(`${PREFIX}${String(number).padStart(3, '0')}`);
}

/** Returns the number in the key of an interned settings record, or undefined for any other key. */
export function settingsIdOfKey(key: Key): number | undefined {
  return key.startsWith(PREFIX) ? Number(key.slice(PREFIX.length)) : undefined;
}

/** Returns all interned settings by number. */
export async function readInternedSettings(reader: Reader): Promise<ReadonlyMap<number, SessionSettings>> {
  const pairs = await scanAll(reader, SETTINGS_RANGE);
  return new Map(pairs.map(({ key, value }) => [settingsIdOfKey(key) ?? 0, decodeRecord(value)]));
}

/** Sessions with the same settings share the object. */
export interface InternedSettings {
  readonly settings: SessionSettings;
  /** 0 until a number is assigned. Until then, each transaction writes the settings in a binlog metadata record. */
  number: number;
}

/** The number of combinations that are cached. */
const MAX_CACHED_SETTINGS = 4096;

export class SettingsInterner {
  readonly #storage: Storage;
  readonly #cache = new LruCache<string, InternedSettings>(MAX_CACHED_SETTINGS);
  #pendingIdAssignment: Promise<void> = Promise.resolve();

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  intern(settings: SessionSettings): InternedSettings {
    const name = JSON.stringify(settings);
    let kind = this.#cache.get(name);
    if (kind === undefined) {
      kind = { settings, number: 0 };
      this.#cache.set(name, kind);
      this.#pendingIdAssignment = this.#pendingIdAssignment
        .then(this.#assignId.bind(this, kind, name))
        .catch(reportIfBug);
    }
    return kind;
  }

  /** Resolves when no number assignment is pending. */
  waitForIdAssignment(): Promise<void> {
    return this.#pendingIdAssignment;
  }

  /**
   * Assigns a number in the background. If that fails or the numbers are exhausted, transactions keep writing the full
   * settings.
   */
  async #assignId(kind: InternedSettings, name: string): Promise<void> {
    const assigned = await inTransaction(this.#storage, async (transaction) => {
      const taken = await readInternedSettings(transaction);
      const same = [...taken].find(([, settings]) => JSON.stringify(settings) === name);
      const number = same?.[0] ?? taken.size + 1;
      if (same === undefined && number <= MAX_SESSION_SETTINGS_ID)
        transaction.put(settingsKey(number), Buffer.from(name));
      return number;
    });
    if (assigned <= MAX_SESSION_SETTINGS_ID) kind.number = assigned;
  }
}
