/**
 * The stored form of accounts. An account is a JSON record under `mshoal:account:USER@HOST`. Each of its grants below
 * the global level is a record under `mshoal:grant:`, so that GRANT and REVOKE write only what they change. An account
 * that format 1 wrote has all grants in its own record, until it is next changed.
 */

import { groupBy, type Key, type KeyRange, keyOf, keyToBytes, prefixRange } from '../../../base/index.ts';
import type { Account, Grant } from './account-store.ts';

export const ACCOUNT_RECORD_FORMAT = 2;

const ACCOUNT_PREFIX = 'mshoal:account:';
const GRANT_PREFIX = 'mshoal:grant:';

export const accountRecordRanges: readonly KeyRange[] = [ACCOUNT_PREFIX, GRANT_PREFIX].map((prefix) =>
  prefixRange(keyOf(prefix)),
);

/** A record without a value has been deleted. */
export interface AccountRecord {
  readonly key: Key;
  readonly value: Uint8Array | undefined;
}

export interface StoredAccount {
  readonly account: Account;
  /** The number of leading grants that are in the account's own record. */
  readonly inlineGrants: number;
  /** No grant record of the account has a higher position. */
  readonly lastPosition: number;
}

/** Of two equally specific database patterns, the earlier grant applies, so the records keep their order. */
interface GrantRecord {
  readonly position: number;
  readonly grant: Grant;
}

function grantKey(name: string, { schema, object }: Grant): Key {
  return keyOf(GRANT_PREFIX + JSON.stringify([name, schema, object]));
}

function encode(value: Account | GrantRecord): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function decode<T>(value: Uint8Array): T {
  return JSON.parse(Buffer.from(value).toString()) as T;
}

/** Returns the writes that turn `before` into `after`. Without `hasGrantRecords`, they are in format 1. */
export function recordsOfChange(
  name: string,
  before: StoredAccount | undefined,
  after: Account | undefined,
  hasGrantRecords: boolean,
): readonly AccountRecord[] {
  const isInline = ({ schema }: Grant): boolean => !hasGrantRecords || schema === '*';
  const old = before?.account.grants.slice(before.inlineGrants) ?? [];
  const current = after?.grants.filter((grant) => !isInline(grant)) ?? [];
  const writes = new Map<Key, Uint8Array | undefined>();
  writes.set(keyOf(ACCOUNT_PREFIX + name), after && encode({ ...after, grants: after.grants.filter(isInline) }));
  // A changed grant moves to the end of the list, so the unchanged ones come first, in their old order.
  let kept = 0;
  for (const grant of old) {
    if (grant === current[kept]) kept++;
    else writes.set(grantKey(name, grant), undefined);
  }
  let position = before?.lastPosition ?? 0;
  for (const grant of current.slice(kept)) writes.set(grantKey(name, grant), encode({ position: ++position, grant }));
  return [...writes].map(([key, value]) => ({ key, value }));
}

/** Returns the accounts that the records change, by name. `known` returns an account as it was before them. */
export function applyRecords(
  records: readonly AccountRecord[],
  known: (name: string) => StoredAccount | undefined,
): Map<string, StoredAccount | undefined> {
  const parsed = records.map(({ key, value }) => {
    const text = keyToBytes(key).toString();
    if (text.startsWith(ACCOUNT_PREFIX)) return { name: text.slice(ACCOUNT_PREFIX.length), level: undefined, value };
    const [name, schema, object] = JSON.parse(text.slice(GRANT_PREFIX.length)) as [string, string, string];
    return { name, level: { schema, object }, value };
  });
  const changed = new Map<string, StoredAccount | undefined>();
  for (const [name, own] of groupBy(parsed, (record) => record.name)) {
    // Every change writes the account's own record.
    const value = own.find(({ level }) => level === undefined)?.value;
    if (value === undefined) {
      changed.set(name, undefined);
      continue;
    }
    const account = decode<Account>(value);
    const before = known(name);
    const written = own.flatMap(({ level, value }) => (level === undefined ? [] : { ...level, value }));
    const bySchema = groupBy(written, ({ schema }) => schema);
    const kept = (before?.account.grants.slice(before.inlineGrants) ?? []).filter(
      ({ schema, object }) => bySchema.get(schema)?.some((level) => level.object === object) !== true,
    );
    const added = written
      .flatMap((record) => (record.value === undefined ? [] : decode<GrantRecord>(record.value)))
      .sort((a, b) => a.position - b.position);
    changed.set(name, {
      account: {
        ...account,
        grants: account.grants.concat(
          kept,
          added.map(({ grant }) => grant),
        ),
      },
      inlineGrants: account.grants.length,
      lastPosition: added.at(-1)?.position ?? before?.lastPosition ?? 0,
    });
  }
  return changed;
}
