/**
 * Conditions are generated without parentheses, so a server may group them differently than the generator did. This
 * regroups the tree by MySQL's operator precedence. Its text stays the same.
 */

import { type Piece, piece } from './piece.ts';

const NOT_LEVEL = 3;
const COMPARISON_LEVEL = 4;
/** The operators after the first operand, from the weakest to the strongest. NOT comes before its operand. */
const LEVELS = [/^ OR /, /^ XOR /, /^ AND /, undefined, /^ (<=>|[<>=]+|IS) /, /^ (NOT )?(IN|BETWEEN|LIKE|REGEXP) /];

function levelOf(part: string | Piece | undefined): number {
  if (typeof part !== 'object' || ['clause', 'list', 'other'].includes(part.kind)) return Number.POSITIVE_INFINITY;
  // An operator on values binds more tightly than any of a condition that is its operand.
  if (part.kind !== 'condition') return part.parts.length > 1 ? LEVELS.length : Number.POSITIVE_INFINITY;
  const [first, operator] = part.parts;
  if (first === 'NOT ') return NOT_LEVEL;
  const isInfix = typeof first === 'object' && typeof operator === 'string';
  const level = isInfix ? LEVELS.findIndex((pattern) => pattern?.test(operator)) : -1;
  return level < 0 ? Number.POSITIVE_INFINITY : level;
}

const withPart = (whole: Piece, at: number, part: string | Piece): Piece => ({
  ...whole,
  parts: whole.parts.with(at, part),
});

/** Lifts an operand whose operator binds less tightly. The operands themselves must be grouped already. */
function rotated(whole: Piece): Piece {
  const level = levelOf(whole);
  if (level === Number.POSITIVE_INFINITY) return whole;
  const [first, last] = [whole.parts[0], whole.parts.at(-1)];
  // The upper bound of BETWEEN may itself be a predicate such as IN.
  const takesRest = typeof first === 'object' && levelOf(first) === level && / BETWEEN /.test(String(first.parts[1]));
  if (typeof first === 'object' && (levelOf(first) < level || takesRest) && typeof first.parts.at(-1) === 'object')
    return rotated(withPart(first, -1, rotated(withPart(whole, 0, first.parts.at(-1)!))));
  const isLeftAssociative = level === COMPARISON_LEVEL && levelOf(last) === level;
  if (typeof last === 'object' && (levelOf(last) < level || isLeftAssociative) && typeof last.parts[0] === 'object')
    return rotated(withPart(last, 0, rotated(withPart(whole, -1, last.parts[0]))));
  return whole;
}

const ONE = piece('number', '1');

export function asParsed(whole: Piece): Piece {
  // The generator has this comparison among its constants.
  if (whole.kind === 'condition' && whole.parts[0] === '1 = 1') return piece('condition', ONE, ' = ', ONE);
  return rotated({ ...whole, parts: whole.parts.map((part) => (typeof part === 'string' ? part : asParsed(part))) });
}
