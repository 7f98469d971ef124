import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitScript } from '../../parser/index.ts';

function split(script: string): string[] {
  return splitScript(script).map(({ sql }) => Buffer.from(sql).toString().trim());
}

test('a custom delimiter does not end a statement inside quotes or comments', () => {
  const first = 'SELECT \'http://a\', "it\\"s //", `//` /* // */ -- it\'s //\n, 1';
  assert.deepEqual(split(`DELIMITER //\n${first} //\nSELECT 2 //`), [first, 'SELECT 2']);
});

test('a custom delimiter ends the versioned comments that mysqldump writes', () => {
  const trigger = '/*!50003 CREATE*/ /*!50003 TRIGGER g BEFORE INSERT ON t FOR EACH ROW BEGIN DO 1; END */';
  assert.deepEqual(split(`DELIMITER ;;\n${trigger};;\nDELIMITER ;\nSELECT 1;`), [trigger, 'SELECT 1']);
});
