import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeMysqlJson, mysqlJsonSize } from '../../../engine/encoding/json-mysql-binary.ts';
import { decodeMysqlJson } from '../../../engine/encoding/json-mysql-reader.ts';
import { Json, type JsonNode, jsonObject } from '../../../engine/types/json.ts';
import { fc } from '../../support/fast-check.ts';

const EDGES = [0x7fffn, 0x8000n, 0x7fff_ffffn, 0x8000_0000n, 0xffff_ffffn, 0x1_0000_0000n];

const leaf = fc.oneof(
  fc.constantFrom<JsonNode>(null, true, false, 0n, 2n ** 64n - 1n, ...EDGES, ...EDGES.map((edge) => -edge - 1n)),
  fc.double({ noNaN: true }),
  fc.string({ unit: 'grapheme' }),
  fc.constantFrom(127, 128, 16_384, 33_000, 65_530).map((length) => 'x'.repeat(length)),
);

const { node } = fc.letrec<{ node: JsonNode }>((tie) => ({
  node: fc.oneof(
    { maxDepth: 3 },
    leaf,
    fc.array(tie('node'), { maxLength: 6 }),
    fc.array(fc.tuple(fc.string({ unit: 'grapheme' }), tie('node')), { maxLength: 6 }).map(jsonObject),
  ),
}));

test('nested small and large JSON containers round-trip through the binary format of MySQL', () => {
  fc.assert(
    fc.property(node, (root) => {
      const bytes = encodeMysqlJson(new Json(root));
      assert.deepEqual(decodeMysqlJson(bytes).root, root);
      assert.equal(mysqlJsonSize(new Json(root)), bytes.length);
    }),
    { numRuns: 400 },
  );
});
