/** A reading thread of the model test. A failed assertion ends it. */

import assert from 'node:assert/strict';
import {
  batchesOver,
  type Key,
  nextKey,
  parentThreadLink,
  realEnv,
  SeededRandom,
  ThreadLink,
  type Ts,
  yieldNow,
} from '../../../base/index.ts';
import { DATA_FAMILY, dataKey, familyRange, plainUserKey } from '../../../tikv-lite/mvcc/keys.ts';
import { NotSharedError, SharedEngine } from '../../../tikv-lite/threads/shared-engine.ts';
import { SharedReads } from '../../../tikv-lite/threads/shared-reads.ts';
import { WriteLog } from '../../../tikv-lite/threads/write-log.ts';
import {
  CELLS,
  changesOf,
  decodeValue,
  encodeValue,
  LAST_COMMIT,
  type ReaderData,
  stall,
  TABLES,
  tablePrefix,
} from './model.ts';

/** Each reader stalls for a whole lap of the log in this scan. */
const STALLED_SCAN = 20;
const COMMITS_BEYOND_LAP = 1000;
/** The tables, and the key after them. */
const PARTS = [
  ...Array.from({ length: TABLES }, (_, table) => ({
    start: tablePrefix(table),
    end: `${tablePrefix(table)}~` as Key,
  })),
  { start: LAST_COMMIT },
];

const { port, data } = parentThreadLink()!;
const { seed, memory, cells } = data as ReaderData;
const random = new SeededRandom(realEnv.random.below(2 ** 30));
const link = new ThreadLink(batchesOver(port), realEnv.timers);
const writer = link.notified<{ release(view: number): void }>('writer');
const log = new WriteLog(memory);
const engine = new SharedEngine({ ...realEnv, log, cacheBytes: 1 << 20, release: writer.release });
const reads = new SharedReads(engine, log.maxTs, realEnv.timers);
link.serve('reader', engine);

const expected = new Map<Key, { commit: number; padding: number }>();
let modelledCommits = 0;
let scanCount = 0;
/** The last commit that a read at `ts` has seen. No later one may have a timestamp up to `ts`. */
let lastRead: { commit: number; ts: number } | undefined;

function catchUp(isAllowed: () => boolean): boolean {
  const acknowledged = Atomics.load(cells, CELLS.acknowledged);
  if (!isAllowed()) {
    Atomics.add(cells, CELLS.refusals, 1);
    return false;
  }
  const value = engine.get(dataKey(LAST_COMMIT));
  assert.ok((value === undefined ? 0 : decodeValue(value).commit) >= acknowledged, 'an acknowledged commit is missing');
  return true;
}

/** Stalls until the writer needs the part of the log that this thread pins. */
function stallForLap(): void {
  const { epoch } = log;
  const until = Atomics.load(cells, CELLS.acknowledged) + COMMITS_BEYOND_LAP;
  while (log.epoch === epoch && Atomics.load(cells, CELLS.acknowledged) < until) stall(5);
}

/** A scan returns the state after one commit, also if the thread stalls while the log moves on. */
async function checkScan(): Promise<void> {
  if (!catchUp(() => engine.catchUp())) return;
  if (++scanCount === STALLED_SCAN) stallForLap();
  else if (random.below(20) === 0) stall(random.below(60));
  const reverse = random.below(2) === 0;
  const ranges = random.below(2) === 0 ? [{ start: '' as Key }] : PARTS;
  const scans = ranges.map(async (range) => engine.scan(familyRange(DATA_FAMILY, range), 10_000, reverse));
  const found = (await Promise.all(scans)).flatMap((pairs) => (reverse ? pairs.toReversed() : pairs));
  const commits = found.length === 0 ? 0 : decodeValue(found.at(-1)!.value).commit;
  assert.ok(commits >= modelledCommits, 'a scan went back in time');
  while (modelledCommits < commits) {
    for (const [key, padding] of changesOf(seed, ++modelledCommits)) {
      if (padding === undefined) expected.delete(key);
      else expected.set(key, { commit: modelledCommits, padding });
    }
  }
  assert.deepEqual(
    found.map(({ key }) => plainUserKey(key)),
    [...expected.keys()].sort(),
    'a scan has other keys than the model',
  );
  for (const { key, value } of found) {
    const { commit, padding } = expected.get(plainUserKey(key))!;
    const isRight = encodeValue(commit, decodeValue(value).commitTs, padding).equals(value);
    assert.ok(isRight, 'a scan has another value than the model');
  }
  Atomics.add(cells, CELLS.checkedScans, 1);
}

/** A read that no prewrite blocks has seen everything that ever commits at or below its timestamp. */
function checkLocks(): void {
  const ts = Atomics.add(cells, CELLS.clock, 1) + 1;
  const range = { start: LAST_COMMIT, end: nextKey(LAST_COMMIT) };
  if (!catchUp(() => reads.canRead(BigInt(ts) as Ts, [range]))) return;
  const value = engine.get(dataKey(LAST_COMMIT));
  if (value === undefined) return;
  const { commit, commitTs } = decodeValue(value);
  if (lastRead !== undefined && commit > lastRead.commit) {
    assert.ok(commitTs > lastRead.ts, 'a commit came to lie below an earlier read');
    Atomics.add(cells, CELLS.checkedLocks, 1);
  }
  lastRead = { commit, ts };
}

for (;;) {
  try {
    if (random.below(8) === 0) await checkScan();
    else checkLocks();
  } catch (error) {
    if (!(error instanceof NotSharedError)) throw error;
  }
  if (random.below(4) === 0) stall(0.2);
  await yieldNow(realEnv.timers);
}
