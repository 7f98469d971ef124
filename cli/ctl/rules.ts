/** `shoal ctl rules`: sets placement rules from JSON files in PD's format, and lists them as a table. */

import { readFile } from 'node:fs/promises';
import type { Command } from 'commander';
import {
  ConfigError,
  closestName,
  decodeTextFile,
  lineAt,
  messageOf,
  NOT_UTF8,
  partitionPoint,
} from '../../base/index.ts';
import type { RuleChangeRequest, RuleGroupJson, RuleJson } from '../../pd/index.ts';
import type { CtlRequest } from './commands.ts';

/** The keys of groups, rules and label constraints. */
const RULE_JSON_KEYS = [
  ...['group_id', 'group_index', 'group_override', 'rules', 'id', 'index', 'override', 'start_key', 'end_key', 'role'],
  ...['count', 'label_constraints', 'location_labels', 'isolation_level', 'key', 'op', 'values'],
];

export function addRuleCommands(ctl: Command, ask: (question: CtlRequest) => Promise<void>): void {
  const rules = ctl.command('rules').description('show or change the placement rules');
  rules.action(() => ask({ kind: 'rules', prefix: '' }));
  rules
    .command('set <file>')
    .description('replace rule groups or single rules from a JSON file in the format of `--json rules`')
    .action(async (path: string) => ask(await readRuleChangeFile(path)));
  rules
    .command('delete <group> [rule]')
    .description('delete a rule group, or one rule of it')
    .action((groupId: string, id: string | undefined) => ask({ kind: 'change-rules', dropped: [{ groupId, id }] }));
}

/** Like `JSON.parse`, but an error names the line. */
function parseJson(text: string): unknown {
  if (text.includes('\ufffd')) throw new Error(`line ${lineAt(text, text.indexOf('\ufffd'))}: ${NOT_UTF8}`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new Error(`line ${lineAt(text, errorOffset(text))}: ${messageOf(error).replace(/\s+/g, ' ')}`);
  }
  refuseMisspeltKeys(text);
  return value;
}

/** PD ignores unknown keys, because its own output has more of them. A rule would silently lose a misspelt constraint. */
function refuseMisspeltKeys(json: string): void {
  for (const { 1: key = '', 2: colon, index } of json.matchAll(/"((?:[^"\\]|\\.)*)"(\s*:)?/g)) {
    const meant = colon === undefined || RULE_JSON_KEYS.includes(key) ? undefined : closestName(key, RULE_JSON_KEYS);
    if (meant !== undefined)
      throw new Error(`line ${lineAt(json, index)}: unknown key ${key} (did you mean ${meant}?)`);
  }
}

/** Not every message of V8 has a position, so this searches for the longest prefix that is only incomplete. */
function errorOffset(text: string): number {
  return partitionPoint(0, text.length, (index) => {
    try {
      JSON.parse(text.slice(0, index + 1));
      return true;
    } catch (error) {
      const { message } = error as Error;
      return message.includes('end of JSON input') || Number(/at position (\d+)/.exec(message)?.[1]) > index;
    }
  });
}

/** Rejects with ConfigError if the file is not JSON. PD validates the rules themselves. */
async function readRuleChangeFile(path: string): Promise<RuleChangeRequest> {
  let value: unknown;
  try {
    value = parseJson(decodeTextFile(await readFile(path)));
  } catch (error) {
    throw new ConfigError(`failed to read placement rules from ${path}: ${messageOf(error)}`);
  }
  const items = (Array.isArray(value) ? value : [value]) as readonly (RuleJson | RuleGroupJson | null)[];
  const isGroup = (item: (typeof items)[number]): item is RuleGroupJson =>
    item !== null && Object.hasOwn(item, 'rules');
  const single = items.filter((item): item is RuleJson => !isGroup(item));
  // As in pd-ctl, saving a rule with a count of 0 deletes it.
  const isGone = (rule: RuleJson | null): boolean => rule?.count === 0;
  return {
    kind: 'change-rules',
    groups: items.filter(isGroup),
    rules: single.filter((rule) => !isGone(rule)),
    dropped: single.filter(isGone).map(({ group_id, id }) => ({ groupId: group_id, id })),
  };
}

/** Returns one table row for each rule. */
export function ruleRows(groups: readonly RuleGroupJson[]): readonly object[] {
  return groups.flatMap(({ group_id, rules }) =>
    rules.map(({ id, start_key, end_key, role, count, label_constraints = [], location_labels = [] }) => ({
      group: group_id,
      rule: id,
      role,
      count,
      stores: label_constraints.map(({ key, op, values = [] }) => `${key} ${op} ${values.join(' ')}`.trimEnd()),
      apart: location_labels,
      from: start_key,
      to: end_key,
    })),
  );
}
