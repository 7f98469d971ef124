/**
 * Measures how far LevelDB's compactions lag, and derives the rate at which the engine should be written to.
 *
 * LevelDB stops all writes at 12 tables in level 0. It always compacts the level that is furthest above its target size,
 * so level 0 waits whenever a deeper level lags. The number of its tables rises and falls with every compaction, but the
 * total size of the first three levels changes smoothly. That size is therefore the main signal.
 */

import { MEGABYTE } from '../../base/index.ts';
import type { LevelSize } from '../kv/kv-engine.ts';
import type { ManifestTable } from './recovery/manifest.ts';

/** These values are compiled into LevelDB. */
const LEVELS = 7;
const LEVEL_0_TARGET_TABLES = 4;
const LEVEL_0_STOP_TABLES = 12;
const LEVELS_1_AND_2_TARGET_BYTES = 110 * MEGABYTE;

/** For each signal, the values at which the debt is 0 and 1. */
type Ramp = readonly [from: number, to: number];
const TABLES_RAMP: Ramp = [7, LEVEL_0_STOP_TABLES];
const TIMES_TARGET_RAMP: Ramp = [1.5, LEVEL_0_STOP_TABLES / LEVEL_0_TARGET_TABLES];
/** The lowest rate applies well before 64 MB, at which the store stops all writes. */
const PENDING_BYTES_RAMP: Ramp = [32 * MEGABYTE, 52 * MEGABYTE];
/** A smaller write buffer means a small memory budget, so the ramp shrinks with it, to a quarter at most. */
const FULL_RAMP_BUFFER_BYTES = 20 * MEGABYTE;

const MAX_BYTES_PER_SECOND = 128 * MEGABYTE;
const MIN_BYTES_PER_SECOND = MEGABYTE / 4;

function debtOn([from, to]: Ramp, value: number): number {
  return Math.min(1, Math.max(0, (value - from) / (to - from)));
}

export function levelSizes(tables: readonly ManifestTable[]): readonly LevelSize[] {
  const levels = Array.from({ length: LEVELS }, () => ({ files: 0, bytes: 0 }));
  for (const { level, sizeBytes } of tables) {
    levels[level]!.files++;
    levels[level]!.bytes += sizeBytes;
  }
  return levels;
}

/**
 * Returns a number from 0 (no lag) to 1 (writes stop). It is above 0 only while LevelDB has work that will lower it.
 * `pendingBytes` are the writes that wait for a flush.
 */
export function compactionDebt(levels: readonly LevelSize[], writeBufferBytes: number, pendingBytes: number): number {
  const { files, bytes } = levels[0]!;
  // LevelDB leaves a few tables in level 0 however large they are.
  const upperBytes = Math.min(bytes, files * writeBufferBytes) + levels[1]!.bytes + levels[2]!.bytes;
  const targetBytes = LEVEL_0_TARGET_TABLES * writeBufferBytes + LEVELS_1_AND_2_TARGET_BYTES;
  const rampShare = Math.min(1, Math.max(1 / 4, writeBufferBytes / FULL_RAMP_BUFFER_BYTES));
  return Math.max(
    debtOn(TABLES_RAMP, files),
    debtOn(TIMES_TARGET_RAMP, upperBytes / targetBytes),
    debtOn(PENDING_BYTES_RAMP, pendingBytes / rampShare),
  );
}

/** Returns bytes per second. The rate falls exponentially, so that it settles equally well on fast and slow disks. */
export function writeRateAt(debt: number): number | undefined {
  return debt === 0 ? undefined : MAX_BYTES_PER_SECOND * (MIN_BYTES_PER_SECOND / MAX_BYTES_PER_SECOND) ** debt;
}
