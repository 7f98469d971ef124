import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScriptSplitter, type SplitOptions, splitScript } from '../../parser/index.ts';

function split(script: string | Uint8Array, options: SplitOptions = {}): string[] {
  return Array.from(splitScript(script, options), ({ sql }) => Buffer.from(sql).toString().trim());
}

test('a custom delimiter does not end a statement inside quotes or comments', () => {
  const first = 'SELECT \'http://a\', "it\\"s //", `//` /* // */ -- it\'s //\n, 1';
  assert.deepEqual(split(`DELIMITER //\n${first} //\nSELECT 2 //`), [first, 'SELECT 2']);
});

test('a custom delimiter ends the versioned comments that mysqldump writes', () => {
  const trigger = '/*!50003 CREATE*/ /*!50003 TRIGGER g BEFORE INSERT ON t FOR EACH ROW BEGIN DO 1; END */';
  assert.deepEqual(split(`DELIMITER ;;\n${trigger};;\nDELIMITER ;\nSELECT 1;`), [trigger, 'SELECT 1']);
});

test('comments and byte-order marks may precede DELIMITER', () => {
  const script = "\ufeff-- a note\n/* another\n*/ DELIMITER $$\nDO 1; DO 2$$\n\ufeff# it's\ndelimiter ;\nDO 3;; -- end";
  assert.deepEqual(split(script), ['DO 1; DO 2', 'DO 3']);
});

test('a stored program needs no DELIMITER, and one with a syntax error does not absorb later statements', () => {
  const program = 'CREATE DEFINER = `a`@`%` PROCEDURE p(end INT) b: BEGIN IF end THEN DO 1; END IF; SELECT end; END b';
  assert.deepEqual(split(`${program}; CREATE FUNCTION f() RETURNS INT RETURN 1; DO 2`), [
    program,
    'CREATE FUNCTION f() RETURNS INT RETURN 1',
    'DO 2',
  ]);
  assert.deepEqual(split('CREATE PROCEDURE p(); DO 2'), ['CREATE PROCEDURE p()', 'DO 2']);
  const wrong = 'CREATE PROCEDURE p() BEGIN DO 1; SELEC 2; DELETE FROM t; END';
  assert.deepEqual(split(`${wrong}; DO 2`), [wrong, 'DO 2']);
});

test('line ends are LF, CR LF, or CR in a script without any LF', () => {
  assert.deepEqual(split("DO 'a\r\nb\rc';\r\nDO 2"), ["DO 'a\nb\rc'", 'DO 2']);
  assert.deepEqual(split("DO 'a\r\nb'", { keepsLineEnds: true }), ["DO 'a\r\nb'"]);
  assert.deepEqual(split("-- a note\rDO -- one\r'a\rb';\rDO 2"), ["DO -- one\n'a\rb'", 'DO 2']);
});

test('a backslash escapes a quote unless the session has NO_BACKSLASH_ESCAPES', () => {
  assert.deepEqual(split("DO 'a\\'; b', 'c\\\\'; DO 2"), ["DO 'a\\'; b', 'c\\\\'", 'DO 2']);
  assert.deepEqual(split("DO 'a\\'; DO 2", { noBackslashEscapes: () => true }), ["DO 'a\\'", 'DO 2']);
});

test('a comment that is never closed is passed on, so that the server reports it', () => {
  assert.deepEqual(split('DO 1; /* DO 2;\nDO 3;'), ['DO 1', '/* DO 2;\nDO 3;']);
});

test('a script yields the same statements and line numbers however its input is chunked', () => {
  const script = Buffer.from("DO 1--1;\r\n\n/* a\n*/ SELECT 'à;\n' AS là\\G DO 0\\c\nDO\n2\\g");
  const splitter = new ScriptSplitter();
  const items = [...[...script].flatMap((byte) => [...splitter.write(Uint8Array.of(byte))]), ...splitter.end()];
  assert.deepEqual(items, [...splitScript(script)]);
  assert.deepEqual(
    items.map(({ line, isVertical }) => [line, isVertical]),
    [
      [1, false],
      [4, true],
      [6, false],
    ],
  );
});

test('a script file in UTF-16 is decoded and split into statements', () => {
  assert.deepEqual(split(Buffer.from("\ufeffDO 'ü😀';\r\n", 'utf16le')), ["DO 'ü😀'"]);
});
