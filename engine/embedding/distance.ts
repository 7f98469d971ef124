/** Exact distances between vectors, in WebAssembly SIMD where it is available. */

import { viewOf } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';
import { dimensionOf, FLOAT_BYTES } from './vector-value.ts';
import { hasWebAssembly, lazyWasmWorkspace } from './workspace.ts';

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
  const distance = hasWebAssembly() ? simdDistance(metric, left, right) : scalarDistance(metric, left, right);
  return Number.isFinite(distance) ? distance : null;
}

function simdDistance(metric: Metric, left: Uint8Array, right: Uint8Array): number {
  const size = Math.max(1, Math.ceil(left.length / KERNEL_STRIDE_BYTES)) * KERNEL_STRIDE_BYTES;
  const { kernels, bytes } = wasmWorkspaceFor(2 * size);
  if (size > left.length) bytes.fill(0, left.length, 2 * size);
  bytes.set(left);
  bytes.set(right, size);
  return kernels[metric](size);
}

/** Sums the even and the odd elements separately, as the two SIMD lanes do, so that the result is rounded alike. */
function scalarDistance(metric: Metric, left: Uint8Array, right: Uint8Array): number {
  const [first, second] = [viewOf(left), viewOf(right)];
  const sum = (term: (a: number, b: number) => number): number => {
    const lanes = [0, 0];
    for (let i = 0; i < dimensionOf(left); i++)
      lanes[i % 2]! += term(first.getFloat32(i * FLOAT_BYTES, true), second.getFloat32(i * FLOAT_BYTES, true));
    return lanes[0]! + lanes[1]!;
  };
  if (metric === 'l1') return sum((a, b) => Math.abs(a - b));
  if (metric === 'l2') return Math.sqrt(sum((a, b) => (a - b) * (a - b)));
  const product = sum((a, b) => a * b);
  if (metric === 'dot') return product;
  return 1 - Math.max(-1, Math.min(1, product / Math.sqrt(sum((a) => a * a) * sum((_, b) => b * b))));
}
