/** Known differences in errors and warnings. */

import type { Answer } from '../answers.ts';
import { type Case, type Excuse, messagesIn, numberOf, withoutLevel } from './excuse.ts';
import { is, valuesOf } from './suspects.ts';

/** Returns the number of a message and, for the many kinds of 1292, the value that it is about. */
function topicOf(message: string): string {
  const number = numberOf(message);
  return number === 1292 ? `${number} ${/ value: '(.*?)'(?: for |$)/s.exec(message)?.[1]}` : String(number);
}

function raises({ error, warnings }: Answer, message: string): boolean {
  return (error === undefined ? warnings : [error]).some(
    (raised) => topicOf(withoutLevel(raised)) === topicOf(message),
  );
}

/** MySQL warns of deprecated syntax, and that it compares or tests JSON values in a way that may surprise. */
const ADVICE = /^(1287|1681|3986|4095|4096|1235 .*JSON\b.*) /;

/** Errors and warnings about a value, which only come up if an expression is evaluated for it. */
const DATA_ERRORS: ReadonlySet<number> = new Set([
  1105, 1260, 1264, 1292, 1301, 1365, 1366, 1411, 1441, 1525, 1690, 3020, 3064, 3141, 3143, 3144, 3146, 3156, 3158,
  3854,
]);

/** Errors of a row on its way into a table. */
const ROW_ERRORS: ReadonlySet<number> = new Set([1048, 1062, 1264, 1265, 1292, 1364, 1366, 1406, 3140]);

/** Returns true if both servers raise such a message for some subexpression, once they have to evaluate it for all rows. */
function isRaisedByBoth({ subexpressions }: Case, message: string): boolean {
  return (
    DATA_ERRORS.has(numberOf(message)) &&
    subexpressions.some(({ ours, theirs }) => raises(ours, message) && raises(theirs, message))
  );
}

function isNumeric(text: string): boolean {
  return /^ *[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)? *$/i.test(text);
}

/** Returns the string of which a message says that it is no number, if that is true. */
function truncatedNumber(message: string): string | undefined {
  const text = /^1292 Truncated incorrect (?:DOUBLE|DECIMAL|INTEGER) value: '(.*)'$/s.exec(message)?.[1];
  return text === undefined || isNumeric(text) ? undefined : text;
}

/** Returns the value of which a message says that it is no date or time, if that is true. */
function invalidTemporal(message: string): string | undefined {
  const [, type, text] =
    /^(?:1292|1525) (?:Truncated i|I)ncorrect (date|datetime|timestamp|time) value: '(.*?)'(?: for column .*)?$/is.exec(
      message,
    ) ?? [];
  const valid =
    type?.toLowerCase() === 'time'
      ? /^-?\d{1,3}:[0-5]\d:[0-5]\d(\.\d+)?$/
      : /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])( \d\d:\d\d:\d\d(\.\d+)?)?$/;
  return text === undefined || valid.test(text) ? undefined : text;
}

const NO_DECIMAL = "1366 Incorrect DECIMAL value: '0' for column '' at row -1";

type Side = 'ours' | 'theirs';

/** A rule for one error or warning that only one server has. */
interface MessageRule {
  readonly kind: string;
  readonly covers: (message: string, side: Side, found: Case) => boolean;
}

const RULES: readonly MessageRule[] = [
  {
    kind: 'advice-warnings',
    covers: (message, side, { aspect }) => aspect === 'warnings' && side === 'theirs' && ADVICE.test(message),
  },
  { kind: 'evaluation-order', covers: (message, _side, found) => isRaisedByBoth(found, message) },
  {
    kind: 'first-of-two-errors',
    covers: (message, _side, { aspect, sql, ours, theirs }) =>
      aspect === 'error' &&
      /^(INSERT|REPLACE|UPDATE) /.test(sql) &&
      ROW_ERRORS.has(numberOf(message)) &&
      // The other server has stopped at an expression.
      [ours, theirs].some(
        (other) => other !== message && DATA_ERRORS.has(numberOf(other)) && !/ at row \d/.test(other),
      ),
  },
  {
    kind: 'non-numeric-string',
    covers: (message, side, { isShrunk, sql, ours, subexpressions }) => {
      const lookedUp = /^1366 Incorrect decimal value: '(.*)' for column/s.exec(message)?.[1];
      if (lookedUp !== undefined)
        return (
          isShrunk &&
          side === 'theirs' &&
          !isNumeric(lookedUp) &&
          /^SELECT .* (WHERE|ON) /s.test(sql) &&
          sql.includes(`'${lookedUp}'`)
        );
      const text = truncatedNumber(message);
      if (!isShrunk || text === undefined) return isShrunk && side === 'theirs' && message === NO_DECIMAL;
      if (side === 'ours' || text === '') return true;
      // MySQL converts the literals of a condition or an IN list before it reads a row.
      const isLiteral =
        / (WHERE|ON|HAVING|IN|ORDER BY) /.test(sql) && subexpressions.some((one) => one.sql === `'${text}'`);
      return (
        isLiteral ||
        // It also converts the left operand of ALL and ANY if the subquery has no row to compare it with.
        (ours === 'none' && / [<>]=? (ALL|ANY) \(SELECT /.test(sql)) ||
        subexpressions.some(({ shape, type }) => /^(MIN|MAX|IF|NULLIF)\(|^CASE /.test(shape) && type === 'VARCHAR')
      );
    },
  },
  {
    kind: 'time-dropped-note',
    covers: (message, side, { aspect, sql, ours, theirs }) => {
      const isNote =
        aspect === 'warnings' && /^1292 Incorrect date value: '([\d-]{10} |-)?\d+:[\d:.]+' for column/.test(message);
      const other = side === 'ours' ? theirs : ours;
      return (
        isNote &&
        (other.startsWith('Note 1292 Incorrect date value') || (side === 'theirs' && / (IN|ANY) \(SELECT /.test(sql)))
      );
    },
  },
  {
    kind: 'invalid-temporal-operand',
    covers: (message, _side, { isShrunk, sql, subexpressions }) =>
      isShrunk &&
      invalidTemporal(message) !== undefined &&
      (/ for column '(min|max)\(/i.test(message) ||
        // A number was read as a date or time.
        isNumeric(invalidTemporal(message) ?? '') ||
        (/ WHERE |^SELECT /.test(sql) &&
          subexpressions.some(
            ({ operands }) => operands.length > 1 && operands.some(({ type }) => /^(DATE|TIME|NULL)/.test(type)),
          ))),
  },
  {
    kind: 'null-json-into-not-null',
    covers: (message, side, { tables, theirs }) => {
      const column = (side === 'ours' ? /^1048 Column '(.+?)'/ : /^1265 Data truncated for column '(.+?)'/).exec(
        message,
      )?.[1];
      return (
        tables.includes(`${column} JSON NOT NULL`) && theirs.includes(`1265 Data truncated for column '${column}'`)
      );
    },
  },
  {
    kind: 'mix-of-column-collations',
    covers: (message, side, { aspect, sql, theirs }) =>
      aspect === 'error' &&
      side === 'ours' &&
      theirs === 'no error' &&
      / WHERE /.test(sql) &&
      /^12(67|70) .*\((\w+),IMPLICIT\).*\((?!\2,)\w+,IMPLICIT\)/.test(message) &&
      / (IN|ANY|ALL) \(SELECT /.test(sql),
  },
  {
    kind: 'mix-of-character-sets',
    covers: (message, side, { sql, tables, subexpressions }) => {
      if (side !== 'theirs' || !/^12(67|70|71) /.test(message)) return false;
      // Message 1271 names no collations.
      if (numberOf(message) === 1271)
        return /'[^']*(表|😀|é|ë)'|USING|CHARSET|OCT\(/u.test(sql) && /latin1|ascii|utf8mb3|utf16/.test(sql + tables);
      const charsets = new Set(message.match(/(?<=\()[a-z\d]+(?=_)/g));
      return charsets.size > 1 || (!message.includes('IMPLICIT') && subexpressions.some(is('date', 'time')));
    },
  },
  {
    kind: 'condition-before-member-of',
    covers: (message, side, { sql, theirs }) => {
      const operator = /^1064 .* near '([<>=!]+ )/.exec(theirs)?.[1];
      const isInOperand = operator !== undefined && new RegExp(`MEMBER OF\\([^()]* ${operator}`).test(sql);
      const isRefused = isInOperand || /^1064 .* near '(MEMBER )?OF\(/.test(theirs);
      return isRefused && (side === 'theirs' || numberOf(message) === 3146);
    },
  },
  {
    kind: 'index-lookup-warning',
    covers: (message, side, { aspect, sql, tables, isShrunk }) => {
      const column = /^(?:1264|1265|1292|1366) .* for column '(.+?)' at row/s.exec(message)?.[1];
      const isIndexed =
        column === 'id' ||
        tables.match(/KEY \w+ \([^)]*/g)?.some((key) => key.split(/[ ,(]+/).includes(column ?? '')) === true;
      const condition = / (?:WHERE|ON) (?!DUPLICATE).*/s.exec(sql)?.[0] ?? '';
      return isShrunk && side === 'theirs' && aspect === 'warnings' && condition.includes(`.${column}`) && isIndexed;
    },
  },
  {
    kind: 'zero-date-in-temporary-table',
    covers: (message, side, { sql }) =>
      side === 'theirs' &&
      /^1292 Incorrect date(time)? value: '0000-00-00.* for column/s.test(message) &&
      /^SELECT .* (UNION|ORDER BY|GROUP BY|OVER) /s.test(sql),
  },
  {
    kind: 'unused-operand',
    covers: (message, _side, { sql, isShrunk, subexpressions }) =>
      isShrunk &&
      /^(1292 (Truncated i|I)ncorrect (?!.* for column )|3156 )/s.test(message) &&
      subexpressions.some(
        (one) =>
          (one.isConstant && sql.includes(` ORDER BY (${one.sql})`)) ||
          // A NULL operand decides the result, so the others need not be converted.
          (one.operands.length > 1 &&
            raises(one.ours, message) !== raises(one.theirs, message) &&
            one.operands.some(({ theirs }) => theirs.rows.some(([value]) => value === null))),
      ),
  },
  {
    kind: 'overlong-number-warning',
    covers: (message, side, { sql, tables }) =>
      side === 'theirs' &&
      ((/^1292 Truncated incorrect DECIMAL value: '-?[\da-f]{17}/i.test(message) &&
        (sql.includes('CONV(') || (!sql.startsWith('SELECT') && tables.includes(' YEAR ')))) ||
        // The largest DOUBLE, cut before its exponent.
        (/^1292 Truncated incorrect DECIMAL value: '-?1\.797693134862315/.test(message) &&
          sql.includes(' AS DECIMAL'))),
  },
  {
    kind: 'value-in-message',
    covers: (message, side, found) => {
      const [, start, value = ''] = /^((?:1292|1525) [\w ()]+ value: ')(.*)$/s.exec(message) ?? [];
      if (start === undefined) return false;
      // MySQL overwrites a constant where it cuts it, and warns again about the result.
      if (side === 'theirs' && / (CHAR|BINARY)\(/.test(start) && value.includes('\\x00')) return true;
      const hasCounterpart = found[side === 'ours' ? 'theirs' : 'ours'].includes(start);
      const isGarbled = /[^ -~]|\?|\\x|^[^']*$/.test(value.replace(/ for column .*/s, ''));
      const hasOtherBytes = found.subexpressions.some((one) => valuesOf(one).some((text) => /[^ -~]/.test(text)));
      return (
        hasCounterpart &&
        ((hasOtherBytes && (isGarbled || side === 'theirs')) ||
          (found.isShrunk && / AS (CHAR|BINARY)\(|COLLATION\(|CHARSET\(/.test(found.sql)))
      );
    },
  },
  {
    kind: 'split-character-in-message',
    covers: (message, _side, { sql, ours, theirs }) => {
      const [start = '', end = ''] = ours.split(/(?=' at line \d+$)/);
      const isSameOtherwise = numberOf(message) === 1064 && theirs.startsWith(start) && theirs.endsWith(end);
      return isSameOtherwise && (sql.includes('😀') || /^[^ -~]{1,3}$/.test(theirs.slice(start.length, -end.length)));
    },
  },
  {
    kind: 'zero-fraction-in-message',
    covers: (message, side, found) => {
      const withoutFraction = (text: string): string => text.replace(/(:\d\d)\.0+'/, "$1'");
      const others = messagesIn(found[side === 'ours' ? 'theirs' : 'ours']);
      return numberOf(message) === 1292 && others.some((other) => withoutFraction(other) === withoutFraction(message));
    },
  },
  { kind: 'sort-memory', covers: (message, side) => side === 'theirs' && numberOf(message) === 1038 },
  {
    kind: 'group-concat-row',
    covers: (_message, _side, { ours, theirs }) =>
      [ours, theirs].every((side) => side !== 'none' && messagesIn(side).every((one) => numberOf(one) === 1260)),
  },
  {
    kind: 'expression-in-message',
    covers: (message, side, found) => {
      const withoutExpression = (text: string): string =>
        text.replace(
          /^(1690 .* in|1264 .* for column(?= 'cast| '\w+\(| '\(null\)')|3156 .* from column|1267 .* for operation|1292 Truncated incorrect \S+ value:(?= '.*(?:\\x|[^ -~]|\d{4}:|(?:8[3-9]|9\d)\d:))) .*/is,
          '$1',
        );
      const others = messagesIn(found[side === 'ours' ? 'theirs' : 'ours']);
      return (
        withoutExpression(message) !== message &&
        others.some((other) => withoutExpression(other) === withoutExpression(message))
      );
    },
  },
];

/** Returns the messages of a difference that no rule covers. */
function uncoveredMessages(found: Case): readonly string[] {
  return (['ours', 'theirs'] as const).flatMap((side) =>
    messagesIn(found[side]).filter((message) => !RULES.some(({ covers }) => covers(message, side, found))),
  );
}

/** A difference is excused if rules cover all its messages. It counts as the kind of the last rule that covers one. */
export const MESSAGE_EXCUSES: readonly Excuse[] = [
  ...RULES.toReversed().map(
    ({ kind, covers }): Excuse => ({
      kind,
      holds: (found) =>
        (found.aspect === 'error' || found.aspect === 'warnings') &&
        (['ours', 'theirs'] as const).some((side) =>
          messagesIn(found[side]).some((message) => covers(message, side, found)),
        ) &&
        uncoveredMessages(found).length === 0,
    }),
  ),
  {
    kind: 'repeated-warnings',
    holds: ({ aspect, sql, ours, theirs }) => {
      const withoutCount = (text: string): string => text.replace(/Warnings: [1-9]\d*$/, '');
      return aspect === 'outcome' && / WHERE /.test(sql) && withoutCount(ours) === withoutCount(theirs);
    },
  },
];
