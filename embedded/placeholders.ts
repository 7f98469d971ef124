/**
 * Expands the placeholders that stand for more than one value, in the forms that mysql2's `query` accepts. Values stay
 * parameters of a prepared statement, and only quoted identifiers become SQL text.
 *
 * Unlike in mysql2, the position of a placeholder decides whether an object is expanded. An object from a request can
 * therefore not change the meaning of `WHERE name = ?`.
 */

import { placeholderOffsets, quoteIdentifier } from '../parser/index.ts';
import type { Parameter } from './api.ts';
import { ArgumentError } from './errors.ts';

export interface ExpandedSql {
  readonly text: string;
  readonly values: readonly Parameter[];
}

const ENDS_WITH_VALUES_KEYWORD = /\bVALUES?\s*$/i;
const BEFORE_ASSIGNMENTS = /\b(SET|KEY\s+UPDATE)\s*$/i;

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function expandList(values: readonly Parameter[]): ExpandedSql {
  return { text: values.length === 0 ? 'NULL' : new Array(values.length).fill('?').join(','), values };
}

function expandRows(values: readonly Parameter[]): ExpandedSql {
  if (values.length === 0 || !values.every((row): row is Parameter[] => Array.isArray(row) && row.length > 0))
    throw new ArgumentError('VALUES ? takes an array of one or more rows, each of which is an array of values');
  return { text: values.map((row) => `(${expandList(row).text})`).join(','), values: values.flat(1) };
}

function expandAssignments(record: Readonly<Record<string, unknown>>): ExpandedSql {
  const names = Object.keys(record);
  if (names.length === 0) throw new ArgumentError('SET ? takes an object with at least one column');
  return { text: names.map((name) => `${qualifiedName(name)} = ?`).join(', '), values: Object.values(record) };
}

function qualifiedName(name: unknown): string {
  if (typeof name !== 'string') throw new ArgumentError('?? takes a name, or an array of names');
  return name.split('.').map(quoteIdentifier).join('.');
}

function expandIdentifiers(value: Parameter): ExpandedSql {
  return { text: (Array.isArray(value) ? value : [value]).map(qualifiedName).join(', '), values: [] };
}

function expandPlaceholder(before: string, value: Parameter): ExpandedSql {
  if (Array.isArray(value)) return ENDS_WITH_VALUES_KEYWORD.test(before) ? expandRows(value) : expandList(value);
  return isRecord(value) && BEFORE_ASSIGNMENTS.test(before) ? expandAssignments(value) : expandList([value]);
}

export function checkParameterCount(expected: number, given: number): void {
  if (expected !== given)
    throw new ArgumentError(`the statement has ${expected} parameters, ${given} values were given`);
}

export function expandPlaceholders(sql: string, parameters: readonly Parameter[]): ExpandedSql {
  if (!sql.includes('??') && !parameters.some((value) => Array.isArray(value) || isRecord(value)))
    return { text: sql, values: parameters };
  const bytes = Buffer.from(sql);
  const offsets = placeholderOffsets(bytes);
  const starts = offsets.filter((at, i) => offsets[i - 1] !== at - 1);
  checkParameterCount(starts.length, parameters.length);
  let text = '';
  let from = 0;
  const values = starts.flatMap((at, i) => {
    const before = bytes.toString('utf8', from, at);
    const isIdentifier = bytes[at + 1] === bytes[at];
    const part = isIdentifier ? expandIdentifiers(parameters[i]) : expandPlaceholder(before, parameters[i]);
    text += before + part.text;
    from = at + (isIdentifier ? 2 : 1);
    return part.values;
  });
  return { text: text + bytes.toString('utf8', from), values };
}
