/**
 * The functions that can be pushed down to the coprocessor, and their signature numbers in tipb. A signature identifies
 * a function together with an evaluation type. Depending on the function, that is the type of an argument, the type of
 * the result, or a fixed type. Functions that are not listed are evaluated on the gateway (SQL server).
 *
 * In the list, a name that follows `or` is an alias. Its signature is decoded as the first name.
 */

import type { CallExpression, FieldType } from '../../engine/index.ts';
import { isNarrowing } from '../../engine/index.ts';

/** tipb's evaluation types. */
export type EvalKind = 'int' | 'real' | 'decimal' | 'string' | 'time' | 'duration' | 'json';

function evalKindOf(type: FieldType): EvalKind {
  switch (type.class) {
    case 'int':
    case 'null':
      return 'int';
    case 'bytes':
    case 'enum':
    case 'set':
      return 'string';
    case 'datetime':
      return 'time';
    case 'time':
      return 'duration';
    default:
      return type.class;
  }
}

interface SignatureFamily {
  readonly name: string;
  readonly aliases: readonly string[];
  /** What determines the signature: the type of an argument (counted from 0) or of the result. */
  readonly by: number | 'result';
  readonly signatures: Readonly<Partial<Record<EvalKind, number>>>;
  readonly argumentCounts: readonly [number, number];
}

const KINDS: readonly EvalKind[] = ['int', 'real', 'decimal', 'string', 'time', 'duration'];
const KINDS_EXCEPT_DURATION = KINDS.filter((kind) => kind !== 'duration');
const UNLIMITED_ARGUMENTS = Number.POSITIVE_INFINITY;

/** Signatures of all kinds in tipb's usual order, counted from `first`. */
function consecutiveSignatures(first: number, kinds: readonly EvalKind[] = KINDS): Partial<Record<EvalKind, number>> {
  return Object.fromEntries(kinds.map((kind, i) => [kind, first + i]));
}

function signatureFamily(
  names: string,
  by: SignatureFamily['by'],
  signatures: SignatureFamily['signatures'],
  argumentCounts: SignatureFamily['argumentCounts'],
): SignatureFamily {
  const [name = '', ...aliases] = names.split(' or ');
  return { name, aliases, by, signatures, argumentCounts };
}

/** A function with a single signature, because binding has already cast its arguments. */
function singleSignatureFamily(names: string, signature: number, count: number, most = count): SignatureFamily {
  return signatureFamily(names, 'result', Object.fromEntries(KINDS.map((kind) => [kind, signature])), [count, most]);
}

const SIGNATURE_FAMILIES: readonly SignatureFamily[] = [
  signatureFamily('<', 0, consecutiveSignatures(100), [2, 2]),
  signatureFamily('<=', 0, consecutiveSignatures(110), [2, 2]),
  signatureFamily('>', 0, consecutiveSignatures(120), [2, 2]),
  signatureFamily('>=', 0, consecutiveSignatures(130), [2, 2]),
  signatureFamily('=', 0, consecutiveSignatures(140), [2, 2]),
  signatureFamily('<>', 0, consecutiveSignatures(150), [2, 2]),
  signatureFamily('<=>', 0, consecutiveSignatures(160), [2, 2]),
  signatureFamily('in', 0, consecutiveSignatures(4001), [2, UNLIMITED_ARGUMENTS]),
  singleSignatureFamily('and', 3101, 2, UNLIMITED_ARGUMENTS),
  singleSignatureFamily('or', 3102, 2, UNLIMITED_ARGUMENTS),
  singleSignatureFamily('xor', 3103, 2),
  signatureFamily('not', 0, { int: 3104, real: 3146, decimal: 3147 }, [1, 1]),
  signatureFamily('is true', 0, { int: 3122, real: 3123, decimal: 3124 }, [1, 1]),
  signatureFamily('is false', 0, { int: 3125, real: 3126, decimal: 3127 }, [1, 1]),
  signatureFamily(
    'is null or isnull or is unknown',
    0,
    { decimal: 3111, duration: 3112, real: 3113, string: 3114, time: 3115, int: 3116, json: 3117 },
    [1, 1],
  ),
  signatureFamily('+', 'result', { real: 200, decimal: 201, int: 203 }, [2, 2]),
  signatureFamily('-', 'result', { real: 204, decimal: 205, int: 207 }, [2, 2]),
  signatureFamily('*', 'result', { real: 208, decimal: 209, int: 210 }, [2, 2]),
  signatureFamily('/', 'result', { real: 211, decimal: 212 }, [2, 2]),
  signatureFamily('div', 0, { int: 213, decimal: 214 }, [2, 2]),
  signatureFamily('% or mod', 'result', { real: 215, decimal: 216, int: 217 }, [2, 2]),
  signatureFamily('unary -', 'result', { int: 3108, real: 3109, decimal: 3110 }, [1, 1]),
  singleSignatureFamily('&', 3118, 2),
  singleSignatureFamily('|', 3119, 2),
  singleSignatureFamily('^', 3120, 2),
  singleSignatureFamily('~', 3121, 1),
  singleSignatureFamily('bit_count', 3128, 1),
  singleSignatureFamily('<<', 3129, 2),
  singleSignatureFamily('>>', 3130, 2),
  signatureFamily('ifnull', 'result', consecutiveSignatures(4101), [2, 2]),
  signatureFamily('if', 'result', consecutiveSignatures(4107), [3, 3]),
  signatureFamily('coalesce', 'result', consecutiveSignatures(4201), [1, UNLIMITED_ARGUMENTS]),
  signatureFamily('case', 'result', consecutiveSignatures(4208), [2, UNLIMITED_ARGUMENTS]),
  signatureFamily('greatest', 'result', consecutiveSignatures(4215, KINDS_EXCEPT_DURATION), [2, UNLIMITED_ARGUMENTS]),
  signatureFamily('least', 'result', consecutiveSignatures(4220, KINDS_EXCEPT_DURATION), [2, UNLIMITED_ARGUMENTS]),
  signatureFamily('abs', 'result', { int: 2101, real: 2103, decimal: 2104 }, [1, 1]),
  singleSignatureFamily('sign', 2140, 1),
  singleSignatureFamily('sqrt', 2141, 1),
  singleSignatureFamily('pow or power', 2137, 2),
  singleSignatureFamily('exp', 2149, 1),
  singleSignatureFamily('ln', 2131, 1),
  singleSignatureFamily('log2', 2133, 1),
  singleSignatureFamily('log10', 2134, 1),
  singleSignatureFamily('crc32', 2139, 1),
  singleSignatureFamily('date_format', 6001, 2),
  singleSignatureFamily('datediff', 6003, 2),
  singleSignatureFamily('date', 6012, 1),
  singleSignatureFamily('hour', 6013, 1),
  singleSignatureFamily('minute', 6014, 1),
  singleSignatureFamily('second', 6015, 1),
  singleSignatureFamily('microsecond', 6016, 1),
  singleSignatureFamily('month', 6017, 1),
  singleSignatureFamily('dayofmonth or day', 6022, 1),
  singleSignatureFamily('dayofweek', 6023, 1),
  singleSignatureFamily('dayofyear', 6024, 1),
  singleSignatureFamily('weekday', 6027, 1),
  singleSignatureFamily('weekofyear', 6028, 1),
  singleSignatureFamily('year', 6029, 1),
  singleSignatureFamily('quarter', 6073, 1),
  singleSignatureFamily('time_to_sec', 6075, 1),
  singleSignatureFamily('to_days', 6077, 1),
  singleSignatureFamily('last_day', 6084, 1),
  singleSignatureFamily('ascii', 7003, 1),
  singleSignatureFamily('bit_length', 7001, 1),
  singleSignatureFamily('char_length or character_length', 7005, 1),
  singleSignatureFamily('concat', 7006, 1, UNLIMITED_ARGUMENTS),
  singleSignatureFamily('concat_ws', 7007, 2, UNLIMITED_ARGUMENTS),
  singleSignatureFamily('find_in_set', 7016, 2),
  singleSignatureFamily('instr', 7024, 2),
  singleSignatureFamily('ltrim', 7026, 1),
  singleSignatureFamily('left', 7027, 2),
  singleSignatureFamily('length or octet_length', 7029, 1),
  singleSignatureFamily('lower or lcase', 7034, 1),
  singleSignatureFamily('rtrim', 7042, 1),
  singleSignatureFamily('repeat', 7043, 2),
  singleSignatureFamily('replace', 7044, 3),
  singleSignatureFamily('reverse', 7045, 1),
  singleSignatureFamily('right', 7047, 2),
  singleSignatureFamily('strcmp', 7052, 2),
  singleSignatureFamily('substring_index', 7057, 3),
  singleSignatureFamily('trim', 7059, 1),
  singleSignatureFamily('upper or ucase', 7063, 1),
];

/** The signature of a cast is ten times the source kind plus the target kind. */
const TIME_CAST_INDEX = KINDS.indexOf('time');
const DURATION_CAST_INDEX = KINDS.indexOf('duration');
const CAST_SIGNATURE_LIMIT = KINDS.length * 10;
export const LIKE_SIGNATURE = 4310;
/** The implicit conversions that binding inserts, which all behave alike. */
const CASTS: ReadonlySet<string> = new Set(['cast', 'to decimal']);
/** Targets of an explicit CAST that converts and does nothing else, such as rounding or cutting. */
const SIMPLE_CAST_TARGETS: ReadonlySet<string> = new Set(['int', 'real', 'string']);

const byName = new Map<string, SignatureFamily>();
const nameBySignature = new Map<number, string>();
for (const entry of SIGNATURE_FAMILIES) {
  for (const name of [entry.name, ...entry.aliases]) byName.set(name, entry);
  for (const signature of Object.values(entry.signatures)) nameBySignature.set(signature, entry.name);
}

/** The signature number of a bound call (n-ary AND and OR: that of each pair); undefined when it has none. */
export function signatureOf(call: CallExpression): number | undefined {
  if (CASTS.has(call.name)) return castSignature(call);
  if (call.name === 'cast as') {
    const isSimple = SIMPLE_CAST_TARGETS.has(call.type.class) && !isNarrowing(call.args[0]!.type, call.type);
    return isSimple ? castSignature(call) : undefined;
  }
  if (call.name === 'like') return LIKE_SIGNATURE;
  const known = byName.get(call.name);
  if (known === undefined) return undefined;
  const [fewest, most] = known.argumentCounts;
  if (call.args.length < fewest || call.args.length > most) return undefined;
  const chosen = known.by === 'result' ? call.type : call.args[known.by]?.type;
  return chosen === undefined ? undefined : known.signatures[evalKindOf(chosen)];
}

function castSignature({ args: [source], type }: CallExpression): number | undefined {
  if (source === undefined || type.name === 'year' || type.name === 'float') return undefined;
  const from = KINDS.indexOf(evalKindOf(source.type));
  const to = KINDS.indexOf(evalKindOf(type));
  if (source.type.class === 'null' || type.class === 'enum' || type.class === 'set') return undefined;
  // A TIME becomes a DATETIME of today, which a store does not know.
  if (from < 0 || to < 0 || (from === DURATION_CAST_INDEX && to === TIME_CAST_INDEX)) return undefined;
  return from * 10 + to;
}

/** The function of a signature number; undefined for those that are not known here. */
export function functionOf(signature: number): string | undefined {
  if (signature === LIKE_SIGNATURE) return 'like';
  if (signature >= 0 && signature < CAST_SIGNATURE_LIMIT) return signature % 10 < KINDS.length ? 'cast' : undefined;
  return nameBySignature.get(signature);
}

/** Every function with a signature, for tests. */
export function mappedFunctions(): readonly string[] {
  return [...byName.keys(), ...CASTS, 'like'];
}
