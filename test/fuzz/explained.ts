/** Differences that are meant to be, each with its reason; `docs/mysql.md` tells users of those that they may meet. */

import type { Difference } from './answers.ts';

interface Explained {
  readonly reason: string;
  /** `tables`: the definitions of those that the statement names. */
  readonly holds: (sql: string, difference: Difference, tables: string) => boolean;
}

/** About values that no type can take; whether one comes up depends on what is evaluated. */
const DATA_ERRORS = [
  1048, 1260, 1264, 1265, 1105, 1292, 1301, 1365, 1366, 1364, 1411, 1441, 1525, 1690, 3020, 3141, 3144, 3146, 3156,
  3854,
];
const DATA_ERROR = new RegExp(`^(Warning |Note )?(${DATA_ERRORS.join('|')}) `);
const NO_MESSAGE = /^no(ne| error)$/;
/** Parts that need not be evaluated, or for some rows only. */
const CONDITIONAL =
  /\b(FROM|UPDATE|WHERE|NULL|IN|AND|OR|IF|CASE|ELT|COALESCE|IFNULL|NULLIF|GREATEST|LEAST|REGEXP_\w+)\b/;

function areAll(text: string, ...kinds: readonly RegExp[]): boolean {
  return text.split(' / ').every((message) => NO_MESSAGE.test(message) || kinds.some((kind) => kind.test(message)));
}

const SEVERAL_ALTERATIONS = /^ALTER .*, (MODIFY|CHANGE|ADD|DROP|ALTER) /;
const DEPRECATION = /^Warning (1287|1681|4095|4096) /;
const JSON_ORDER = /^Warning (1235 .*JSON|3986 )/;

/** The same error about another value. */
function isSameButForValues(ours: string, theirs: string): boolean {
  const words = (text: string): string => text.replace(/'.*'/s, "''");
  return /^(1292|1525) /.test(ours) ? ours.slice(0, 5) === theirs.slice(0, 5) : words(ours) === words(theirs);
}

const EXPLAINED: readonly Explained[] = [
  {
    reason: 'which parts of a query are evaluated, for which rows and how often, is a choice of each server',
    holds: (sql, { aspect, ours, theirs }) =>
      aspect === 'warnings' &&
      /^SELECT|WHERE/.test(sql) &&
      areAll(ours, DATA_ERROR) &&
      areAll(theirs, DATA_ERROR, DEPRECATION, JSON_ORDER),
  },
  {
    reason: 'so is which of several errors comes up, if any',
    holds: (sql, { aspect, ours, theirs }) =>
      aspect === 'error' &&
      (CONDITIONAL.test(sql) || ![ours, theirs].includes('no error')) &&
      areAll(ours, DATA_ERROR) &&
      areAll(theirs, DATA_ERROR) &&
      (ours.slice(0, 4) !== theirs.slice(0, 4) || isSameButForValues(ours, theirs)),
  },
  {
    reason: 'so is how many warnings a change counts',
    holds: (sql, { aspect, ours, theirs }) => {
      const withoutCount = (text: string): string => text.replace(/Warnings: \d+/, '');
      return aspect === 'outcome' && CONDITIONAL.test(sql) && withoutCount(ours) === withoutCount(theirs);
    },
  },
  {
    reason: 'no warnings about what MySQL is going to drop, or about the order and the truth of JSON values',
    holds: (_sql, { aspect, ours, theirs }) =>
      aspect === 'warnings' && ours === 'none' && areAll(theirs, DEPRECATION, JSON_ORDER),
  },
  {
    reason: 'the negative of an unsigned number is out of range, not a DECIMAL',
    holds: (sql, { aspect, ours }) => aspect === 'error' && ours.startsWith('1690') && /-[~-]/.test(sql),
  },
  {
    reason: 'messages about numbers that are too large print the expression in their own way',
    holds: (_sql, { aspect, ours, theirs }) => {
      const withoutExpression = (text: string): string => text.replace(/ in '.*'$/s, '');
      return aspect === 'error' && ours.startsWith('1690') && withoutExpression(ours) === withoutExpression(theirs);
    },
  },
  {
    reason: 'texts as times and dates in TIMEDIFF, ADDTIME, SUBTIME and TIMESTAMP: MySQL 8.0 and 9 differ, too',
    holds: (sql) =>
      /\b(TIMEDIFF|ADDTIME|SUBTIME|TIMESTAMP|CONVERT_TZ|TIME)\((?!NULL)|AS TIME\b/.test(sql) &&
      /'[\d:. +-]+'|AS TIME\b/.test(sql),
  },
  {
    reason:
      'rows of several kinds of numbers, and texts beside dates, in one IN list: MySQL rounds them, or takes all for dates',
    holds: (sql, { aspect }) => aspect === 'rows' && / IN \(|BETWEEN .*JSON/.test(sql),
  },
  {
    reason: 'a zero date is NULL in a derived table, too',
    holds: (sql, { aspect }) => aspect === 'rows' && /\bIS (NOT )?NULL\b/.test(sql) && /\(SELECT \* FROM/.test(sql),
  },
  {
    reason: 'a number with a fraction is no integer, in rows and beside keys, too',
    holds: (sql, { aspect }) => aspect === 'rows' && /\), '\w*'\) = \(/.test(sql),
  },
  {
    reason:
      'numbers, and JSON and texts with some, beside columns of dates and times: where there is an index, MySQL may read them as dates',
    holds: (sql, { aspect }, tables) => {
      const isDated = (column: string): boolean => new RegExp(`\\b${column} (YEAR|DATE|TIME)`).test(tables);
      const beside = /\b(c\d) ([<>=]+|BETWEEN) .*\b\d|\d.* ([<>=]+|AND) \w+\.(c\d)\b/.exec(sql);
      return (
        (aspect === 'rows' || aspect === 'outcome') && [beside?.[1], beside?.[4]].some((name) => name && isDated(name))
      );
    },
  },
  {
    reason: 'MIN and MAX of a SET compare texts, also where an index would give the largest number',
    holds: (sql, { aspect }) => aspect === 'rows' && /SELECT (MIN|MAX)\(t\d\.c\d\) FROM r\d t\d$/.test(sql),
  },
  {
    reason: 'a FLOAT keeps its digits in MIN and MAX over a derived table, and beside a constant in a UNION',
    holds: (sql, { aspect, ours, theirs }) => {
      const asFloat = (text: string): string =>
        text.replace(/-?\d+(?:\.\d+)?/g, (number) => Math.fround(+number).toPrecision(6));
      return aspect === 'rows' && /\b(MIN\(|MAX\(|UNION)/.test(sql) && asFloat(ours) === asFloat(theirs);
    },
  },
  {
    reason: 'a date with a time zone behind it is one, with more behind that, too',
    holds: (_sql, { aspect, ours, theirs }) => aspect === 'error' && ours === 'no error' && theirs.startsWith('1525 '),
  },
  {
    reason: 'MySQL writes the year 0 as 0 or as 0000, after its own plan',
    holds: (_sql, { aspect, ours, theirs }) => {
      const withoutYear = (text: string): string => text.replaceAll("'0000'", "'0'");
      return aspect === 'rows' && withoutYear(ours) === withoutYear(theirs);
    },
  },
  {
    reason: 'WEEK with NULL for its mode: MySQL 8.0 and 9 differ, too',
    holds: (sql, { aspect }) => (aspect === 'rows' || aspect === 'outcome') && /\bWEEK\(.*, NULL\)/.test(sql),
  },
  {
    reason: 'COUNT(DISTINCT …) of a subquery without rows counts nothing',
    holds: (sql, { aspect }) => aspect === 'rows' && /COUNT\(DISTINCT .*\(SELECT/.test(sql),
  },
  {
    reason: 'JSON_VALID of NULL is NULL whatever its type, and GREATEST and LEAST of JSON are JSON',
    holds: (sql, { aspect }) =>
      /\bJSON_VALID\(/.test(sql) || (aspect === 'columns' && /\b(GREATEST|LEAST)\(/.test(sql)),
  },
  {
    reason: 'a text that is no time beside a column of type TIME, and numbers in texts that are read as times',
    holds: (sql, { aspect, theirs }) =>
      aspect === 'rows' && (/[<>=] '|' [<>=]/.test(sql) || /HEX\(.* AS TIME/.test(sql)) && !/\d\d:\d\d/.test(theirs),
  },
  {
    reason: 'REGEXP_SUBSTR and REGEXP_REPLACE answer texts in the character set of their arguments, for digests, too',
    holds: (sql, { aspect }) =>
      aspect === 'rows' && /\b(SHA2|HEX|LENGTH|TO_BASE64|CRC32|BIT_LENGTH|ORD|ASCII)\(.*REGEXP_/.test(sql),
  },
  {
    reason:
      'an array of JSON is equal to no number, and MIN and MAX of an ENUM are no numbers, with and without rows beside them',
    holds: (sql, { aspect }) => aspect === 'rows' && /JSON_\w+\(.* = |HAVING (MIN|MAX)\(/.test(sql),
  },
  {
    reason: 'texts of spaces are distinct from the empty one',
    holds: (sql, { aspect }) => aspect === 'rows' && /GROUP_CONCAT\(DISTINCT/.test(sql),
  },
  {
    reason: 'a NULL that a JSON function answers is a NULL for a column that takes none',
    holds: (_sql, { ours, theirs }) => /1048 /.test(ours) && /1265 /.test(theirs),
  },
  {
    reason: 'the digits behind the point that IF, IFNULL, CASE and COALESCE answer in JSON and beside texts',
    holds: (sql, { aspect, ours, theirs }) => {
      const withoutZeros = (text: string): string => text.replace(/\.0+\b|-(?=0\b)/g, '');
      return (
        aspect === 'rows' &&
        withoutZeros(ours) === withoutZeros(theirs) &&
        /JSON|UNION|CONCAT|INSERT|REPLACE|UPDATE/.test(sql)
      );
    },
  },
  {
    reason: 'the character sets of what functions answer for binary strings',
    holds: (sql, { aspect, ours, theirs }) =>
      aspect === 'error'
        ? /^(3995|1267|1270|1253|3854)/m.test(`${ours}\n${theirs}`)
        : /\b(FROM_BASE64|UNHEX|BINARY|CHAR)\(|latin1/.test(sql),
  },
  {
    reason: 'how CAST(… AS DECIMAL) names itself in its warning',
    holds: (_sql, { ours, theirs }) => ours.includes("column 'cast(") && theirs.startsWith('Warning 1264'),
  },
  {
    reason:
      'a time or date that IF chose is a number beside a column of numbers; MySQL reads the digits before its first sign',
    holds: (sql, { aspect }) => aspect === 'rows' && /\b(c\d|id) [<>=]+ IF\(.*\b(TIME|DATE|TIMESTAMP)\b/.test(sql),
  },
  {
    reason: 'a TIME that IF chose is one where a date is wanted; MySQL 8.0 takes the day of the query',
    holds: (sql, { aspect }) => aspect === 'rows' && /\bDATE_(ADD|SUB)\(+IF\(.*\bTIME\b/.test(sql),
  },
  {
    reason: 'how much room a sort has',
    holds: (_sql, { aspect, theirs }) => aspect === 'error' && theirs.startsWith('1038 '),
  },
  {
    reason: 'which type of bytes stands in JSON: VARBINARY also where there may be many',
    holds: (_sql, { aspect, ours, theirs }) => {
      const withoutType = (text: string): string => text.replace(/base64:type\d+/g, 'base64');
      return aspect === 'rows' && withoutType(ours) === withoutType(theirs);
    },
  },
  {
    reason: 'an empty text is filled with bytes, not with their characters',
    holds: (sql, { aspect }) => aspect === 'rows' && /[LR]PAD\('', .*AS BINARY/.test(sql),
  },
  {
    reason: 'the column that messages about JSON values name',
    holds: (_sql, { ours, theirs }) => /^(Warning )?3156 /.test(ours) && /^(Warning )?3156 /.test(theirs),
  },
  {
    reason: 'FIELD and INTERVAL of a column that an outer join left NULL: MySQL takes such rows for impossible',
    holds: (sql, { aspect }) => aspect === 'rows' && /JOIN/.test(sql) && /\b(FIELD|INTERVAL)\(/.test(sql),
  },
  {
    reason: 'half a second in a text that is read as a number',
    holds: (sql, { aspect }) => aspect === 'rows' && /INTERVAL \d\.5 SECOND/.test(sql),
  },
  {
    reason: 'the announced type of a number made of constants',
    holds: (_sql, { aspect, ours, theirs }) =>
      aspect === 'columns' &&
      (!/text/.test(theirs) || /NULL/.test(theirs)) &&
      [ours, theirs].every((text) => /: (integer|decimal|floating-point|text)$/.test(text)),
  },
  {
    reason: 'how many digits of a second are shown where a text became a time',
    holds: (_sql, { aspect, ours, theirs }) => {
      const withoutDigits = (text: string): string => text.replace(/:\d\d(\.\d+)?(?=')/g, '');
      return aspect !== 'outcome' && withoutDigits(ours) === withoutDigits(theirs);
    },
  },
  {
    reason: 'a date beside a text in GREATEST and LEAST',
    holds: (sql, { aspect, theirs }) =>
      aspect !== 'columns' && /\b(GREATEST|LEAST)\(/.test(sql) && /\d\d[-:]\d\d/.test(sql + theirs),
  },
  {
    reason: 'what functions tell about themselves has the character set of other texts, not utf8mb3',
    holds: (sql) => /\b(COLLATION|CHARSET|GET_FORMAT)\(/.test(sql),
  },
  {
    reason: 'a UNION of texts in two collations of one character set has the binary one; MySQL refuses it',
    holds: (_sql, { aspect, ours, theirs }) =>
      aspect === 'error' && ours === 'no error' && /^1271 .*'UNION'/.test(theirs),
  },
  {
    reason: 'a condition over constants is a boolean beside JSON; in WHERE, and only there, MySQL makes a number of it',
    holds: (sql, { aspect }) => aspect === 'rows' && /WHERE [^.]*( [<>=]+ |MEMBER OF)[^.]* [<>=]+ JSON_/.test(sql),
  },
  {
    reason: 'BETWEEN compares JSON as JSON; MySQL warns that it cannot yet, and compares texts',
    holds: (sql, { aspect }, tables) =>
      aspect === 'rows' &&
      /\bBETWEEN\b/.test(sql) &&
      [...sql.matchAll(/\.(c\d)\b/g)].some(([, column]) => tables.includes(`${column} JSON`)),
  },
  {
    reason: 'an interval of 2^63 and more is too long; MySQL takes it for one below zero',
    holds: (sql, { aspect }, tables) => {
      const column = /(?:INTERVAL|TIMESTAMPADD\(\w+,) \w+\.(c\d)\b/.exec(sql)?.[1];
      return aspect === 'rows' && tables.includes(`${column} BIGINT UNSIGNED`);
    },
  },
  {
    reason: 'NULLIF answers its first argument; beside a YEAR column MySQL answers the year that it compared',
    holds: (sql, { aspect }, tables) =>
      aspect === 'rows' && tables.includes(`${/NULLIF\([^,]+, \w+\.(c\d)\)/.exec(sql)?.[1]} YEAR`),
  },
  {
    reason: 'a FLOAT beyond 2^63 is the largest integer in operations on bits, as a DOUBLE is; in MySQL it overflows',
    holds: (sql, { aspect, ours }, tables) =>
      aspect === 'rows' && /\d{17}/.test(ours) && tables.includes(`${/\.(c\d) (<<|>>|[|&^]) /.exec(sql)?.[1]} FLOAT`),
  },
  {
    reason: 'JSON_QUOTE of what is no text is refused when it is bound; by MySQL with the first row',
    holds: (_sql, { ours, theirs }) => /^3064 .*json_quote/.test(ours) && theirs === 'no error',
  },
  {
    reason: 'MIN and MAX of a BIT column are numbers; in MySQL bits or numbers, after its plan',
    holds: (sql, { aspect }, tables) =>
      (aspect === 'columns' || aspect === 'rows') &&
      tables.includes(`${/\bM(?:IN|AX)\(\w+\.(c\d)\)/.exec(sql)?.[1]} BIT`),
  },
  {
    reason: 'a text that is no date is the zero date beside one; MySQL answers NULL where CASE chose a literal',
    holds: (sql, { aspect, theirs }) =>
      aspect === 'rows' && theirs === 'NULL' && /\.c\d [<>=]+ CASE .* THEN '/.test(sql),
  },
  {
    reason: 'LOG with NULL among its arguments is NULL; MySQL looks at the base first',
    holds: (sql, { theirs }) => /\bLOG\(.*NULL/.test(sql) && /^(Warning )?3020 /.test(theirs),
  },
  {
    reason: 'of two faults in one ALTER TABLE either may be told',
    holds: (sql, { aspect, ours, theirs }) =>
      aspect === 'error' &&
      ![ours, theirs].includes('no error') &&
      (SEVERAL_ALTERATIONS.test(sql) || (/^ALTER .* CHANGE /.test(sql) && theirs.startsWith('3959 '))),
  },
  {
    reason: 'so may any of the values that stand twice in a new unique key',
    holds: (sql, { ours, theirs }) =>
      sql.startsWith('ALTER') &&
      ours.startsWith('1062 ') &&
      ours.replace(/'.*' for/s, '') === theirs.replace(/'.*' for/s, ''),
  },
  {
    reason: 'a text that is no number is an invalid default of a DECIMAL, too; MySQL calls it an incorrect value',
    holds: (sql, { ours, theirs }) =>
      / SET DEFAULT /.test(sql) && ours.startsWith('1067 ') && theirs.startsWith('1366 Incorrect decimal'),
  },
  {
    reason: 'a generated column that is not stored may become an ordinary one',
    holds: (sql, { theirs }) => sql.startsWith('ALTER') && theirs.startsWith("3106 'Changing the STORED status'"),
  },
  {
    reason: 'an ALTER TABLE that need not copy the rows counts none',
    holds: (sql, { aspect, ours }) =>
      aspect === 'outcome' && sql.startsWith('ALTER') && ours.startsWith('0 Records: 0'),
  },
  {
    reason: 'messages of ALTER TABLE name the column and its value; MySQL names its copy of the table, or row -1',
    holds: (sql, { aspect, ours, theirs }) =>
      aspect === 'error' &&
      sql.startsWith('ALTER') &&
      ours.slice(0, 5) === theirs.slice(0, 5) &&
      /'#sql-|at row -1$/.test(theirs),
  },
  {
    reason: 'only texts have prefixes in keys; MySQL takes one that is as long as the bytes of a number or date',
    holds: (sql, { ours }) => ours.startsWith('1089 ') && /KEY \w+ \(.*\(2\)/.test(sql),
  },
  {
    reason: 'a TIME becomes the present YEAR, as in an INSERT; the ALTER TABLE of MySQL reads it as a number',
    holds: (sql, _difference, tables) =>
      new RegExp(`\`${/^ALTER .*(?:MODIFY|CHANGE) (\w+) (?:\w+ )?YEAR/.exec(sql)?.[1]}\` time\\b`).test(tables),
  },
];

export function explanation(sql: string, difference: Difference, tables: string): string | undefined {
  return EXPLAINED.find(({ holds }) => holds(sql, difference, tables))?.reason;
}
