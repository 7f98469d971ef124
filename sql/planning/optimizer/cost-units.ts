/**
 * The cost model. One unit is the work of reading one row in key order from the cache and decoding it. The optimizer's
 * choices, the costs that EXPLAIN shows and the decision to move a query to a helper process all use these costs.
 */

import type { IndexInfo } from '../../../engine/index.ts';

/** The CPU time of one unit, for rows of 200 bytes. */
export const MICROS_PER_UNIT = 0.3;

/** Positioning a scan at the start of a range. */
export const SEEK_COST = 2;
/** One read of a skip scan or loose index scan, which cannot be batched because it depends on the read before it. */
export const SKIP_SCAN_READ_COST = 50;
/** Fetching the row that an index entry points to. */
export const LOOKUP_COST = 3;
/** The extra cost of a key that is not cached. The block that is read for it mostly holds unwanted rows. */
export const DISK_SEEK_COST = 20;
/** Reading one row from a columnar replica. */
export const COLUMNAR_ROW_COST = 0.01;
/** The cost of an operator of the columnar engine, relative to the same operator of the row engine. */
export const COLUMNAR_COST_FACTOR = 0.08;
/** Setting up the loops over one scan of a columnar replica. */
export const COLUMNAR_SCAN_START_COST = 1500;
/** Waiting for the replicas to catch up, and sending a query to their process. */
export const COLUMNAR_QUERY_COST = 12_000;
/** Receiving one row from the coprocessor of a store, or passing one on to a helper process. */
export const ROW_TRANSFER_COST = 3;
/** One read request of a helper process, and its response. */
export const PROXIED_READ_COST = 130;
/** The time that the process which holds the replicas waits for a range or a batch of keys from the row store. */
export const REMOTE_READ_COST = 1000;

/** Evaluating a filter or a projection for one row. */
export const ROW_EVAL_COST = 0.5;
/** Testing a condition on one JSON document or geometry, which neither engine can vectorize. */
export const JSON_OR_SPATIAL_FILTER_COST = 2;
/** Keeping one row in a hash table. */
export const HASH_BUILD_COST = 1.5;
/** Probing another table with one row's key, without the cost of the rows that are found. */
export const HASH_PROBE_COST = 3;
/** Producing one row of a join. */
export const JOIN_OUTPUT_COST = 0.5;
/** Comparing one pair of rows in a nested-loop join. */
export const PAIR_COMPARE_COST = 0.2;
/** Copying one row into the buffer of a blocking operator and out again. */
export const ROW_BUFFER_COST = 14;
/** Running an index lookup for one left row of a nested-loop join, without the cost of what it reads. */
export const APPLY_ROW_COST = 12;
/** Starting one execution of a correlated subquery, without the cost of what it reads. */
export const SUBPLAN_START_COST = 40;
/** One comparison of a sort. */
const SORT_COMPARISON_COST = 0.2;

/** A sort with a LIMIT keeps only the `wanted` rows in its heap. */
export function sortCost(rows: number, wanted: number | undefined): number {
  return rows * SORT_COMPARISON_COST * Math.log2(2 + Math.min(rows, wanted ?? rows));
}

/** The cost per row of a scan that reads `index`, or the table itself if that is undefined. */
export function scannedRowCost(index: IndexInfo | undefined, isCovering: boolean): number {
  return index === undefined || isCovering ? 1 : 1 + LOOKUP_COST;
}

/** The cost of a hash join without that of its inputs and its output. */
export function hashJoinCost(buildRows: number, probeRows: number): number {
  return buildRows * HASH_BUILD_COST + probeRows;
}

/** The cost of reads from the row store in a columnar plan. `localCost` is what they would cost in the server. */
export function remoteReadCost(localCost: number, requests: number): number {
  return localCost * ROW_TRANSFER_COST + requests * REMOTE_READ_COST;
}

/** Returns the first of the candidates with the lowest cost, or undefined if there are none. */
export function cheapest<T extends { readonly cost: number }>(candidates: readonly T[]): T | undefined {
  if (candidates.length === 0) return undefined;
  return candidates.reduce((best, next) => (next.cost < best.cost ? next : best));
}
