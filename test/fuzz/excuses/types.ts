/** Known differences in the type of a column. Its values are compared as usual. */

import type { Subexpression } from '../evidence.ts';
import type { Excuse } from './excuse.ts';
import { choicesOf, hasNull, hasType, hasValue, is, isTemporal, rewriting } from './subexpressions.ts';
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

function negates(test: (operand: Subexpression) => boolean): (one: Subexpression) => boolean {
  return ({ shape, isConstant, operands }) => isConstant && shape === '-?' && operands.some(test);
}

const MAX_NAME_BYTES = 255;
const withoutEmojis = (text: string): string => text.replaceAll('😀', '?');

export const TYPE_EXCUSES: readonly Excuse[] = [
  {
    kind: 'long-column-name',
    holds: ({ aspect, sql, ours, theirs }) => {
      const [, name, family] = /^(.*): (.*)$/s.exec(theirs) ?? [];
      const start = name === undefined ? -1 : withoutEmojis(sql).indexOf(name);
      if (aspect !== 'columns' || start < 0) return false;
      const text = [...sql].slice(start, start + (name?.length ?? 0)).join('');
      const { read } = new TextEncoder().encodeInto(text, new Uint8Array(MAX_NAME_BYTES));
      return withoutEmojis(ours) === `${withoutEmojis(text.slice(0, read))}: ${family}`;
    },
  },
  typeExcuse(
    'year-beside-unsigned',
    /^integer to decimal$/,
    (parts) => parts.some(is('year')) && parts.some(hasType(/UNSIGNED|^BIT/)),
  ),
  typeExcuse('bit-beside-null', /^type 16 to integer$/, (parts) =>
    parts.some((one) => choicesOf(one).some(is('bit')) && choicesOf(one).some(is('null'))),
  ),
  rewriting(
    'negated-temporal',
    ({ shape, operands }) => /^(-\?|ABS\(\?\))$/.test(shape) && operands.some(isTemporal),
    ({ template }) => template.replace('{0}', '({0} + 0)'),
  ),
  typeExcuse('type-of-number', /^integer to decimal$/, (parts) => parts.some(negates(hasValue(/^-\d+$/)))),
  typeExcuse('type-of-number', /^decimal to integer$/, (parts) => parts.some(negates(hasNull))),
  typeExcuse('type-of-number', /^(integer to decimal|decimal to integer)$/, (parts) => parts.some(readsComputedTime)),
];
