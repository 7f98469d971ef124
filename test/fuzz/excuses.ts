/**
 * The known differences from MySQL 8.0 that the fuzzer accepts. All are about the wording or the number of messages, and
 * each has a row in `differences.md`. A shape whose result differs is not generated instead.
 */

import type { Difference } from './answers.ts';

interface Excuse {
  readonly kind: string;
  readonly holds: (difference: Difference, sql: string) => boolean;
}

/** MySQL warns of deprecated syntax, and that it compares or tests JSON values in a way that may surprise. */
const ADVICE = /^Warning (1287|1681|3986|4095|4096|1235 .*JSON\b.*) /;

/** The parts of messages that name an expression, an operator or a row of a query. */
const NAMES: readonly (readonly [RegExp, string])[] = [
  [/(1690 .*? in) '.*/s, '$1'],
  [/(1264 .* for column) '([^']*\(.*|v)' at row \d+$/s, '$1'],
  [/(315[56] .* for CAST to \w+) from column .*/s, '$1'],
  [/(1441 Datetime function:) \w+/, '$1'],
  [/(1411 Incorrect \w+ value:) '.*[`"(?].*'( for function \w+)$/s, '$1$2'],
  // MySQL writes no separator after empty parts at the start of a key.
  [/(1062 Duplicate entry ')-+/, '$1'],
];

function withoutNames(message: string): string {
  return NAMES.reduce((text, [pattern, kept]) => text.replace(pattern, kept), message);
}

/** Keeps of a message about an invalid value its level and column, and the value up to a fraction of a second or a character that MySQL may garble. */
function withoutTarget(message: string): string {
  const [, level = '', value, column = ''] =
    /^(\w+ )?1292 (?:Truncated i|I)ncorrect \S+ value: '(.*?)'( for column .*)?$/s.exec(message) ?? [];
  const start = value?.replace(/(\\x[\dA-F]{2}|[^ -~]|\?|(?<=:\d\d)\.).*/s, '');
  return start === undefined ? message : `${level}1292 ${start}${column}`;
}

/** Returns an excuse for errors and warnings that are the same once both are reworded. */
function reworded(kind: string, reword: (message: string) => string): Excuse {
  const messagesIn = (side: string): string => {
    const messages = side.split(/ \/ (?=(?:Warning|Note|Error) \d)/).filter((message) => !ADVICE.test(message));
    return [...new Set(messages.map(reword))].sort().join('\n');
  };
  return {
    kind,
    holds: ({ aspect, ours, theirs }) =>
      (aspect === 'error' || aspect === 'warnings') && messagesIn(ours) === messagesIn(theirs),
  };
}

function withoutWarningCount(outcome: string): string {
  return outcome.replace(/Warnings: [1-9]\d*/, '');
}

export const EXCUSES: readonly Excuse[] = [
  {
    kind: 'advice-warnings',
    holds: ({ aspect, ours, theirs }) =>
      aspect === 'warnings' && ours === 'none' && theirs.split(' / ').every((message) => ADVICE.test(message)),
  },
  reworded('expression-in-message', withoutNames),
  reworded('value-in-message', (message) => withoutTarget(withoutNames(message))),
  {
    kind: 'repeated-warnings',
    holds: ({ aspect, ours, theirs }) =>
      aspect === 'outcome' && withoutWarningCount(ours) === withoutWarningCount(theirs),
  },
  {
    kind: 'alter-row-count',
    holds: ({ aspect, ours, theirs }, sql) =>
      sql.startsWith('ALTER TABLE ') &&
      aspect === 'outcome' &&
      ours === theirs.replace(/^(\d+) Records: \1 /, '0 Records: 0 '),
  },
];
