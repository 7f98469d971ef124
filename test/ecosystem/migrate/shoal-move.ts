/** The steps of "Migrating" in docs/operate/tikv.md: a server under write load moves to a cluster, and then follows it. */

import assert from 'node:assert/strict';
import { MigrateProcess } from '../../support/migrate-process.ts';
import { rowsOf, SOURCE_PASSWORD, type Source, type Target, waitUntil, withServer } from './servers.ts';
import { checkCutOver, followBack, pauseIfBehind } from './whole-move.ts';
import { createShop, Workload } from './workload.ts';

const SHOP_ROWS = 500;
const EXPIRED = 'SELECT COUNT(*) FROM extras.visit WHERE seen < NOW() - INTERVAL 1 DAY';

/** The source pauses its TTL jobs, so a row that expires on the target is a difference. */
const EXTRAS = `SET GLOBAL tidb_ttl_job_enable = OFF; CREATE DATABASE extras; USE extras;
  CREATE TABLE visit (id INT PRIMARY KEY, seen DATETIME) TTL = seen + INTERVAL 1 DAY TTL_JOB_INTERVAL = '1s';
  INSERT INTO visit VALUES (1, '2020-01-01'), (2, '2090-01-01');
  CREATE TABLE spread (id BIGINT PRIMARY KEY AUTO_RANDOM, v INT); INSERT INTO spread (v) VALUES (1), (2), (3);
  ALTER TABLE spread SET TIFLASH REPLICA 1; CREATE RESOURCE GROUP reports RU_PER_SEC = 100`;

export async function moveFromShoal(source: Source, target: Target): Promise<void> {
  const migrate = (...args: string[]): Promise<string> =>
    new MigrateProcess(target.port, args, SOURCE_PASSWORD).expect(0);
  await source.connection.query(EXTRAS);
  await createShop(source, SHOP_ROWS);
  const workload = new Workload(false);
  let isDone = false;
  const writing = withServer(source.port, (writer) =>
    workload.run(
      writer,
      () => isDone,
      () => pauseIfBehind(target),
    ),
  );
  const [copied] = await Promise.all([migrate(source.url).finally(() => (isDone = true)), writing]);
  console.log(`  copied and compared during ${workload.rounds} transactions`);
  assert.match(copied, /Checksums are equal/);
  assert.match(
    copied,
    /columnar replicas are not copied.*extras\.spread\n.*resource groups are not copied.*: reports\n/,
  );
  // The binlog quotes this name, which is no difference.
  await source.connection.query('CREATE PROCEDURE extras.guide(manual INT) SELECT manual + 1');
  await migrate();
  await source.connection.query('DROP PROCEDURE extras.guide');
  await source.connection.query('SET GLOBAL tidb_ttl_job_enable = ON');
  await waitUntil('the row has expired', async () => (await rowsOf(source, EXPIRED)).join() === '0');

  await source.connection.query('SET GLOBAL super_read_only = ON');
  const startMs = performance.now();
  const output = await migrate('--cutover');
  console.log(`  cut over in ${Math.round(performance.now() - startMs)} ms`);
  await withServer(target.port, async (shoal) => {
    await checkCutOver(source, shoal);
    await followBack(source, shoal, output, workload);
    await shoal.connection.query("INSERT INTO extras.visit VALUES (3, '2020-01-01')");
    await waitUntil('the target expires rows', async () => (await rowsOf(shoal, EXPIRED)).join() === '0');
  });
}
