/** Explicit forms of statements for which MySQL's answer depends on its plan. */

import type { Answer } from '../answers.ts';
import { type Answers, MAX_SINGLE_ROWS, type Root, type Subexpression, withDescendants } from '../evidence.ts';
import type { AnalyzedStatement, Excuse } from './excuse.ts';
import { withOrderedSums } from './ordered-sums.ts';
import {
  AGGREGATE,
  hasNull,
  hasType,
  hasZeroDate,
  hasZeroPart,
  is,
  isNumber,
  isTemporal,
  isText,
  rewriting,
  wrapOperands,
} from './subexpressions.ts';
import { withHint } from './temporal.ts';
import { numberOf, raises } from './wording.ts';

/** Errors about a value, which only come up if an expression is evaluated for it. */
export const DATA_ERRORS: ReadonlySet<number> = new Set([
  1105, 1260, 1264, 1292, 1300, 1301, 1365, 1366, 1411, 1441, 1525, 1690, 3020, 3064, 3141, 3143, 3144, 3146, 3155,
  3156, 3158, 3854,
]);

/** Returns true if a part of the condition may reject a row, or all rows, before the rest is evaluated. */
function mayBeDecidedEarly(condition: Subexpression): boolean {
  const hasNullConstant = withDescendants(condition).some((one) => one.isConstant && hasNull(one));
  const hasConstantAlternative = withDescendants(condition).some(
    ({ shape, operands }) => shape.includes(' OR ') && operands.some((one) => one.isConstant),
  );
  const isConstant = condition.source === '' || hasNullConstant || hasConstantAlternative;
  return isConstant || / AND |SELECT |^\(.*\) (=|IN) \(/.test(condition.sql);
}

/** Returns the innermost subexpressions that raise the error on both servers, unless the statement has to evaluate one. */
function avoidableFailures(
  { subexpressions, roots, template }: AnalyzedStatement,
  error: string,
): readonly Subexpression[] {
  // MySQL converts a computed constant before it reads any row.
  const isUnconvertible = (ours: Answer, theirs: Answer): boolean =>
    ours.error?.startsWith('3854 ') === true && theirs.error === error && /^12(67|70) /.test(error);
  const failsOnBoth = ({ ours, theirs }: Answers): boolean =>
    // What is an error in a strict write is a warning in the query that evaluates the subexpression.
    [ours, theirs].every((answer) => numberOf(answer.error ?? '') === numberOf(error) || raises(answer, error)) ||
    isUnconvertible(ours, theirs);
  const fails = (one: Subexpression): boolean => [one, ...(one.singleRows ?? [])].some(failsOnBoth);
  const innermost = subexpressions.filter((one) => fails(one) && !one.operands.some(fails));
  const hasRows =
    !/ FROM |^[UD]/.test(template) || subexpressions.some((one) => one.isColumn && one.theirs.rows.length > 0);
  const isAlwaysEvaluated = ({ clause, expression }: Root): boolean =>
    clause === 'condition'
      ? !/JOIN|LIMIT|HAVING/.test(template) && !mayBeDecidedEarly(expression)
      : !/ (WHERE|ON|LIMIT|HAVING|ORDER|DUPLICATE) /.test(template);
  const isUnavoidable = hasRows && roots.some((root) => fails(root.expression) && isAlwaysEvaluated(root));
  const isAboutData =
    DATA_ERRORS.has(numberOf(error)) || innermost.some((one) => isUnconvertible(one.ours, one.theirs));
  return isAboutData && !isUnavoidable ? innermost : [];
}

/** Returns the statement with NULL for the parts that raise MySQL's error, and also for those whose errors it hides. */
export function withoutFailingParts(statement: AnalyzedStatement): readonly string[] {
  const { error = '', subexpressions, rewrite } = statement;
  // A strict write stops at the warning that DIV raises before its error.
  const overflow = /^1292 Truncated incorrect DECIMAL value: '-?[\d.]+'$/.test(error)
    ? subexpressions.find(({ shape, theirs }) => shape === '? DIV ?' && theirs.error !== undefined)
    : undefined;
  const first = avoidableFailures(statement, overflow?.theirs.error ?? error);
  if (first.length === 0) return [];
  const errors = new Set(subexpressions.flatMap(({ theirs }) => theirs.error ?? []));
  const all = [...first, ...[...errors].flatMap((hidden) => avoidableFailures(statement, hidden))];
  return [first, all].map((parts) => rewrite(new Map(parts.map((one) => [one, withoutFailingRows(one)]))));
}

/** Returns the statement with NULL for the innermost parts that raise MySQL's error on both servers, whatever it is. */
export function withoutFirstError({ error, subexpressions, rewrite }: AnalyzedStatement): readonly string[] {
  const fails = ({ ours, theirs }: Answers): boolean =>
    error !== undefined &&
    raises(theirs, error) &&
    (raises(ours, error) || numberOf(ours.error ?? '') === numberOf(error));
  const innermost = subexpressions.filter((one) => fails(one) && !one.operands.some(fails));
  return innermost.length === 0 ? [] : [rewrite(new Map(innermost.map((one) => [one, 'NULL'])))];
}

/** Returns a form that is NULL for the rows for which the subexpression fails, or for all rows if those are unknown. */
function withoutFailingRows({ shape, template, singleRows = [] }: Subexpression): string {
  const failing = singleRows.filter(({ theirs }) => theirs.error !== undefined);
  const tests = failing.flatMap(({ source }) => source.split(' WHERE ')[1] ?? []);
  const areKnown = tests.length > 0 && tests.length === failing.length && singleRows.length < MAX_SINGLE_ROWS;
  const isPerRow = !AGGREGATE.test(shape) && !shape.includes(' OVER ');
  return areKnown && isPerRow && failing.length < singleRows.length
    ? `IF(${tests.join(' OR ')}, NULL, ${template})`
    : 'NULL';
}

/** MySQL can neither use an index for such a condition, nor propagate constants in it. */
function opaque(template: string): string {
  return template.replace(/(?<= (?:WHERE|ON) \(*)\{\d+\}/g, 'IF($&, RAND() < 2, FALSE)');
}

function withOpaqueConditions({ template, rewrite }: AnalyzedStatement): readonly string[] {
  return opaque(template) === template ? [] : [rewrite(undefined, opaque(template))];
}

export const withBaseTables = (sql: string): string => sql.replace(/\(SELECT \* FROM (r\d)\)/g, '$1');

const widen = (text: string): string => `IF(TRUE, ${text}, REPEAT(${text}, 1000))`;

/** Returns forms in which MySQL needs no temporary table for a value, or has one that holds the whole value. */
function withoutCopies({ template, roots, subexpressions, revised, rewrite }: AnalyzedStatement): readonly string[] {
  const widened = template.replace(/\{(\d+)\}/g, (text, at: string) => {
    const { clause, expression } = roots[Number(at)]!;
    return clause === 'select list' && isText(revised(expression)) ? widen(text) : text;
  });
  const hasQuotient = (one: Subexpression): boolean => hasType(/^DECIMAL/)(one) && one.sql.includes(' / ');
  const extremes = subexpressions
    .filter(hasType(/^DOUBLE/))
    .flatMap(({ operands }) => operands.filter((one) => one.shape.includes('(?)') && hasQuotient(one)));
  const exact = extremes.map((one) => [one, wrapOperands(one, hasQuotient, (text) => `(${text} + 0e0)`)] as const);
  // A quotient that a UNION stores as a string keeps as many of its hidden digits as fit.
  const selected = roots.filter(({ clause }) => clause === 'select list');
  const printed = selected
    .filter(({ expression }) => hasQuotient(expression))
    .filter((root) => selected.some((other) => other.columnsAfter === root.columnsAfter && isText(other.expression)))
    .map(({ expression }) => [expression, `CONCAT(${expression.template})`] as const);
  // MySQL gives a YEAR beside a TINYINT the type of the latter.
  const years = selected
    .filter(({ expression }) => is('year')(expression) && template.includes(' UNION '))
    .map(({ expression }) => [expression, `(${expression.template} + 0)`] as const);
  // A UNION clamps the result of a function such as ASCII or ROUND to the digits that MySQL declares for it.
  const clamped = selected
    .filter(({ expression }) => hasType(/^(BIGINT|DECIMAL)/)(expression) && expression.operands.length > 0)
    .filter((root) =>
      selected.some((other) => other.columnsAfter === root.columnsAfter && other.expression.type === 'DECIMAL'),
    )
    .map(({ expression }) => [expression, `((${expression.template}) + CAST(0 AS DECIMAL(34)))`] as const);
  return [
    withBaseTables(rewrite()),
    ...(clamped.length > 0 ? [rewrite(new Map(clamped))] : []),
    ...(years.length > 0 ? [rewrite(new Map(years))] : []),
    ...(printed.length > 0 ? [rewrite(new Map(printed))] : []),
    ...(/ (UNION|ORDER BY|GROUP BY) /.test(template) ? [withBaseTables(rewrite(undefined, widened))] : []),
    ...(template.includes(' GROUP BY ')
      ? [rewrite(new Map(exact)), rewrite().replace('SELECT ', '$&SQL_BIG_RESULT ')]
      : []),
  ];
}

const NEEDS_DAY_NUMBER =
  /^(ADD|SUB)(TIME|DATE)\(|^(TIME|DATE)\w*(ADD|SUB|DIFF)\(|^TIMESTAMP\(\?, | INTERVAL |WEEK|^(DAYNAME|DAYOFYEAR|TO_\w+S|CONVERT_TZ)\(|%W/;

export const PLAN_EXCUSES: readonly Excuse[] = [
  { kind: 'skipped-error', statements: withoutFailingParts },
  { kind: 'order-of-sum', statements: withOrderedSums },
  {
    kind: 'optimized-condition',
    forms: ({ template }) => (template.includes('RAND()') ? [] : [opaque(template)]),
    statements: withOpaqueConditions,
  },
  {
    kind: 'zero-date',
    forms: (one) => {
      const [operand] = one.operands;
      if (!isTemporal(operand) || !hasZeroDate(operand)) return [];
      const unlessZero = (result: string): readonly string[] => [`IF(({0}) + 0 = 0, ${result}, ${one.template})`];
      // Where MySQL reads a zero date as NULL, its text has to stand in for it.
      if (one.shape === 'DATE(?)') return ['FROM_DAYS(0)', 'LEFT({0}, 10)'].flatMap(unlessZero);
      if (one.shape === 'TIMESTAMP(?)') return ['{0}', 'LEFT({0}, 26)'].flatMap(unlessZero);
      return /^(TIMESTAMP|ADDTIME|SUBTIME)\(/.test(one.shape) ? unlessZero('NULL') : [];
    },
  },
  rewriting(
    'zero-date',
    ({ shape, operands: [operand] }, { conditions }) =>
      /^(YEAR|QUARTER|MONTH|DAYOFMONTH|EXTRACT|DATE_FORMAT)\(/.test(shape) &&
      conditions.sqlMode.includes('NO_ZERO_DATE') &&
      isNumber(operand),
    ({ template }) => `IF(TRUNCATE({0}, 0) = 0, NULL, ${template})`,
  ),
  rewriting(
    'zero-in-date',
    ({ shape, operands }) => NEEDS_DAY_NUMBER.test(shape) && operands.some(hasZeroPart),
    ({ template, operands }) => {
      const tests = operands.flatMap((one, i) =>
        hasZeroPart(one) ? `CONCAT({${i}}) LIKE '____-00%' OR CONCAT({${i}}) LIKE '____-__-00%'` : [],
      );
      return `IF(${tests.join(' OR ')}, NULL, ${template})`;
    },
  ),
  rewriting(
    'zero-in-date',
    ({ shape }) => NEEDS_DAY_NUMBER.test(shape),
    // A number such as 1000, and a string in another format, have a zero part only once they are parsed.
    ({ template, operands }) =>
      operands.flatMap((one, i) =>
        is('integer', 'fraction', 'string')(one) ? `IF(MONTH({${i}}) * DAY({${i}}) = 0, NULL, ${template})` : [],
      ),
  ),
  rewriting(
    'json-partition',
    ({ shape, operands }) => shape.includes('(PARTITION BY ? ORDER BY ') && is('json')(operands.at(-1)),
    ({ template }) => template.replace(/(?<=PARTITION BY )\S+/, 'CAST($& AS BINARY)'),
  ),
  {
    kind: 'sort-memory',
    statements: ({ error = '', rewrite }) =>
      numberOf(error) === 1038 ? [withHint(rewrite(), 'SET_VAR(sort_buffer_size = 64M)')] : [],
  },
  {
    kind: 'grouped-bit-column',
    holds: ({ aspect, sql, ours, theirs }) =>
      aspect === 'columns' &&
      ours === theirs.replace(/: integer$/, ': type 16') &&
      new RegExp(` GROUP BY \\w+\\.${ours.replace(/: type 16$/, '').replace(/\W/g, '.')}`).test(sql),
    statements: ({ template, tables, rewrite }) => {
      const [, key, column] = / GROUP BY (\w+\.(\S+))/.exec(template) ?? [];
      if (!tables.includes(` ${column} BIT(`)) return [];
      const bytes = `UNHEX(HEX(${key}))`;
      return [
        rewrite(undefined, template.replace(`SELECT ${key}`, `SELECT ${bytes}`).replace(`BY ${key}`, `BY ${bytes}`)),
      ];
    },
  },
  {
    kind: 'copied-value',
    forms: (one) => [
      withBaseTables(one.template),
      ...(/^(AVG|SUM)\(/.test(one.shape)
        ? [wrapOperands(one, is('integer', 'binary', 'string'), (text) => `(${text} + 10000 - 10000)`)]
        : []),
      ...(/^(GROUP_CONCAT\(|COUNT\(DISTINCT )| OVER /.test(one.shape) ? [wrapOperands(one, isText, widen)] : []),
    ],
    statements: withoutCopies,
  },
  {
    kind: 'filtered-group-warning',
    predictsOnly: 'warnings',
    statements: ({ template, roots, rewrite }) => {
      const isConcatenated = roots.some(({ expression }) =>
        withDescendants(expression).some((one) => one.shape.startsWith('GROUP_CONCAT(') && hasType(/CHAR|BINARY/)(one)),
      );
      return isConcatenated && template.includes(' HAVING ')
        ? [rewrite(undefined, template.replace(/ HAVING .*/, ''))]
        : [];
    },
  },
];
