/**
 * The expressions whose outcome does not depend on the plan. A plan decides for which rows an expression is evaluated,
 * so it must not fail for any row. It also decides the order of the rows, so an aggregate must not depend on it.
 */

import { TEMPLATES, type Vocabulary, WINDOWS, words } from '../templates.ts';

const MAY_FAIL: readonly RegExp[] = [
  // The result may overflow.
  /^(:n ([-+*/]|DIV) :n|-:n|:\w \+ 0)$|^(ABS|ROUND|POW|EXP|DEGREES|SPACE|REPEAT)\(|AS FLOAT|:i [*+]/,
  // A date may be compared with a string that is not one.
  /^(:d > :s|:x [=<] :x)$|^(IF|COALESCE|CASE|GREATEST|LEAST).*:x/,
  // A string may be invalid as JSON, or in the character set of another argument.
  /^([LR]PAD|TRIM|REPLACE|INSERT|LOCATE|INSTR|POSITION|JSON_QUOTE|JSON_SEARCH)\(|AS JSON|REGEXP|:j->/,
];
const TAKES_INTEGERS = /[&|^~]|<<|>>|^(BIT_COUNT|BIN|OCT|HEX)\(|SIGNED/;

/** A floating-point number may not fit into an integer, and a sum of several depends on their order. */
const EXACT = 'CAST(:n AS DECIMAL(30, 4))';

function infallible(templates: readonly string[]): readonly string[] {
  return templates
    .filter((template) => !MAY_FAIL.some((pattern) => pattern.test(template)))
    .map((template) => (TAKES_INTEGERS.test(template) ? template.replace(/:[nx]/g, EXACT) : template));
}

/** Returns an expression that is identical for strings that collate as equal, any of which may represent a group. */
export function canonicalText(text: string): string {
  return `HEX(WEIGHT_STRING(RTRIM(${text})))`;
}

export const DETERMINED_VOCABULARY: Vocabulary = {
  scalars: {
    number: [...infallible(TEMPLATES.number), ...words(':n + 0.5|:n * 0.19|:n / 2.5|FLOOR(:n % 1000 / 2.5)|1.0 - :n')],
    text: infallible(TEMPLATES.text),
    moment: infallible(TEMPLATES.moment),
    time: infallible(TEMPLATES.time),
    json: infallible(TEMPLATES.json),
    condition: infallible(TEMPLATES.condition),
  },
  aggregates: {
    number: words(`
COUNT(*)|COUNT(:x)|COUNT(DISTINCT :x)|COUNT(DISTINCT :n, :s)|SUM(${EXACT})|SUM(DISTINCT ${EXACT})|AVG(${EXACT})
MIN(:n) + 0|MAX(:n) + 0|BIT_AND(${EXACT})|BIT_OR(${EXACT})|BIT_XOR(${EXACT})|SUM((:c) IS TRUE)`),
    text: [canonicalText('MIN(:s)'), canonicalText('MAX(:s)'), 'GROUP_CONCAT(CRC32(:s) ORDER BY 1)'],
    moment: words('MIN(:d)|MAX(:d)'),
  },
  windows: {
    number: WINDOWS.number.map((template) => template.replace(/^(SUM|AVG)\(:[ni]\)/, `$1(${EXACT})`)),
    text: WINDOWS.text.map((template) => (template.startsWith('MAX') ? canonicalText(template) : template)),
  },
};
