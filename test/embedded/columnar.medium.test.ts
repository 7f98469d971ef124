import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pause, realEnv } from '../../base/index.ts';
import { Shoal } from '../../embedded/index.ts';

async function untilAvailable(db: Shoal): Promise<void> {
  for (;;) {
    const { rows } = await db.query('select AVAILABLE as ready from information_schema.tiflash_replica');
    if (rows.every((row) => row['ready'] === 1)) return;
    await pause(realEnv.timers, 10);
  }
}

it('an embedded database supports columnar replicas', async () => {
  await using db = await Shoal.create();
  await db.run('create table t (id int primary key, a int, s varchar(20))');
  await db.query('insert into t values (1, 10, ?), (2, 20, ?), (3, 30, ?)', ['x', 'y', 'x']);
  await db.run('alter table t set tiflash replica 1');
  await untilAvailable(db);
  await db.run("set tidb_isolation_read_engines = 'tiflash'");
  await db.query('insert into t values (4, 40, ?)', ['y']);
  const { rows } = await db.query('select s, sum(a) as n from t group by s order by s');
  assert.deepEqual(rows, [
    { s: 'x', n: '40' },
    { s: 'y', n: '60' },
  ]);
});

it('a columnar replica stays in sync with tables that use AUTO_RANDOM or SHARD_ROW_ID_BITS', async () => {
  await using db = await Shoal.create();
  await db.run('create table r (id bigint primary key auto_random, a int)');
  await db.run('create table s (a int) shard_row_id_bits = 15');
  for (const table of ['r', 's']) {
    for (let a = 1; a <= 5; a++) await db.run(`insert into ${table} (a) values (${a})`);
    await db.run(`alter table ${table} set tiflash replica 1`);
  }
  await untilAvailable(db);
  for (const table of ['r', 's']) {
    await db.run(`insert into ${table} (a) values (6)`);
    await db.run(`update ${table} set a = 20 where a = 2`);
    await db.run(`delete from ${table} where a = 3`);
  }
  await db.run("set tidb_isolation_read_engines = 'tiflash'");
  for (const table of ['r', 's'])
    assert.deepEqual((await db.query(`select sum(a) as n from ${table}`)).rows, [{ n: '36' }]);
});
