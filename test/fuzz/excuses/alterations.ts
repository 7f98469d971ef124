/** Known differences of ALTER TABLE. `alteration-predictions.ts` makes the explicit forms for some of them. */

import { declaredType } from '../evidence.ts';
import type { Case, Excuse } from './excuse.ts';
import { counterparts, isSilentZeroTime, type MessageRule } from './messages.ts';
import { numberOf } from './wording.ts';

function isAlteration({ sql }: Case): boolean {
  return sql.startsWith('ALTER TABLE ');
}

/** Returns a match with the name and the type of each column in the output of SHOW CREATE TABLE. */
function columnsOf(definition: string): readonly RegExpExecArray[] {
  return [...definition.matchAll(/[(,] [`"](\S+)[`"] ([a-z]+)/g)];
}

/** ALTER TABLE and INSERT report a NULL or a long string with different errors. */
function isSameRefusal(left: string, right: string, { sql, ours, tables, rowsBefore = [] }: Case): boolean {
  const numbers = [left, right].map(numberOf).sort().join();
  const columnOf = (message: string): string | undefined => /[Cc]olumn '(.+?)'/.exec(message)?.[1];
  if (numbers === '1265,1406') return left.replace(/.* for /, '') === right.replace(/.* for /, '');
  const columns = [left, right].flatMap((message) => columnOf(message) ?? []);
  const [, renamed] = new RegExp(`CHANGE (\\S+) ${columns[0]} `).exec(sql) ?? [];
  const position = columnsOf(tables).findIndex(([, name]) => name === (renamed ?? columns[0]));
  return (
    /^(1048,1138|1048,1265|1138,1265)$/.test(numbers) &&
    numberOf(ours) !== 1048 &&
    rowsBefore.some((row) => row[position] === null) &&
    new Set(columns).size === 1 &&
    new RegExp(` ${columns[0]} \\S+( \\w+)* NOT NULL`).test(sql)
  );
}

export const ALTERATION_RULES: readonly MessageRule[] = [
  {
    kind: 'alter-null-message',
    covers: (message, side, found) =>
      isAlteration(found) && counterparts(side, found).some((other) => isSameRefusal(message, other, found)),
  },
  {
    kind: 'alter-first-of-two-errors',
    // MySQL passes over some invalid times, and fails at a later row.
    covers: (_message, side, found) => {
      const pattern = /^1292 Incorrect time value: '(.*)' for column '(.+)' at row (\d+)$/s;
      const [own, other] = [pattern.exec(found.ours), pattern.exec(found.theirs)];
      if (side === 'ours' || own === null || other === null || !isAlteration(found)) return false;
      return isSilentZeroTime(own[1]!) && own[2] === other[2] && Number(own[3]) < Number(other[3]);
    },
  },
  {
    kind: 'alter-duplicate-index-warning',
    covers: (message, side, { sql }) => side === 'theirs' && sql.includes('DROP COLUMN') && numberOf(message) === 1831,
  },
  {
    kind: 'alter-prefix-of-number',
    covers: (_message, _side, { sql, ours, theirs, tables }) =>
      numberOf(ours) === 1089 &&
      [...sql.matchAll(/([^ (]+)\(2\)/g)].some(([, column = '']) =>
        (numberOf(theirs) === 1060 ? /^(?!\w*(CHAR|TEXT|BINARY|BLOB))/ : /^SMALLINT/).test(
          declaredType(tables, column) ?? '',
        ),
      ),
  },
  {
    kind: 'alter-decimal-default',
    covers: (_message, _side, { sql, ours, theirs }) => {
      const column = /^1067 Invalid default value for '(.+)'$/.exec(ours)?.[1];
      return (
        /^(1366|1292) (Truncated )?incorrect decimal/i.test(theirs) &&
        new RegExp(`${column} (DECIMAL|SET DEFAULT)`).test(sql)
      );
    },
  },
];

export const ALTERATION_EXCUSES: readonly Excuse[] = [
  { kind: 'alter-as-insert' },
  { kind: 'alter-virtual-column' },
  { kind: 'alter-empty-text-default' },
  { kind: 'alter-member-in-key' },
  {
    kind: 'alter-null-timestamp',
    holds: ({ sql, tables, ours, theirs, rowsBefore = [] }) => {
      const [, column = ''] = /(?:MODIFY|CHANGE) (\S+)(?: \S+)? TIMESTAMP NOT NULL/.exec(sql) ?? [];
      const columns = columnsOf(tables);
      const position = columns.findIndex(([, name, type]) => name === column && type === 'timestamp');
      const isChecked = ([, name, type]: RegExpExecArray): boolean =>
        /^(datetime|time)/.test(type!) && new RegExp(` CHECK .*[\`"]${name}[\`"]`).test(tables);
      const hasNull = rowsBefore.some((row) => row[position] === null);
      return ours === '1138 Invalid use of NULL value' && theirs === 'no error' && hasNull && columns.some(isChecked);
    },
  },
  {
    kind: 'alter-row-count',
    holds: (found) => {
      const { aspect, ours, theirs } = found;
      const withoutRows = (outcome: string): string => outcome.replace(/^(\d+) Records: \1 /, '0 Records: 0 ');
      return isAlteration(found) && aspect === 'outcome' && ours === withoutRows(theirs);
    },
  },
  {
    kind: 'alter-ansi-quotes',
    holds: ({ rows }) => {
      const [[own] = [], ...ownRows] = rows?.ours ?? [];
      const [[other] = [], ...otherRows] = rows?.theirs ?? [];
      const isDefinition = own?.startsWith('CREATE TABLE "') === true && own === other?.replaceAll('`', '"');
      return isDefinition && JSON.stringify(ownRows) === JSON.stringify(otherRows);
    },
  },
];
