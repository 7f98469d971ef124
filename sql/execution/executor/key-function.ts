/** Computes the record or index key of a point get from the execution's parameters. */

import type { Key } from '../../../base/index.ts';
import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  encodeHandleValues,
  encodeIntHandle,
  type FieldType,
  type IndexInfo,
  isClusteredKey,
  isGlobalIndex,
  NO_ROW,
  physicalIds,
  type TableInfo,
  tablePrefix,
  withTablePrefix,
} from '../../../engine/index.ts';
import { keyParts } from '../../planning/optimizer/access-path.ts';
import type { PhysicalPointGet } from '../../planning/plan/physical-plan.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { keyBound } from '../../schema/table/key-bounds.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';

/** Undefined when no row can have the key (NULL, or a value that the column cannot hold). */
export type PointKeyBuilder = (context: EvaluationContext) => Key | undefined;

export function compileKey({ table, index, key, partitions }: PhysicalPointGet): PointKeyBuilder {
  if (partitions === undefined || isGlobalIndex(index)) return compileTableKey(table, index, key, () => undefined);
  // A local unique key contains all partitioning columns.
  const place = partitionFunction(table);
  const { offsets } = place;
  const parts = keyParts(table, index);
  const prefixes = physicalIds(table).map(tablePrefix);
  const { named } = partitions;
  const values: Datum[] = [];
  const found = compileTableKey(table, index, key, (position, value) => {
    const offset = parts[position]?.offset ?? -1;
    if (offsets.includes(offset)) values[offset] = value;
  });
  return (context) => {
    const whole = found(context);
    if (whole === undefined) return undefined;
    const leaf = place.leafOf(values, context.timeZone);
    const prefix = named === undefined || named.includes(leaf) ? prefixes[leaf] : undefined;
    return prefix && withTablePrefix(prefix, whole);
  };
}

/** `tell` is called with each value of the key. */
function compileTableKey(
  table: TableInfo,
  index: IndexInfo | undefined,
  expressions: readonly Expression[],
  tell: (position: number, value: Datum) => void,
): PointKeyBuilder {
  const codec = tableCodec(table);
  const parts = keyParts(table, index);
  const values = expressions.map((expression, i) => ({
    value: compileExpression(expression).evaluateRow,
    from: expression.type,
    column: (parts[i] as { readonly type: FieldType }).type,
  }));
  const valueAt = (i: number, context: EvaluationContext): Datum => {
    const { value, from, column } = values[i] as (typeof values)[number];
    const datum = value(NO_ROW, context);
    if (datum === null) return null;
    const bound = keyBound(datum, from, column);
    return bound.kind === 'value' && bound.exact ? bound.floor : null;
  };
  const isIntHandle = table.pkIsHandle && (index === undefined || isClusteredKey(index));
  if (isIntHandle) {
    const prefix = codec.recordPrefix;
    return (context) => {
      const value = valueAt(0, context);
      tell(0, value);
      return value === null ? undefined : ((prefix + encodeIntHandle(value as number | bigint)) as Key);
    };
  }
  const indexCodec = index === undefined || isClusteredKey(index) ? undefined : codec.indexCodec(index);
  return (context) => {
    const row: Datum[] = [];
    for (let i = 0; i < values.length; i++) {
      const value = valueAt(i, context);
      if (value === null) return undefined;
      tell(i, value);
      row.push(value);
    }
    if (indexCodec !== undefined) return indexCodec.encodePrefix(row, context.timeZone);
    return (codec.recordPrefix + encodeHandleValues(table, row, context.timeZone)) as Key;
  };
}
