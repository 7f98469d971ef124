/** Known differences of ALTER TABLE. */

import { declaredType } from '../evidence.ts';
import { type Case, type Excuse, messagesIn, numberOf, withoutLevel } from './excuse.ts';

/** Returns the old and the new type of each column that the statement redefines. */
function typeChanges({ sql, tables }: Case): readonly (readonly [from: string, to: string])[] {
  return [...sql.matchAll(/(?:MODIFY (\S+)|CHANGE (\S+) \w+) (\w+)/g)].map(([, modified, changed, to = '']) => [
    declaredType(tables, modified ?? changed ?? '') ?? '',
    to,
  ]);
}

function bothRefuse({ aspect, ours, theirs }: Case): boolean {
  return aspect === 'error' && ours !== 'no error' && theirs !== 'no error';
}

/** Errors about a value that does not fit its new column. */
const CONVERSION_ERRORS: ReadonlySet<number> = new Set([1138, 1264, 1265, 1292, 1366, 1406, 3140, 3156]);
/** Errors about a definition. */
const DEFINITION_ERRORS: ReadonlySet<number> = new Set([
  1054, 1060, 1062, 1067, 1072, 1089, 1091, 1101, 1170, 3106, 3108, 3152, 3959,
]);

function excuse(kind: string, holds: Excuse['holds']): Excuse {
  return { kind, holds: (found) => found.sql.startsWith('ALTER TABLE ') && holds(found) };
}

export const ALTERATION_EXCUSES: readonly Excuse[] = [
  excuse(
    'alter-row-count',
    ({ aspect, ours, theirs }) =>
      aspect === 'outcome' &&
      ours.startsWith('0 Records: 0 ') &&
      ours.replace(/^.*?Dup/, '') === theirs.replace(/^.*?Dup/, ''),
  ),
  excuse('alter-message', (found) => {
    const withoutValues = (message: string): string =>
      message.replace(/'.*?' for (?=key|column)|'[^']*'\.$|-?\d+$/gs, '');
    return bothRefuse(found) && withoutValues(found.ours) === withoutValues(found.theirs);
  }),
  excuse('alter-first-of-two-errors', (found) => {
    const isKnown = (message: string): boolean =>
      CONVERSION_ERRORS.has(numberOf(message)) || DEFINITION_ERRORS.has(numberOf(message));
    const hasTwoFaults =
      /, (MODIFY|CHANGE|ADD|DROP|ALTER) /.test(found.sql) || [1060, 3959].includes(numberOf(found.theirs));
    return bothRefuse(found) && hasTwoFaults && isKnown(found.ours) && isKnown(found.theirs);
  }),
  excuse(
    'alter-virtual-column',
    ({ theirs, tables }) => theirs.startsWith("3106 'Changing the STORED status'") && tables.includes(' VIRTUAL'),
  ),
  excuse(
    'alter-conversion-error',
    (found) =>
      (bothRefuse(found) || found.aspect === 'warnings') &&
      (CONVERSION_ERRORS.has(numberOf(withoutLevel(found.ours))) ||
        /^Warning 1292 Truncated incorrect (INTEGER|DECIMAL) /.test(found.theirs)) &&
      CONVERSION_ERRORS.has(numberOf(withoutLevel(found.theirs))) &&
      typeChanges(found).some(([from]) => /^(JSON|DECIMAL|DOUBLE|FLOAT)/.test(from)),
  ),
  excuse(
    'alter-invalid-date-warning',
    (found) =>
      found.aspect === 'warnings' &&
      found.ours.replaceAll('1264 Out of range value', '1265 Data truncated') === found.theirs &&
      typeChanges(found).some(([from, to]) => /CHAR|TEXT/.test(from) && /^(DATE|TIMESTAMP)/.test(to)),
  ),
  excuse('alter-zero-date', ({ sql, ours, theirs }) => {
    const isAboutZero = (error: string): boolean => /^1292 Incorrect date(time)? value: '0000-00-00/.test(error);
    if (ours === 'no error') return isAboutZero(theirs);
    return /ADD COLUMN \w+ TIMESTAMP NOT NULL/.test(sql) && isAboutZero(ours) && theirs === 'no error';
  }),
  excuse('alter-temporal-to-year', (found) =>
    typeChanges(found).some(([from, to]) => /^(TIME|DATE)/.test(from) && to === 'YEAR'),
  ),
  excuse('alter-number-to-temporal', (found) => {
    const { aspect, ours, theirs } = found;
    const isZeroInMySql =
      aspect === 'rows'
        ? /'(0000-00-00|00:00:00)/.test(theirs)
        : aspect === 'warnings' &&
          theirs !== 'none' &&
          [ours, theirs].flatMap(messagesIn).every((one) => /^12(64|65|92) /.test(one));
    const withoutMicroseconds = (row: string): string => row.replace(/(:\d\d)\.\d{6}/g, '$1');
    const roundsUp = aspect === 'rows' && withoutMicroseconds(ours) === withoutMicroseconds(theirs);
    const refusesShortNumber =
      ours === 'no error' && /^1292 Incorrect date(time)? value: '\d{1,5}(\.\d+)?' /.test(theirs);
    // The zeros after a decimal point become the month or the day.
    const readsPoint =
      aspect === 'rows' &&
      /'\d{4}-\d\d-00/.test(theirs) &&
      typeChanges(found).some(([from]) => from.startsWith('DECIMAL'));
    return (
      (isZeroInMySql || refusesShortNumber || roundsUp || readsPoint) &&
      typeChanges(found).some(
        ([from, to]) => /^(\w*INT|YEAR|DECIMAL|DOUBLE|FLOAT)/.test(from) && /^(TIME|DATE)/.test(to),
      )
    );
  }),
  excuse(
    'alter-ansi-quotes',
    ({ aspect, ours, theirs }) =>
      aspect === 'rows' && ours.includes('CREATE TABLE "') && ours === theirs.replaceAll('`', '"'),
  ),
  excuse('alter-decimal-message', ({ sql, ours, theirs }) => {
    const messages = [ours, theirs].flatMap(messagesIn);
    const isAboutDecimal = (message: string): boolean => /^(1366|1292) (Truncated )?incorrect decimal/i.test(message);
    return (
      (sql.includes(' DECIMAL(') &&
        messages.some(isAboutDecimal) &&
        ours !== 'no error' &&
        messages.every((message) => isAboutDecimal(message) || /^(1067|1265) /.test(message))) ||
      (numberOf(ours) === 1067 && isAboutDecimal(theirs))
    );
  }),
  excuse(
    'alter-null-message',
    ({ sql, ours, theirs }) => sql.includes(' NOT NULL') && [ours, theirs].map(numberOf).sort().join() === '1138,1265',
  ),
  excuse(
    'alter-duplicate-index-warning',
    ({ sql, ours, theirs }) =>
      sql.includes('DROP COLUMN') &&
      ours === 'none' &&
      messagesIn(theirs).every((message) => numberOf(message) === 1831),
  ),
  excuse(
    'alter-time-dropped-note',
    ({ sql, ours, theirs }) =>
      sql.includes(' DEFAULT ') && ours.startsWith('Note 1292 Incorrect date value') && theirs.startsWith('Note 1265 '),
  ),
  excuse(
    'alter-prefix-of-number',
    ({ sql, ours, tables }) =>
      numberOf(ours) === 1089 &&
      [...sql.matchAll(/([^ (]+)\(2\)/g)].some(([, column = '']) =>
        /^SMALLINT/.test(declaredType(tables, column) ?? ''),
      ),
  ),
];
