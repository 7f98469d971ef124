/**
 * Functions that make a tree or a list of an argument, many times as large as it is. Before they get a long one the statement is
 * asked whether it has that much room: it fails with 1037, where the process would have ended.
 */

import { ownText } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { type CompiledNode, lift1 } from './compiled-node.ts';
import type { MemoryTracker } from './evaluation-context.ts';
import type { CallExpression } from './expression.ts';

/** Characters or bytes of an argument that no function makes too much of. */
const SHORT_VALUE = 16_383;

interface Need {
  readonly functions: RegExp;
  /** Any, where it is absent. */
  readonly argument?: number;
  /** For each character, or for each of those that are `mark`. */
  readonly bytes: number;
  readonly mark?: string;
}

const NEEDS: readonly Need[] = [
  { functions: /^regexp/, argument: 1, bytes: 200 },
  { functions: /^like$/, argument: 1, bytes: 64 },
  { functions: /^(?:date|time)_format$/, argument: 1, bytes: 40 },
  { functions: /^sound|^gtid_/, bytes: 40 },
  { functions: /^(?:extractvalue|updatexml)$/, argument: 1, bytes: 200 },
  { functions: /^(?:extractvalue|updatexml)$/, bytes: 300, mark: '<' },
  { functions: /^st_.*from(?:text|txt|geojson)$/, bytes: 250, mark: ',' },
];

/** Throws 1037. Nothing is kept: what is made is mostly gone with its row. */
export function requireRoom(memory: MemoryTracker, bytes: number): void {
  memory.consume(bytes);
  memory.release(bytes);
}

/** Whether values of the type may be long enough to matter. */
export function needsRoom({ class: kind, length }: FieldType): boolean {
  return (kind === 'string' || kind === 'bytes') && (length < 0 || length > SHORT_VALUE);
}

/** The same values, for the argument of a function at a position. */
export function withRoomFor(name: string, position: number, argument: CompiledNode): CompiledNode {
  if (!needsRoom(argument.type)) return argument;
  const need = NEEDS.find(({ functions, argument: at = position }) => at === position && functions.test(name));
  if (need === undefined) return argument;
  return lift1({ type: argument.type, pure: true }, argument, (context, value: string | Uint8Array): Datum => {
    if (value.length > SHORT_VALUE) requireRoom(context.memory, need.bytes * countOf(need.mark, value));
    return value;
  });
}

const CUTTING = /^(?:left|right|mid|substr|regexp_substr|cast to length)/;

/** The same values. Sorts and groups count what they keep by its length, so a part of a long text must not hold all of it. */
export function withOwnText({ name, args: [text] }: CallExpression, result: CompiledNode): CompiledNode {
  if (result.type.class !== 'string' || text === undefined || !needsRoom(text.type) || !CUTTING.test(name))
    return result;
  const traits = { type: result.type, pure: true, quiet: true };
  return lift1(traits, result, (_context, part: Datum) => (typeof part === 'string' ? ownText(part) : part));
}

function countOf(mark: string | undefined, value: string | Uint8Array): number {
  if (mark === undefined) return value.length;
  const code = mark.charCodeAt(0);
  let count = 0;
  for (let at = 0; at < value.length; at++) {
    if ((typeof value === 'string' ? value.charCodeAt(at) : value[at]) === code) count++;
  }
  return count;
}
