/**
 * Tests a binlog file that one transaction has grown beyond the 32-bit positions of event headers. The test file is
 * sparse.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realEnv, type Ts } from '../../../base/index.ts';
import { readCheckpoint, writeCheckpoint } from '../../../binlog/files/checkpoint.ts';
import { EVENT, ServedLog } from '../../../binlog/index.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';
import { entryOf, openLog, SETTINGS, START_TS, UUID } from './histories.ts';

test('beyond 4 GiB, positions wrap around in event headers, but the binlog position does not', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'shoal-four-gib-'));
  const directory = join(parent, 'binlog');
  const { disk, timers } = realEnv;
  try {
    await (await openLog(realEnv, { directory })).close();
    const place = (await readCheckpoint(disk, directory)) ?? assert.fail();
    const position = 2 ** 32 - 200;
    const hole = await disk.open(`${directory}/binlog.000001`, { create: false });
    await hole.truncate(position);
    await hole.close();
    const settings = { ...SETTINGS, maxFileBytes: 2 ** 33 };
    await writeCheckpoint(disk, directory, { ...place, position, settings });

    const files = await openLog(realEnv, { directory });
    const ts = (START_TS + 5n) as Ts;
    await files.append(entryOf({ ts, settings, pieces: [100, 100, 100] }));
    await files.append(entryOf({ ts, settings, pieces: [100] }));
    files.markResolved(ts);
    await files.close();
    const again = await openLog(realEnv, { directory });
    const client = new CollectingClient();
    const log = new ServedLog({ files: again, timers, serverUuid: UUID, catchUp: () => Promise.resolve() });
    await log.dump({ ...REQUEST, position }, client);
    const events = client.read().filter(({ type }) => type !== EVENT.rotate && type !== EVENT.formatDescription);
    assert.equal(events.length, 8);
    let end = position;
    for (const { nextPosition, body } of events) {
      end += body.length + 23;
      assert.equal(nextPosition, end % 2 ** 32);
    }
    assert.equal(log.written.position, end);
    assert.ok(end > 2 ** 32);
    await again.close();
  } finally {
    await rm(parent, { recursive: true });
  }
});
