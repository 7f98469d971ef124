/** The REGEXP operator and the REGEXP_* functions. The regular expression engine is in `regex/`. */

import { TextBuilder } from '../../../base/index.ts';
import type { Collation } from '../../charset/collation.ts';
import { binaryStringOf, bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { isNarrowing, resolveConvertUsing } from '../cast/explicit-cast.ts';
import { castTo, convertToCollation } from '../cast/implicit-cast.ts';
import { aggregateCollations } from '../collation-aggregation.ts';
import { type CompiledNode, vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, type Expression, isAnyNullable } from '../expression.ts';
import { MATCHES_PATTERN } from '../function-traits.ts';
import { memoizeLast } from '../memoize-last.ts';
import type { Limits } from '../regex/machine.ts';
import type { Flags } from '../regex/pattern-reader.ts';
import { Regex, type RegexMatch, type Search } from '../regex/regex.ts';
import { replacementOf } from '../regex/replacement.ts';
import { bigintType, booleanType, stringType, textLength, UNKNOWN_LENGTH, withNullable } from '../result-types.ts';
import { codePointLength, codeUnitOffset } from '../text/code-points.ts';
import { checkMemoryFor } from '../working-memory.ts';

/** Parses the match_type argument. If both `c` and `i` are given, the last one wins. */
function flagsOf(name: string, ignoreCase: boolean, matchType: string): Flags {
  const flags = { ignoreCase, multiline: false, dotAll: false, unixLines: false, comments: false };
  for (const letter of matchType) {
    if (letter === 'i' || letter === 'c') flags.ignoreCase = letter === 'i';
    else if (letter === 'm') flags.multiline = true;
    else if (letter === 'n') flags.dotAll = true;
    else if (letter === 'u') flags.unixLines = true;
    else throw sqlErrors.wrongArguments(name);
  }
  return flags;
}

/** Returns a function that reads the time and stack limits once for each execution. */
export function cachedRegexLimitsReader(): (context: EvaluationContext) => Limits {
  return memoizeLast((context: EvaluationContext): Limits => {
    const limit = (name: string): number => Number(context.session.systemVariable('global', name).value ?? 0);
    return {
      ticks: limit('regexp_time_limit'),
      stackBytes: limit('regexp_stack_limit'),
      beforeLong: (step) => context.beforeLongCall?.(step),
    };
  });
}

/** Compiles a pattern with its match type. The last one is cached, because it is usually the same for all rows. */
type PatternCompiler = (pattern: Datum, matchType: Datum | undefined) => Regex;

function patternCache(name: string, collation: Collation): PatternCompiler {
  const ignoreCase = collation.charset !== 'binary' && !/_(bin|cs|ks)$/.test(collation.name);
  return memoizeLast((pattern: Datum, matchType: Datum | undefined) => {
    if (pattern === '') throw sqlErrors.regexpIllegalArgument();
    return new Regex(pattern as string, flagsOf(name, ignoreCase, (matchType ?? '') as string));
  });
}

interface RegexpSearchInput {
  readonly text: string;
  readonly regex: Regex;
  readonly search: Search;
  readonly context: EvaluationContext;
}

interface RegexpSpec {
  readonly name: string;
  readonly minArgs: number;
  readonly maxArgs: number;
  /** The positions of the numeric arguments. */
  readonly numbers: readonly number[];
  readonly type: (args: readonly Expression[]) => FieldType;
  readonly evaluate: (subject: RegexpSearchInput, args: readonly Datum[]) => Datum;
}

function regexp(spec: RegexpSpec): FunctionDefinition {
  return {
    name: spec.name,
    minArgs: spec.minArgs,
    maxArgs: spec.maxArgs,
    traits: MATCHES_PATTERN,
    resolve: (args, options) => {
      const texts = args.filter((_, i) => i < 2 || (i === 2 && spec.name === 'regexp_replace'));
      rejectBinaryTextMix(spec.name, texts);
      const { collation, coercibility } = aggregateCollations(args.slice(0, 2), spec.name, options, true);
      const converted = args.map((arg, i) => castTo(arg, spec.numbers.includes(i) ? 'int' : 'text', collation));
      if (texts[2] !== undefined && isNarrowing(texts[2].type, converted[2]!.type))
        converted[2] = resolveConvertUsing(texts[2], collation);
      const nullable = isAnyNullable(args) || spec.name === 'regexp_substr';
      converted[0] = convertToCollation(converted[0]!, collation);
      const type = withNullable(spec.type(converted), nullable);
      return {
        kind: 'call',
        name: spec.name,
        args: converted,
        type,
        coercibility: type.class === 'int' ? undefined : coercibility,
      };
    },
    compile: (call, args) => compileRegexp(spec, call, args),
  };
}

/** Longer results of functions are BLOBs. */
const MAX_VARBINARY = 65_535;

/** Character strings cannot be mixed with VARBINARY, although they can with BINARY and BLOB. */
function rejectBinaryTextMix(name: string, texts: readonly Expression[]): void {
  const bytes = texts.find(({ type }) => type.name === 'varbinary' && type.length <= MAX_VARBINARY);
  const characters = texts.find((text) => text.type.class === 'string');
  if (bytes === undefined || characters === undefined) return;
  const [left, right] = texts.indexOf(bytes) < texts.indexOf(characters) ? [bytes, characters] : [characters, bytes];
  const asked = name === 'regexp' ? 'regexp_like' : name;
  throw sqlErrors.characterSetMismatch(left.type.collation.name, right.type.collation.name, asked);
}

function compileRegexp(spec: RegexpSpec, call: CallExpression, args: readonly CompiledNode[]): CompiledNode {
  const { name, maxArgs, evaluate } = spec;
  const source = patternCache(name === 'regexp' ? 'regexp_like' : name, call.args[0]!.type.collation);
  const matchTypeAt = maxArgs - 1;
  const limits = cachedRegexLimitsReader();
  return vectorizeVariadic({ type: call.type, pure: true }, args, 'propagate', (context, values) => {
    for (let i = 0; i < values.length; i++) {
      const value = values[i];
      if (value instanceof Uint8Array) values[i] = binaryStringOf(value);
    }
    const text = values[0] as string;
    const regex = source(values[1] as Datum, values[matchTypeAt]);
    const answer = evaluate({ text, regex, search: regex.search(text, () => limits(context)), context }, values);
    return typeof answer === 'string' && call.type.class === 'bytes' ? bytesOfBinaryString(answer) : answer;
  });
}

/**
 * Converts a 1-based character position to a UTF-16 index. Throws if it is more than `beyond` characters past the end.
 */
function startIndex(text: string, position: Datum | undefined, beyond: 0 | 1): number {
  if (position === undefined || (text === '' && beyond === 0)) return 0;
  const at = Number(position);
  if (at < 1 || at > codePointLength(text) + beyond) throw sqlErrors.regexpIndexOutOfBounds();
  return codeUnitOffset(text, at - 1);
}

/** REGEXP_SUBSTR and REGEXP_REPLACE raise a different error for a position below 1. */
function checkPosition(name: string, position: Datum | undefined): void {
  if (position !== undefined && Number(position) < 1) throw sqlErrors.wrongParametersToNativeFct(name);
}

/** Returns where to search for the next match. After an empty match, the search advances by one character. */
function nextSearchIndex(text: string, { start, end }: RegexMatch): number {
  if (end > start) return end;
  return end + ((text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1);
}

/** Returns match number `occurrence`, searching from index `from`. */
function nthMatch(
  { text, search }: RegexpSearchInput,
  from: number,
  occurrence: Datum | undefined,
): RegexMatch | undefined {
  let left = occurrence === undefined ? 1 : Math.max(1, Number(occurrence));
  for (let found = search.find(from); found !== undefined; found = search.find(nextSearchIndex(text, found))) {
    if (--left === 0) return found;
  }
  return undefined;
}

function defineRegexpLike(name: string): FunctionDefinition {
  return regexp({
    name,
    minArgs: 2,
    maxArgs: 3,
    numbers: [],
    type: () => booleanType(),
    evaluate: ({ search }) => (search.find(0) === undefined ? 0 : 1),
  });
}

export const regexpFunctions: readonly FunctionDefinition[] = [
  defineRegexpLike('regexp'),
  defineRegexpLike('regexp_like'),
  regexp({
    name: 'regexp_instr',
    minArgs: 2,
    maxArgs: 6,
    numbers: [2, 3, 4],
    type: () => bigintType(false, 21),
    evaluate: (subject, args) => {
      const { text } = subject;
      const option = args[4] ?? 0;
      if (option !== 0 && option !== 1) {
        throw sqlErrors.wrongArguments('regexp_instr: return_option must be 1 or 0.');
      }
      const found = nthMatch(subject, startIndex(text, args[2], 0), args[3]);
      if (found === undefined) return 0;
      return codePointLength(text.slice(0, option === 1 ? found.end : found.start)) + 1;
    },
  }),
  regexp({
    name: 'regexp_substr',
    minArgs: 2,
    maxArgs: 5,
    numbers: [2, 3],
    type: ([text]) => stringType(textLength(text!.type), text!.type.collation),
    evaluate: (subject, args) => {
      checkPosition('regexp_substr', args[2]);
      return nthMatch(subject, startIndex(subject.text, args[2], 0), args[3])?.groups[0] ?? null;
    },
  }),
  regexp({
    name: 'regexp_replace',
    minArgs: 3,
    maxArgs: 6,
    numbers: [3, 4],
    type: ([text]) => stringType(UNKNOWN_LENGTH, text!.type.collation),
    evaluate: (subject, args) => {
      checkPosition('regexp_replace', args[3]);
      return replaceMatches(subject, args[2] as string, startIndex(subject.text, args[3], 1), args[4]);
    },
  }),
];

/** Above this length, the statement's memory quota is checked each time the result doubles. */
const MEMORY_CHECK_RESULT_LENGTH = 1 << 20;

function replaceMatches(
  subject: RegexpSearchInput,
  replacement: string,
  from: number,
  occurrence: Datum | undefined,
): string {
  const { text, regex, search, context } = subject;
  if (text === '') return '';
  const wanted = occurrence === undefined ? 0 : Number(occurrence) < 0 ? 1 : Number(occurrence);
  const result = new TextBuilder();
  let length = 0;
  let askAt = Math.max(text.length, MEMORY_CHECK_RESULT_LENGTH);
  const add = (part: string): void => {
    length += part.length;
    if (length > context.maxAllowedPacket) throw sqlErrors.regexpBufferOverflow();
    if (length > askAt) {
      askAt = 2 * length;
      checkMemoryFor(context.memory, askAt);
    }
    result.add(part);
  };
  let at = 0;
  let count = 0;
  let replace: ReturnType<typeof replacementOf> | undefined;
  for (let found = search.find(from); found !== undefined; found = search.find(nextSearchIndex(text, found))) {
    count++;
    if (wanted > 0 && count !== wanted) continue;
    replace ??= replacementOf(replacement, regex);
    add(text.slice(at, found.start));
    for (const part of replace(found.groups)) add(part);
    at = found.end;
    if (wanted > 0) break;
  }
  return result.toString() + text.slice(at);
}
