/** The ST_Collect aggregate, which combines the geometries of a group into one collection. */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { narrowestCollectionOf } from '../../geometry/convert.ts';
import type { Geometry } from '../../geometry/shape.ts';
import type { Datum } from '../../types/datum.ts';
import type { Batch } from '../../vector/batch.ts';
import type { CompiledExpression } from '../compile.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { encodeGeometry, geometryOf } from '../spatial/arguments.ts';
import type { Accumulator } from './accumulator.ts';

/** The estimated ratio of a parsed geometry's heap size to its encoded size. */
const HEAP_TO_ENCODED_RATIO = 4;

export class GeometryAggregate implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #geometries: Geometry[][] = [];
  heldBytes = 0;

  constructor(arg: CompiledExpression) {
    this.#arg = arg;
  }

  reserve(count: number): void {
    while (this.#geometries.length < count) this.#geometries.push([]);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (const [at, group] of groups.entries()) {
      const value = values[at] ?? null;
      const others = this.#geometries[group];
      if (others === undefined || value === null) continue;
      const geometry = geometryOf('st_collect', value);
      const { srid } = others[0] ?? geometry;
      if (srid !== geometry.srid) throw spatialErrors.mixedSrids('st_collect', srid, geometry.srid);
      const bytes = HEAP_TO_ENCODED_RATIO * (value as Uint8Array).length;
      context.memory.consume(bytes);
      this.heldBytes += bytes;
      others.push(geometry);
    }
  }

  result(group: number): Datum {
    const geometries = this.#geometries[group] ?? [];
    const [first] = geometries;
    return first === undefined
      ? null
      : encodeGeometry(first.srid, narrowestCollectionOf(geometries.map(({ shape }) => shape)));
  }
}
