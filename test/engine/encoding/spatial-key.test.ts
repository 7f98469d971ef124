/** Spatial keys are stored, so a change to them needs a new `SPATIAL_INDEX_FORMAT`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Shape } from '../../../engine/geometry/shape.ts';
import { spatialKeyOf } from '../../../engine/geometry/spatial-key.ts';
import { writeGeometry } from '../../../engine/geometry/wkb.ts';

const keyOf = (srid: number, shape: Shape): Buffer => spatialKeyOf(writeGeometry({ srid, shape }));

test('a spatial index key holds the SRID, size class, position and bounding box', () => {
  assert.equal(
    keyOf(3857, { kind: 'point', at: [-3, 1] }).toString('hex'),
    ['00000f11', '0000', '2400b000000000000000', 'c008000000000000', '3ff0000000000000'].join(''),
  );
  assert.equal(keyOf(0, { kind: 'geomcollection', parts: [] }).toString('hex'), '000000001000');
  assert.equal(spatialKeyOf(new Uint8Array()).toString('hex'), '000000001001');
});

test('a geographic bounding box can cross the date line, and covers curved edges after rounding', () => {
  const [west, east] = [
    [135, 45],
    [-135, 45],
  ] as const;
  const key = keyOf(4326, { kind: 'linestring', points: [west, east] });
  assert.equal(key.readUInt16BE(4), 1030);
  // The highest latitude is atan(√2).
  const top = Math.round(54.735610317245346 * 2 ** 24) / 2 ** 24;
  assert.deepEqual(
    [16, 24, 32, 40].map((at) => key.readDoubleBE(at)),
    [135, 45, 225, top],
  );
});
