/**
 * The primary weights of the Japanese and Chinese 0900 collations, which move whole scripts and put the ideographs in an
 * order of their own. A table of their characters would repeat that of the root order, so they are derived from it.
 */

import { ByteReader, defined } from '../../base/index.ts';
import { findCharset } from './charset.ts';
import type { Reordering } from './data/tailorings.ts';
import { pinyinCodePoints } from './pinyin-order.ts';
import { type Weights, WeightTable } from './weight-table.ts';

const CODE_POINT_LIMIT = 0x30000;
/** An implicit weight is a pair, of which only the first is moved. */
const FIRST_IMPLICIT_WEIGHT = 0xfb00;
const LAST_IMPLICIT_WEIGHT = 0xfbff;

/** Returns the kanji of JIS X 0208 in its order, in which EUC-JP encodes them. */
function kanjiCodePoints(): readonly number[] {
  const charset = defined(findCharset('ujis'), 'ujis exists');
  const codePoints: number[] = [];
  for (let row = 0xb0; row <= 0xf4; row++) {
    for (let cell = 0xa1; cell <= 0xfe; cell++) {
      const codePoint = charset.decode(Uint8Array.of(row, cell))?.codePointAt(0) ?? 0;
      if (codePoint >= 0x4e00 && codePoint <= 0x9fff) codePoints.push(codePoint);
    }
  }
  return codePoints;
}

/** Returns the weights by code point, with 0 for the characters that are not listed. */
function ideographWeights({ ideographs, ideographRuns }: Reordering): Uint16Array {
  const codePoints = ideographs === 'pinyin' ? pinyinCodePoints() : kanjiCodePoints();
  const weights = new Uint16Array(CODE_POINT_LIMIT);
  const reader = new ByteReader(Buffer.from(ideographRuns, 'base64'));
  for (let at = 0, weight = 0; !reader.atEnd;) {
    const end = at + reader.uvarintNumber();
    for (weight += Number(reader.varint()); at < end; at++) weights[codePoints[at]!] = weight++;
  }
  return weights;
}

export function reorderedWeights(
  reordering: Reordering,
  root: (codePoint: number) => Weights,
): (codePoint: number) => Weights {
  const ideographs = ideographWeights(reordering);
  const moves = new WeightTable(reordering.moves, { computed: (weight) => [weight], decomposeHangul: false });
  return (codePoint) => {
    if (ideographs[codePoint]) return [ideographs[codePoint]];
    const weights = root(codePoint);
    const moved: number[] = [];
    for (let at = 0; at < weights.length; at++) {
      const weight = weights[at]!;
      moved.push(...moves.of(weight));
      if (weight >= FIRST_IMPLICIT_WEIGHT && weight <= LAST_IMPLICIT_WEIGHT) moved.push(weights[++at]!);
    }
    return moved;
  };
}
