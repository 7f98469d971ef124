/** Tests the amount of data read that a coprocessor response reports. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { bytesOfPairs, type KeyRange, realEnv, type TableId, type Ts } from '../../../base/index.ts';
import {
  encodeIntHandle,
  fieldTypes,
  findTimeZone,
  RowEncoder,
  recordKey,
  recordRange,
  type SqlMode,
} from '../../../engine/index.ts';
import { runCoprocessor } from '../../../tikv-lite/coprocessor/endpoint.ts';
import type { CoprocessorRequest } from '../../../tikv-lite/coprocessor/request.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import { dataKey } from '../../../tikv-lite/mvcc/keys.ts';
import { readPackedPage } from '../../../tikv-lite/mvcc/packed-page.ts';
import { LockedRead, type ReadTs, readPage, readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { encodeVersion } from '../../../tikv-lite/mvcc/version.ts';
import { column, table as tableOf } from '../../engine/encoding/fixtures.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

/** The first pages of a scan are pairs, the later ones bytes. */
const ROWS = 1000;
const id = 7 as TableId;
const value = column(0, 'v', fieldTypes.int());
const table = tableOf([value], [], { id });
const timeZone = findTimeZone('UTC')!;

const request: CoprocessorRequest = {
  dag: { scan: { table, index: undefined, offsets: [0], types: [fieldTypes.int()], reverse: false }, executors: [] },
  ranges: [recordRange(id)],
  at: readTsOf(3n as Ts),
  bypass: undefined,
  parameters: [],
  settings: { sqlMode: {} as SqlMode, timeZone, statementKind: 'select', ignoreErrors: false, maxAllowedPacket: 1 },
  pageRows: 100_000,
};

test('examined rows and bytes are exact for rows written to the LevelDB WAL in descending key order', async () => {
  const directory = await temporaryDirectory();
  const { timers, disk } = realEnv;
  const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk });
  try {
    const encoder = new RowEncoder([value]);
    const rows = Array.from({ length: ROWS }, (_, i) => ROWS - i).map((row) => ({
      key: recordKey(id, encodeIntHandle(row)),
      value: encoder.encode([row], timeZone),
    }));
    const puts = rows.map((row) => ({
      kind: 'put' as const,
      key: dataKey(row.key),
      value: encodeVersion({ kind: 'put', startTs: 1n as Ts, commitTs: 2n as Ts, value: row.value }),
    }));
    for (let at = 0; at < ROWS; at += ROWS / 4) await engine.write(puts.slice(at, at + ROWS / 4), { sync: true });
    const region = {
      scanPacked: (range: KeyRange, at: ReadTs, limit: number) => readPackedPage(engine, range, at, limit),
      scan: (range: KeyRange, at: ReadTs, limit: number) => readPage(engine, range, at, limit, false),
      batchGet: () => assert.fail('there are no single keys'),
      pause: () => Promise.resolve(),
    };
    const reply = await runCoprocessor(region, request);
    assert.ok(!(reply instanceof LockedRead) && reply.kind === 'rows');
    assert.deepEqual(reply.examined, { rows: rows.length, bytes: bytesOfPairs(rows) });
  } finally {
    await engine.close();
    await directory.remove();
  }
});
