/**
 * Memory checks for functions that expand an argument into a much larger tree or list. Before such a function receives
 * a long value, the statement's quota is checked, so that the statement fails with error 1037 instead of exhausting the
 * heap.
 */

import { detachString } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { type CompiledNode, vectorizeUnary } from './compiled-node.ts';
import type { MemoryTracker } from './evaluation-context.ts';
import type { CallExpression } from './expression.ts';

/** Arguments up to this length, in characters or bytes, are never checked. */
export const MAX_UNCHECKED_LENGTH = 16_383;

interface MemoryCost {
  readonly functions: RegExp;
  /** The position of the argument. If it is absent, the rule applies to all arguments. */
  readonly argument?: number;
  /** The bytes needed for each character, or for each occurrence of `mark`. */
  readonly bytes: number;
  readonly mark?: string;
}

const MEMORY_COSTS: readonly MemoryCost[] = [
  { functions: /^regexp/, argument: 1, bytes: 200 },
  { functions: /^(?:date|time)_format$/, argument: 1, bytes: 40 },
  { functions: /^sound|^gtid_/, bytes: 40 },
  { functions: /^(?:extractvalue|updatexml)$/, argument: 1, bytes: 200 },
  { functions: /^(?:extractvalue|updatexml)$/, bytes: 300, mark: '<' },
  { functions: /^st_.*from(?:text|txt|geojson)$/, bytes: 250, mark: ',' },
];

/**
 * Throws error 1037 if the quota has no room for `bytes`. Nothing stays charged, because the structure usually lives
 * for only one row.
 */
export function checkMemoryFor(memory: MemoryTracker, bytes: number): void {
  memory.consume(bytes);
  memory.release(bytes);
}

/** Returns whether values of the type can be long enough to need a check. */
export function needsMemoryCheck({ class: kind, length }: FieldType): boolean {
  return (kind === 'string' || kind === 'bytes') && (length < 0 || length > MAX_UNCHECKED_LENGTH);
}

/** Wraps the argument of function `name` at `position` with a memory check, if it needs one. */
export function withMemoryCheck(name: string, position: number, argument: CompiledNode): CompiledNode {
  if (!needsMemoryCheck(argument.type)) return argument;
  const need = MEMORY_COSTS.find(({ functions, argument: at = position }) => at === position && functions.test(name));
  if (need === undefined) return argument;
  return vectorizeUnary({ type: argument.type, pure: true }, argument, (context, value: string | Uint8Array): Datum => {
    if (value.length > MAX_UNCHECKED_LENGTH)
      checkMemoryFor(context.memory, need.bytes * countOccurrences(need.mark, value));
    return value;
  });
}

/** The functions whose result may consist of substrings of the first argument. */
const SUBSTRING_FUNCTIONS =
  /^(?:left|right|mid|substr|[lr]?trim|[lr]pad|insert|replace|regexp_(?:substr|replace)|extractvalue|json_(?:unquote|value)|cast to length)/;

/** A string of at most this many characters takes about as much memory as a substring is charged anyway. */
const SUBSTRING_COPY_THRESHOLD = 64;

/**
 * Copies the result of a substring function. A V8 substring keeps its whole parent alive, but the operators that retain
 * values, such as sorts, joins and aggregations, account for it only by its own length.
 */
export function withCopiedSubstring({ name, args: [text] }: CallExpression, result: CompiledNode): CompiledNode {
  if (result.type.class !== 'string' || text === undefined || !SUBSTRING_FUNCTIONS.test(name)) return result;
  const { class: kind, length } = text.type;
  if (kind !== 'json' && length >= 0 && length <= SUBSTRING_COPY_THRESHOLD) return result;
  const traits = { type: result.type, pure: true, quiet: true };
  return vectorizeUnary(traits, result, (_context, part: Datum) =>
    typeof part === 'string' ? detachString(part) : part,
  );
}

function countOccurrences(mark: string | undefined, value: string | Uint8Array): number {
  if (mark === undefined) return value.length;
  const code = mark.charCodeAt(0);
  let count = 0;
  for (let at = 0; at < value.length; at++) {
    if ((typeof value === 'string' ? value.charCodeAt(at) : value[at]) === code) count++;
  }
  return count;
}
