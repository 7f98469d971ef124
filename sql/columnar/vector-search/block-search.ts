/** The search in one block: through the clusters of its index, nearest first, or else through all its rows. */

import { readBinary, type Steps } from '../../../base/index.ts';
import { allRows, type ColumnInfo, vectorDistance } from '../../../engine/index.ts';
import type { VectorProbe } from '../../planning/plan/physical-plan.ts';
import type { KeyList } from '../storage/row-keys.ts';
import type { BlockState } from '../storage/table-view.ts';
import { type VectorAt, vectorsOf } from '../storage/vector-index/build-index.ts';
import { type CodeChunk, isSameIndex } from '../storage/vector-index/index-format.ts';
import type { IndexVectorSpace } from '../storage/vector-index/index-space.ts';
import { Centroids, ClusterScan, positionOfLeast } from '../storage/vector-index/kernels.ts';
import type { SegmentIndex } from '../storage/vector-index/segment-index.ts';
import { indexedColumn, originalDefaultVector } from '../storage/vector-index/table-indexes.ts';
import { ROWS_PER_YIELD, type RowFilter } from './block-filter.ts';
import type { Candidates } from './candidates.ts';

/** What the blocks of one search share. */
export interface Search {
  readonly probe: VectorProbe;
  readonly column: ColumnInfo;
  readonly space: IndexVectorSpace;
  readonly vector: Uint8Array;
  readonly point: Float32Array;
  readonly pointLength: number;
  /** A row is skipped if its estimated distance exceeds the search radius by this many standard deviations. */
  readonly deviations: number;
  readonly candidates: Candidates;
}

/** The relative error of points and distances in float32. */
const FLOAT_ERROR = 1e-6;
/** The variance of rounding to an integer. */
const ROUNDING_VARIANCE = 1 / 12;
/** The bounds from a code are this many standard deviations wider than those from sign bits, which costs little. */
const EXTRA_CODE_DEVIATIONS = 1.5;

export class BlockSearch {
  readonly #search: Search;
  readonly #state: BlockState;
  readonly #keyPrefix: string;
  readonly #filter: RowFilter | undefined;
  readonly #index: SegmentIndex | undefined;
  /** The squared distance to each centroid, or Infinity once the cluster has been visited. */
  #centroidDistances: Float32Array | undefined;
  readonly clusterCount: number;
  /** The number of the last visit whose centroid was within the search radius, or 0. */
  lastVisitWithinRadius = 0;
  /** The number of clusters that were visited. */
  visits = 0;

  constructor(search: Search, state: BlockState, keyPrefix: string, filter: RowFilter | undefined) {
    const wanted = indexedColumn(search.column, search.probe.metric);
    this.#search = search;
    this.#state = state;
    this.#keyPrefix = keyPrefix;
    this.#filter = filter;
    this.#index = state.vectorIndexes?.find(({ stored }) => isSameIndex(stored, wanted));
    this.clusterCount = this.#index?.stored.clusterCount ?? 0;
  }

  get hasUnclusteredRows(): boolean {
    const directory = this.#index?.cachedDirectory ?? this.#index?.directory();
    return directory === undefined || directory.extreme.length + directory.undefined.length + directory.null.length > 0;
  }

  /** Adds the rows that are in no cluster, with their exact distances. */
  *scanUnclustered(): Steps<void> {
    const { probe, column, vector, candidates } = this.#search;
    const { contents } = this.#state;
    let vectorAt: VectorAt | undefined;
    const exactly = (row: number): number | undefined => {
      vectorAt ??= vectorsOf(contents.part(column.id), originalDefaultVector(column));
      const own = vectorAt(row);
      if (own === null && probe.skipsNullVectors) return undefined;
      return (own?.length === vector.length ? vectorDistance(probe.metric, own, vector) : null) ?? probe.nullDistance;
    };
    const directory = this.#index?.directory();
    yield* this.#scan(directory === undefined ? allRows(contents.length) : [...directory.extreme], exactly);
    if (directory === undefined || probe.nullDistance > candidates.radius) return;
    yield* this.#scan(
      [...directory.undefined, ...(probe.skipsNullVectors ? [] : directory.null)],
      () => probe.nullDistance,
    );
  }

  *#scan(all: readonly number[], distanceOf: (row: number) => number | undefined): Steps<void> {
    const { candidates } = this.#search;
    let keys: KeyList | undefined;
    for (let from = 0; from < all.length; from += ROWS_PER_YIELD) {
      const rows = all.slice(from, from + ROWS_PER_YIELD);
      for (const at of this.#filter?.(rows) ?? allRows(rows.length)) {
        const distance = distanceOf(rows[at]!);
        if (distance === undefined || distance > candidates.radius) continue;
        keys ??= this.#state.contents.keys();
        candidates.add({ key: this.#keyPrefix + keys.keyAt(rows[at]!), least: distance, greatest: distance });
      }
      yield;
    }
  }

  /** Searches the nearest cluster that has not been visited. There must be one. */
  visitNextCluster(): void {
    const { space, point, deviations } = this.#search;
    const index = this.#index!;
    const directory = (this.#centroidDistances && index.cachedDirectory) ?? index.directory();
    this.#centroidDistances ??= new Centroids(directory.centroids, space.width).distancesTo(point);
    const cluster = positionOfLeast(this.#centroidDistances);
    const distance = Math.sqrt(this.#centroidDistances[cluster]!);
    this.#centroidDistances[cluster] = Number.POSITIVE_INFINITY;
    let reach = this.#radiusWithErrorMargin(distance);
    this.visits++;
    if (distance <= reach) this.lastVisitWithinRadius = this.visits;
    if (distance - directory.radii[cluster]! > reach) return;

    const signs = index.signBitsOf(directory, cluster);
    const centroid = directory.centroids.subarray(cluster * space.width, (cluster + 1) * space.width);
    const scan = new ClusterScan(point, centroid, distance, signs);
    const near = scan.candidatesWithinRadius(reach, deviations);
    if (near.length === 0) return;
    const passing = this.#filter?.(near.map((position) => scan.rowAt(position))).map((at) => near[at]!) ?? near;
    if (passing.length === 0) return;
    const codes = index.codes(directory, cluster);
    for (const position of passing) {
      if (scan.mayBeWithinRadius(position, reach) && this.#refineDistanceEstimate(codes, position, scan))
        reach = this.#radiusWithErrorMargin(distance);
    }
  }

  /** Returns the radius between points, with room for the error in distances of this magnitude. */
  #radiusWithErrorMargin(distance: number): number {
    const { space, candidates, pointLength } = this.#search;
    return space.fromMetric(candidates.radius) + FLOAT_ERROR * (pointLength + distance);
  }

  /** Returns whether the row is a candidate, which may have reduced the radius. */
  #refineDistanceEstimate({ scales, codes, keyEnds, keys }: CodeChunk, position: number, scan: ClusterScan): boolean {
    const { space, candidates, pointLength, deviations } = this.#search;
    const scale = scales[position]!;
    const distance = scan.distanceToCode(codes, position, scale);
    // The rounding error has a part along the line to the query, and a part across it that only adds to the distance.
    const variance = ROUNDING_VARIANCE * scale * scale;
    const along = (deviations + EXTRA_CODE_DEVIATIONS) * Math.sqrt(variance) + FLOAT_ERROR * (pointLength + distance);
    const nearest = distance > along ? distance - along : 0;
    const squared = nearest * nearest - variance * space.width;
    const least = squared > 0 ? space.toMetric(Math.sqrt(squared)) : 0;
    if (least > candidates.radius) return false;
    const key = this.#keyPrefix + readBinary(keys, keyEnds[position]!, keyEnds[position + 1]!);
    candidates.add({ key, least, greatest: space.toMetric(distance + along) });
    return true;
  }
}
