/** Tests splitting delimited files into rows. The expected rows were recorded from MySQL. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DelimitedFormat, DelimitedReader } from '../../../sql/execution/files/delimited-rows.ts';
import { FixedWidthReader } from '../../../sql/execution/files/fixed-rows.ts';
import { multibyteTestFor } from '../../../sql/execution/files/multibyte-characters.ts';
import type { FileRow } from '../../../sql/execution/files/row-reader.ts';

const TABS: DelimitedFormat = {
  fieldTerminator: '\t',
  enclosure: '',
  escape: '\\',
  lineStart: '',
  lineTerminator: '\n',
  isWide: undefined,
};
const CSV: DelimitedFormat = { ...TABS, fieldTerminator: ',', enclosure: '"' };

interface Case {
  readonly name: string;
  readonly format: DelimitedFormat;
  readonly fieldCount?: number;
  readonly ignored?: number;
  readonly text: string;
  /** A row with extra data after its last field ends with '…'. */
  readonly rows: readonly (readonly (string | null)[])[];
}

const CASES: readonly Case[] = [
  {
    name: 'lines of too few and too many fields, the last without an end',
    format: TABS,
    text: '1\tone\n\n2\ttwo\t2\n3\tthree',
    rows: [['1', 'one'], [''], ['2', 'two', '…'], ['3', 'three']],
  },
  {
    name: 'escapes',
    format: TABS,
    text: '\\N\tN\\N\n\\\\\\0\\Z\\b\t\\\t\\\n\\r\\x\nend\\',
    rows: [[null, 'NN'], ['\\\0\x1a\b', '\t\n\rx'], ['end\\']],
  },
  {
    name: 'quotes',
    format: CSV,
    text: '"on""e","t\nwo"\n"th"ree",a"b"\nNULL,"NULL"\n"\\N",\\N\n"x","open,8\n9',
    rows: [
      ['on"e', 't\nwo'],
      ['th"ree', 'a"b"'],
      [null, 'NULL'],
      [null, null],
      ['x', '"open,8\n9'],
    ],
  },
  {
    name: 'a quote that escapes itself',
    format: { ...CSV, escape: '"' },
    text: '1,"fie""ld\\n"\n2,"a"b"\n',
    rows: [
      ['1', 'fie"ld\\n'],
      ['2', 'a"b'],
    ],
  },
  {
    name: 'separators of several characters',
    format: { ...TABS, fieldTerminator: '||', enclosure: "'", lineTerminator: '##' },
    text: "1||a|b##'c##d'||'x'y'##3||c#d",
    rows: [
      ['1', 'a|b'],
      ['c##d', "x'y"],
      ['3', 'c#d'],
    ],
  },
  {
    name: 'what stands before the start of a line is passed over',
    format: { ...TABS, lineStart: 'xxx' },
    text: 'xxx1\ta\njunk xxx2\tb\nnothing\nxxx3\tc',
    rows: [
      ['1', 'a'],
      ['2', 'b'],
      ['3', 'c'],
    ],
  },
  {
    name: 'lines that end like fields',
    format: { ...TABS, fieldTerminator: ',', lineTerminator: ',' },
    text: '1,a,2,b,3',
    rows: [['1', 'a'], ['2', 'b'], ['3']],
  },
  {
    name: 'ignored lines end at their terminator, quoted or not',
    format: CSV,
    ignored: 2,
    text: 'h"\nh2\\\nx\n1,a\n',
    rows: [['1', 'a']],
  },
  {
    name: 'backslashes inside of wide characters',
    format: { ...TABS, isWide: multibyteTestFor('gbk') },
    text: '\xd5\x5c\t\\\xd5\\\x5c\n\xd5\x5c\t\\N',
    rows: [
      ['\xd5\x5c', '\xd5\x5c'],
      ['\xd5\x5c', null],
    ],
  },
];

function shownRow({ fields, isTooLong }: FileRow): readonly (string | null)[] {
  return isTooLong ? [...fields, '…'] : fields;
}

for (const { name, format, fieldCount = 2, ignored = 0, text, rows } of CASES) {
  test(`LOAD DATA parses the same rows however the file is split into chunks: ${name}`, () => {
    for (const size of [1, 2, 3, 7, text.length]) {
      const reader = new DelimitedReader(format, fieldCount, ignored);
      const found: (readonly (string | null)[])[] = [];
      const take = (): void => {
        for (let row = reader.next(); row !== undefined; row = reader.next()) found.push(shownRow(row));
      };
      for (let at = 0; at < text.length; at += size) {
        reader.push(text.slice(at, at + size));
        take();
      }
      reader.end();
      take();
      assert.deepEqual(found, rows, `pieces of ${size}`);
    }
  });
}

test('without a field terminator, fields are read with the fixed widths of their columns', () => {
  const reader = new FixedWidthReader({ ...TABS, fieldTerminator: '' }, [4, 3], 1);
  reader.push('head\n1   abc\n22\n-128xyz and more\n3');
  reader.end();
  const found: (readonly (string | null)[])[] = [];
  for (let row = reader.next(); row !== undefined; row = reader.next()) found.push(shownRow(row));
  assert.deepEqual(found, [['1   ', 'abc'], ['22'], ['-128', 'xyz', '…'], ['3']]);
});
