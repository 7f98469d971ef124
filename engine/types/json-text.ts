/**
 * Serializes JSON as MySQL prints it: with `, ` and `: ` as separators, doubles always with a point or an exponent, and
 * temporal values in quotes.
 */

import { type DateTime, timeOfDayText } from './date-time.ts';
import { Decimal } from './decimal.ts';
import type { JsonNode, JsonOpaque, JsonTemporal } from './json.ts';
import { doubleText } from './number-text.ts';

export function jsonText(node: JsonNode): string {
  if (node === null) return 'null';
  switch (typeof node) {
    case 'boolean':
    case 'bigint':
      return String(node);
    case 'number':
      return jsonDoubleText(node);
    case 'string':
      return quoteJson(node);
    default:
      break;
  }
  if (Array.isArray(node)) return `[${(node as readonly JsonNode[]).map(jsonText).join(', ')}]`;
  if (node instanceof Map) return objectText(node);
  if (node instanceof Decimal) return node.toString();
  const leaf = node as JsonTemporal | JsonOpaque;
  return quoteJson(leaf.kind === 'opaque' ? opaqueText(leaf) : temporalText(leaf));
}

function objectText(members: ReadonlyMap<string, JsonNode>): string {
  const parts: string[] = [];
  for (const [key, value] of members) parts.push(`${quoteJson(key)}: ${jsonText(value)}`);
  return `{${parts.join(', ')}}`;
}

function jsonDoubleText(value: number): string {
  const text = doubleText(value);
  return /[.e]/.test(text) ? text : `${text}.0`;
}

/**
 * Formats a temporal value without quotes, as JSON_UNQUOTE does. Datetimes and times always have six fraction digits.
 */
export function temporalText(node: JsonTemporal): string {
  if (typeof node.value === 'number') return `${node.value < 0 ? '-' : ''}${timeOfDayText(Math.abs(node.value), 6)}`;
  const value: DateTime = node.value;
  return node.kind === 'date' ? value.toDateString() : value.toString(6);
}

export function opaqueText(node: JsonOpaque): string {
  const lines = Buffer.from(node.bytes)
    .toString('base64')
    .replace(/.{76}(?=.)/g, '$&\n');
  return `base64:type${node.fieldType}:${lines}`;
}

const NEEDS_ESCAPE = /["\\\x00-\x1f]/;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
};

/** JSON_QUOTE: escapes quotes, backslashes and control characters; nothing else. */
export function quoteJson(text: string): string {
  if (!NEEDS_ESCAPE.test(text)) return `"${text}"`;
  const escaped = text.replace(
    /["\\\x00-\x1f]/g,
    (character) => ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `"${escaped}"`;
}
