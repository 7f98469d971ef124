/** Reads and writes the cluster's placement policies in the KV store. There are few, so they are not cached. */

import { sqlErrors } from '../../../engine/index.ts';
import type { Reader, Storage } from '../../../tikv-lite/index.ts';
import { encodeCounter, parseCounter } from '../../metadata/json-records.ts';
import { policiesRange, policyIdKey, policyKey } from '../../metadata/meta-keys.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import type { SchemaEdit } from './catalog.ts';
import { decodePolicy, encodePolicy, type PlacementPolicy } from './placement-policy.ts';

/** Keyed and sorted by lower-case name. */
export type Policies = ReadonlyMap<string, PlacementPolicy>;

export async function readPolicies(reader: Pick<Reader, 'scan'>): Promise<Policies> {
  const policies = (await scanAll(reader, policiesRange)).map(({ value }) => decodePolicy(value));
  const named = policies.map((policy) => [policy.name.toLowerCase(), policy] as const);
  return new Map(named.sort(([a], [b]) => (a < b ? -1 : 1)));
}

export async function newestPolicies(storage: Storage): Promise<Policies> {
  return await readPolicies(storage.snapshot(await storage.currentTs()));
}

/** Throws 8239. */
export function policyNamed(policies: Policies, name: string): PlacementPolicy {
  const policy = policies.get(name.toLowerCase());
  if (policy === undefined) throw sqlErrors.placementPolicyNotExists(name);
  return policy;
}

export function putPolicy({ transaction }: Pick<SchemaEdit, 'transaction'>, policy: PlacementPolicy): void {
  transaction.put(policyKey(policy.id), encodePolicy(policy));
}

export function dropPolicy({ transaction }: Pick<SchemaEdit, 'transaction'>, { id }: PlacementPolicy): void {
  transaction.delete(policyKey(id));
}

export async function newPolicyId({ transaction }: Pick<SchemaEdit, 'transaction'>): Promise<number> {
  const id = parseCounter(await transaction.get(policyIdKey)) + 1n;
  transaction.put(policyIdKey, encodeCounter(id));
  return Number(id);
}
