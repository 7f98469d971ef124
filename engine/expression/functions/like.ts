/**
 * The LIKE operator. It matches % and _ character by character under the collation, and supports an escape character.
 */

import type { Collation } from '../../charset/collation.ts';
import { binaryCollation } from '../../charset/collations.ts';
import { binaryStringOf } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { castComparedText } from '../cast/lossless-cast.ts';
import { aggregateCollations } from '../collation-aggregation.ts';
import { type CompiledNode, vectorizeBinary, vectorizeUnary, vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, callOf, type Expression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { memoizeLast } from '../memoize-last.ts';
import { booleanType, withNullable } from '../result-types.ts';
import { collationClassLikeMatcher } from '../text/class-matcher.ts';
import { hasSurrogates } from '../text/code-points.ts';
import { indexOfText } from '../text/find-characters.ts';
import { ANY_CHARACTER, ANY_SEQUENCE, type Element, matchesPattern } from '../text/wildcards.ts';
import { checkMemoryFor, MAX_UNCHECKED_LENGTH } from '../working-memory.ts';

type Matcher = (text: string) => boolean;

function parsePattern(pattern: string, mark: string): Element[] {
  const elements: Element[] = [];
  const characters = [...pattern];
  for (let i = 0; i < characters.length; i++) {
    const character = characters[i]!;
    if (character === mark && mark !== '' && i + 1 < characters.length) elements.push(characters[++i]!);
    else if (character === '%') {
      if (elements.at(-1) !== ANY_SEQUENCE) elements.push(ANY_SEQUENCE);
    } else if (character === '_') elements.push(ANY_CHARACTER);
    else elements.push(character);
  }
  return elements;
}

/** Compiles a pattern. Under a binary collation, a pattern without `_` becomes plain substring searches. */
export function likeMatcher(pattern: string, mark: string, collation: Collation): Matcher {
  const elements = parsePattern(pattern, mark);
  if (collation.isBinary) {
    const simple = literalMatcher(elements);
    if (simple !== undefined) return simple;
  }
  const general = generalMatcher(elements, collation);
  const byClasses = collationClassLikeMatcher(elements, collation);
  return (text) => byClasses(text) ?? general(text);
}

/** Compiles a pattern that matches identifiers case-insensitively. */
export function nameMatcher(pattern: string): Matcher {
  const matches = likeMatcher(pattern.toLowerCase(), '\\', binaryCollation);
  return (name) => matches(name.toLowerCase());
}

/** The characters between two `%` wildcards, with null for `_`. */
export type LikeSegment = readonly (string | null)[];

/** Splits a pattern at its `%` wildcards. Only the first and the last piece can be empty. */
export function likeSegments(pattern: string, mark: string): readonly LikeSegment[] {
  const pieces: (string | null)[][] = [[]];
  for (const element of parsePattern(pattern, mark)) {
    if (element === ANY_SEQUENCE) pieces.push([]);
    else pieces.at(-1)!.push(element === ANY_CHARACTER ? null : element);
  }
  return pieces;
}

/** Splits a pattern into the literals around its `%` wildcards. */
function literalsOf(elements: readonly Element[]): readonly string[] {
  const literals = [''];
  for (const element of elements) {
    if (typeof element === 'string') literals[literals.length - 1] += element;
    else literals.push('');
  }
  return literals;
}

/** Matches a pattern without `_` by searching for each literal after the previous one. */
function literalMatcher(elements: readonly Element[]): Matcher | undefined {
  if (elements.includes(ANY_CHARACTER)) return undefined;
  const [first, ...others] = literalsOf(elements) as [string, ...string[]];
  const last = others.pop();
  if (last === undefined) return (text) => text === first;
  if (others.length === 0 && last === '') return (text) => text.startsWith(first);
  if (others.length === 0 && first === '') return (text) => text.endsWith(last);
  const [only = ''] = others;
  if (others.length === 1 && first === '' && last === '') return (text) => indexOfText(text, only, 0) >= 0;
  return (text) => {
    if (!text.startsWith(first)) return false;
    let at = first.length;
    for (const literal of others) {
      const found = indexOfText(text, literal, at);
      if (found < 0) return false;
      at = found + literal.length;
    }
    return at + last.length <= text.length && text.endsWith(last);
  };
}

function generalMatcher(elements: readonly Element[], collation: Collation): Matcher {
  return (text) => matchesPattern(hasSurrogates(text) ? [...text] : text, elements, collation.equalCharacters);
}

/** The memory that a compiled pattern takes for each character. */
const PATTERN_BYTES_PER_CHARACTER = 64;

/** Returns true if the pattern needs more characters than the text has. It reads only as far as it must. */
function needsLongerText(pattern: string, text: string): boolean {
  // An escaped character outside the Basic Multilingual Plane may take four code units, and match one.
  let allowed = 4 * text.length;
  for (let at = 0; at < pattern.length && allowed >= 0; at++) if (pattern[at] !== '%') allowed--;
  return allowed < 0;
}

function escapeOf(value: Datum | undefined): string {
  if (value === undefined) return '\\';
  if (value === null) return '\\';
  const text = value instanceof Uint8Array ? binaryStringOf(value) : String(value);
  if ([...text].length > 1) throw sqlErrors.wrongArguments('ESCAPE');
  return text;
}

export const like: FunctionDefinition = {
  name: 'like',
  minArgs: 2,
  maxArgs: 3,
  traits: IMMUTABLE,
  resolve: (args, options) => {
    const [text, pattern, mark] = args as [Expression, Expression, Expression | undefined];
    const { collation } = aggregateCollations([text, pattern], 'like', options, true);
    const operands = [text, pattern].map((arg) => castComparedText(arg, collation, options));
    const type = withNullable(booleanType(), text.type.nullable || pattern.type.nullable);
    const typed: Expression[] = operands.map((operand, i) =>
      i === 0 && operand.type.collation !== collation
        ? callOf('cast', [operand], { ...operand.type, collation })
        : operand,
    );
    return callOf('like', mark === undefined ? typed : [...typed, mark], type);
  },
  compile: compileLike,
};

/** A comparison with a longer pattern may take about a tenth of a second once the two lengths have this product. */
const SHORT_PATTERN_LENGTH = 256;
const LONG_COMPARISON_WORK = 50_000_000;

function compileLike(call: CallExpression, args: readonly CompiledNode[]): CompiledNode {
  const traits = { type: call.type, pure: true };
  const { collation } = call.args[0]!.type;
  const plain = (value: Datum) => (value instanceof Uint8Array ? binaryStringOf(value) : (value as string));
  const pattern = call.args[1]!;
  const mark = call.args[2];
  const escapeIsConstant = mark === undefined || mark.kind === 'constant';
  const constantEscape = escapeIsConstant ? escapeOf(mark?.kind === 'constant' ? mark.value : undefined) : '';
  if (
    pattern.kind === 'constant' &&
    pattern.value !== null &&
    escapeIsConstant &&
    plain(pattern.value).length <= SHORT_PATTERN_LENGTH
  ) {
    const matches = likeMatcher(plain(pattern.value), constantEscape, collation);
    return vectorizeUnary(traits, args[0]!, (_context, text: Datum) => (matches(plain(text)) ? 1 : 0));
  }
  const cached = memoizeLast((source: string, sign: string) => likeMatcher(source, sign, collation));
  const test = (context: EvaluationContext, text: string, source: string, sign: string): number => {
    if (source.length > MAX_UNCHECKED_LENGTH) {
      if (needsLongerText(source, text)) return 0;
      checkMemoryFor(context.memory, PATTERN_BYTES_PER_CHARACTER * source.length);
    }
    if (source.length * text.length > LONG_COMPARISON_WORK && source.length > SHORT_PATTERN_LENGTH)
      context.beforeLongCall?.();
    return cached(source, sign)(text) ? 1 : 0;
  };
  if (escapeIsConstant) {
    return vectorizeBinary(traits, args[0]!, args[1]!, (context, text: Datum, like: Datum) =>
      test(context, plain(text), plain(like), constantEscape),
    );
  }
  return vectorizeVariadic(traits, args, 'propagate', (context, [text, like, mark]) =>
    test(context, plain(text!), plain(like!), escapeOf(mark)),
  );
}
