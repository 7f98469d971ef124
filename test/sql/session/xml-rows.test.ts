/** Tests splitting XML files into rows. MySQL's results for whole documents are in the case file files-as-xml. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCharset } from '../../../engine/index.ts';
import type { FileRow } from '../../../sql/execution/files/row-reader.ts';
import { XmlReader } from '../../../sql/execution/files/xml-rows.ts';

function rowsOf(document: string, pieceBytes: number): FileRow['fields'][] {
  const charset = findCharset('utf8mb4');
  assert.ok(charset);
  const reader = new XmlReader({ rowTag: 'row', names: ['a', 'b'], charset }, 0);
  const text = Buffer.from(document).toString('latin1');
  const rows: FileRow['fields'][] = [];
  const take = (): void => {
    for (let row = reader.next(); row !== undefined; row = reader.next()) rows.push(row.fields);
  };
  for (let at = 0; at < text.length; at += pieceBytes) {
    reader.push(text.slice(at, at + pieceBytes));
    take();
  }
  reader.end();
  take();
  return rows;
}

const DOCUMENT = `<?xml version="1.0"?>
<!-- <row a="0"/> -->
<resultset>
  <row a="1" b='&lt;"x"&gt;'/>
  <row><a>2 &amp; more</a><b><![CDATA[<x>&amp;]]> y</b></row>
  <row><field name="a">é</field><field name="b" xsi:nil="true" /></row>
  <row><a></a><b>4</b></row>
</resultset>`;

test('XML rows are parsed the same for every chunk size', () => {
  const expected = [
    ['1', '<"x">'],
    ['2 & more', '<x>&amp; y'],
    ['\xc3\xa9', null],
    [null, '4'],
  ];
  for (const pieceBytes of [1, 2, 3, 7, 50, 1000]) assert.deepEqual(rowsOf(DOCUMENT, pieceBytes), expected);
});

test('XML comments are skipped in any position', () => {
  const rows = rowsOf('<row><!-- <b>0</b> --><a>1<!-- <b>0</b> --></a></row><row><b>2</b></row>', 1000);
  assert.deepEqual(rows, [
    ['1', null],
    [null, '2'],
  ]);
});

test('an XML file ends at its first invalid UTF-8 byte, as in MySQL', () => {
  const charset = findCharset('utf8mb4');
  assert.ok(charset);
  const reader = new XmlReader({ rowTag: 'row', names: ['a'], charset }, 0);
  reader.push('<row><a>1</a></row><row><a>\xff</a></row><row><a>3</a></row>');
  assert.deepEqual(reader.next()?.fields, ['1']);
  assert.equal(reader.next(), undefined);
  reader.push('<row><a>4</a></row>');
  reader.end();
  assert.equal(reader.next(), undefined);
});
