/** Explicit forms of the implicit conversions between character sets, bytes and numbers. */

import { declaredType, type Subexpression } from '../evidence.ts';
import type { AnalyzedStatement, Circumstances, Excuse } from './excuse.ts';
import { withBaseTables } from './plans.ts';
import {
  argumentsOf,
  choicesOf,
  comparedOf,
  hasNull,
  hasValue,
  hex,
  is,
  isMember,
  isNumber,
  isTemporal,
  isText,
  reaches,
  rewriting,
  valuesOf,
  wrapOperands,
} from './subexpressions.ts';
import { withHint } from './temporal.ts';
import { hasUtf16 } from './wording.ts';

const COLLATION_MIX = /^12(67|70|71) /;
/** The collations of utf8mb4 that compare the generated strings as one of another character set does. */
const COUNTERPARTS: Readonly<Record<string, string>> = {
  latin1_swedish_ci: 'utf8mb4_swedish_ci',
  latin1_german2_ci: 'utf8mb4_german2_ci',
};

/** IFNULL keeps MySQL from misreading the bytes of a computed string; see `replace-inside-conversion`. */
function inUtf8mb4(collation: string): (text: string) => string {
  const counterpart = COUNTERPARTS[collation] ?? collation.replace(/^[a-z\d]+/, 'utf8mb4');
  return (text) => `(CONVERT(IFNULL(${text}, NULL) USING utf8mb4) COLLATE ${counterpart})`;
}

function inCollation(collation: string): (text: string) => string {
  return (text) => `(CONVERT(IFNULL(${text}, NULL) USING ${collation.replace(/_.*/, '')}) COLLATE ${collation})`;
}

const hasNonAscii = hasValue(/[\x80-\xff]/);
const exceedsLatin1 = hasValue(/[\xc4-\xf4]/);

/**
 * The operands get one of the collations that MySQL refuses to mix. They take the character set of a column if that
 * loses nothing, and otherwise utf8mb4.
 */
function unicodeForms(one: Subexpression, { conditions }: Circumstances): readonly string[] {
  const namedAs = (derivation: string): readonly string[] =>
    one.theirs.error?.match(new RegExp(`(?<=\\()\\w+_(ci|cs|bin)(?=,${derivation})`, 'g')) ?? [];
  const collations = new Set([
    ...namedAs('IMPLICIT'),
    ...namedAs(''),
    conditions.connectionCollation,
    'utf8mb4_general_ci',
    'utf8mb4_bin',
  ]);
  const holdsAll = (collation: string): boolean =>
    collation.startsWith('utf16_') || !one.operands.some(collation.startsWith('ascii_') ? hasNonAscii : exceedsLatin1);
  const own = namedAs('IMPLICIT').slice(0, 1).filter(holdsAll).map(inCollation);
  // The operand that selects among the others is read as a number, which for an ENUM or SET is not its text.
  const selects = /^(IF\(|CASE WHEN |ELT\(\?|MAKE_SET\(\?)/.test(one.shape);
  const converting = (test: (operand: Subexpression) => boolean) => (convert: (text: string) => string) =>
    wrapOperands(one, test, (text) => (selects && text === '{0}' ? text : convert(text)));
  // CONVERT turns an ENUM or SET into a plain string, which has another numeric value. So the first form converts only
  // the other operands, to the column's collation, unless Shoal's result shows that a character was replaced.
  const keepsMember = choicesOf(one).some(isMember) && !one.ours.rows.some(([value]) => value?.includes('?'));
  const besideMember = keepsMember ? namedAs('IMPLICIT').slice(0, 1).map(inCollation) : [];
  return [
    ...besideMember.map(converting((operand) => is('string')(operand) && !isMember(operand))),
    ...[...own, ...[...collations].map(inUtf8mb4)].map(converting(is('string'))),
  ];
}

/** Gives the strings in each column of a UNION one character set, which is binary if the column has a binary string. */
function withUnitedCharsets({ template, roots, error = '', revised, rewrite }: AnalyzedStatement): readonly string[] {
  if (!template.includes(' UNION ')) return [];
  const selected = roots.filter(({ clause }) => clause === 'select list');
  const wrapped = template.replace(/\{(\d+)\}/g, (text, at: string) => {
    const root = roots[Number(at)]!;
    if (!selected.includes(root) || !is('string')(revised(root.expression))) return text;
    const column = selected.filter(({ columnsAfter }) => columnsAfter === root.columnsAfter);
    if (column.some(({ expression }) => is('binary')(expression))) return `CAST(${text} AS BINARY)`;
    // MySQL may convert latin1 to ascii, and utf8mb4 to utf8mb3, which loses characters.
    const mayLose = column.some(({ expression }) => hasNonAscii(expression));
    return COLLATION_MIX.test(error) || mayLose ? inUtf8mb4('utf8mb4_bin')(text) : text;
  });
  const united = rewrite(undefined, wrapped);
  // In a derived table, MySQL may give a date another character set.
  return COLLATION_MIX.test(error) ? [united, withBaseTables(united)] : [united];
}

const MAX_BIGINT = 2n ** 63n - 1n;
const isBeyondBigint = (one: Subexpression): boolean => is('fraction')(one) && reaches(9.2e18)(one);

function clampedTo(most: bigint, type: string): (text: string) => string {
  return (text) =>
    `CAST(CASE WHEN ${text} >= ${most} THEN ${most} WHEN ${text} <= ${-MAX_BIGINT} THEN ${-MAX_BIGINT - 1n} ELSE CAST(${text} AS SIGNED) END AS ${type})`;
}

/** In MySQL, the numbers that these return have the collation of their arguments. */
const keepsCollation = ({ shape }: Subexpression): boolean =>
  /^(FIELD|LOCATE|INSTR|POSITION|REGEXP_LIKE|REGEXP_INSTR)\(| REGEXP /.test(shape);

/** Returns an integer that grows with a JSON value: the number of the expression's values that are less. */
function jsonRank(text: string, one: Subexpression): string {
  const tests = valuesOf(one).map((value) => `((${text}) > CAST(_utf8mb4 ${hex(value)} AS JSON))`);
  return ['0', '0', ...tests].join(' + ');
}

const isConstantTemporal = (one: Subexpression): boolean => one.isConstant && isTemporal(one);

/**
 * Returns a string for a utf16 ENUM or SET of the given type. If a string is no member, MySQL reads it as a number,
 * and overlooks one character after the digits. So such a string gets more characters.
 */
export function asUtf16Member(value: string, type: string): string {
  const text = `CONVERT(${value} USING utf16)`;
  const significant = type.startsWith('ENUM') ? `RTRIM(${text})` : text;
  const isNoMember = `${text} NOT IN ${type.replace(/^\w+/, '')}`;
  // The length limit for the number of an ENUM member counts bytes, so leading zeros have to go.
  const short = type.startsWith('ENUM') ? `IF(${text} REGEXP '^0{2,4}[0-9]$', RIGHT(${text}, 1), ${text})` : text;
  return `IF(${significant} REGEXP '^[ +-]*[0-9]*[^0-9]$' AND ${isNoMember}, CONCAT(${text}, '..'), ${short})`;
}

/** Returns the column in which an INSERT or UPDATE stores the operand that follows `before`. */
function targetAfter(before: string): string | undefined {
  const assigned = /(\S+) = \(*$/.exec(before)?.[1];
  const [, columns = '', values = ''] = /^[^(]+\((.*?)\) VALUES (.*)$/s.exec(before) ?? [];
  return assigned ?? columns.split(', ')[(values.split('), (').at(-1) ?? '').split(', ').length - 1];
}

/** Returns the condition that the bytes are a string of the character set. */
function isValidIn(charset: string, bytes: string): string {
  if (charset === 'ascii') return `HEX(${bytes}) REGEXP '^([0-7].)*$'`;
  return `HEX(CONVERT(${bytes} USING ${charset})) = HEX(${bytes})`;
}

export const CONVERSION_EXCUSES: readonly Excuse[] = [
  rewriting(
    'mix-of-character-sets',
    ({ shape, theirs, operands }) =>
      // Shoal does not convert the items after the one that matches.
      (shape.startsWith('FIELD(') && theirs.error?.startsWith('3854 ') === true) ||
      (/^(12(67|70|71) |3854 .* from utf8mb4 to utf8mb3)/.test(theirs.error ?? '') &&
        operands.every((one) => one.theirs.error !== theirs.error)) ||
      // MySQL replaces the characters of a computed string that utf8mb3 lacks.
      (operands.filter(is('string')).some(hasValue(/[\xf0-\xf4]/)) &&
        operands.some(({ sql }) => sql.includes('utf8mb3'))),
    unicodeForms,
  ),
  { kind: 'union-of-character-sets', statements: withUnitedCharsets },
  rewriting('collation-of-number', keepsCollation, ({ template }) => `((${template}) + 0)`),
  rewriting(
    'replace-inside-conversion',
    ({ shape, operands: [operand] }, { tables }) =>
      /^CONVERT\(|^CAST\(\? AS CHAR/.test(shape) &&
      is('string')(operand) &&
      (operand!.operands.length > 0 || (hasUtf16(tables) && isMember(operand))),
    // IFNULL labels the bytes with the character set of the expression.
    ({ template }) => template.replace('{0}', 'IFNULL({0}, NULL)'),
  ),
  rewriting(
    'replace-inside-conversion',
    (one) => /^(REPLACE|INSERT|[LR]PAD|CONCAT)\(/.test(one.shape) && is('string')(one) && hasNonAscii(one),
    ({ template }) => `IFNULL(${template}, NULL)`,
  ),
  {
    kind: 'long-sort-key',
    statements: ({ template, subexpressions, error, rewrite }) =>
      error === undefined && template.includes('ORDER BY ') && subexpressions.some(hasValue(/^.{250}/s))
        ? [withHint(rewrite(), 'SET_VAR(max_sort_length = 1M) SET_VAR(sort_buffer_size = 256M)')]
        : [],
  },
  rewriting(
    'json-order-in-group',
    ({ shape, operands: [operand] }) => shape === 'GROUP_CONCAT(? ORDER BY 1)' && is('json')(operand),
    ({ operands: [operand] }) => `GROUP_CONCAT({0} ORDER BY ${jsonRank('{0}', operand!)})`,
  ),
  rewriting(
    'regexp-of-bytes',
    (one) => /^REGEXP_(REPLACE|SUBSTR)\(/.test(one.shape) && is('binary')(one) && hasNonAscii(one),
    ({ template }) => `UNHEX(HEX(${template}))`,
  ),
  rewriting(
    'bytes-beside-string',
    ({ operands, shape }) =>
      operands.some(is('binary')) && (operands.some(is('string', 'json')) || /REGEXP|JSON|USING/.test(shape)),
    (one) => {
      const refusing = /^3854 .* to (\w+)$/.exec(one.theirs.error ?? '')?.[1];
      const charset = refusing ?? 'utf8mb4';
      const asStrings = [
        wrapOperands(one, is('binary'), (text) => `IF(${isValidIn(charset, text)}, ${text}, NULL)`),
        wrapOperands(one, is('binary'), (text) => `CONVERT(${text} USING ${charset})`),
      ];
      // Both servers have then chosen that character set, and not bytes.
      if (refusing !== undefined) return asStrings;
      return [
        ...asStrings,
        wrapOperands(one, is('string'), (text) => `CAST(${text} AS BINARY)`),
        wrapOperands(one, is('binary'), (text) => `CAST(${text} AS BINARY)`),
      ];
    },
  ),
  rewriting(
    'invalid-bytes-as-string',
    ({ shape, operands: [operand] }) =>
      /^CONVERT\(|^CAST\(\? AS CHAR/.test(shape) && is('binary')(operand) && hasValue(/[\x80-\xff]/)(operand),
    ({ shape, template }) =>
      `IF(${isValidIn(/(?:USING|CHARSET) (\w+)/.exec(shape)?.[1] ?? 'utf8mb4', '{0}')}, ${template}, NULL)`,
  ),
  rewriting(
    'utf16-bytes',
    (one, { tables }) => hasUtf16(tables) && (one.operands.some(isText) || one.shape.startsWith('GROUP_CONCAT(')),
    (one) =>
      /^(JSON_|(LOCATE|CONV|BIN|OCT)\()| AS (JSON|(UN)?SIGNED)|MEMBER OF/.test(one.shape) ||
      comparedOf(one).some(is('json'))
        ? wrapOperands(one, is('string'), inUtf8mb4('utf8mb4_general_ci'))
        : wrapOperands(
            one,
            (operand) => /^(STRCMP|CONCAT|CONCAT_WS|GROUP_CONCAT)\(/.test(one.shape) && !isText(operand),
            (text) => `CONCAT(${text})`,
          ),
  ),
  rewriting(
    'utf16-bytes',
    (one, { tables }) => hasUtf16(tables) && is('string')(one) && choicesOf(one).some(isNumber),
    (one) =>
      wrapOperands(
        one,
        (operand) => choicesOf(one).includes(operand) && isNumber(operand),
        (text) => `CONCAT(${text})`,
      ),
  ),
  rewriting(
    'utf16-bytes',
    ({ shape, operands: [, list] }, { tables }) =>
      hasUtf16(tables) && shape.startsWith('FIND_IN_SET(') && list?.type.startsWith('SET(') === true,
    ({ template }) => `IF(LENGTH({0}) = 0, 0 * LENGTH({1}), ${template})`,
  ),
  rewriting(
    'multibyte-positions',
    ({ shape, operands: [needle] }) => shape.startsWith('FIND_IN_SET(') && hasValue(/[^ -~]/)(needle),
    // MySQL gives up if the list has fewer bytes than the string.
    ({ template }) => `IF(LENGTH({1}) = 0, ${template}, FIND_IN_SET({0}, CONCAT({1}, ',', REPEAT('~', 255))))`,
  ),
  rewriting(
    'unused-operand',
    ({ ours, theirs, operands }) => ours.error !== undefined && theirs.error !== ours.error && operands.some(hasNull),
    (one) => wrapOperands(one, hasNull, (text) => `IFNULL(${text}, 1)`),
  ),
  rewriting(
    'unused-operand',
    (one) =>
      one.theirs.warnings.length > 0 &&
      valuesOf(one).length === 0 &&
      one.operands.length > 1 &&
      one.operands.some((operand) => operand.isConstant && hasNull(operand)),
    () => 'NULL',
  ),
  rewriting(
    'result-read-as-other-type',
    ({ shape, operands: [needle, list] }) =>
      shape.startsWith('FIND_IN_SET(') && needle?.isConstant === false && list?.type.startsWith('SET(') === true,
    ({ template }) => template.replace('{1}', 'CONCAT({1})'),
  ),
  rewriting(
    'unconverted-list',
    ({ shape, isConstant, operands }) =>
      shape.startsWith('FIND_IN_SET(') &&
      !isConstant &&
      operands.every(isText) &&
      !(operands[0]!.isConstant && operands[1]!.type.startsWith('SET(')),
    // CONCAT converts each operand to the common character set.
    () => 'FIND_IN_SET(CONCAT({0}, LEFT({1}, 0)), CONCAT({1}, LEFT({0}, 0)))',
  ),
  rewriting(
    'overwritten-constant',
    (one) =>
      (isText(one) || one.shape.startsWith('CONV(')) &&
      choicesOf(one).length === 0 &&
      !/DATE|TIME|NAME|INTERVAL|_TZ|^FORMAT|^CHAR|^COLLATION|^\(SELECT /.test(one.shape) &&
      one.operands.some(isConstantTemporal),
    (one) => wrapOperands(one, isConstantTemporal, (text) => `CONCAT(${text})`),
  ),
  rewriting(
    'zero-byte-in-pattern',
    ({ shape, operands: [, pattern] }, { conditions }) =>
      shape === '? LIKE ?' && conditions.sqlMode.includes('NO_BACKSLASH_ESCAPES') && hasValue(/\0/)(pattern),
    // No generated string has this character.
    ({ template }) => `(${template} ESCAPE '^')`,
  ),
  {
    kind: 'stored-in-utf16',
    statements: ({ roots, tables, template, rewrite }) => {
      if (!hasUtf16(tables)) return [];
      // MySQL reads a member's number, and the spaces that it cuts, as utf16 before it has converted them to that.
      const convert = (charsetOf: (value: Subexpression) => string): string =>
        template.replace(/\{(\d+)\}/g, (text, at: string, offset: number) => {
          const { clause, expression } = roots[Number(at)]!;
          if (clause !== 'values' || !is('string', 'binary', 'json')(expression)) return text;
          const target = targetAfter(template.slice(0, offset));
          const type = (target && declaredType(tables, target)) ?? '';
          if (/^(ENUM|SET)/.test(type)) return asUtf16Member(text, type);
          return is('string')(expression) ? `CONVERT(${text} USING ${charsetOf(expression)})` : text;
        });
      return [hasValue(/^\d+$/), hasValue(/^\d+$| $/)].map((isMisread) =>
        rewrite(
          undefined,
          convert((value) => (isMisread(value) ? 'utf16' : 'utf8mb4')),
        ),
      );
    },
  },
  rewriting(
    'number-beyond-bigint',
    ({ shape, operands }) =>
      /^(HEX|BIN|OCT|MAKETIME|CHAR|BIT_\w+|CONV|INET_NTOA|SPACE|REPEAT|LEFT|RIGHT|[LR]PAD|SUBSTRING\w*|INSERT|LOCATE|ELT|\w+_SET|WEEK|MAKEDATE|PERIOD_ADD)\(| AS ((UN)?SIGNED|YEAR)|^~|[&|^]|<<|>>/.test(
        shape,
      ) && operands.some(isBeyondBigint),
    (one) => [
      wrapOperands(one, isBeyondBigint, clampedTo(MAX_BIGINT, 'SIGNED')),
      wrapOperands(one, isBeyondBigint, clampedTo(2n ** 64n - 1n, 'UNSIGNED')),
    ],
  ),
  rewriting(
    'huge-number-of-digits',
    ({ shape, operands: [, digits] }) =>
      /^(ROUND|TRUNCATE|FORMAT)\(/.test(shape) && isNumber(digits) && reaches(2 ** 31)(digits),
    (one) => `${one.shape.replace(/\(.*/, '')}(${argumentsOf(one)[0]}, GREATEST(-400, LEAST({1}, 400)))`,
  ),
  rewriting(
    'rounded-quotient',
    ({ shape, operands: [operand] }) => shape === 'SEC_TO_TIME(?)' && operand?.sql.includes(' / ') === true,
    ({ operands: [operand] }) => `SEC_TO_TIME(ROUND({0}, ${valuesOf(operand!)[0]?.split('.')[1]?.length ?? 0}))`,
  ),
];
