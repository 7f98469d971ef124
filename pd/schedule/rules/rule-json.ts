/** Parses and formats placement rules in the JSON format of TiKV's PD, which is used both for input and for storage. */

import { type Key, keyFromHex, keyToHex, memoized, tryOr } from '../../../base/index.ts';
import { rejectPdRequest } from '../../protocol/messages.ts';
import {
  CONSTRAINT_OPERATORS,
  type LabelConstraint,
  type PlacementRule,
  RULE_ROLES,
  type RuleGroup,
  type RuleGroups,
} from './placement-rule.ts';

export interface RuleJson {
  readonly group_id: string;
  readonly id: string;
  readonly index?: number;
  readonly override?: boolean;
  /** Region keys in hexadecimal. */
  readonly start_key: string;
  readonly end_key: string;
  readonly role: string;
  readonly count: number;
  readonly label_constraints?: readonly {
    readonly key: string;
    readonly op: string;
    readonly values?: readonly string[];
  }[];
  readonly location_labels?: readonly string[];
  readonly isolation_level?: string;
}

/** A rule group with its rules, which TiKV's PD calls a bundle. */
export interface RuleGroupJson {
  readonly group_id: string;
  readonly group_index: number;
  readonly group_override: boolean;
  readonly rules: readonly RuleJson[];
}

const MAX_STRING_LENGTH = 256;
const MAX_LIST_ITEMS = 64;
const MAX_RULE_PRIORITY_INDEX = 1_000_000;
const MAX_RULES_OF_GROUP = 32_768;
const HEX = /^([0-9a-f]{2})*$/i;

export function groupJson({ id, index, override, rules }: RuleGroup): RuleGroupJson {
  return { group_id: id, group_index: index, group_override: override, rules: rules.map(ruleJson) };
}

export function ruleJson(rule: PlacementRule): RuleJson {
  const { groupId, id, index, override, start, end, role, count, constraints, locationLabels, isolationLevel } = rule;
  const labels = constraints.map(({ key, op, values }) => (values.length === 0 ? { key, op } : { key, op, values }));
  return {
    group_id: groupId,
    id,
    ...(index === 0 ? {} : { index }),
    ...(override ? { override } : {}),
    start_key: keyToHex(start),
    end_key: keyToHex(end),
    role,
    count,
    ...(labels.length === 0 ? {} : { label_constraints: labels }),
    ...(locationLabels === undefined ? {} : { location_labels: locationLabels }),
    ...(isolationLevel === undefined ? {} : { isolation_level: isolationLevel }),
  };
}

/** Parses a rule group. Throws PdError 'invalid-value' with a description of the problem. */
export function groupOf(value: unknown): RuleGroup {
  const fields = expectObject(value, 'a group of rules');
  const id = expectString(fields['group_id'], 'group_id');
  const rules = listField(fields, 'rules', MAX_RULES_OF_GROUP).map((rule) =>
    ruleOf({ ...expectObject(rule, `a rule of group ${id}`), group_id: id }),
  );
  const names = new Set(rules.map((rule) => rule.id));
  if (names.size < rules.length) rejectPdRequest(`group ${id} has two rules of the same id`);
  return {
    id,
    index: integerField(fields, 'group_index', 0, MAX_RULE_PRIORITY_INDEX, 0),
    override: booleanField(fields, 'group_override'),
    rules,
  };
}

/** Parses a rule. Throws PdError 'invalid-value' with a description of the problem. */
export function ruleOf(value: unknown): PlacementRule {
  const fields = expectObject(value, 'a rule');
  const groupId = expectString(fields['group_id'], 'group_id');
  const id = expectString(fields['id'], 'id');
  const about = `rule ${groupId}/${id}`;
  const start = hexKeyField(fields, 'start_key', about);
  const end = hexKeyField(fields, 'end_key', about);
  if (end !== '' && start >= end) rejectPdRequest(`${about}: its end_key must be greater than its start_key`);
  const role = expectOneOf(fields['role'], RULE_ROLES, `${about}: its role`);
  const locationLabels =
    fields['location_labels'] === undefined
      ? undefined
      : listField(fields, 'location_labels', MAX_LIST_ITEMS).map((label) =>
          expectString(label, `${about}: a location label`),
        );
  const isolationLevel = fields['isolation_level'];
  return {
    groupId,
    id,
    index: integerField(fields, 'index', 0, MAX_RULE_PRIORITY_INDEX, 0),
    override: booleanField(fields, 'override'),
    start,
    end: end === '' ? undefined : end,
    role,
    count: integerField(fields, 'count', 1, MAX_LIST_ITEMS, undefined),
    constraints: listField(fields, 'label_constraints', MAX_LIST_ITEMS).map((one) => constraintOf(one, about)),
    locationLabels,
    isolationLevel:
      isolationLevel === undefined || isolationLevel === ''
        ? undefined
        : expectString(isolationLevel, `${about}: its isolation_level`),
  };
}

function constraintOf(value: unknown, about: string): LabelConstraint {
  const fields = expectObject(value, `${about}: a label constraint`);
  const key = expectString(fields['key'], `${about}: the key of a label constraint`);
  const op = expectOneOf(fields['op'], CONSTRAINT_OPERATORS, `${about}: the op of a label constraint`);
  const values = listField(fields, 'values', MAX_LIST_ITEMS).map((one) =>
    expectString(one, `${about}: a value of label ${key}`),
  );
  const takesValues = op === 'in' || op === 'notIn';
  if (takesValues !== values.length > 0)
    rejectPdRequest(`${about}: ${key} ${op} takes ${takesValues ? 'values' : 'no values'}`);
  return { key, op, values };
}

/* ------------------------------------------------------------------ storage */

/**
 * Caches the JSON of each group. There are many groups and they rarely change, but the state that contains them is
 * written often.
 */
const groupJsonCache = new WeakMap<RuleGroup, string>();

export function groupText(group: RuleGroup): string {
  return memoized(groupJsonCache, group, () => JSON.stringify(groupJson(group)));
}

export function groupsOfRecord(groups: readonly unknown[]): RuleGroups {
  // An invalid group was accepted by another version. Skipping it is better than failing to start PD.
  const valid = groups.flatMap((value) => tryOr([], () => [groupOf(value)]));
  return new Map(valid.map((group) => [group.id, group]));
}

/* ------------------------------------------------------------------ fields */

type Fields = Readonly<Record<string, unknown>>;

function formatForError(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value).slice(0, MAX_STRING_LENGTH);
}

function expectObject(value: unknown, what: string): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields;
  rejectPdRequest(`${what} must be an object, not ${formatForError(value)}`);
}

function expectString(value: unknown, what: string): string {
  if (typeof value === 'string' && value !== '' && value.length <= MAX_STRING_LENGTH) return value;
  rejectPdRequest(`${what} must be a string of 1 to ${MAX_STRING_LENGTH} characters, not ${formatForError(value)}`);
}

function expectOneOf<Name extends string>(value: unknown, names: readonly Name[], what: string): Name {
  const name = names.find((known) => known === value);
  return name ?? rejectPdRequest(`${what} must be one of ${names.join(', ')}, not ${formatForError(value)}`);
}

function listField(fields: Fields, name: string, most: number): readonly unknown[] {
  const value = fields[name] ?? [];
  if (Array.isArray(value) && value.length <= most) return value;
  rejectPdRequest(`${name} must be a list of at most ${most} items, not ${formatForError(value)}`);
}

function booleanField(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false;
  if (typeof value === 'boolean') return value;
  rejectPdRequest(`${name} must be true or false, not ${formatForError(value)}`);
}

function integerField(fields: Fields, name: string, least: number, most: number, absent: number | undefined): number {
  const value = fields[name] ?? absent;
  if (Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most) return value as number;
  rejectPdRequest(`${name} must be an integer from ${least} to ${most}, not ${formatForError(value)}`);
}

function hexKeyField(fields: Fields, name: string, about: string): Key {
  const value = fields[name] ?? '';
  if (typeof value === 'string' && HEX.test(value)) return keyFromHex(value);
  rejectPdRequest(`${about}: its ${name} must be a key in hexadecimal, not ${formatForError(value)}`);
}
