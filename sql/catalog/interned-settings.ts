/**
 * What sessions have set, as the binlog tells it with their transactions. Those of a cluster are of a few kinds: each kind gets a number,
 * with a record in the KV that never changes, and the changes of a transaction carry that number (`Transaction.beginStatement`).
 */

import { type Key, type KeyRange, keyOf, prefixRange } from '../../base/index.ts';
import { MAX_SESSION_KIND, type Reader, type Storage } from '../../tikv-lite/index.ts';
import { inTransaction } from './change-keys.ts';

const PREFIX = 'mshoal:binlog:session:';
const KINDS: KeyRange = prefixRange(keyOf(PREFIX));

/** System variables by name, as `DdlJob.session` has them. */
export type SessionSettings = Readonly<Record<string, string | number | null>>;

/** Among them, though no variable: the collation of the client, where it is neither the connection's nor its character set's own. */
export const CLIENT_COLLATION = 'client_collation';

function kindKey(number: number): Key {
  return keyOf(`${PREFIX}${String(number).padStart(3, '0')}`);
}

/** Undefined for any other key. */
export function sessionKindOfKey(key: Key): number | undefined {
  return key.startsWith(PREFIX) ? Number(key.slice(PREFIX.length)) : undefined;
}

export function decodeSessionKind(value: Uint8Array): SessionSettings {
  return JSON.parse(Buffer.from(value).toString()) as SessionSettings;
}

/** By number. */
export async function readSessionKinds(reader: Reader): Promise<ReadonlyMap<number, SessionSettings>> {
  const scanner = reader.scan(KINDS, { limit: MAX_SESSION_KIND });
  try {
    const pairs = await scanner.next(MAX_SESSION_KIND);
    return new Map(pairs.map(({ key, value }) => [sessionKindOfKey(key) ?? 0, decodeSessionKind(value)]));
  } finally {
    scanner.close();
  }
}

/** Sessions with the same settings share the object. */
export class SessionKind {
  readonly settings: SessionSettings;
  /** 0 while it has none: then a note tells the settings. */
  number = 0;

  constructor(settings: SessionSettings) {
    this.settings = settings;
  }
}

/** More than this many at once are not remembered. */
const MAX_KNOWN = 4096;

export class SessionKinds {
  readonly #storage: Storage;
  readonly #known = new Map<string, SessionKind>();
  #numbering: Promise<void> = Promise.resolve();
  /** That of the log, as it was looked up last. */
  eventFormat = 1;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  of(settings: SessionSettings): SessionKind {
    const name = JSON.stringify(settings);
    let kind = this.#known.get(name);
    if (kind === undefined) {
      kind = new SessionKind(settings);
      if (this.#known.size >= MAX_KNOWN) this.#known.clear();
      this.#known.set(name, kind);
      this.#number(kind, name);
    }
    return kind;
  }

  /** Resolves when no number is on its way. */
  settled(): Promise<void> {
    return this.#numbering;
  }

  /** In the background. Where that fails, or there are too many kinds, notes go on telling the settings. */
  #number(kind: SessionKind, name: string): void {
    const numbered = async (): Promise<void> => {
      let number = 0;
      await inTransaction(this.#storage, async (transaction) => {
        const taken = await readSessionKinds(transaction);
        const same = [...taken].find(([, settings]) => JSON.stringify(settings) === name);
        number = same?.[0] ?? taken.size + 1;
        if (same !== undefined || number > MAX_SESSION_KIND) return;
        transaction.put(kindKey(number), Buffer.from(name));
      });
      if (number <= MAX_SESSION_KIND) kind.number = number;
    };
    this.#numbering = this.#numbering.then(numbered).catch(() => undefined);
  }
}
