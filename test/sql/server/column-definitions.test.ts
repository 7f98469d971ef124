import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type FieldType, fieldTypes, findCollation } from '../../../engine/index.ts';
import { writeColumnDefinition } from '../../../sql/protocol/mysql/messages/column-definition.ts';
import { messageBytes, resultCharsetOf } from '../../../sql/protocol/mysql/messages/result-charset.ts';
import { textEncoderOf } from '../../../sql/protocol/mysql/messages/text-row.ts';
import { PacketBuffer } from '../../../sql/protocol/mysql/wire/packet-buffer.ts';
import { columnOf } from '../../ecosystem/clients/protocol/packet-text.ts';
import { column } from './echo-session.ts';

const COMPUTED = { database: '', table: '', originalTable: '', originalName: '' };
const json: FieldType = { ...fieldTypes.longblob(), name: 'json', class: 'json' };
const latinText: FieldType = { ...fieldTypes.varchar(10, findCollation('latin1_swedish_ci')), name: 'text' };

/** The definition as a client reads it, without names: of a table's column and of a computed one. */
function described(type: FieldType, results: string | null): readonly string[] {
  const stored = column('é', type);
  return [stored, { ...stored, ...COMPUTED }].map((definition) => {
    const out = new PacketBuffer();
    writeColumnDefinition(out, definition, resultCharsetOf(results, undefined));
    return columnOf(Buffer.from(out.contents())).text.replace(/^.*\) /, '');
  });
}

test('a string has decimals=0 as a table column, and decimals=31 as an expression', () => {
  assert.deepEqual(described(fieldTypes.varchar(20), 'utf8mb4'), [
    'VAR_STRING length=80 decimals=0 charset=255 flags=-',
    'VAR_STRING length=80 decimals=31 charset=255 flags=-',
  ]);
});

test('numeric expressions have the BINARY flag, and numeric table columns do not', () => {
  assert.deepEqual(described(fieldTypes.bigint(), 'utf8mb4'), [
    'LONGLONG length=20 decimals=0 charset=63 flags=-',
    'LONGLONG length=20 decimals=0 charset=63 flags=BINARY',
  ]);
});

test('a JSON expression has the result character set, and a JSON column is binary', () => {
  assert.deepEqual(described(json, 'latin1'), [
    'JSON length=4294967295 decimals=0 charset=63 flags=BLOB+BINARY',
    'JSON length=1073741823 decimals=31 charset=8 flags=BINARY',
  ]);
});

test('the reported length of TEXT follows character_set_results, unless that is NULL or binary', () => {
  const length = (results: string | null): string => described(latinText, results)[0]?.split(' ')[1] ?? '';
  assert.deepEqual([null, 'binary', 'latin1', 'utf8mb4'].map(length), [
    'length=65535',
    'length=65535',
    'length=65535',
    'length=262140',
  ]);
});

test('column names and error messages are encoded in character_set_results', () => {
  const latin1 = resultCharsetOf('latin1', undefined);
  const out = new PacketBuffer();
  writeColumnDefinition(out, { ...column('é', fieldTypes.bigint()), ...COMPUTED }, latin1);
  assert.equal(out.contents().toString('latin1', 0, 10), '\x03def\0\0\0\x01é\0');
  assert.equal(Buffer.from(messageBytes("no column 'é✓🐟'", latin1)).toString('latin1'), "no column 'é\\2713?'");
});

test('a character without a Unicode mapping becomes a question mark in another character set', () => {
  const japanese = fieldTypes.varchar(10, findCollation('ujis_japanese_ci'));
  const text = japanese.charset.decode(Buffer.from('a2afa4a2', 'hex')) ?? '';
  const sent = (results: string | null): string =>
    Buffer.from(textEncoderOf(japanese, resultCharsetOf(results, undefined))?.(text) ?? '').toString('hex');
  assert.deepEqual([sent('utf8mb4'), sent('ujis'), sent(null)], ['3fe38182', 'a2afa4a2', 'a2afa4a2']);
});
