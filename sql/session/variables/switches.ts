/**
 * Variables whose value is a list of on/off flags, such as optimizer_switch. An assignment changes only the flags that
 * it names.
 */

import { sqlErrors } from '../../../engine/index.ts';

export const SWITCH_LIST_VARIABLES: ReadonlySet<string> = new Set([
  'optimizer_switch',
  'optimizer_trace',
  'optimizer_trace_features',
]);

interface SwitchList {
  readonly name: string;
  readonly current: string;
  /** What `default` stands for. */
  readonly defaults: string;
}

function switchesOf(text: string): Map<string, string> {
  return new Map(text.split(',').map((item) => item.split('=', 2) as [string, string]));
}

/**
 * Applies an assignment. Switches of other MySQL versions are ignored. Throws 1231 for a malformed or repeated switch.
 */
export function changedSwitches({ name, current, defaults }: SwitchList, given: string): string {
  const items = given.split(',').flatMap((item) => item.trim().toLowerCase() || []);
  const initial = switchesOf(defaults);
  const switches = new Map([...initial, ...(items.includes('default') ? [] : switchesOf(current))]);
  const named = new Set<string>();
  for (const item of items.filter((each) => each !== 'default')) {
    const [, key, state] = /^(\w+)\s*=\s*(on|off|default)$/.exec(item) ?? [];
    if (key === undefined || state === undefined || named.has(key)) throw sqlErrors.wrongValueForVariable(name, item);
    named.add(key);
    switches.set(key, state === 'default' ? (initial.get(key) ?? '') : state);
  }
  return [...initial.keys()].map((key) => `${key}=${switches.get(key)}`).join(',');
}
