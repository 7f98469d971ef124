/** The resource group record, with the parsing and printing of its options. It combines MySQL's settings and TiDB's. */

import { parseDuration } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { quoteIdentifier, type ResourceGroupOption } from '../../../parser/index.ts';
import { SET_RESOURCE_GROUP_PRIVILEGES } from '../../schema/privilege/statement-privileges.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

export const DEFAULT_GROUP = 'default';
/** The names of the built-in default group. */
const DEFAULT_NAMES: ReadonlySet<string> = new Set([DEFAULT_GROUP, 'usr_default']);
export const SYSTEM_GROUP = 'sys_default';

export type RunawayAction = 'DRYRUN' | 'COOLDOWN' | 'KILL' | 'SWITCH_GROUP';
export type WatchKind = 'EXACT' | 'SIMILAR' | 'PLAN';

/** QUERY_LIMIT, which specifies the action for a statement that runs too long and for similar statements. */
export interface QueryLimit {
  readonly elapsedMs: number;
  readonly action: RunawayAction;
  /** The target group of SWITCH_GROUP. */
  readonly group?: string | undefined;
  readonly watch?: WatchKind;
  /** If absent, the watch lasts until it is removed. */
  readonly watchMs?: number;
}

export interface ResourceGroup {
  /** The name as the user spelled it. */
  readonly name: string;
  readonly type: 'USER' | 'SYSTEM';
  readonly isEnabled: boolean;
  readonly vcpus: string | undefined;
  readonly threadPriority: number;
  /** Undefined for an unlimited quota. */
  readonly ruPerSecond: number | undefined;
  readonly priority: 'LOW' | 'MEDIUM' | 'HIGH';
  readonly isBurstable: boolean;
  readonly queryLimit: QueryLimit | undefined;
}

export function newGroup(name: string): ResourceGroup {
  return {
    name,
    type: 'USER',
    isEnabled: true,
    vcpus: undefined,
    threadPriority: 0,
    ruPerSecond: undefined,
    priority: 'MEDIUM',
    isBurstable: false,
    queryLimit: undefined,
  };
}

/** Returns the lookup key for a name. Names are case-insensitive. */
export function groupKey(name: string): string {
  const key = name.toLowerCase();
  return DEFAULT_NAMES.has(key) ? DEFAULT_GROUP : key;
}

const PRIORITIES = { LOW: 1, MEDIUM: 8, HIGH: 16 } as const;
/** This many steps of THREAD_PRIORITY change the weight by a factor of two. */
const PRIORITY_STEPS_PER_WEIGHT_DOUBLING = 5;

/** Returns the group's weight in the weighted fair sharing of event loop time. */
export function weightOf({ priority, threadPriority }: Pick<ResourceGroup, 'priority' | 'threadPriority'>): number {
  return PRIORITIES[priority] * 2 ** (-threadPriority / PRIORITY_STEPS_PER_WEIGHT_DOUBLING);
}

type Value = ResourceGroupOption['value'];

/** Applies options to a group. `processors` is the machine's CPU count. Throws errors 1064, 3652 and 3654. */
export function withOptions(
  group: ResourceGroup,
  options: readonly ResourceGroupOption[],
  processors: number,
): ResourceGroup {
  let changed = group;
  for (const { name, value } of options) changed = { ...changed, ...settingOf(name, value) };
  checkPriorityAndVcpus(changed, processors);
  return changed;
}

function settingOf(name: string, value: Value): Partial<ResourceGroup> {
  switch (name) {
    case 'TYPE':
      return { type: oneOf(name, value, ['USER', 'SYSTEM']) };
    case 'VCPU':
      return { vcpus: String(value) };
    case 'THREAD_PRIORITY':
      return { threadPriority: wholeNumber(name, value) };
    case 'ENABLE':
    case 'DISABLE':
      return { isEnabled: name === 'ENABLE' };
    case 'FORCE':
      return {};
    case 'RU_PER_SEC':
      return { ruPerSecond: value === 'UNLIMITED' ? undefined : wholeNumber(name, value) };
    case 'PRIORITY':
      return { priority: oneOf(name, value, ['LOW', 'MEDIUM', 'HIGH']) };
    case 'BURSTABLE':
      return { isBurstable: isOn(value) };
    case 'QUERY_LIMIT':
      return { queryLimit: queryLimitOf(value) };
    default:
      throw sqlErrors.wrongResourceGroupOption(name);
  }
}

function oneOf<T extends string>(name: string, value: Value, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === String(value).toUpperCase());
  if (found === undefined) throw sqlErrors.wrongResourceGroupOption(name);
  return found;
}

function wholeNumber(name: string, value: Value): number {
  const number = typeof value === 'string' ? Number(value) : value;
  if (typeof number !== 'number' || !Number.isSafeInteger(number)) throw sqlErrors.wrongResourceGroupOption(name);
  if (name === 'RU_PER_SEC' && number <= 0) throw sqlErrors.wrongResourceGroupOption(name);
  return number;
}

function isOn(value: Value): boolean {
  return value === true || ['TRUE', 'ON', 'MODERATED', 'UNLIMITED', '1'].includes(String(value).toUpperCase());
}

function queryLimitOf(value: Value): QueryLimit | undefined {
  if (value === null || (Array.isArray(value) && value.length === 0)) return undefined;
  if (!Array.isArray(value)) throw sqlErrors.wrongResourceGroupOption('QUERY_LIMIT');
  const options = new Map((value as readonly ResourceGroupOption[]).map((option) => [option.name, option.value]));
  const known = new Set(['EXEC_ELAPSED', 'ACTION', 'WATCH', 'DURATION']);
  for (const name of options.keys()) if (!known.has(name)) throw sqlErrors.wrongResourceGroupOption(name);
  const elapsedMs = durationMs('EXEC_ELAPSED', options.get('EXEC_ELAPSED'));
  const watch = options.get('WATCH');
  const duration = options.get('DURATION') ?? 'UNLIMITED';
  return {
    elapsedMs,
    ...actionOf(options.get('ACTION')),
    ...(watch === undefined ? {} : { watch: oneOf('WATCH', watch, ['EXACT', 'SIMILAR', 'PLAN']) }),
    ...(watch === undefined || duration === 'UNLIMITED' ? {} : { watchMs: durationMs('DURATION', duration) }),
  };
}

export function actionOf(value: Value | undefined): Pick<QueryLimit, 'action' | 'group'> {
  const group = /^SWITCH_GROUP\((.*)\)$/.exec(String(value))?.[1];
  if (group !== undefined) return { action: 'SWITCH_GROUP', group };
  return { action: oneOf('ACTION', value ?? '', ['DRYRUN', 'COOLDOWN', 'KILL']) };
}

function durationMs(name: string, value: Value | undefined): number {
  const ms = parseDuration(String(value ?? '')) ?? 0;
  if (ms <= 0) throw sqlErrors.wrongResourceGroupOption(name);
  return ms;
}

function checkPriorityAndVcpus({ name, type, threadPriority, vcpus }: ResourceGroup, processors: number): void {
  const [least, most] = type === 'USER' ? [0, 19] : [-20, 0];
  if (threadPriority < least || threadPriority > most) {
    throw sqlErrors.invalidThreadPriority(threadPriority, type === 'USER' ? 'User' : 'System', name, least, most);
  }
  const wrong = vcpus?.split(/[-,]/).find((id) => Number(id) >= processors);
  if (wrong !== undefined) throw sqlErrors.invalidVcpuId(wrong);
}

export function durationText(ms: number): string {
  const parts = [
    [Math.floor(ms / 3_600_000), 'h'],
    [Math.floor(ms / 60_000) % 60, 'm'],
    [(ms % 60_000) / 1000, 's'],
  ] as const;
  return parts
    .filter(([count]) => count > 0)
    .map(([count, unit]) => `${count}${unit}`)
    .join('');
}

export function actionText({ action, group }: Pick<QueryLimit, 'action' | 'group'>): string {
  return group === undefined ? action : `${action}(${group})`;
}

export function queryLimitText(limit: QueryLimit): string {
  const { elapsedMs, watch, watchMs } = limit;
  return [
    `EXEC_ELAPSED='${durationText(elapsedMs)}'`,
    `ACTION=${actionText(limit)}`,
    ...(watch === undefined
      ? []
      : [`WATCH=${watch} DURATION=${watchMs === undefined ? 'UNLIMITED' : `'${durationText(watchMs)}'`}`]),
  ].join(', ');
}

/** Returns the CREATE RESOURCE GROUP text. MySQL-only options appear only if they were set. */
export function createGroupText(group: ResourceGroup): string {
  const { name, type, isEnabled, vcpus, threadPriority, ruPerSecond, priority, isBurstable, queryLimit } = group;
  const settings = [
    ...(type === 'USER' ? [] : [`TYPE=${type}`]),
    ...(vcpus === undefined ? [] : [`VCPU=${vcpus}`]),
    ...(threadPriority === 0 ? [] : [`THREAD_PRIORITY=${threadPriority}`]),
    `RU_PER_SEC=${ruPerSecond ?? 'UNLIMITED'}`,
    `PRIORITY=${priority}`,
    ...(isBurstable ? ['BURSTABLE=TRUE'] : []),
    ...(queryLimit === undefined ? [] : [`QUERY_LIMIT=(${queryLimitText(queryLimit)})`]),
    ...(isEnabled ? [] : ['DISABLE']),
  ];
  return `CREATE RESOURCE GROUP ${quoteIdentifier(name)} ${settings.join(', ')}`;
}

/** The RESOURCE_GROUP hint needs the same privilege as SET RESOURCE GROUP. */
export function mayChooseGroup(access: Pick<StatementAccess, 'hasGlobalPrivilege'>): boolean {
  return access.hasGlobalPrivilege(...SET_RESOURCE_GROUP_PRIVILEGES);
}
