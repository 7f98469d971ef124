/** Known differences in the type of a column. Its values are compared as usual. */

import type { Subexpression } from '../evidence.ts';
import type { Excuse } from './excuse.ts';
import { choicesOf, hasNull, hasType, hasValue, is, isTemporal } from './subexpressions.ts';
import { partsOfColumn, readsComputedTime } from './values.ts';

/** `change` matches Shoal's type family and MySQL's, joined by ` to `. */
function typeExcuse(kind: string, change: RegExp, fits: (parts: readonly Subexpression[]) => boolean): Excuse {
  return {
    kind,
    holds: (found) => {
      if (found.aspect !== 'columns') return false;
      const [ours, theirs] = [found.ours, found.theirs].map((column) => /^(.*): (.*)$/s.exec(column));
      const columns = found.answers?.theirs.columns ?? [found.theirs];
      const parts = partsOfColumn(found, columns.length - 1 - columns.indexOf(found.theirs));
      return ours?.[1] === theirs?.[1] && change.test(`${ours?.[2]} to ${theirs?.[2]}`) && fits(parts);
    },
  };
}

export const TYPE_EXCUSES: readonly Excuse[] = [
  {
    kind: 'long-column-name',
    holds: ({ aspect, sql, ours, theirs }) => {
      if (aspect !== 'columns' || !sql.includes('😀')) return false;
      const [own, other] = [ours.replaceAll('😀', '?'), theirs].map((column) => /^(.{200,}): (.*)$/s.exec(column));
      return own?.[2] === other?.[2] && other?.[1]?.startsWith(own?.[1] ?? '') === true;
    },
  },
  typeExcuse(
    'year-beside-unsigned',
    /^integer to decimal$/,
    (parts) => parts.some(is('year')) && parts.some(hasType(/UNSIGNED/)),
  ),
  typeExcuse('bit-beside-null', /^type 16 to integer$/, (parts) =>
    parts.some((one) => choicesOf(one).some(is('bit')) && choicesOf(one).some(is('null'))),
  ),
  typeExcuse(
    'negated-temporal',
    /^(integer|decimal) to floating-point$/,
    (parts) => parts.some(({ shape }) => /^(-\?|ABS\(\?\))$/.test(shape)) && parts.some(isTemporal),
  ),
  typeExcuse('type-of-number', /^(integer|decimal|floating-point) to (integer|decimal|floating-point)$/, (parts) =>
    parts.some((one) => {
      const {
        shape,
        isConstant,
        operands: [operand],
      } = one;
      return readsComputedTime(one) || (isConstant && shape === '-?' && (hasValue(/^-/)(operand) || hasNull(operand!)));
    }),
  ),
];
