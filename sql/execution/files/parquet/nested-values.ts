/**
 * Converts Parquet's lists, maps, structs and variants to JSON text, as a binary string. The file is read without its type
 * annotations, so the library returns every group as an object and every repeated field as an array.
 *
 * https://github.com/apache/parquet-format/blob/master/LogicalTypes.md#nested-types
 */

import type { SchemaElement, SchemaTree } from 'hyparquet';
import { textToBinary } from '../../../../engine/index.ts';
import { parquetValueKind } from './column-values.ts';
import { intervalText } from './durations.ts';
import { type ConversionContext, type FieldConverter, fieldConverter } from './read-values.ts';
import { sqlTypeOf } from './sql-types.ts';
import { type JsonConverter, MAX_DEPTH, VariantDecoder } from './variant-values.ts';

type Group = Readonly<Record<string, unknown>>;

export function isNested({ element, children }: SchemaTree): boolean {
  return children.length > 0 || element.repetition_type === 'REPEATED';
}

/** Throws 1235 for unsupported types. */
export function nestedConverter(node: SchemaTree, conversion: ConversionContext): FieldConverter {
  const json = jsonConverter(node, conversion);
  return (value) => {
    const text = json(value);
    // DuckDB writes NULL as a variant that holds null.
    return text === 'null' ? null : text;
  };
}

function jsonConverter(node: SchemaTree, conversion: ConversionContext): JsonConverter {
  if (node.path.length > MAX_DEPTH) throw new Error(`a column is nested more than ${MAX_DEPTH} levels deep`);
  const single = nonRepeatedConverter(node, conversion);
  if (node.element.repetition_type === 'REPEATED') return (values) => `[${itemsOf(values).map(single).join()}]`;
  return (value) => (value === null || value === undefined ? 'null' : single(value));
}

function itemsOf(values: unknown): readonly unknown[] {
  return Array.from((values ?? []) as ArrayLike<unknown>);
}

/** Returns the converter for one occurrence of a field. */
function nonRepeatedConverter({ element, children }: SchemaTree, conversion: ConversionContext): JsonConverter {
  const [first] = children;
  if (first === undefined) return primitiveConverter(element, conversion);
  const meaning = element.logical_type?.type ?? element.converted_type;
  if (meaning === 'VARIANT') {
    const decoder = new VariantDecoder((type) => primitiveConverter({ name: element.name, ...type }, conversion));
    const variant = variantConverter(children, decoder, conversion);
    return (value) => variant(value as Group, (value as Group)['metadata'] as Buffer) ?? 'null';
  }
  const { name } = first.element;
  const entries = (value: unknown): readonly Group[] => itemsOf((value as Group)[name]) as readonly Group[];
  const [key, mapped] = first.children;
  if (meaning === 'LIST') {
    // In the legacy form with two levels, the repeated field is the element itself.
    if (key === undefined || mapped !== undefined || name === 'array' || name.endsWith('_tuple')) {
      const list = jsonConverter(first, conversion);
      return (value) => list((value as Group)[name]);
    }
    const item = memberConverter(key, conversion);
    return (value) => `[${entries(value).map(item).join()}]`;
  }
  if (meaning?.startsWith('MAP') === true && key !== undefined && mapped !== undefined) {
    const [keyOf, valueJson] = [memberConverter(key, conversion), memberConverter(mapped, conversion)];
    const member = (entry: Group): string => `${asString(keyOf(entry))}:${valueJson(entry)}`;
    return (value) => `{${entries(value).map(member).join()}}`;
  }
  const members = children.map(
    (child) => [JSON.stringify(textToBinary(child.element.name)), memberConverter(child, conversion)] as const,
  );
  return (value) => `{${members.map(([label, json]) => `${label}:${json(value as Group)}`).join()}}`;
}

function memberConverter(member: SchemaTree, conversion: ConversionContext): (group: Group) => string {
  const json = jsonConverter(member, conversion);
  return (group) => json(group[member.element.name]);
}

/** Returns undefined for a member that its object does not have. */
type VariantConverter = (group: Group | null | undefined, metadata: Buffer) => string | undefined;

/** A variant is encoded in the field `value`, or shredded into the field `typed_value`. An object may be split over both. */
function variantConverter(
  fields: readonly SchemaTree[],
  decoder: VariantDecoder,
  conversion: ConversionContext,
): VariantConverter {
  const node = fields.find(({ element }) => element.name === 'typed_value');
  const shredded = node && shreddedConverter(node, decoder, conversion);
  return (group, metadata) => {
    const [bytes = null, typedValue = null] = [group?.['value'], group?.['typed_value']];
    const encoded = bytes === null ? undefined : decoder.json(bytes as Buffer, metadata);
    const typed = typedValue === null ? undefined : shredded?.(typedValue as Group, metadata);
    if (typed === undefined || typed === '{}') return encoded ?? typed;
    return encoded === undefined || encoded === '{}' ? typed : `${encoded.slice(0, -1)},${typed.slice(1)}`;
  };
}

function shreddedConverter(
  { element, children, path }: SchemaTree,
  decoder: VariantDecoder,
  conversion: ConversionContext,
): (value: Group, metadata: Buffer) => string {
  if (path.length > 3 * MAX_DEPTH) throw new Error(`a column is nested more than ${MAX_DEPTH} levels deep`);
  const [list] = children;
  if (list === undefined) return primitiveConverter(element, conversion);
  const [item] = list.children;
  if ((element.logical_type?.type ?? element.converted_type) === 'LIST' && item !== undefined) {
    const variant = variantConverter(item.children, decoder, conversion);
    return (value, metadata) => {
      const entries = itemsOf(value[list.element.name]) as readonly Group[];
      return `[${entries.map((entry) => variant(entry[item.element.name] as Group, metadata) ?? 'null').join()}]`;
    };
  }
  const members = children.map(({ element: { name }, children: fields }) => ({
    name,
    label: JSON.stringify(textToBinary(name)),
    variant: variantConverter(fields, decoder, conversion),
  }));
  return (value, metadata) => {
    const present = members.flatMap(({ name, label, variant }) => {
      const json = variant(value[name] as Group, metadata);
      return json === undefined ? [] : [`${label}:${json}`];
    });
    return `{${present.join()}}`;
  };
}

function asString(json: string): string {
  return json.startsWith('"') ? json : JSON.stringify(json);
}

/** The JSON type stores a number as a 64-bit integer or as a double. */
function fitsJsonNumber(decimal: string): boolean {
  if (!decimal.includes('.') && BigInt.asIntN(64, BigInt(decimal)) === BigInt(decimal)) return true;
  const digits = (text: string): string => text.replace(/e.*|\D/g, '').replace(/^0+|0+$/g, '');
  return digits(String(Number(decimal))) === digits(decimal);
}

/** Bytes become a Base64 string. A number that JSON cannot hold becomes a string too. */
function primitiveConverter(element: SchemaElement, conversion: ConversionContext): JsonConverter {
  const { target, report } = conversion;
  if (element.type === 'BOOLEAN') return String;
  if (element.converted_type === 'INTERVAL') return (value) => `"${intervalText(value)}"`;
  if (sqlTypeOf(element) === 'LONGBLOB') {
    return (value) => {
      report('bytes became Base64 strings');
      return `"${(value as Buffer).toString('base64')}"`;
    };
  }
  const field = fieldConverter(element, conversion);
  const isNumber = parquetValueKind(element) === 'number';
  const mayRound = target?.class === 'json' && (element.logical_type?.type ?? element.converted_type) === 'DECIMAL';
  return (value) => {
    const text = field(value);
    if (text === null) return 'null';
    if (typeof text !== 'string') throw new Error(`column ${element.name} has a string that is not UTF-8`);
    if (isNumber) {
      if (mayRound ? fitsJsonNumber(text) : !text.endsWith('Infinity')) return text;
      report('numbers that the JSON type cannot hold exactly became strings');
    }
    return JSON.stringify(text);
  };
}
