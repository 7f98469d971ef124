/** Placement policies, resource groups and global plan bindings. The binlog omits them, so its backup records their keys. */

import { type KeyRange, type KvPair, keyOf, prefixRange } from '../../../base/index.ts';
import { rangeContains, type Storage } from '../../../tikv-lite/index.ts';
import { bindingsVersionKey, policiesRange, policyIdKey, resourceGroupsKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { rangeOfKey } from './backed-up-schema.ts';

const RESOURCE_GROUPS = rangeOfKey(resourceGroupsKey);

export const definitionRanges: readonly KeyRange[] = [
  policiesRange,
  rangeOfKey(policyIdKey),
  RESOURCE_GROUPS,
  prefixRange(keyOf('mshoal:binding:')),
];

/** A small part of `definitionRanges` that changes whenever they do. */
export const definitionVersionRanges: readonly KeyRange[] = [
  policiesRange,
  RESOURCE_GROUPS,
  rangeOfKey(bindingsVersionKey),
];

/** Applies the changes in order. An empty value deletes its key. */
export function changeDefinitions(storage: Storage, changes: readonly KvPair[]): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    for (const { key, value } of changes) {
      if (value.length === 0) transaction.delete(key);
      else transaction.put(key, value);
    }
  });
}

/** Adds the policies that the changes create, so that replayed DDL can name them. Returns the changes that undo this. */
export function addPolicies(storage: Storage, changes: readonly KvPair[]): Promise<readonly KvPair[]> {
  return inTransaction(storage, async (transaction) => {
    const undo: KvPair[] = [];
    for (const { key, value } of changes) {
      if (!rangeContains(policiesRange, key) || value.length === 0 || (await transaction.get(key)) !== undefined)
        continue;
      transaction.put(key, value);
      undo.push({ key, value: new Uint8Array() });
    }
    return undo;
  });
}
