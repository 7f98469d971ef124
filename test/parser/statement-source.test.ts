import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_PARSER_MODE, parse, statementSource } from '../../parser/index.ts';

test('in logged SQL, an executed MySQL 8.4 versioned comment loses its version number, and a skipped one is removed', () => {
  const text = Buffer.from("CREATE TABLE t (a INT /*!80023 VISIBLE*/ /*!80400, b INT*/) COMMENT '/*!80400 x*/'");
  const logged = (versionId: number) => {
    const sqlMode = { ...DEFAULT_PARSER_MODE, versionId };
    return statementSource(text, parse(text, { sqlMode }), sqlMode);
  };
  assert.equal(logged(80_407), "CREATE TABLE t (a INT /*!80023 VISIBLE*/ /*! , b INT*/) COMMENT '/*!80400 x*/'");
  assert.equal(logged(80_044), "CREATE TABLE t (a INT /*!80023 VISIBLE*/  ) COMMENT '/*!80400 x*/'");
});
