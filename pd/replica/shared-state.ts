/**
 * The layout of PD's state in the replicated map. There is one key for each state field, store, placement rule group
 * and member, and one for the timestamp bound. The functions are pure.
 */

import { groupText } from '../schedule/rules/rule-json.ts';
import { type DurableState, recordOf, type StateRecord, stateOf } from '../state/durable-state.ts';
import type { Member } from './member.ts';
import type { MapChange, SharedMap } from './shared-map.ts';

const STATE = 'state/';
const STORES = 'state/stores/';
const RULES = 'state/rules/';
const MEMBERS = 'members/';
const REMOVED = 'removed/';
const STARTED = 'started/';
/** The timestamp bound in milliseconds. Every timestamp issued so far is below it. */
const TSO_BOUND_KEY = 'timestamps';

export function mapOfState(state: DurableState): SharedMap {
  const { stores, ...fields } = recordOf(state);
  const map = new Map(Object.entries(fields).map(([name, value]) => [`${STATE}${name}`, JSON.stringify(value)]));
  for (const store of stores) map.set(`${STORES}${store.storeId}`, JSON.stringify(store));
  for (const group of state.rules.values()) map.set(`${RULES}${group.id}`, groupText(group));
  return map;
}

/** Returns undefined until the group's first leader has created the cluster. */
export function stateInMap(map: SharedMap): DurableState | undefined {
  const fields: Record<string, unknown> = {};
  const stores: unknown[] = [];
  const rules: unknown[] = [];
  for (const [name, value] of map) {
    if (name.startsWith(STORES)) stores.push(JSON.parse(value));
    else if (name.startsWith(RULES)) rules.push(JSON.parse(value));
    else if (name.startsWith(STATE)) fields[name.slice(STATE.length)] = JSON.parse(value);
  }
  return fields['clusterId'] === undefined
    ? undefined
    : stateOf({ ...fields, stores, rules } as unknown as StateRecord);
}

export function clusterIdInMap(map: SharedMap): bigint | undefined {
  const value = map.get(`${STATE}clusterId`);
  return value === undefined ? undefined : BigInt(JSON.parse(value) as string);
}

/** Returns the active feature version, or 0 while none is stored. */
export function featureVersionInMap(map: SharedMap): number {
  return Number(map.get(`${STATE}featureVersion`) ?? 0);
}

export function tsoBoundInMap(map: SharedMap): number {
  return Number(map.get(TSO_BOUND_KEY) ?? 0);
}

export function tsoBoundChange(boundMs: number): MapChange {
  return { put: { [TSO_BOUND_KEY]: String(boundMs) } };
}

export function newMember(member: Member): MapChange {
  return { put: { [`${MEMBERS}${member.memberId}`]: JSON.stringify(member) } };
}

/** Removes a member but keeps its id, so that its process can be rejected if it comes back. */
export function memberRemoval(memberId: number): MapChange {
  return { drop: [`${MEMBERS}${memberId}`, `${STARTED}${memberId}`], put: { [`${REMOVED}${memberId}`]: 'true' } };
}

export function membersInMap(map: SharedMap): readonly Member[] {
  const members = [...map].flatMap(([name, value]) => (name.startsWith(MEMBERS) ? [JSON.parse(value) as Member] : []));
  return members.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Marks a member as started. From then on, it must not rejoin without its log. */
export function startedMember(memberId: number): MapChange {
  return { put: { [`${STARTED}${memberId}`]: 'true' } };
}

export function hasStarted(map: SharedMap, memberId: number): boolean {
  return map.has(`${STARTED}${memberId}`);
}

/** Returns the map without any membership entries, for starting a new group. */
export function withoutMembers(map: SharedMap): SharedMap {
  return new Map([...map].filter(([name]) => ![MEMBERS, STARTED, REMOVED].some((prefix) => name.startsWith(prefix))));
}

export function isRemoved(map: SharedMap, memberId: number): boolean {
  return map.has(`${REMOVED}${memberId}`);
}
