/**
 * The layout of PD's state in the replicated map. There is one key for each state field, store, placement rule group
 * and member, and one for the timestamp bound. The functions are pure.
 */

import { groupText } from '../schedule/rules/rule-json.ts';
import { type DurableState, recordOf, type StateRecord, stateOf } from '../state/durable-state.ts';
import type { Member } from './member.ts';
import type { MapChange, SharedMap } from './shared-map.ts';

const STATE_KEY_PREFIX = 'state/';
const STORE_KEY_PREFIX = 'state/stores/';
const RULE_KEY_PREFIX = 'state/rules/';
const MEMBER_KEY_PREFIX = 'members/';
const REMOVED_MEMBER_PREFIX = 'removed/';
const STARTED_MEMBER_PREFIX = 'started/';
/** The timestamp bound in milliseconds. Every timestamp issued so far is below it. */
const TSO_BOUND_KEY = 'timestamps';

export function encodePdState(state: DurableState): SharedMap {
  const { stores, ...fields } = recordOf(state);
  const map = new Map(
    Object.entries(fields).map(([name, value]) => [`${STATE_KEY_PREFIX}${name}`, JSON.stringify(value)]),
  );
  for (const store of stores) map.set(`${STORE_KEY_PREFIX}${store.storeId}`, JSON.stringify(store));
  for (const group of state.rules.values()) map.set(`${RULE_KEY_PREFIX}${group.id}`, groupText(group));
  return map;
}

/** Returns undefined until the group's first leader has created the cluster. */
export function decodePdState(map: SharedMap): DurableState | undefined {
  const fields: Record<string, unknown> = {};
  const stores: unknown[] = [];
  const rules: unknown[] = [];
  for (const [name, value] of map) {
    if (name.startsWith(STORE_KEY_PREFIX)) stores.push(JSON.parse(value));
    else if (name.startsWith(RULE_KEY_PREFIX)) rules.push(JSON.parse(value));
    else if (name.startsWith(STATE_KEY_PREFIX)) fields[name.slice(STATE_KEY_PREFIX.length)] = JSON.parse(value);
  }
  return fields['clusterId'] === undefined
    ? undefined
    : stateOf({ ...fields, stores, rules } as unknown as StateRecord);
}

export function clusterIdInMap(map: SharedMap): bigint | undefined {
  const value = map.get(`${STATE_KEY_PREFIX}clusterId`);
  return value === undefined ? undefined : BigInt(JSON.parse(value) as string);
}

/** Returns the active feature version, or 0 while none is stored. */
export function featureVersionInMap(map: SharedMap): number {
  return Number(map.get(`${STATE_KEY_PREFIX}featureVersion`) ?? 0);
}

export function tsoBoundInMap(map: SharedMap): number {
  return Number(map.get(TSO_BOUND_KEY) ?? 0);
}

export function tsoBoundChange(boundMs: number): MapChange {
  return { put: { [TSO_BOUND_KEY]: String(boundMs) } };
}

export function memberAddition(member: Member): MapChange {
  return { put: { [`${MEMBER_KEY_PREFIX}${member.memberId}`]: JSON.stringify(member) } };
}

/** Removes a member but keeps its id, so that its process can be rejected if it comes back. */
export function memberRemoval(memberId: number): MapChange {
  return {
    drop: [`${MEMBER_KEY_PREFIX}${memberId}`, `${STARTED_MEMBER_PREFIX}${memberId}`],
    put: { [`${REMOVED_MEMBER_PREFIX}${memberId}`]: 'true' },
  };
}

export function membersInMap(map: SharedMap): readonly Member[] {
  const members = [...map].flatMap(([name, value]) =>
    name.startsWith(MEMBER_KEY_PREFIX) ? [JSON.parse(value) as Member] : [],
  );
  return members.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Marks a member as started. From then on, it must not rejoin without its log. */
export function memberStartedChange(memberId: number): MapChange {
  return { put: { [`${STARTED_MEMBER_PREFIX}${memberId}`]: 'true' } };
}

export function hasStarted(map: SharedMap, memberId: number): boolean {
  return map.has(`${STARTED_MEMBER_PREFIX}${memberId}`);
}

/** Returns the map without any membership entries, for starting a new group. */
export function withoutMembers(map: SharedMap): SharedMap {
  const prefixes = [MEMBER_KEY_PREFIX, STARTED_MEMBER_PREFIX, REMOVED_MEMBER_PREFIX];
  return new Map([...map].filter(([name]) => !prefixes.some((prefix) => name.startsWith(prefix))));
}

export function isRemoved(map: SharedMap, memberId: number): boolean {
  return map.has(`${REMOVED_MEMBER_PREFIX}${memberId}`);
}
