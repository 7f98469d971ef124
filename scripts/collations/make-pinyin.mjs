/**
 * Reads the weights of gbk_chinese_ci and gb18030_chinese_ci from a running MySQL, and writes
 * engine/charset/data/pinyin.ts in the format that engine/charset/pinyin-order.ts describes.
 * Usage: node scripts/collations/make-pinyin.mjs mysql://root@127.0.0.1:3306
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { encodeRuns, varint, zigzag } from './runs.mjs';

const connection = await createConnection({ uri: process.argv[2], rowsAsArray: true });
await connection.query('SET SESSION cte_max_recursion_depth = 2000000');

async function weightsOf(charset, lastCodePoint) {
  const [rows] = await connection.query(
    `WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < ${lastCodePoint})
     SELECT n, HEX(WEIGHT_STRING(CONVERT(CHAR(n USING utf32) USING ${charset}))) AS weight
     FROM s WHERE n NOT BETWEEN 0xD800 AND 0xDFFF HAVING weight <> '3F'`,
  );
  return new Map(rows.map(([codePoint, hex]) => [codePoint, Number.parseInt(hex, 16)]));
}

/** Returns the code point of each weight from `first` on. A weight that no character has leaves a hole. */
function byWeight(weights, first) {
  const codePoints = [];
  for (const [codePoint, weight] of weights) if (weight >= first) codePoints[weight - first] = codePoint;
  return codePoints;
}

const gbk = await weightsOf('gbk', 0xffff);
const gb18030 = await weightsOf('gb18030', 0x10ffff);
const pinyin = byWeight(gb18030, 0xffa00001);
const positions = new Map(pinyin.map((codePoint, position) => [codePoint, position]));

let previous = -1;
const gbkSteps = [...byWeight(gbk, 0x8100)].flatMap((codePoint) => {
  const step = (positions.get(codePoint) ?? previous) - previous;
  previous += step;
  return varint(zigzag(step));
});

function otherWeights(weights) {
  const others = [...weights].filter(([codePoint]) => !positions.has(codePoint));
  return encodeRuns(new Map(others.map(([codePoint, weight]) => [codePoint, [weight]])), () => []);
}

const digitsOf = (codePoint) =>
  Buffer.of(codePoint >> 16, codePoint >> 8, codePoint)
    .toString('base64')
    .slice(1);
const tables = {
  pinyinCharacters: pinyin.map(digitsOf).join(''),
  gbkSteps: Buffer.from(gbkSteps).toString('base64'),
  gbkOtherWeights: otherWeights(gbk),
  gb18030OtherWeights: otherWeights(gb18030),
};
const lines = Object.entries(tables).map(([name, text]) => `export const ${name}: string =\n  '${text}';\n`);
const header = '/** Written by scripts/collations/make-pinyin.mjs; not edited by hand. */\n';
writeFileSync(
  join(import.meta.dirname, '..', '..', 'engine', 'charset', 'data', 'pinyin.ts'),
  [header, ...lines].join('\n'),
);
await connection.end();
