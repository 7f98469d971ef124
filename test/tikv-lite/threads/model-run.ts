/**
 * Runs a real engine against reading threads, which compare what they see with a model. The write log and the memtables are
 * tiny, so the log wraps and overflows, and flushes and compactions are frequent. Threads stall, and readers are killed.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  batchesOver,
  keyOf,
  NO_TS,
  pause,
  realEnv,
  SeededRandom,
  startThread,
  ThreadLink,
  yieldNow,
} from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import type { WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import type { PrewriteRequest } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { dataKey } from '../../../tikv-lite/mvcc/keys.ts';
import { MaxTs } from '../../../tikv-lite/mvcc/max-ts.ts';
import type { ViewReader } from '../../../tikv-lite/threads/published-view.ts';
import { ReadPublisher } from '../../../tikv-lite/threads/read-publisher.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';
import { CELLS, changesOf, encodeValue, type ReaderData, stall } from './model.ts';

export const FAULTS = [
  'max_ts is read before the announcement',
  'the announcement ends before the write',
  'a write is published entry by entry',
  'pins are ignored',
] as const;
export type Fault = (typeof FAULTS)[number];

const READER = fileURLToPath(new URL('./model-reader.js', import.meta.url));
const READERS = 2;
const { timers } = realEnv;

/** Runs until `isDone`, and returns the counts of what was checked. Rejects with the first failure of a reader. */
export async function runModel(seed: number, isDone: (counts: Counts) => boolean, fault?: Fault): Promise<Counts> {
  const random = new SeededRandom(seed);
  const { path, remove } = await temporaryDirectory();
  const options = { directory: join(path, 'db'), disk: realEnv.disk, timers, writeBufferBytes: 128 << 10 };
  const engine = await openLevelEngine(options);
  const publisher = new ReadPublisher({ engine, timers, logBytes: 512 << 10, lockedRanges: () => [] });
  const { log } = publisher;
  const maxTs = new MaxTs();
  maxTs.includeReadsOf(log.maxTs);
  const cells = new Int32Array(new SharedArrayBuffer(4 * CELLS.count));
  let [commits, kills] = [0, 0];
  let failure: string | undefined;
  const counts = () => ({
    commits,
    kills,
    overflows: log.epoch,
    laps: Math.floor(log.position / log.bytes.length),
    scans: cells[CELLS.checkedScans]!,
    locks: cells[CELLS.checkedLocks]!,
    refusals: cells[CELLS.refusals]!,
  });

  const startReader = () => {
    const thread = startThread(READER, 256, { seed, memory: publisher.memory, cells } satisfies ReaderData);
    const link = new ThreadLink(batchesOver(thread), timers);
    const views = publisher.subscribe(link.remote<ViewReader>('reader'));
    link.serve('writer', views);
    const ended = thread.ending.then(({ lastWords }) => {
      if (lastWords !== '') failure ??= lastWords;
      link.close();
      views.close();
    });
    return (): Promise<void> => {
      thread.close();
      return ended;
    };
  };

  const addEntry = log.addEntry.bind(log);
  log.addEntry = (chunk, entry) => {
    if (fault === 'pins are ignored') log.pinnedFrom = log.position;
    const fits = addEntry(chunk, entry);
    if (fault === 'a write is published entry by entry') log.publish();
    if (random.below(40) === 0) stall(0.3);
    return fits;
  };

  const commit = async (): Promise<void> => {
    const changes = changesOf(seed, ++commits);
    const request = { mutations: [...changes.keys()].map((key) => ({ key })), startTs: NO_TS, minCommitTs: NO_TS };
    const maybeStall = (): void => stall(random.below(4) === 0 ? 0.3 : 0);
    const early = maxTs.current;
    maybeStall();
    const announcement = publisher.announce(request as unknown as PrewriteRequest);
    const commitTs = Number(fault === 'max_ts is read before the announcement' ? early : maxTs.current) + 1;
    if (fault === 'the announcement ends before the write') publisher.end(announcement, false);
    maybeStall();
    const operations = [...changes].map(([key, padding]): WriteOperation => {
      if (padding === undefined) return { kind: 'delete', key: dataKey(key) };
      return { kind: 'put', key: dataKey(key), value: encodeValue(commits, commitTs, padding) };
    });
    const written = engine.write(operations, { sync: false });
    publisher.end(announcement, false);
    Atomics.store(cells, CELLS.acknowledged, commits);
    maybeStall();
    await (engine.pendingBytes > 64 << 10 ? written : yieldNow(timers));
  };

  const killers = Array.from({ length: READERS }, startReader);
  try {
    let compacting: Promise<void> | undefined;
    while (failure === undefined && !isDone(counts())) {
      await commit();
      if (random.below(1000) === 0) compacting = engine.compactRange(keyOf('d'), keyOf('e'));
      // Publishing resumes only after a pause.
      if (!publisher.isPublishing) await pause(timers, 20);
      if (commits % 3000 === 0) {
        await killers.shift()!();
        killers.push(startReader());
        kills++;
      }
    }
    await compacting;
  } finally {
    for (const kill of killers) await kill();
    const pinnedBytes = log.position - log.pinnedFrom;
    publisher.close();
    assert.equal(log.position - log.pinnedFrom, 0, `dead readers pin ${pinnedBytes} bytes of the log`);
    await engine.close();
    await remove();
  }
  if (failure !== undefined) throw new Error(failure);
  return counts();
}

export type Counts = Readonly<
  Record<'commits' | 'kills' | 'overflows' | 'laps' | 'scans' | 'locks' | 'refusals', number>
>;
