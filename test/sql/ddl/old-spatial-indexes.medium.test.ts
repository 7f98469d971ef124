/**
 * Tests the spatial indexes of version 0.3.0, which have no entries. The folder `spatial-0.3.0` has an embedded snapshot
 * and a backup that this version wrote after running the `contents.sql` there.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pause, realEnv } from '../../../base/index.ts';
import { Shoal, Snapshot } from '../../../embedded/index.ts';
import { openBackedServer } from '../../backup/backed-server.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';

const files = await unpackDirectory(
  join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'ddl', 'spatial-0.3.0'),
);
after(() => rm(files, { recursive: true }));

const SEARCHES = [
  ['place', 'by_p', 'SELECT id FROM geo.place WHERE MBRIntersects(p, POINT(5, 2))', '85'],
  ['zone', 'by_area', 'SELECT name FROM geo.zone WHERE ST_Contains(area, ST_SRID(POINT(-179, -17), 4326))', 'Fiji'],
] as const;

/** `rows` returns each row as its values with spaces between them. */
async function assertBackfilled(rows: (sql: string) => Promise<readonly string[]>): Promise<void> {
  for (const [table, index, search, found] of SEARCHES) {
    for (let usesIndex = false; !usesIndex; await pause(realEnv.timers, 20)) {
      usesIndex = (await rows(`EXPLAIN FORMAT=TREE ${search}`)).join().includes(`using ${index}`);
      assert.deepEqual(await rows(search), [found]);
    }
    assert.match((await rows(`CHECK TABLE geo.${table}`)).join(), /status OK$/);
  }
  assert.match(
    (await rows('SHOW CREATE TABLE geo.place')).join(),
    /SPATIAL KEY `by_p` \(`p`\) COMMENT 'kept',\s+KEY `v`/,
  );
}

test('spatial indexes in a snapshot of an older version are backfilled', { timeout: 120_000 }, async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(join(files, 'geo.snapshot')) });
  await assertBackfilled(async (sql) => (await db.query(sql)).rows.map((row) => Object.values(row).join(' ')));
});

test('spatial indexes in a backup of an older version are backfilled without a binlog entry', {
  timeout: 120_000,
}, async () => {
  await using server = await openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
  await server.rows(`RESTORE DATABASE * FROM 'local://${join(files, 'backup')}'`);
  await assertBackfilled((sql) => server.rows(sql));
  await server.sql.query('CREATE DATABASE later');
  const events = (await server.rows('SHOW BINLOG EVENTS')).join();
  assert.match(events, /CREATE DATABASE later/);
  assert.doesNotMatch(events, /ALTER TABLE/);
});
