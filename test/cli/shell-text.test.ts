/** Tests the parts of the shell that need neither a server nor a terminal. */

import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { serverGreeting } from '../../cli/greeting.ts';
import { leadingCommandLength } from '../../cli/shell/client-commands.ts';
import type { Format } from '../../cli/shell/format-names.ts';
import { type Column, FORMATTERS } from '../../cli/shell/result-formats.ts';
import type { TextRow } from '../../cli/shell/table-text.ts';
import { widthOf } from '../../cli/shell/text-width.ts';

const COLUMNS: readonly Column[] = [
  { name: 'id', kind: 'number' },
  { name: 'id', kind: 'text' },
  { name: 'doc', kind: 'json' },
];
const ROWS: readonly TextRow[] = [
  ['18446744073709551615', 'a,"b"|\nc', '{"k": 1}'],
  ['007', '', null],
];

/** Each row is a batch of its own. */
function formatted(format: Format, rows = ROWS): string {
  const formatter = FORMATTERS[format](COLUMNS, { hasHeader: true, isRaw: false, breaksLines: false });
  return rows.map((row) => formatter.rows([row])).join('') + formatter.end();
}

test('widths count CJK and emoji twice, and combining marks not at all', () => {
  const widths = {
    日本: 4,
    ｱ: 1,
    'e\u0301': 1,
    '\u1112\u1161\u11ab': 2,
    '😀': 2,
    '👩‍👩‍👧': 2,
    '👍🏽': 2,
    '🇩🇪': 2,
    '❤️': 2,
    '1️⃣': 2,
    '©': 1,
  };
  deepEqual(Object.fromEntries(Object.keys(widths).map((text) => [text, widthOf(text)])), widths);
});

test('CSV distinguishes NULL from the empty string', () => {
  equal(formatted('csv'), 'id,id,doc\n18446744073709551615,"a,""b""|\nc","{""k"": 1}"\n007,"",\n');
  equal(formatted('csv', []), 'id,id,doc\n');
});

test('JSON output keeps every digit and every column', () => {
  const objects = [
    '{"id":18446744073709551615,"id_2":"a,\\"b\\"|\\nc","doc":{"k": 1}}',
    '{"id":"007","id_2":"","doc":null}',
  ];
  equal(formatted('jsonl'), `${objects.join('\n')}\n`);
  equal(formatted('json'), `[\n  ${objects.join(',\n  ')}\n]\n`);
  equal(formatted('json', []), '[]\n');
});

test('Markdown output escapes characters that would end a table cell', () => {
  const head = '| id | id | doc |\n| ---: | --- | --- |\n';
  equal(formatted('markdown'), `${head}| 18446744073709551615 | a,"b"\\|<br>c | {"k": 1} |\n| 007 |  | NULL |\n\n`);
});

test('table output escapes control characters, and widens its columns for later rows', () => {
  const lines = formatted('table', [
    ['1', 'a', null],
    ['2', '\x1b[J', null],
  ]).split('\n');
  deepEqual(lines.slice(3), ['|  1 | a  | NULL |', '|  2 | \\x1b[J | NULL |', '+----+--------+------+', '']);
});

test('shell commands are distinguished from SQL', () => {
  const commandIn = (line: string): string => line.slice(0, leadingCommandLength(line, ';'));
  for (const line of ['use shop', "source it's #1.sql", '\\s', 'EXIT', 'status -- now']) equal(commandIn(line), line);
  equal(commandIn('source a.sql; DO 1'), 'source a.sql');
  for (const line of ['use', 'use `a;b`;', "help 'select';", 'user', 'status_of: LOOP']) equal(commandIn(line), '');
});

test('the startup message shows how to open the shell and the dashboard', () => {
  const lines = serverGreeting({ host: '0.0.0.0', port: 4001 }, { host: '::1', port: 10_081 }).split('\n');
  deepEqual(lines, [
    'Shoal is ready: mysql://root@127.0.0.1:4001',
    '  Shell:        shoal shell --port 4001',
    '  Any client:   mysql --host 127.0.0.1 --port 4001 --user root',
    '  Dashboard:    http://[::1]:10081',
  ]);
});
