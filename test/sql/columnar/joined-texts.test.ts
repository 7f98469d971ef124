import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ColumnInfo, fieldTypes } from '../../../engine/index.ts';
import { CombinedStringPool, TextConstant } from '../../../sql/columnar/compute/text/joined-texts.ts';
import { TextColumn } from '../../../sql/columnar/compute/text/text-column.ts';
import { Dictionary } from '../../../sql/columnar/storage/dictionary.ts';

test('ids in a concatenation of string dictionaries stay valid when one dictionary grows during a query', () => {
  const dictionary = new Dictionary();
  for (const text of ['a', 'b']) dictionary.codeOf(text);
  const column = new TextColumn({ id: 1, type: fieldTypes.varchar(9) } as ColumnInfo, [], dictionary, true);
  const inner = new CombinedStringPool([
    { texts: column, extent: 2 },
    { texts: new TextConstant('else'), extent: 1 },
  ]);
  const outer = new CombinedStringPool([{ texts: inner, extent: 3 }]);
  dictionary.codeOf('later');
  assert.equal(outer.chunkOf(0).count, 2);
  assert.equal(outer.at(2), 'else');
});
