/**
 * The basic string functions: substrings, padding, searching and case conversion. Positions count characters, starting
 * at 1.
 */

import type { Collation } from '../../charset/collation.ts';
import { binaryStringOf } from '../../encoding/text-bytes.ts';
import type { Datum, Int } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { castTo, castToText, convertToCollation } from '../cast/implicit-cast.ts';
import { castComparedText, castSearchedText } from '../cast/lossless-cast.ts';
import { aggregateCollations, jsonCollation } from '../collation-aggregation.ts';
import { comparatorOf } from '../compare.ts';
import { type CompiledNode, nodeFromRowFunction, vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition, ResultTypeInputs } from '../definition.ts';
import { tooLongForPacket } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, type Expression, isAnyNullable } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, stringType, textLength, UNKNOWN_LENGTH, withNullable } from '../result-types.ts';
import { nullableIfArgumentsNullable, scalar, variadic, variadicWithNulls } from '../scalar.ts';
import { toLower, toUpper } from '../text/case-mapping.ts';
import {
  codePointLength,
  codeUnitOffset,
  hasSurrogates,
  reverseCodePoints,
  sliceCodePoints,
  takeCodePoints,
} from '../text/code-points.ts';
import { indexOfCharacters, indexOfText, LONGEST_NATIVE_NEEDLE, splitText } from '../text/find-characters.ts';
import { commonNumericClass, numericClassOf } from './arithmetic-types.ts';
import { constantNumber } from './constant-number.ts';
import { isNumeric, isTextual } from './type-groups.ts';

/** A result rule for a string in the arguments' collation, with the length that `length` computes. */
export function textResult(length: (request: ResultTypeInputs) => number) {
  return (request: ResultTypeInputs) => stringType(length(request), request.collation);
}

function lengthOf(expression: Expression | undefined): number {
  return expression === undefined ? 0 : textLength(expression.type);
}

const sameLengthResultType = textResult(({ originals }) => lengthOf(originals[0]));
const COUNT_RESULT_TYPE = bigintType(false, 11);
const LENGTH_RESULT_TYPE = bigintType(false, 10);
/** The type of a position in a list. */
const LIST_POSITION_TYPE = bigintType(false, 3);

/** Returns the value of an integer constant, for computing result lengths. */
function constantOr(expression: Expression | undefined, otherwise: number): number {
  const value = expression === undefined ? undefined : constantNumber(expression);
  return value === undefined ? otherwise : Math.max(0, value);
}

/** Clamps a character count to the range that a string can have. */
function clampCount(count: Int): number {
  return count > 0x7fff_ffff ? 0x7fff_ffff : count < -0x7fff_ffff ? -0x7fff_ffff : Number(count);
}

const concat = variadic({
  name: 'concat',
  traits: IMMUTABLE,
  minArgs: 1,
  kind: 'text',
  result: textResult(({ args }) => args.reduce((sum, arg) => sum + lengthOf(arg), 0)),
  evaluate: (context, values) => {
    let text = '';
    for (const value of values) text += value;
    return text.length > context.maxAllowedPacket ? tooLongForPacket(context, 'concat') : text;
  },
});

/** Returns NULL with a warning, and builds nothing, if the result would exceed max_allowed_packet. */
function joinWithinPacketLimit(
  context: EvaluationContext,
  name: string,
  parts: readonly string[],
  separator: string,
): Datum {
  let length = (parts.length - 1) * separator.length;
  for (const part of parts) length += part.length;
  return length > context.maxAllowedPacket ? tooLongForPacket(context, name) : parts.join(separator);
}

const concatWs = variadicWithNulls({
  name: 'concat_ws',
  traits: IMMUTABLE,
  minArgs: 2,
  kind: 'text',
  result: textResult(
    ({ args }) => args.slice(1).reduce((sum, arg) => sum + lengthOf(arg), 0) + (args.length - 2) * lengthOf(args[0]),
  ),
  evaluate: (context, [separator, ...values]) => {
    if (separator === null || separator === undefined) return null;
    const parts = values.filter((value) => value !== null);
    return joinWithinPacketLimit(context, 'concat_ws', parts, separator);
  },
});

function byteLength(name: string, factor: number): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['bytes'],
    result: nullableIfArgumentsNullable(LENGTH_RESULT_TYPE),
    evaluate: (_context, bytes) => bytes.length * factor,
  });
}

function characterLength(name: string): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text'],
    result: nullableIfArgumentsNullable(LENGTH_RESULT_TYPE),
    evaluate: (_context, text) => codePointLength(text),
  });
}

/** Case mapping leaves binary strings alone. */
function defineCaseConversion(name: string, map: (text: string, type: FieldType) => string): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text'],
    result: sameLengthResultType,
    bind: (call) => (_context, text) => (call.type.class === 'bytes' ? text : map(text, call.type)),
  });
}

function right(text: string, count: number): string {
  if (count <= 0) return '';
  if (!hasSurrogates(text)) return text.slice(-count);
  const skip = codePointLength(text) - count;
  return skip <= 0 ? text : text.slice(codeUnitOffset(text, skip));
}

function substring(text: string, position: number, count: number): string {
  if (position === 0 || count <= 0) return '';
  if (position > 0) return sliceCodePoints(text, position - 1, count);
  const start = codePointLength(text) + position;
  return start < 0 ? '' : sliceCodePoints(text, start, count);
}

function substringFunction(name: string): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text', 'int', 'int'],
    optional: 1,
    result: textResult(({ originals }) => Math.min(lengthOf(originals[0]), constantOr(originals[2], UNKNOWN_LENGTH))),
    evaluate: (_context, text: string, position: Int, count?: Int) =>
      substring(text, clampCount(position), count === undefined ? Number.MAX_SAFE_INTEGER : clampCount(count)),
  });
}

/** Returns the part before delimiter number `count`. A negative count takes the part from the right. */
function substringIndex(text: string, delimiter: string, count: number): string {
  if (delimiter === '' || count === 0) return '';
  const parts = splitText(text, delimiter);
  if (Math.abs(count) >= parts.length) return text;
  return (count > 0 ? parts.slice(0, count) : parts.slice(count)).join(delimiter);
}

type Side = 'both' | 'leading' | 'trailing';

function trim(text: string, remove: string, side: Side): string {
  if (remove === '') return text;
  let start = 0;
  let end = text.length;
  if (side !== 'trailing')
    while (end - start >= remove.length && text.startsWith(remove, start)) start += remove.length;
  if (side !== 'leading') {
    while (end - start >= remove.length && text.slice(end - remove.length, end) === remove) end -= remove.length;
  }
  return text.slice(start, end);
}

/** TRIM([side] remove FROM text) is called as `trim both|leading|trailing`(text[, remove]). */
function trimFunction(name: string, side: Side): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text', 'text'],
    optional: 1,
    followsFirst: true,
    result: sameLengthResultType,
    evaluate: (_context: EvaluationContext, text: string, remove: string = ' ') => trim(text, remove, side),
  });
}

function padFunction(name: 'lpad' | 'rpad'): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text', 'int', 'text'],
    followsFirst: true,
    // MySQL takes a negative length for a huge one.
    result: textResult(({ originals: [, length] }) =>
      (constantNumber(length!) ?? 0) < 0 ? UNKNOWN_LENGTH : constantOr(length, UNKNOWN_LENGTH),
    ),
    bind: (call) => (context, text, length, pad) => {
      const wanted = clampCount(length);
      if (wanted < 0) return null;
      // MySQL assumes that every character has the maximum byte length.
      if (wanted * call.type.charset.maxBytes > context.maxAllowedPacket) return tooLongForPacket(context, name);
      const missing = wanted - codePointLength(text);
      if (missing <= 0) return takeCodePoints(text, wanted);
      if (pad === '') return '';
      const fill = takeCodePoints(pad.repeat(Math.ceil(missing / codePointLength(pad))), missing);
      return name === 'lpad' ? fill + text : text + fill;
    },
  });
}

function repeatText(context: EvaluationContext, name: string, text: string, count: number): string | null {
  if (count <= 0 || text === '') return '';
  if (text.length * count > context.maxAllowedPacket) return tooLongForPacket(context, name);
  return text.repeat(count);
}

/**
 * Returns the 1-based position of `needle` in `text` under the collation, searching from `start`, or 0 if it is absent.
 */
function locate(text: string, needle: string, start: number, collation: Collation): number {
  if (start < 1) return 0;
  const total = codePointLength(text);
  if (needle === '') return start <= total + 1 ? start : 0;
  const search = collation.isBinary ? indexOfText : collation.search;
  if (search !== undefined) {
    const found = search(text, needle, codeUnitOffset(text, start - 1));
    return found < 0 ? 0 : codePointLength(text.slice(0, found)) + 1;
  }
  const characters = hasSurrogates(text) ? [...text] : text;
  const areEqual = (left: string, right: string): boolean =>
    left === right || collation.compareUnpadded(left, right) === 0;
  return indexOfCharacters(characters, [...needle], start - 1, areEqual) + 1;
}

/** Casts the string arguments, which are compared with each other, to their aggregated collation. */
function withCommonCollation(definition: FunctionDefinition): FunctionDefinition {
  return {
    ...definition,
    resolve: (args, options) => {
      const { collation } = aggregateCollations(args, definition.name, options, true);
      return definition.resolve(
        args.map((arg) => convertToCollation(castComparedText(arg, collation, options), collation)),
        options,
      );
    },
  };
}

/** A search uses the collation of the searched string, regardless of the needle's. */
function defineSubstringSearch(name: string, textAt: 0 | 1): FunctionDefinition {
  const maxArgs = textAt === 0 ? 2 : 3;
  return {
    name,
    minArgs: 2,
    maxArgs,
    traits: IMMUTABLE,
    resolve: (args, options) => {
      const searched = args[textAt]!;
      const other = searched.type.class === 'json' ? jsonCollation : options.collationConnection;
      const collation = isTextual(searched.type.class) ? searched.type.collation : other;
      const converted = args.map((arg, i) =>
        i < 2 ? castSearchedText(arg, collation, options) : castTo(arg, 'int', options.collationConnection),
      );
      const nullable = isAnyNullable(args);
      return callOf(name, converted, withNullable(COUNT_RESULT_TYPE, nullable));
    },
    compile: (call, args) => {
      const { collation } = call.args[textAt]!.type;
      return vectorizeVariadic({ type: call.type, pure: true }, args, 'propagate', (_context, values) => {
        const [text, needle] = [values[textAt], values[1 - textAt]].map((value) =>
          value instanceof Uint8Array ? binaryStringOf(value) : (value as string),
        );
        return locate(text!, needle!, clampCount((values[2] as Int | undefined) ?? 1), collation);
      });
    },
  };
}

const insert = scalar({
  name: 'insert',
  traits: IMMUTABLE,
  args: ['text', 'int', 'int', 'text'],
  followsFirst: true,
  result: textResult(({ args }) => lengthOf(args[0]) + lengthOf(args[3])),
  evaluate: (context, text, position, count, replacement) => {
    const start = clampCount(position);
    const total = codePointLength(text);
    if (start < 1 || start > total) return text;
    const removed = clampCount(count) < 0 ? total : clampCount(count);
    const from = codeUnitOffset(text, start - 1);
    const rest = text.slice(from);
    const parts = [text.slice(0, from), replacement, rest.slice(codeUnitOffset(rest, removed))];
    return joinWithinPacketLimit(context, 'insert', parts, '');
  },
});

/**
 * `replaceAll` keeps an object for each match until it finishes, so long strings are processed in chunks of this
 * length.
 */
const REPLACE_CHUNK_LENGTH = 65_536;

function replaceInChunks(text: string, from: string, to: string): string {
  const pieces: string[] = [];
  let piece = '';
  let at = 0;
  for (let next = indexOfText(text, from, 0); next >= 0; next = indexOfText(text, from, at)) {
    piece += text.slice(at, next) + to;
    at = next + from.length;
    if (piece.length < REPLACE_CHUNK_LENGTH) continue;
    // Reading a character makes V8 flatten the concatenated string.
    piece.charCodeAt(0);
    pieces.push(piece);
    piece = '';
  }
  return `${pieces.join('')}${piece}${text.slice(at)}`;
}

const replace = scalar({
  name: 'replace',
  traits: IMMUTABLE,
  args: ['text', 'text', 'text'],
  followsFirst: true,
  result: textResult(({ args }) => lengthOf(args[0]) * Math.max(1, lengthOf(args[2]))),
  evaluate: (context, text, from, to) => {
    if (from === '') return text;
    const isLong = text.length > REPLACE_CHUNK_LENGTH || from.length > LONGEST_NATIVE_NEEDLE;
    const result = isLong ? replaceInChunks(text, from, to) : text.replaceAll(from, () => to);
    return result.length > context.maxAllowedPacket ? tooLongForPacket(context, 'replace') : result;
  },
});

const elt = variadicWithNulls({
  name: 'elt',
  traits: IMMUTABLE,
  minArgs: 2,
  kind: (index) => (index === 0 ? 'int' : 'text'),
  result: textResult(({ originals }) => originals.slice(1).reduce((most, arg) => Math.max(most, lengthOf(arg)), 0)),
  evaluate: (_context, [index, ...texts]) => {
    const at = index === null || index === undefined ? 0 : Number(index);
    return (at >= 1 ? texts[at - 1] : undefined) ?? null;
  },
});

/**
 * FIELD(value, …) returns the position of the first equal argument. They are compared in the collation of the first if
 * none is numeric, and otherwise in their common numeric class.
 */
const field: FunctionDefinition = {
  name: 'field',
  minArgs: 2,
  maxArgs: Number.POSITIVE_INFINITY,
  traits: IMMUTABLE,
  resolve: (args, options) => {
    const type = withNullable(LIST_POSITION_TYPE, false);
    if (!args.some((arg) => isNumeric(arg.type.class))) {
      const { collation } = aggregateCollations(args.slice(0, 1), 'field', options, true);
      return callOf(
        'field',
        args.map((arg) => castSearchedText(arg, collation, options)),
        type,
      );
    }
    const classes = args.map((arg) => (isTextual(arg.type.class) ? 'real' : numericClassOf(arg)));
    const meeting = classes.reduce(commonNumericClass);
    const converted = args.map((arg) => castTo(arg, meeting, options.collationConnection));
    return callOf('field', converted, type);
  },
  compile: (call, args) => {
    const typed = call.args.find((arg) => arg.type.class !== 'null');
    const compare = comparatorOf((typed ?? call.args[0]!).type);
    const [first, ...others] = args as [CompiledNode, ...CompiledNode[]];
    return nodeFromRowFunction({ type: call.type, pure: true }, args, (row, context) => {
      const value = first.row(row, context);
      if (value === null) return 0;
      for (let i = 0; i < others.length; i++) {
        const other = others[i]!.row(row, context);
        if (other !== null && compare(value, other) === 0) return i + 1;
      }
      return 0;
    });
  },
};

/** A third argument, which only `findInSet` adds, is the list in which the position of a found item is counted. */
const findInList = withCommonCollation(
  scalar({
    name: 'find_in_set',
    traits: IMMUTABLE,
    args: ['text', 'text', 'text'],
    optional: 1,
    result: nullableIfArgumentsNullable(LIST_POSITION_TYPE),
    bind: (call) => {
      const { collation } = call.args[0]!.type;
      const positionIn = (list: string, needle: string): number =>
        list.split(',').findIndex((item) => item === needle || collation.compareUnpadded(item, needle) === 0) + 1;
      return (_context, needle: string, list: string, members?: string) => {
        const position = list === '' ? 0 : positionIn(list, needle);
        return position === 0 || members === undefined ? position : positionIn(members, needle);
      };
    },
  }),
);

/** For a SET column, the result is the member's position in the column definition, not in the row's value. */
const findInSet: FunctionDefinition = {
  ...findInList,
  maxArgs: 2,
  resolve: (args, options) => {
    const list = args[1] as Expression;
    const call = findInList.resolve(args, options);
    if (list.kind !== 'column' || list.type.class !== 'set' || call.kind !== 'call') return call;
    const value = list.type.elements.join(',');
    const members: Expression = { kind: 'constant', value, type: stringType(value.length, list.type.collation) };
    return { ...call, args: [...call.args, castToText(members, call.args[0]!.type.collation)] };
  },
};

const makeSet = variadicWithNulls({
  name: 'make_set',
  traits: IMMUTABLE,
  minArgs: 2,
  kind: (index) => (index === 0 ? 'int' : 'text'),
  result: textResult(({ args }) => args.slice(1).reduce((sum, arg) => sum + lengthOf(arg) + 1, 0)),
  evaluate: (context, [bits, ...texts]) => {
    if (bits === null || bits === undefined) return null;
    const mask = BigInt(bits as Int);
    const members = texts.filter((text, i) => text !== null && (mask >> BigInt(i)) & 1n);
    return joinWithinPacketLimit(context, 'make_set', members as string[], ',');
  },
});

const exportSet = scalar({
  name: 'export_set',
  traits: IMMUTABLE,
  args: ['int', 'text', 'text', 'text', 'int'],
  optional: 2,
  result: textResult(({ originals: [, on, off, separator] }) => {
    return 64 * Math.max(lengthOf(on), lengthOf(off)) + 63 * (separator === undefined ? 1 : lengthOf(separator));
  }),
  evaluate: (
    context: EvaluationContext,
    bits: Int,
    on: string,
    off: string,
    separator: string = ',',
    count: Int = 64,
  ) => {
    const mask = BigInt(bits);
    const digits = count < 0 || count > 64 ? 64 : Number(count);
    const parts = Array.from({ length: digits }, (_, i) => ((mask >> BigInt(i)) & 1n ? on : off));
    return joinWithinPacketLimit(context, 'export_set', parts, separator);
  },
});

const strcmp = scalar({
  name: 'strcmp',
  traits: IMMUTABLE,
  args: ['text', 'text'],
  result: nullableIfArgumentsNullable(bigintType(false, 2)),
  bind: (call) => {
    const { collation } = call.args[0]!.type;
    return (_context, left, right) => Math.sign(collation.compare(left, right));
  },
});

const quote = variadicWithNulls({
  name: 'quote',
  traits: IMMUTABLE,
  minArgs: 1,
  maxArgs: 1,
  kind: 'text',
  result: ({ originals, collation, options }) => {
    const isNull = originals[0]!.type.class === 'null';
    return withNullable(
      stringType(2 * lengthOf(originals[0]) + 4, isNull ? options.collationConnection : collation),
      false,
    );
  },
  evaluate: (context, [text]) => {
    if (text === null || text === undefined) return 'NULL';
    const quoted = `'${text.replace(/[\\']/g, '\\$&').replace(/\0/g, '\\0').replace(/\x1a/g, '\\Z')}'`;
    return quoted.length > context.maxAllowedPacket ? tooLongForPacket(context, 'quote') : quoted;
  },
});

export const stringBasicFunctions: readonly FunctionDefinition[] = [
  concat,
  concatWs,
  byteLength('length', 1),
  byteLength('octet_length', 1),
  byteLength('bit_length', 8),
  characterLength('char_length'),
  characterLength('character_length'),
  defineCaseConversion('upper', toUpper),
  defineCaseConversion('ucase', toUpper),
  defineCaseConversion('lower', toLower),
  defineCaseConversion('lcase', toLower),
  scalar({
    name: 'left',
    traits: IMMUTABLE,
    args: ['text', 'int'],
    result: textResult(({ originals }) => Math.min(lengthOf(originals[0]), constantOr(originals[1], UNKNOWN_LENGTH))),
    evaluate: (_context, text, count) => (count <= 0 ? '' : takeCodePoints(text, clampCount(count))),
  }),
  scalar({
    name: 'right',
    traits: IMMUTABLE,
    args: ['text', 'int'],
    result: textResult(({ originals }) => Math.min(lengthOf(originals[0]), constantOr(originals[1], UNKNOWN_LENGTH))),
    evaluate: (_context, text, count) => right(text, clampCount(count)),
  }),
  substringFunction('substring'),
  substringFunction('substr'),
  substringFunction('mid'),
  scalar({
    name: 'substring_index',
    traits: IMMUTABLE,
    args: ['text', 'text', 'int'],
    followsFirst: true,
    result: sameLengthResultType,
    evaluate: (_context, text, delimiter, count) => substringIndex(text, delimiter, clampCount(count)),
  }),
  trimFunction('trim', 'both'),
  trimFunction('trim both', 'both'),
  trimFunction('trim leading', 'leading'),
  trimFunction('trim trailing', 'trailing'),
  trimFunction('ltrim', 'leading'),
  trimFunction('rtrim', 'trailing'),
  padFunction('lpad'),
  padFunction('rpad'),
  scalar({
    name: 'repeat',
    traits: IMMUTABLE,
    args: ['text', 'int'],
    result: textResult(({ originals: [text, count] }) =>
      constantOr(count, -1) < 0 || count?.type.class === 'null'
        ? Math.max(1, lengthOf(text)) * 65_536
        : lengthOf(text) * constantOr(count, 0),
    ),
    evaluate: (context, text, count) => repeatText(context, 'repeat', text, clampCount(count)),
  }),
  scalar({
    name: 'space',
    traits: IMMUTABLE,
    args: ['int'],
    result: textResult(({ originals }) => constantOr(originals[0], 65_535)),
    evaluate: (context, count) => repeatText(context, 'space', ' ', clampCount(count)),
  }),
  replace,
  scalar({
    name: 'reverse',
    traits: IMMUTABLE,
    args: ['text'],
    result: sameLengthResultType,
    evaluate: (_context, text) => reverseCodePoints(text),
  }),
  defineSubstringSearch('instr', 0),
  defineSubstringSearch('locate', 1),
  defineSubstringSearch('position', 1),
  insert,
  field,
  elt,
  findInSet,
  makeSet,
  exportSet,
  withCommonCollation(strcmp),
  quote,
];
