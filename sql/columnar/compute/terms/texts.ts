/** Compiles the functions and conditions on strings that work on the bytes of dictionary entries. */

import { type CallExpression, type Expression, isStringOrBytes } from '../../../../engine/index.ts';
import { isExecutionConstant } from '../../../planning/plan/expressions.ts';
import {
  COMPARISON_TRUTH_TABLE,
  comparisonCondition,
  type DictionaryEntryCondition,
  DictionaryEntryFilter,
  FALSE,
  onlyForAscii,
  TRUE,
  UNKNOWN,
} from '../text/entry-test.ts';
import { textOrderOf } from '../text/text-order.ts';
import { TextPool } from '../text/text-pool.ts';
import { likeCondition } from '../text/text-search.ts';
import { withInterpreterFallback } from './boxed.ts';
import { type CompiledTerm, INT, type TermContext } from './term-code.ts';

/** With fewer entries than this, the engine's function is called for each, and a row costs only a table lookup. */
const SMALL_DICTIONARY_ENTRIES = 1024;
const MAX_STRING_LENGTH = 2 ** 32;
/** The character sets whose bytes are those that a replica stores. */
const UTF8: ReadonlySet<string> = new Set(['utf8mb4', 'utf8mb3']);
/** The collations of particular languages are left out. In Turkish, for example, I is not the capital of i. */
const IGNORES_ASCII_CASE = /^utf8mb[34]_(0900_a[is]|general|unicode|unicode_520)_ci$/;

/** Returns the term of a string whose bytes can be read. */
function stringOperandOf(
  context: TermContext,
  value: Expression,
): { readonly code: string; readonly texts: TextPool; readonly nullable: boolean } | undefined {
  const term = isStringOrBytes(value.type) ? context.tryTerm(value) : undefined;
  if (term?.form.kind !== 'id' || !(term.form.values instanceof TextPool)) return undefined;
  return { code: term.code, texts: term.form.values, nullable: term.nullable };
}

export function compileStringCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, args, type } = call;
  const [value] = args;
  if (value === undefined || !isStringOrBytes(value.type)) return undefined;
  if (name === 'cast') {
    // Only the collation changes, which matters to comparisons but not to the value.
    const isSame = value.type.class === 'string' && type.class === 'string' && value.type.charset === type.charset;
    return isSame ? context.tryTerm(value) : undefined;
  }
  if (name === 'locate' || name === 'instr') return compileCharacterSearch(context, call);
  const isBytes = name === 'length' || name === 'octet_length';
  if (!isBytes && name !== 'char_length' && name !== 'character_length') return undefined;
  const inner = isBytes && value.kind === 'call' && value.name === 'cast' ? value.args[0]! : value;
  if (inner !== value && !(inner.type.class === 'string' && UTF8.has(inner.type.charset.name))) return undefined;
  const text = stringOperandOf(context, inner);
  if (text === undefined) return undefined;
  const texts = context.writer.constant(text.texts, 'texts', () => text.texts);
  const code = `${texts}.${isBytes ? 'byteLength' : 'characterLength'}(${text.code})`;
  return { code, form: INT, nullable: text.nullable, least: 0, greatest: MAX_STRING_LENGTH };
}

/** Compiles the search for a punctuation mark, which equals no other ASCII character. */
function compileCharacterSearch(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const [value, sought, start] = call.name === 'instr' ? call.args : [call.args[1], call.args[0], call.args[2]];
  const mark = context.tryFoldConstant(sought!);
  const { collation } = value!.type;
  if (start !== undefined || value!.kind !== 'column' || typeof mark !== 'string' || !/^[ -/:-@_|]$/.test(mark))
    return undefined;
  const text =
    collation.isBinary || IGNORES_ASCII_CASE.test(collation.name) ? stringOperandOf(context, value!) : undefined;
  if (text === undefined) return undefined;
  const texts = context.writer.constant(text.texts, 'texts', () => text.texts);
  const byte = context.constant(call, 'mark', () => mark.charCodeAt(0));
  const shape = { form: INT, nullable: true, least: 0, greatest: MAX_STRING_LENGTH };
  return withInterpreterFallback(
    context,
    call,
    context.tryTerm(value!)!,
    shape,
    ({ code }) => `${texts}.asciiPosition(${code}, ${byte})`,
  );
}

/** Returns code for the truth value of LIKE or a comparison. It gives UNDECIDED where the engine must evaluate it. */
export function stringPredicateCode(context: TermContext, call: CallExpression): string | undefined {
  const { name, args } = call;
  const [left, right] = args;
  const outcomes = COMPARISON_TRUTH_TABLE[name];
  if (args.length !== 2 || !isStringOrBytes(left!.type) || (outcomes === undefined && name !== 'like'))
    return undefined;
  if (left!.type.class !== right!.type.class || (isExecutionConstant(left!) && isExecutionConstant(right!)))
    return undefined;
  const { type } = left!;
  if (outcomes === undefined) {
    return dictionaryPredicateCode(context, call, [left!, right!], (pattern) =>
      typeof pattern === 'string' ? likeCondition(pattern, type.collation) : undefined,
    );
  }
  const [less, equal, greater] = outcomes;
  if (isExecutionConstant(right!))
    return dictionaryPredicateCode(context, call, [left!, right!], (value) =>
      comparisonCondition(value, type, outcomes),
    );
  if (isExecutionConstant(left!))
    return dictionaryPredicateCode(context, call, [right!, left!], (value) =>
      comparisonCondition(value, type, [greater, equal, less]),
    );
  const [one, other] = [stringOperandOf(context, left!), stringOperandOf(context, right!)];
  if (one === undefined || other === undefined) return undefined;
  const order = textOrderOf(type);
  const compare = context.constant(call, 'compare', () => (a: number, b: number) => {
    if (a < 0 || b < 0) return UNKNOWN;
    const x = one.texts.chunkOf(a);
    const y = other.texts.chunkOf(b);
    const sign = order.compare(x, a - x.first, y, b - y.first);
    return (sign < 0 ? less : sign > 0 ? greater : equal) ? TRUE : FALSE;
  });
  return `${compare}(${one.code}, ${other.code})`;
}

/** Strips LOWER or UPPER from a string whose collation ignores the case of ASCII letters. */
function withoutCaseChange(value: Expression): Expression {
  const changesCase = value.kind === 'call' && ['lower', 'lcase', 'upper', 'ucase'].includes(value.name);
  return changesCase && IGNORES_ASCII_CASE.test(value.type.collation.name) ? value.args[0]! : value;
}

function dictionaryPredicateCode(
  context: TermContext,
  call: CallExpression,
  [tested, fixed]: readonly [Expression, Expression],
  conditionOf: (value: string | Uint8Array) => DictionaryEntryCondition | undefined,
): string | undefined {
  const value = withoutCaseChange(tested);
  const text = stringOperandOf(context, value);
  if (
    text === undefined ||
    !isExecutionConstant(fixed) ||
    (text.texts.size < SMALL_DICTIONARY_ENTRIES && value.kind === 'column')
  )
    return undefined;
  const test = context.sharedState(call, 'test', () => {
    const wanted = context.tryTerm(fixed) && (context.constantValue(fixed) as string | Uint8Array | null);
    const condition = wanted === null || wanted === undefined ? undefined : conditionOf(wanted);
    return condition && new DictionaryEntryFilter(text.texts, value === tested ? condition : onlyForAscii(condition));
  });
  return test && `${context.writer.constant(test, 'test', () => test)}.truthAt(${text.code})`;
}
