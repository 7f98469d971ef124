/**
 * The encoding and formatting functions: HEX, Base64, CHAR, hashes, UUIDs, IP addresses, FORMAT, SOUNDEX and
 * WEIGHT_STRING.
 */

import { TextBuilder } from '../../../base/index.ts';
import { findCharset } from '../../charset/charset.ts';
import type { Collation } from '../../charset/collation.ts';
import { systemCollation } from '../../charset/collations.ts';
import { trimEndSpaces } from '../../charset/weighted-order.ts';
import { binaryStringOf, bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime, packTime } from '../../types/date-time.ts';
import type { Datum, Int } from '../../types/datum.ts';
import type { Decimal } from '../../types/decimal.ts';
import { type FieldType, isBitString } from '../../types/field-type.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { type FunctionDefinition, immutableUnary, type ResultTypeInputs } from '../definition.ts';
import { reportDataError, tooLongForPacket } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, type Expression, isAnyNullable } from '../expression.ts';
import { GENERATES_VALUES, IMMUTABLE } from '../function-traits.ts';
import { printInMessage } from '../print.ts';
import {
  bigintType,
  binaryCollation,
  booleanType,
  byteLength,
  bytesType,
  doubleType,
  stringType,
  textLength,
  withNullable,
} from '../result-types.ts';
import { nullableIfArgumentsNullable, scalar, variadicWithNulls } from '../scalar.ts';
import { codePointLength } from '../text/code-points.ts';
import { ENGLISH_SEPARATORS, type NumberSeparators, numberSeparatorsIn, withSeparators } from '../text/number-marks.ts';
import { numericClassOf } from './arithmetic-types.ts';
import { constantNumber } from './constant-number.ts';
import { isNumeric, isTextual } from './type-groups.ts';

/** A result rule for ASCII text in the connection's character set. */
function asciiResultType(length: number) {
  return ({ options }: ResultTypeInputs) => stringType(length, options.collationConnection);
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
}

/** HEX formats a number as an integer in base 16, and any other value byte by byte. */
const hex = immutableUnary('hex', {
  resolve: (arg, options) => {
    const isNumber = isNumeric(arg.type.class);
    const converted = castTo(arg, isNumber ? 'int' : 'bytes', binaryCollation);
    const length = isNumber ? 16 : textLength(converted.type) * 2;
    return callOf('hex', [converted], withNullable(stringType(length, options.collationConnection), arg.type.nullable));
  },
  bind: (call) =>
    call.args[0]!.type.class === 'bytes'
      ? (_context, bytes: Uint8Array) => hexOf(bytes).toUpperCase()
      : (_context, x: Int) => BigInt.asUintN(64, BigInt(x)).toString(16).toUpperCase(),
});

const unhex = scalar({
  name: 'unhex',
  isCoercible: true,
  traits: IMMUTABLE,
  args: ['text'],
  result: ({ originals }) => bytesType(Math.ceil(byteLength(originals[0]!.type) / 2)),
  evaluate: (context, text) => {
    if (!/^[0-9a-fA-F]*$/.test(text)) {
      reportDataError(context, sqlErrors.wrongValueForFunction('string', `'${text}'`, 'unhex'));
      return null;
    }
    return Buffer.from(text.length % 2 === 1 ? `0${text}` : text, 'hex');
  },
});

/** Returns the encoded length, including a line break after every 76 characters. */
function base64Length(bytes: number): number {
  const characters = Math.ceil(bytes / 3) * 4;
  return characters + Math.floor(Math.max(characters - 1, 0) / 76);
}

const toBase64 = scalar({
  name: 'to_base64',
  traits: IMMUTABLE,
  args: ['bytes'],
  result: ({ originals, options }) =>
    stringType(base64Length(byteLength(originals[0]!.type)), options.collationConnection),
  evaluate: (context, bytes) => {
    if (base64Length(bytes.length) > context.maxAllowedPacket) return tooLongForPacket(context, 'to_base64');
    return Buffer.from(bytes)
      .toString('base64')
      .replace(/.{76}(?=.)/g, '$&\n');
  },
});

/** Works in chunks, because `replace` would hold all of its matches in memory at once. */
function withoutSpaces(text: string): string {
  const step = 1 << 16;
  let compact = '';
  for (let at = 0; at < text.length; at += step)
    compact += text
      .slice(at, at + step)
      .split(/\s+/)
      .join('');
  return compact;
}

const fromBase64 = scalar({
  name: 'from_base64',
  isCoercible: true,
  traits: IMMUTABLE,
  args: ['text'],
  result: ({ originals }) => bytesType(Math.ceil(textLength(originals[0]!.type) / 4) * 3),
  evaluate: (_context, text) => {
    const compact = withoutSpaces(text);
    if (compact.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(compact)) return null;
    return Buffer.from(compact, 'base64');
  },
});

const asciiFunction = scalar({
  name: 'ascii',
  traits: IMMUTABLE,
  args: ['bytes'],
  result: nullableIfArgumentsNullable(bigintType(false, 3)),
  evaluate: (_context, bytes) => bytes[0] ?? 0,
});

/** ORD returns the bytes of the first character as one number. */
const ord = immutableUnary('ord', {
  resolve: (arg, options) => {
    const own = isTextual(arg.type.class) ? arg.type.collation : options.collationConnection;
    const text = castTo(arg, 'text', isBitString(arg.type) ? binaryCollation : own);
    return callOf('ord', [text], withNullable(bigintType(false, 21), arg.type.nullable));
  },
  bind: (call) => {
    const { charset, class: typeClass } = call.args[0]!.type;
    return (_context, value: string | Uint8Array) => {
      if (typeof value !== 'string' || typeClass === 'bytes') return (value as Uint8Array)[0] ?? 0;
      if (value === '') return 0;
      return charset.encode(String.fromCodePoint(value.codePointAt(0)!)).reduce((code, byte) => code * 256 + byte, 0);
    };
  },
});

/** CHAR(n, …): big-endian bytes of each number without leading zeros. CHAR(… USING x) is a cast around it. */
const char = variadicWithNulls({
  name: 'char',
  traits: IMMUTABLE,
  minArgs: 1,
  kind: 'int',
  result: ({ originals }) => withNullable(bytesType(originals.length * 4), false),
  evaluate: (_context, values) => {
    const bytes: number[] = [];
    for (const value of values) {
      if (value === null) continue;
      const code = Number(BigInt.asUintN(32, BigInt(value)));
      if (code > 0xffffff) bytes.push(code >>> 24);
      if (code > 0xffff) bytes.push((code >>> 16) & 255);
      if (code > 0xff) bytes.push((code >>> 8) & 255);
      bytes.push(code & 255);
    }
    return Uint8Array.from(bytes);
  },
});

function digest(name: string, algorithm: 'md5' | 'sha1', length: number): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['bytes'],
    result: asciiResultType(length),
    evaluate: (context, bytes) => hexOf(context.digest(algorithm, bytes)),
  });
}

const SHA2 = new Map([
  [0, 'sha256'],
  [224, 'sha224'],
  [256, 'sha256'],
  [384, 'sha384'],
  [512, 'sha512'],
] as const);

const sha2 = scalar({
  name: 'sha2',
  traits: IMMUTABLE,
  args: ['bytes', 'int'],
  result: (request) => {
    const bits = constantNumber(request.originals[1]!) ?? 512;
    return withNullable(asciiResultType((bits === 0 ? 256 : bits) / 4)(request), true);
  },
  evaluate: (context, bytes, size) => {
    const algorithm = SHA2.get(Number(size) as 0);
    if (algorithm === undefined) {
      context.warnError(sqlErrors.wrongParametersToNativeFct('sha2'));
      return null;
    }
    return hexOf(context.digest(algorithm, bytes));
  },
});

function formatUuid(digits: string): string {
  return [8, 12, 16, 20].reduceRight((text, at) => `${text.slice(0, at)}-${text.slice(at)}`, digits);
}

function parseUuid(text: string): string | undefined {
  const bare = /^\{.*\}$/s.test(text) ? text.slice(1, -1) : text;
  const isDashed = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i.test(bare);
  if (!isDashed && !/^[0-9a-f]{32}$/i.test(text)) return undefined;
  return bare.replaceAll('-', '').toLowerCase();
}

/** Gregorian 100 ns ticks between 1582-10-15 and 1970-01-01. */
const UUID_EPOCH = 122_192_928_000_000_000n;

/** Generates a version 1 UUID from the clock and a random node id with the multicast bit set. */
const uuid = scalar({
  name: 'uuid',
  args: [],
  traits: GENERATES_VALUES,
  result: withNullable(stringType(36, systemCollation), false),
  evaluate: (context) => {
    const random = context.randomBytes(9);
    const ticks =
      BigInt(context.uuidMicros?.() ?? context.currentMicros()) * 10n + BigInt(random[8]! % 10) + UUID_EPOCH;
    const time = ticks.toString(16).padStart(15, '0');
    random[0] = (random[0]! & 0x3f) | 0x80;
    random[2] = random[2]! | 1;
    return formatUuid(`${time.slice(7)}${time.slice(3, 7)}1${time.slice(0, 3)}${hexOf(random.subarray(0, 8))}`);
  },
});

/** The swap flag exchanges the time fields, so that UUIDs sort in the order of their creation. */
const uuidToBin = scalar({
  name: 'uuid_to_bin',
  isCoercible: true,
  traits: IMMUTABLE,
  args: ['text', 'int'],
  optional: 1,
  result: bytesType(16),
  evaluate: (_context: EvaluationContext, text: string, swap: Int = 0) => {
    const digits = parseUuid(text);
    if (digits === undefined) throw sqlErrors.wrongValueForFunction('string', `'${text}'`, 'uuid_to_bin');
    const ordered =
      swap === 0 ? digits : digits.slice(12, 16) + digits.slice(8, 12) + digits.slice(0, 8) + digits.slice(16);
    return Buffer.from(ordered, 'hex');
  },
});

const binToUuid = scalar({
  name: 'bin_to_uuid',
  traits: IMMUTABLE,
  args: ['bytes', 'int'],
  optional: 1,
  result: asciiResultType(36),
  evaluate: (_context: EvaluationContext, bytes: Uint8Array, swap: Int = 0) => {
    if (bytes.length !== 16)
      throw sqlErrors.wrongValueForFunction('string', `'${binaryStringOf(bytes)}'`, 'bin_to_uuid');
    const digits = hexOf(bytes);
    if (swap === 0) return formatUuid(digits);
    return formatUuid(digits.slice(8, 16) + digits.slice(4, 8) + digits.slice(0, 4) + digits.slice(16));
  },
});

const isUuid = scalar({
  name: 'is_uuid',
  traits: IMMUTABLE,
  args: ['text'],
  result: booleanType(),
  evaluate: (_context, text) => (parseUuid(text) === undefined ? 0 : 1),
});

function reportInvalidAddress(context: EvaluationContext, kind: string, value: string, name: string): null {
  reportDataError(context, sqlErrors.wrongValueForFunction(kind, value, name));
  return null;
}

const inetAton = scalar({
  name: 'inet_aton',
  traits: IMMUTABLE,
  args: ['text'],
  result: bigintType(true, 21),
  evaluate: (context, text) => {
    const parts = text.split('.');
    if (parts.length > 4 || !parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) < 256)) {
      return reportInvalidAddress(context, 'string', `'${text}'`, 'inet_aton');
    }
    const last = Number(parts.pop());
    return parts.reduce((sum, part, i) => sum + Number(part) * 256 ** (3 - i), last);
  },
});

const inetNtoa = scalar({
  name: 'inet_ntoa',
  traits: IMMUTABLE,
  args: ['int'],
  result: asciiResultType(31),
  bind: (call) => (context, value) => {
    if (value < 0 || value > 0xffffffff)
      return reportInvalidAddress(context, 'integer', printInMessage(context, call.args[0]!), 'inet_ntoa');
    const number = Number(value);
    return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
  },
});

function parseInet6(text: string): Uint8Array | undefined {
  if (/^\d+\.\d+\.\d+\.\d+$/.test(text)) return parseInet4(text);
  const halves = text.split('::');
  if (halves.length > 2 || text === '') return undefined;
  const groups = halves.map(parseIpv6Groups);
  if (groups.includes(undefined)) return undefined;
  const [head, tail = []] = groups as number[][];
  const missing = 8 - head!.length - tail.length;
  if (halves.length === 1 ? missing !== 0 : missing < 1) return undefined;
  const all = halves.length === 1 ? head! : [...head!, ...new Array<number>(missing).fill(0), ...tail];
  return Uint8Array.from(all.flatMap((group) => [group >>> 8, group & 255]));
}

function parseInet4(text: string): Uint8Array | undefined {
  const parts = text.split('.').map(Number);
  return parts.every((part) => part < 256) ? Uint8Array.from(parts) : undefined;
}

function parseIpv6Groups(half: string): number[] | undefined {
  if (half === '') return [];
  const groups: number[] = [];
  const parts = half.split(':');
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]!;
    if (i === parts.length - 1 && part.includes('.')) {
      const address = /^\d+(\.\d+){3}$/.test(part) ? parseInet4(part) : undefined;
      if (address === undefined) return undefined;
      groups.push(address[0]! * 256 + address[1]!, address[2]! * 256 + address[3]!);
    } else if (/^[0-9a-f]{1,4}$/i.test(part)) groups.push(Number.parseInt(part, 16));
    else return undefined;
  }
  return groups;
}

function formatInet6(bytes: Uint8Array): string {
  const groups = Array.from({ length: 8 }, (_, i) => bytes[2 * i]! * 256 + bytes[2 * i + 1]!);
  let best = { start: -1, length: 1 };
  for (let i = 0; i < 8; i++) {
    let end = i;
    while (end < 8 && groups[end] === 0) end++;
    if (end - i > best.length) best = { start: i, length: end - i };
  }
  const text = (from: number, to: number) =>
    groups
      .slice(from, to)
      .map((group) => group.toString(16))
      .join(':');
  const isMapped = best.start === 0 && (best.length === 6 || (best.length === 5 && groups[5] === 0xffff));
  if (isMapped) return `::${best.length === 5 ? 'ffff:' : ''}${bytes.subarray(12).join('.')}`;
  if (best.start < 0) return text(0, 8);
  return `${text(0, best.start)}::${text(best.start + best.length, 8)}`;
}

const inet6Aton = scalar({
  name: 'inet6_aton',
  isCoercible: true,
  traits: IMMUTABLE,
  args: ['text'],
  result: bytesType(16),
  evaluate: (context, text) => parseInet6(text) ?? reportInvalidAddress(context, 'string', `'${text}'`, 'inet6_aton'),
});

const inet6OfBytes = scalar({
  name: 'inet6_ntoa',
  traits: IMMUTABLE,
  args: ['bytes'],
  result: asciiResultType(39),
  evaluate: (_context, bytes) => {
    if (bytes.length === 4) return bytes.join('.');
    return bytes.length === 16 ? formatInet6(bytes) : null;
  },
});

/** A character string gives NULL, whatever its bytes are. */
const inet6Ntoa: FunctionDefinition = {
  ...inet6OfBytes,
  resolve: (args, options) => {
    const resolved = inet6OfBytes.resolve(args, options);
    return args[0]?.type.class === 'string' ? { kind: 'constant', value: null, type: resolved.type } : resolved;
  },
};

function defineIpStringPredicate(name: string, test: (text: string) => boolean): FunctionDefinition {
  return variadicWithNulls({
    name,
    traits: IMMUTABLE,
    minArgs: 1,
    maxArgs: 1,
    kind: 'text',
    result: withNullable(booleanType(), false),
    evaluate: (_context, [text]) => (typeof text === 'string' && test(text) ? 1 : 0),
  });
}

const IPV4 = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/;

const MAX_FORMAT_SCALE = 30;

/** FORMAT(x, d) rounds and groups the digits. The locale changes only the separators. */
const format: FunctionDefinition = {
  ...scalar({
    name: 'format',
    traits: IMMUTABLE,
    args: ['decimal', 'int', 'text'],
    optional: 1,
    result: asciiResultType(64),
    evaluate: (context: EvaluationContext, value: Decimal, digits: Int, locale?: string) => {
      const scale = Math.min(Math.max(Number(digits), 0), MAX_FORMAT_SCALE);
      return withSeparators(value.round(scale).toString(), localeSeparators(context, locale));
    },
  }),
  resolve: (args, options) => {
    const [value, digits, locale] = args as [Expression, Expression, Expression | undefined];
    const meeting = numericClassOf(value);
    const places = castTo(digits, 'int', binaryCollation);
    const bound = (name: string, one: Expression, limit: number): Expression =>
      callOf(name, [one, { kind: 'constant', value: limit, type: places.type }], places.type);
    const scale = bound('least', bound('greatest', places, 0), MAX_FORMAT_SCALE);
    // Doubles are rounded as ROUND does, so 2.5 becomes 2.
    const rounded: Expression =
      meeting === 'real' ? callOf('round', [castTo(value, 'real', binaryCollation), scale], doubleType()) : value;
    const converted = [castTo(rounded, 'decimal', binaryCollation), places];
    if (locale !== undefined) converted.push(localeName(locale, options.collationConnection));
    const type = withNullable(stringType(64, options.collationConnection), isAnyNullable(args));
    return callOf('format', converted, type);
  },
};

/** A NULL locale is treated as an unknown locale name. */
function localeName(locale: Expression, collation: Collation): Expression {
  const name = castTo(locale, 'text', collation);
  if (!name.type.nullable) return name;
  const type = stringType(64, collation);
  return callOf('ifnull', [name, { kind: 'constant', value: 'NULL', type }], type);
}

function localeSeparators(context: EvaluationContext, locale: string | undefined): NumberSeparators {
  if (locale === undefined) return ENGLISH_SEPARATORS;
  const marks = numberSeparatorsIn(locale);
  if (marks === undefined) context.warnError(sqlErrors.unknownLocale(locale));
  return marks ?? ENGLISH_SEPARATORS;
}

const SOUNDEX_CODES = '01230120022455012623010202';

function soundexCode(letter: string): string {
  return SOUNDEX_CODES[letter.charCodeAt(0) - 65] ?? '0';
}

function soundexOf(text: string, { collation }: FieldType): string {
  // Everything beyond ASCII counts as a letter, and has no code. A binary string has only the letters of ASCII.
  const others = collation === binaryCollation ? /[^A-Z]/g : /[^A-Z\xc0-\uffff]/g;
  const letters = Array.from(text.replace(/[a-z]/g, (letter) => letter.toUpperCase()).replace(others, ''));
  const [first] = letters;
  if (first === undefined) return '';
  let result = first;
  let last = soundexCode(result);
  for (const letter of letters.slice(1)) {
    const code = soundexCode(letter);
    // Letters without a code do not separate two letters with the same code.
    if (code === '0' || code === last) continue;
    result += code;
    last = code;
  }
  return result.padEnd(first.length + 3, '0');
}

const soundex = scalar({
  name: 'soundex',
  traits: IMMUTABLE,
  args: ['text'],
  result: ({ originals, collation }) => stringType(Math.max(4, textLength(originals[0]!.type)), collation),
  bind: (call) => (_context, text) => soundexOf(text, call.args[0]!.type),
});

/** `a SOUNDS LIKE b`. */
const soundsLike = scalar({
  name: 'sounds like',
  traits: IMMUTABLE,
  args: ['text', 'text'],
  result: booleanType(),
  bind:
    ({ args }) =>
    (_context, left, right) =>
      soundexOf(left, args[0]!.type) === soundexOf(right, args[1]!.type) ? 1 : 0,
});

/** Returns the weights of a string of `length` characters. Under PAD SPACE, the padding spaces have weights too. */
function weightsOf(text: string, collation: Collation, length: number): string {
  const { name, charset, padSpace, isBinary } = collation;
  const trimmed = padSpace ? trimEndSpaces(text) : text;
  const spaces = padSpace ? Math.max(0, length - codePointLength(trimmed)) : 0;
  if (!name.endsWith('_bin') || name.includes('_0900_') || isBinary) {
    const [space, whole] = [collation.sortKey('a'), collation.sortKey(' a')];
    // The untrimmed key keeps the weights of trailing characters such as a no-break space.
    return (
      (collation.untrimmedSortKey ?? collation.sortKey)(trimmed) +
      whole.slice(0, whole.length - space.length).repeat(spaces)
    );
  }
  const padded = trimmed + ' '.repeat(spaces);
  // The Unicode `_bin` collations have three-byte weights.
  if (!/^utf(?:8|16|32)/.test(charset)) return binaryStringOf(findCharset(charset)?.encode(padded) ?? new Uint8Array());
  const weights = new TextBuilder();
  for (const character of padded) {
    const code = character.codePointAt(0) ?? 0;
    weights.add(String.fromCharCode(code >> 16, (code >> 8) & 255, code & 255));
  }
  return weights.toString();
}

/** Encodes a number as eight bytes that sort in numeric order. */
function weightOfNumber(value: bigint, isUnsigned: boolean): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt.asUintN(64, isUnsigned ? value : value + 2n ** 63n));
  return bytes;
}

function packedNumber(value: Datum, { class: typeClass }: FieldType): bigint {
  if (value instanceof DateTime) return value.toPacked();
  return typeClass === 'time' ? packTime(value as number) : BigInt(value as Int);
}

const weightOfValue = scalar({
  name: 'weight of value',
  traits: IMMUTABLE,
  args: ['any'],
  result: bytesType(8),
  bind: (call) => {
    const { type } = call.args[0]!;
    return (_context, value) => weightOfNumber(packedNumber(value, type), type.class === 'int' && type.unsigned);
  },
});

/** WEIGHT_STRING(text) returns the sort key as bytes. An optional second argument gives the length in characters. */
const weightOfText = scalar({
  name: 'weight_string',
  traits: IMMUTABLE,
  args: ['text', 'int'],
  optional: 1,
  result: bytesType(1024),
  bind: (call) => {
    const { collation, class: typeClass } = call.args[0]!.type;
    return (context, text, length) => {
      const weights =
        typeClass === 'bytes'
          ? text
          : weightsOf(text, collation, length === undefined ? codePointLength(text) : Number(length));
      return weights.length > context.maxAllowedPacket
        ? tooLongForPacket(context, 'weight_string')
        : bytesOfBinaryString(weights);
    };
  },
});

const weightString: FunctionDefinition = {
  ...weightOfText,
  resolve: (args, options) => {
    const isPacked = args.length === 1 && ['int', 'time', 'datetime'].includes(args[0]!.type.class);
    return (isPacked ? weightOfValue : weightOfText).resolve(args, options);
  },
};

const randomBytes = scalar({
  name: 'random_bytes',
  args: ['int'],
  traits: GENERATES_VALUES,
  result: bytesType(1024),
  evaluate: (context, length) => {
    if (length < 1 || length > 1024) throw sqlErrors.dataOutOfRange('length', 'random_bytes');
    return context.randomBytes(Number(length));
  },
});

function addressByteTest(name: string, test: (bytes: Uint8Array) => boolean): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['bytes'],
    result: booleanType(),
    evaluate: (_context, bytes) => (bytes.length === 16 && test(bytes) ? 1 : 0),
  });
}

function startsWithZeros(bytes: Uint8Array, count: number): boolean {
  return bytes.subarray(0, count).every((byte) => byte === 0);
}

export const stringCodecFunctions: readonly FunctionDefinition[] = [
  hex,
  unhex,
  toBase64,
  fromBase64,
  asciiFunction,
  ord,
  char,
  digest('md5', 'md5', 32),
  digest('sha1', 'sha1', 40),
  digest('sha', 'sha1', 40),
  sha2,
  uuid,
  uuidToBin,
  binToUuid,
  isUuid,
  inetAton,
  inetNtoa,
  inet6Aton,
  inet6Ntoa,
  defineIpStringPredicate('is_ipv4', (text) => IPV4.test(text) && parseInet4(text) !== undefined),
  defineIpStringPredicate('is_ipv6', (text) => text.includes(':') && parseInet6(text) !== undefined),
  addressByteTest('is_ipv4_compat', (bytes) => startsWithZeros(bytes, 12) && !startsWithZeros(bytes, 16)),
  addressByteTest('is_ipv4_mapped', (bytes) => startsWithZeros(bytes, 10) && bytes[10] === 255 && bytes[11] === 255),
  format,
  soundex,
  soundsLike,
  weightString,
  weightOfValue,
  randomBytes,
];
