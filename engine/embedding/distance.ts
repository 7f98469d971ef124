/** Exact distances between vectors, in WebAssembly SIMD. */

import { sqlErrors } from '../errors/sql-errors.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';
import { dimensionOf } from './vector-value.ts';
import { lazyWasmWorkspace } from './workspace.ts';

/** 'dot' is the inner product. */
export type Metric = 'cosine' | 'l2' | 'l1' | 'dot';

/** The metrics that a vector index supports, and the function that computes each. */
export const INDEX_FUNCTIONS = { cosine: 'vec_cosine_distance', l2: 'vec_l2_distance' } as const;
export type IndexMetric = keyof typeof INDEX_FUNCTIONS;

const KERNEL_STRIDE_BYTES = 8;
const wasmWorkspaceFor = lazyWasmWorkspace<Record<Metric, (size: number) => number>>(KERNEL_BYTES);

/** Throws error 1105. */
export function requireSameDimension(left: Uint8Array, right: Uint8Array): void {
  if (left.length !== right.length) throw sqlErrors.differentDimensions(dimensionOf(left), dimensionOf(right));
}

/** Returns null for the cosine distance of a zero vector. Throws error 1105 if the dimensions differ. */
export function vectorDistance(metric: Metric, left: Uint8Array, right: Uint8Array): number | null {
  requireSameDimension(left, right);
  const size = Math.max(1, Math.ceil(left.length / KERNEL_STRIDE_BYTES)) * KERNEL_STRIDE_BYTES;
  const { kernels, bytes } = wasmWorkspaceFor(2 * size);
  if (size > left.length) bytes.fill(0, left.length, 2 * size);
  bytes.set(left);
  bytes.set(right, size);
  const distance = kernels[metric](size);
  return Number.isFinite(distance) ? distance : null;
}
