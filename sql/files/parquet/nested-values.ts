/**
 * Converts Parquet's lists, maps and structs to JSON text, as a binary string. The file is read without its type
 * annotations, so the library returns every group as an object and every repeated field as an array.
 *
 * https://github.com/apache/parquet-format/blob/master/LogicalTypes.md#nested-types
 */

import type { SchemaElement, SchemaTree } from 'hyparquet';
import { sqlErrors, type TimeZone } from '../../../engine/index.ts';
import { asBytes } from '../file-format.ts';
import { kindOf } from './column-values.ts';
import { fieldOf } from './read-values.ts';
import { sqlTypeOf } from './sql-types.ts';

/** The nesting limit of MySQL's JSON type. */
const MAX_DEPTH = 100;

type JsonOf = (value: unknown) => string;
type Group = Readonly<Record<string, unknown>>;

export function isNested({ element, children }: SchemaTree): boolean {
  return children.length > 0 || element.repetition_type === 'REPEATED';
}

/** Throws 1235 for unsupported types. */
export function jsonConverter(node: SchemaTree, zone: TimeZone): JsonOf {
  if (node.path.length > MAX_DEPTH) throw new Error(`a column is nested more than ${MAX_DEPTH} levels deep`);
  const single = singleConverter(node, zone);
  if (node.element.repetition_type === 'REPEATED') return (values) => `[${itemsOf(values).map(single).join()}]`;
  return (value) => (value === null || value === undefined ? 'null' : single(value));
}

function itemsOf(values: unknown): readonly unknown[] {
  return Array.from((values ?? []) as ArrayLike<unknown>);
}

/** Returns the converter for one occurrence of a field. */
function singleConverter({ element, children }: SchemaTree, zone: TimeZone): JsonOf {
  const [first] = children;
  if (first === undefined) return primitiveConverter(element, zone);
  const meaning = element.logical_type?.type ?? element.converted_type;
  if (meaning === 'VARIANT')
    throw sqlErrors.notSupportedYet(`column ${element.name} of the Parquet file, which is of type VARIANT`);
  const { name } = first.element;
  const entries = (value: unknown): readonly Group[] => itemsOf((value as Group)[name]) as readonly Group[];
  const [key, mapped] = first.children;
  if (meaning === 'LIST') {
    // In the legacy form with two levels, the repeated field is the element itself.
    if (key === undefined || mapped !== undefined || name === 'array' || name.endsWith('_tuple')) {
      const list = jsonConverter(first, zone);
      return (value) => list((value as Group)[name]);
    }
    const item = memberConverter(key, zone);
    return (value) => `[${entries(value).map(item).join()}]`;
  }
  if (meaning?.startsWith('MAP') === true && key !== undefined && mapped !== undefined) {
    const [keyOf, valueJson] = [memberConverter(key, zone), memberConverter(mapped, zone)];
    const member = (entry: Group): string => `${asString(keyOf(entry))}:${valueJson(entry)}`;
    return (value) => `{${entries(value).map(member).join()}}`;
  }
  const members = children.map(
    (child) => [JSON.stringify(asBytes(child.element.name)), memberConverter(child, zone)] as const,
  );
  return (value) => `{${members.map(([label, json]) => `${label}:${json(value as Group)}`).join()}}`;
}

function memberConverter(member: SchemaTree, zone: TimeZone): (group: Group) => string {
  const json = jsonConverter(member, zone);
  return (group) => json(group[member.element.name]);
}

function asString(json: string): string {
  return json.startsWith('"') ? json : JSON.stringify(json);
}

/** Bytes become a Base64 string, and an infinite number a string. */
function primitiveConverter(element: SchemaElement, zone: TimeZone): JsonOf {
  if (element.type === 'BOOLEAN') return String;
  if (sqlTypeOf(element) === 'LONGBLOB') return (value) => `"${Buffer.from(value as Uint8Array).toString('base64')}"`;
  const field = fieldOf(element, zone);
  const isNumber = kindOf(element) === 'number';
  return (value) => {
    const text = field(value);
    if (text === null) return 'null';
    if (typeof text !== 'string') throw new Error(`column ${element.name} has a string that is not UTF-8`);
    return isNumber && !text.endsWith('Infinity') ? text : JSON.stringify(text);
  };
}
