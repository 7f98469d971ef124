/** Validates the definitions of vector indexes, in the syntax of TiDB or of MariaDB. */

import type { IndexId } from '../../../base/index.ts';
import {
  type ColumnInfo,
  INDEX_FUNCTIONS,
  type IndexInfo,
  type IndexMetric,
  isVectorIndex,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { findNamed } from '../../schema/find-named.ts';
import { type DdlContext, reportAsWarning } from './ddl-context.ts';

interface VectorIndexRequest {
  readonly type: string;
  readonly parts: readonly ddl.KeyPart[];
  readonly options: Partial<ddl.IndexOptions> | undefined;
}

/** The values of MariaDB's option DISTANCE. */
export const DISTANCE_NAMES = { cosine: 'cosine', l2: 'euclidean' } as const;
const DISTANCE_METRICS: readonly IndexMetric[] = ['cosine', 'l2'];

export function isVectorRequest({ type, options }: VectorIndexRequest): boolean {
  return type === 'vector' || options?.using === 'hnsw' || (options?.distance ?? options?.neighbors) !== undefined;
}

/** Throws error 8200 or 1072. */
export function buildVectorIndex(
  context: DdlContext,
  request: VectorIndexRequest,
  columns: readonly ColumnInfo[],
  { id, name }: { readonly id: number; readonly name: string },
): IndexInfo {
  const { type, options } = request;
  if (context.job === undefined) throw sqlErrors.invalidVectorIndex('a temporary table cannot have one');
  if (type !== 'vector' && type !== 'index') throw sqlErrors.invalidVectorIndex(`it cannot be ${type.toUpperCase()}`);
  if ((options?.using ?? 'hnsw') !== 'hnsw' || options?.parser !== undefined || options?.global === true)
    throw sqlErrors.invalidVectorIndex('it cannot have another type than HNSW, have a parser, or be GLOBAL');
  const { columnName, metric } = indexedDistance(request);
  const column = findNamed(columns, columnName);
  if (column === undefined) throw sqlErrors.keyColumnDoesNotExist(columnName);
  checkColumn(column);
  if (options?.neighbors !== undefined) reportAsWarning(context.statement, sqlErrors.ignoredNeighbors());
  return {
    id: id as IndexId,
    name,
    columns: [{ columnOffset: column.offset, prefixLength: -1, descending: false }],
    unique: false,
    primary: false,
    invisible: options?.visible === false,
    kind: 'vector',
    metric,
    comment: options?.comment ?? '',
    state: 'public',
  };
}

function indexedDistance({ type, parts, options }: VectorIndexRequest): { columnName: string; metric: IndexMetric } {
  const [part] = parts;
  if (part === undefined || parts.length > 1 || part.descending)
    throw sqlErrors.invalidVectorIndex('it must have exactly one key part, without DESC');
  if (part.kind === 'column') {
    // The binlog's form of the index has a prefix length, because MySQL needs one.
    if (part.length !== undefined && type === 'vector') throw sqlErrors.wrongSubKey();
    const metric = DISTANCE_METRICS.find((each) => DISTANCE_NAMES[each] === (options?.distance ?? DISTANCE_NAMES.l2));
    if (metric === undefined) throw sqlErrors.invalidVectorIndex('DISTANCE must be COSINE or EUCLIDEAN');
    return { columnName: part.name.name, metric };
  }
  const call = part.expression.kind === 'call' && part.expression.args.length === 1 ? part.expression : undefined;
  const metric = DISTANCE_METRICS.find((each) => INDEX_FUNCTIONS[each] === call?.name);
  const column = call?.args[0];
  if (metric === undefined || column?.kind !== 'column' || options?.distance !== undefined)
    throw sqlErrors.invalidVectorIndex('its expression must be VEC_COSINE_DISTANCE(column) or VEC_L2_DISTANCE(column)');
  return { columnName: column.name.name, metric };
}

function checkColumn({ name, type }: ColumnInfo): void {
  if (type.vector?.dimension === undefined)
    throw sqlErrors.invalidVectorIndex(`column '${name}' must be a VECTOR with a fixed dimension`);
}

/** Checks that the columns of an altered table still suit its vector indexes. Throws error 8200. */
export function checkVectorIndexes({ columns, indexes }: TableInfo): void {
  for (const index of indexes.filter(isVectorIndex)) checkColumn(columns[index.columns[0]!.columnOffset]!);
}
