import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DdlTextEditor } from '../../parser/index.ts';
import { DEFAULT_PARSER_MODE } from '../../parser/sql-mode.ts';

test('a clause is edited in any statement of a stored program', () => {
  const body = 'DELETE FROM t RETURNING a; DELETE FROM u RETURNING b;';
  const editor = new DdlTextEditor(`CREATE PROCEDURE p() BEGIN ${body} END`, DEFAULT_PARSER_MODE, {
    keepsExtensions: true,
  });
  editor.hideFromMysql('returning');
  assert.equal(
    editor.toString(),
    'CREATE PROCEDURE p() BEGIN DELETE FROM t /*T! RETURNING a */; DELETE FROM u /*T! RETURNING b */; END',
  );
});
