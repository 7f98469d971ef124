/**
 * The heap itself as the last word on memory. Accounts work with estimates and know nothing of each other; whoever is about to
 * make something large, or something that stays, asks here, too.
 */

import { forgetSoftMaps } from '../soft-map.ts';
import type { Host } from './env.ts';

const MEGABYTE = 1024 * 1024;

/** The part of a heap's limit that is for young objects, and of no use to those that last. */
export const YOUNG_BYTES = 48 * MEGABYTE;

/** What has to stay free of the rest. V8 gives up long before it is full: above four fifths, once collecting takes most of its time. */
interface Margin {
  readonly share: number;
  readonly mostBytes: number;
}

/** Where the first is touched garbage is collected; what lives then has to leave the second. */
const SHORT: Margin = { share: 0.2, mostBytes: 256 * MEGABYTE };
const FULL: Margin = { share: 0.3, mostBytes: 384 * MEGABYTE };

function touches({ share, mostBytes }: Margin, host: Host, moreBytes: number): boolean {
  const oldBytes = Math.max(host.heapLimitBytes - YOUNG_BYTES, host.heapLimitBytes / 2);
  return host.heapUsedBytes() + moreBytes > oldBytes - Math.min(mostBytes, share * oldBytes);
}

/** Keeps what is worth more than a collection of garbage, and less than a statement that fails. */
export interface Keeper {
  /** Answers whether there was anything. */
  giveUp(): boolean;
}

const keepers = new Set<WeakRef<Keeper>>();
const goneKeepers = new FinalizationRegistry<WeakRef<Keeper>>((keeper) => keepers.delete(keeper));

/** For as long as it lives. */
export function askWhenHeapIsFull(keeper: Keeper): void {
  const reference = new WeakRef(keeper);
  keepers.add(reference);
  goneKeepers.register(keeper, reference);
}

/** Costs a full collection where the heap is nearly full, and nothing otherwise. */
export function hasHeapRoom(host: Host, bytes: number): boolean {
  if (!touches(SHORT, host, bytes)) return true;
  forgetSoftMaps();
  host.collectGarbage?.();
  if (!touches(FULL, host, bytes)) return true;
  let wasAnyKept = false;
  for (const keeper of keepers) if (keeper.deref()?.giveUp() === true) wasAnyKept = true;
  if (wasAnyKept) host.collectGarbage?.();
  return !touches(FULL, host, bytes);
}

/** For those who need little and go on in any case. */
export function relieveHeap(host: Host): void {
  if (touches(SHORT, host, 0)) forgetSoftMaps();
}
