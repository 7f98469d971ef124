/**
 * An implicit character set conversion that must not lose characters. It raises error 3854 if the string cannot be
 * converted exactly.
 */

import { codeUnitBytes, padToCodeUnits } from '../../charset/charset.ts';
import type { Collation } from '../../charset/collation.ts';
import { UNICODE_CHARSETS } from '../../charset/collations.ts';
import { formatBytesForError } from '../../charset/valid-prefix.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { ResolveOptions } from '../definition.ts';
import { callOf, type Expression } from '../expression.ts';
import { isTextual } from '../functions/type-groups.ts';
import { castDefinition, converter } from './cast.ts';
import { castToText } from './implicit-cast.ts';
import { isRuntimeConstant } from './operand-cast.ts';

const FUNCTION_NAME = 'to charset';

export function castToTextLossless(expression: Expression, collation: Collation): Expression {
  const cast = castToText(expression, collation);
  const { class: typeClass } = expression.type;
  const cannotFail =
    cast === expression ||
    collation.charset === 'binary' ||
    !(isTextual(typeClass) || typeClass === 'json') ||
    (collation.charset === 'utf8mb4' && typeClass !== 'bytes');
  return cannotFail ? cast : callOf(FUNCTION_NAME, [expression], cast.type);
}

/** Converts an operand of a comparison, in which a lost character would match a question mark. */
export function castComparedText(operand: Expression, collation: Collation, options: ResolveOptions): Expression {
  options.strings?.requireExact(operand, collation);
  const isChecked =
    UNICODE_CHARSETS.has(operand.type.collation.charset) && options.strings?.isComputed(operand) === true;
  return isChecked ? castSearchedText(operand, collation, options) : castToText(operand, collation);
}

/** Like `castComparedText`, for the functions that use the collation of one argument instead of aggregating them. */
export function castSearchedText(operand: Expression, collation: Collation, options: ResolveOptions): Expression {
  options.strings?.requireExact(operand, collation);
  const isChecked = !UNICODE_CHARSETS.has(collation.charset) && options.strings?.isEnabled === true;
  return isChecked ? castToTextLossless(operand, collation) : castToText(operand, collation);
}

export const losslessCastFunction = castDefinition(FUNCTION_NAME, (call) => {
  const source = call.args[0]!;
  const convert = converter(source, call.type);
  const [from, to] = [source.type.charset, call.type.charset];
  // As in MySQL, only a constant gets the leading zero bytes that complete its first character.
  const isPadded = isRuntimeConstant(source);
  return (context, value) => {
    if (value instanceof Uint8Array && to.decode(isPadded ? padToCodeUnits(value, to) : value) === undefined)
      throw sqlErrors.cannotConvertString(formatBytesForError(value), from.name, to.name);
    const text = convert(context, value) as string | null;
    if (text === null || to.canEncode(text)) return text;
    throw sqlErrors.cannotConvertString(
      formatBytesForError(from.encode(text), codeUnitBytes(from) > 1),
      from.name,
      to.name,
    );
  };
});
