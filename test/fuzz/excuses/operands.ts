/** Explicit forms of operators and functions that MySQL evaluates differently for certain operands. */

import type { Subexpression } from '../evidence.ts';
import type { Excuse } from './excuse.ts';
import {
  AGGREGATE,
  argumentsOf,
  choicesOf,
  comparedOf,
  familyOf,
  hasNull,
  hasType,
  hasValue,
  hasZeroDate,
  hasZeroPart,
  is,
  isMember,
  isNumber,
  isTemporal,
  isText,
  rewriting,
  valuesOf,
  wrapOperands,
} from './subexpressions.ts';
import { castTypeOf } from './temporal.ts';

const hasZeroByte = hasValue(/\0/);
const isHexLiteral = ({ sql }: Subexpression): boolean => /^(0x|[bX]')/.test(sql);
const isHugeStringColumn = (one: Subexpression): boolean => one.isColumn && isText(one) && hasValue(/^ *\d{19}/)(one);

/** Returns the template with IN or BETWEEN written as comparisons. Other templates stay as they are. */
function asComparisons(one: Subexpression): string {
  const not = / NOT /.test(one.shape) ? 'NOT ' : '';
  if (/^\? (NOT )?BETWEEN /.test(one.shape)) return `(${not}(({0}) >= ({1}) AND ({0}) <= ({2})))`;
  if (!/^\? (NOT )?IN \(\?/.test(one.shape)) return one.template;
  const equalities = one.operands.slice(1).map((_, i) => `({0}) = ({${i + 1}})`);
  return `(${not}(${equalities.join(' OR ')}))`;
}

/** Gives each item a list of its own. Unlike `=`, a list reads a string as a date or time even if that fails. */
function asSeparateLists(one: Subexpression): string {
  return asComparisons(one).replace(/= (\(\{\d\}\))/g, 'IN ($1, $1)');
}

function isCondition(one: Subexpression): boolean {
  return (
    is('integer')(one) &&
    /^(TRUE|FALSE|1 = 1)$|^(\?|\(\?, \?\)) ([<>=]|[A-Z])|^(NOT|EXISTS) |^(ISNULL|STRCMP|REGEXP_LIKE|JSON_(VALID|CONTAINS\w*|OVERLAPS))\(/.test(
      one.shape,
    ) &&
    !/ (DIV|MOD|<<|>>) /.test(one.shape)
  );
}

function asBoolean(text: string): string {
  return `CAST(CASE WHEN ${text} THEN 'true' WHEN NOT (${text}) THEN 'false' END AS JSON)`;
}

function asJson(text: string, operand: Subexpression): string {
  return isCondition(operand)
    ? asBoolean(text)
    : `IF((${text}) IS NULL, NULL, JSON_EXTRACT(JSON_ARRAY(${text}), '$[0]'))`;
}

/** Returns the expression with a conversion to the type that it already has, after which MySQL forgets its origin. */
function asOwnType(one: Subexpression): readonly string[] {
  if (isNumber(one)) {
    const scale = valuesOf(one)[0]?.split('.')[1]?.length ?? 0;
    const casts = one.type === 'DECIMAL' ? [`CAST(${one.template} AS DECIMAL(65, ${scale}))`] : [];
    return [`(${one.template} * 1)`, ...(one.type === 'FLOAT' ? [`CAST(${one.template} AS FLOAT)`] : casts)];
  }
  if (is('json')(one) || (choicesOf(one).some(is('json')) && choicesOf(one).every(is('json', 'null'))))
    return [`CAST(${one.template} AS JSON)`];
  // CAST turns the zero date into NULL.
  const casts = isTemporal(one) && !hasZeroDate(one) ? [`CAST(${one.template} AS ${castTypeOf(one)})`] : [];
  const chosen = isTemporal(one) ? [] : choicesOf(one).filter(isTemporal);
  const asChosen = chosen.map((choice) => `CAST(${one.template} AS ${castTypeOf(choice)})`);
  return [...casts, `CONCAT(${one.template})`, ...asChosen];
}

function dependsOnReader(one: Subexpression): boolean {
  if (isNumber(one))
    return /^CAST\(\? AS (DOUBLE|FLOAT)/.test(one.shape) || new Set(choicesOf(one).map(({ type }) => type)).size > 1;
  return (
    /^(DAYNAME|(ADD|SUB)(TIME|DATE)|DATE_ADD|DATE_SUB|TIMESTAMPADD|CONVERT_TZ)\(|^\(SELECT |^\? [+-] INTERVAL /.test(
      one.shape,
    ) ||
    // In MySQL, the reader decides whether the operand may have a zero month or day.
    (isTemporal(one) && one.operands.some(hasZeroPart)) ||
    choicesOf(one).some((choice) => !isText(choice) || isMember(choice) || dependsOnReader(choice)) ||
    (/^M(IN|AX)\(/.test(one.shape) && one.operands.some(isMember))
  );
}

/** Spells out IN, ANY or ALL with a subquery as a search for a row that decides it, and for one that compares as NULL. */
function asSearches({ template, theirs }: Subexpression): readonly string[] {
  const [, left, operator, value, table, condition = 'TRUE'] =
    /^(\{0\}) (IN|NOT IN|= ANY|> ALL) \(SELECT (\{1\}) FROM (.+? t\d+)(?: WHERE (.+))?\)$/.exec(template) ?? [];
  if (operator === undefined || theirs.error !== undefined) return [];
  const [comparison, decisive] = operator === '> ALL' ? ['>', 'FALSE'] : ['=', 'TRUE'];
  const exists = (outcome: string): string =>
    `EXISTS (SELECT 1 FROM ${table} WHERE IF((${condition}) AND ((${left}) ${comparison} (${value})) IS ${outcome}, RAND() < 2, FALSE))`;
  const result = `CASE WHEN ${exists(decisive)} THEN ${decisive} WHEN ${exists('NULL')} THEN NULL ELSE NOT ${decisive} END`;
  return [operator === 'NOT IN' ? `(NOT ${result})` : `(${result} = 1)`];
}

/** Longer strings are not generated for searches. */
const MAX_SEARCHED_LENGTH = 64;

/** Compares the substring at each position. One character may equal two, as ß equals ss. */
function asSubstringComparisons(one: Subexpression): string {
  const [needle, text] = one.shape.startsWith('INSTR') ? ['{1}', '{0}'] : ['{0}', '{1}'];
  const start = `ROUND(${(one.shape.startsWith('LOCATE') && argumentsOf(one)[2]) || 1})`;
  const length = Math.max(0, ...one.operands.flatMap(valuesOf).map((value) => value.length));
  const branches = Array.from({ length: Math.min(length, MAX_SEARCHED_LENGTH) }, (_, i) => {
    // The period keeps trailing spaces significant.
    const parts = [-1, 0, 1].map(
      (more) => `CONCAT(SUBSTRING(${text}, ${i + 1}, CHAR_LENGTH(${needle}) + ${more}), '.')`,
    );
    return ` WHEN ${start} <= ${i + 1} AND CONCAT(${needle}, '.') IN (${parts.join(', ')}) THEN ${i + 1}`;
  });
  return `(CASE WHEN ${one.template} IS NULL OR ${start} < 1 THEN ${one.template} WHEN LENGTH(${needle}) = 0 THEN IF(${start} <= CHAR_LENGTH(${text}) + 1, ${start}, 0)${branches.join('')} ELSE 0 END)`;
}

const TRANSCENDENTAL = /^(LN|LOG|LOG2|LOG10|EXP|POW|SIN|COS|TAN|ATAN|ATAN2)\(/;
/** A quotient of two logarithms may be off by this many units in the last place. */
const MAX_LAST_PLACE_ERROR = 3;

/** Returns forms in which each of MySQL's values becomes Shoal's, if that is one of the neighboring doubles. */
function withOwnLastDigits({ template, ours, theirs }: Subexpression): readonly string[] {
  const branches = theirs.rows.flatMap(([value], i) => {
    const [own, other] = [Number(ours.rows[i]?.[0]), Number(value)];
    const isNeighbor =
      own !== other && Math.abs(own - other) <= MAX_LAST_PLACE_ERROR * Number.EPSILON * Math.abs(other);
    return isNeighbor ? ` WHEN ${other.toExponential()} THEN ${own.toExponential()}` : [];
  });
  return branches.length === 0 ? [] : [`(CASE ${template}${[...new Set(branches)].join('')} ELSE ${template} END)`];
}

export const OPERAND_EXCUSES: readonly Excuse[] = [
  rewriting(
    'nullif-result',
    ({ shape }) => shape === 'NULLIF(?, ?)',
    () => 'IF(({0}) = ({1}), NULL, {0})',
  ),
  {
    kind: 'result-read-as-other-type',
    forms: (one) => {
      if (/ A(LL|NY) \(SELECT /.test(one.shape)) return [wrapOperands(one, isMember, (text) => `CONCAT(${text})`)];
      return dependsOnReader(one) ? asOwnType(one) : [];
    },
  },
  rewriting(
    'result-read-as-other-type',
    // A branch that is read as a number has its own value, which MySQL loses if it converts the character set.
    (one) => /^(IF\(|CASE WHEN )/.test(one.shape) && one.theirs.types[0] === 'VARCHAR' && choicesOf(one).some(isMember),
    (one) => wrapOperands(one, isMember, (text) => `(${text} + 0)`),
  ),
  rewriting(
    'row-in-with-fractions',
    ({ shape }) => shape === '(?, ?) IN ((?, ?), (?, ?))',
    () => '((({0}), ({1})) = (({2}), ({3})) OR (({0}), ({1})) = (({4}), ({5})))',
  ),
  rewriting(
    'json-beside-other-type',
    (one) => comparedOf(one).some(is('json')) && !/^(GREATEST|LEAST|NULLIF)\(/.test(one.shape),
    (one) => {
      const isConverted = (operand: Subexpression): boolean => comparedOf(one).includes(operand);
      return wrapOperands({ ...one, template: asComparisons(one) }, isConverted, asJson);
    },
  ),
  rewriting(
    'condition-in-json',
    (one) =>
      (one.shape === '? MEMBER OF(?)' || (is('json')(one) && /^JSON_| AS JSON/.test(one.shape))) &&
      one.operands.some(isCondition),
    (one) => wrapOperands(one, isCondition, asBoolean),
  ),
  rewriting(
    'character-set-of-date',
    ({ shape, operands }) => /^(CHARSET|COLLATION)\(/.test(shape) && operands.some(isTemporal),
    (one) => wrapOperands(one, isTemporal, (text, operand) => `CAST(${text} AS ${castTypeOf(operand)})`),
  ),
  rewriting(
    'mixed-in-list',
    (one) =>
      /^\? (NOT )?IN \(\?/.test(one.shape) &&
      (new Set(one.operands.map(({ type }) => type)).size > 1 || one.operands.every(is('time'))),
    (one) => [asComparisons(one), asSeparateLists(one)],
  ),
  rewriting(
    'mixed-in-list',
    (one) => one.shape === 'CASE ? WHEN ? THEN ? END' && comparedOf(one).some(hasType(/^BIGINT UNSIGNED/)),
    () => 'CASE WHEN ({0}) = ({1}) THEN {2} END',
  ),
  rewriting(
    'collation-inside-hash',
    ({ shape, operands }) => shape.startsWith('SHA2(') && operands.some((one) => one.operands.length > 0),
    (one) => wrapOperands(one, isText, (text) => `CONCAT(${text})`),
  ),
  rewriting(
    'unused-operand',
    ({ shape, theirs }) =>
      /^\? MEMBER OF\(|^JSON_(CONTAINS|OVERLAPS)\(/.test(shape) && theirs.error?.startsWith('1064 ') !== true,
    // In a condition, MySQL converts a constant document before it reads any row.
    (one) =>
      wrapOperands(
        one,
        (operand) => operand.isConstant && (one.shape.startsWith('JSON_') || operand === one.operands[1]),
        (text) => `IF(RAND() < 2, ${text}, NULL)`,
      ),
  ),
  rewriting(
    'aggregate-of-constant-subquery',
    ({ shape, sql }) => AGGREGATE.test(shape) && sql.includes('(SELECT '),
    (one) =>
      wrapOperands(
        one,
        (operand) => hasNull(operand) && valuesOf(operand).length === 0,
        () => 'NULL',
      ),
  ),
  rewriting(
    'result-read-as-other-type',
    ({ shape, operands: [operand] }) =>
      /^(BIT_(AND|OR|XOR)\(|~\?|\? ([&|^]|<<|>>) )/.test(shape) &&
      is('binary', 'null')(operand) &&
      valuesOf(operand!).length === 0,
    ({ template }) => template.replace('{0}', '(({0}) + 0)'),
  ),
  rewriting(
    'result-read-as-other-type',
    ({ shape, operands }) => /^M(IN|AX)\(/.test(shape) && operands.some(isHexLiteral),
    // In MySQL the extreme of such a literal is a string that still has the scale of an integer.
    (one) => wrapOperands(one, isHexLiteral, (text) => `CONCAT(${text})`),
  ),
  rewriting(
    'quote-of-null',
    ({ shape }) => shape === 'QUOTE(?)',
    () => "IF(({0}) IS NULL, 'NULL', QUOTE({0}))",
  ),
  rewriting(
    'json-valid',
    ({ shape, operands: [operand] }) =>
      shape === 'JSON_VALID(?)' && (!hasType(/^(VARCHAR|CHAR|TEXT|JSON)/)(operand) || hasZeroByte(operand)),
    () => "(IF(({0}) IS NULL, NULL, JSON_VALID({0}) AND HEX({0}) NOT REGEXP '^(..)*00') = 1)",
  ),
  rewriting(
    'zero-byte-in-json',
    ({ shape, operands }) => /^JSON_| AS JSON|MEMBER OF/.test(shape) && operands.some(hasZeroByte),
    // MySQL treats this control character as Shoal treats both.
    (one) => wrapOperands(one, hasZeroByte, (text) => `REPLACE(${text}, _utf8mb4 X'00', _utf8mb4 X'01')`),
  ),
  rewriting(
    'unsigned-in-json',
    (one) => one.shape === 'JSON_TYPE(?)' && hasValue(/^UNSIGNED INTEGER$/)(one),
    ({ template }) =>
      `IF(${template} = 'UNSIGNED INTEGER' AND CAST({0} AS UNSIGNED) < 9223372036854775808, 'INTEGER', ${template})`,
  ),
  rewriting(
    'multibyte-positions',
    ({ shape, operands }) => /^(LOCATE|INSTR|POSITION)\(/.test(shape) && operands.some(hasValue(/[\x80-\xff]/)),
    (one, { conditions }) => {
      const form = asSubstringComparisons(one);
      // The collation is that of the searched string, even if that is a literal and the other operand is a column.
      const needle = one.shape.startsWith('INSTR') ? '{1}' : '{0}';
      const inLiterals = `(CONVERT(${needle} USING utf8mb4) COLLATE ${conditions.connectionCollation})`;
      return one.operands.some(is('binary')) ? [form] : [form, form.replaceAll(needle, inLiterals)];
    },
  ),
  rewriting(
    'strcmp-of-number',
    ({ shape, operands }) => shape.startsWith('STRCMP(') && !operands.every(isText),
    (one) =>
      wrapOperands(
        one,
        (operand) => !isText(operand),
        (text) => `CONCAT(${text})`,
      ),
  ),
  rewriting(
    'least-bigint-quotient',
    ({ shape, operands: [dividend] }) => shape === '? DIV ?' && hasValue(/^-9223372036854775808$/)(dividend),
    ({ template }) => `IF(({0}) = -9223372036854775808 AND ({1}) = 1, {0}, ${template})`,
  ),
  rewriting(
    'insert-after-last-character',
    ({ shape }) => shape.startsWith('INSERT('),
    (one) => {
      const [text, position] = argumentsOf(one);
      return `IF(${position} > CHAR_LENGTH(${text}) AND ${one.template} IS NOT NULL, ${text}, ${one.template})`;
    },
  ),
  rewriting(
    'condition-before-member-of',
    ({ shape, theirs }) => shape === '? MEMBER OF(?)' && theirs.error?.startsWith('1064 ') === true,
    () => '({0}) MEMBER OF(({1}))',
  ),
  rewriting(
    'member-as-json',
    ({ shape, operands }) => /^JSON_|MEMBER OF| AS JSON|->/.test(shape) && operands.some(isMember),
    (one) => {
      if (one.shape.startsWith('CAST')) return asJson('{0}', one.operands[0]!);
      const template = one.template.replace(/^\{0\}->(.*)/, 'JSON_EXTRACT({0}, $1)');
      return wrapOperands({ ...one, template }, isMember, (text) => `CONCAT(${text})`);
    },
  ),
  rewriting(
    'number-beyond-bigint',
    ({ operands }) => operands.some(isHugeStringColumn),
    // MySQL reads a column as a signed integer, and any other string as an unsigned one.
    // It may copy the argument of an aggregate into a temporary table, where that is a column again.
    (one) =>
      wrapOperands(one, isHugeStringColumn, (text) =>
        /^BIT_(AND|OR|XOR)\(/.test(one.shape) ? `CAST(${text} AS SIGNED)` : `CONCAT(${text})`,
      ),
  ),
  { kind: 'quantified-comparison', forms: asSearches },
  rewriting('last-digit', ({ shape }) => TRANSCENDENTAL.test(shape), withOwnLastDigits),
  rewriting(
    'distinct-zeros',
    ({ shape, operands }) => shape.startsWith('COUNT(DISTINCT ') && operands.some(hasValue(/^-0$/)),
    (one) => wrapOperands(one, is('fraction'), (text) => `(${text} + 0)`),
  ),
  rewriting(
    'bit-column',
    ({ operands }) => operands.some((one) => familyOf(one) === 'bit'),
    (one) => [
      wrapOperands(one, is('bit'), (text) => `(${text} + 0)`),
      // A number that is chosen among others is never read from the bytes.
      ...(choicesOf(one).length > 0 && is('integer', 'fraction')(one)
        ? []
        : [wrapOperands(one, is('bit'), (text) => `CAST(${text} AS BINARY)`)]),
    ],
  ),
];
