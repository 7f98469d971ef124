/** Tests columnar replicas through SQL: their results, and when the row store is used instead. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, type ColumnarServer, startColumnarServer, untilAvailable } from './columnar-server.ts';

describe('the columnar engine', () => {
  let server: ColumnarServer;
  let client: Connection;

  before(async () => {
    server = await startColumnarServer();
    client = await server.connect();
    await client.query('create database d');
    await client.query('use d');
    await client.query(`create table item (id int primary key, name varchar(30), price decimal(10,2), day date,
      at datetime, stamp timestamp null, weight double, note text, kind enum('a','b'), code varbinary(8), big bigint)`);
    const rows = Array.from({ length: 3000 }, (_, i) => {
      const day = `2020-${String((i % 12) + 1).padStart(2, '0')}-${String((i % 28) + 1).padStart(2, '0')}`;
      const name = i % 17 === 0 ? 'null' : `'${i % 2 === 0 ? 'Tea' : 'tea'} ${i % 50}'`;
      const price = i % 13 === 0 ? 'null' : (i * 1.25 - 100).toFixed(2);
      const big = i % 100 === 0 ? '9007199254740993' : String(i);
      return `(${i}, ${name}, ${price}, '${day}', '${day} 12:00:00', '${day} 01:00:00', ${i / 7}, 'note ${i}', ${(i % 2) + 1}, x'0${i % 10}ff', ${big})`;
    });
    await client.query(`insert into item values ${rows.join(',')}`);
    await client.query('create table sale (item int, buyer varchar(20), amount int, key (item))');
    const sales = Array.from({ length: 5000 }, (_, i) => `(${(i * 7) % 3500}, 'buyer ${i % 90}', ${i % 11})`);
    await client.query(`insert into sale values ${sales.join(',')}, (null, null, null)`);
    await client.query('alter table item set tiflash replica 1');
    await client.query('alter table sale set tiflash replica 1');
    await untilAvailable(client);
  });

  after(() => server.close());

  const queries = [
    'select count(*) as n, sum(price) as s, avg(price) as a, min(price) as low, max(price) as high from item',
    "select count(*) as n from item where name = 'TEA 4'",
    "select id, name from item where name like '%4%' and price between 10 and 200.005 order by id",
    'select name, count(*) as n, sum(price * 2 - 1) as s from item group by name order by n, name limit 20',
    "select year(day) as y, month(day) as m, sum(weight) > 0 as w from item where day >= '2020-03-05' group by y, m",
    'select * from item where id in (1, 17, 100, 2999)',
    'select kind, count(distinct name) as n, max(note) as last from item group by kind',
    'select stamp, count(*) as n from item group by stamp having n > 30',
    'select big, count(*) as n from item where big > 2990 group by big',
    'select i.name, sum(s.amount) as n from item i join sale s on s.item = i.id group by i.name',
    'select count(*) as n, count(s.item) as m from item i left join sale s on s.item = i.id and s.amount > 5',
    'select count(*) as n from item where id not in (select item from sale where item is not null)',
    'select count(*) as n from item where id not in (select item from sale)',
    'select count(*) as n from sale where not exists (select * from item where id = item)',
    'select buyer, amount from sale s where exists (select * from item i where i.id = s.item and i.price > s.amount) order by buyer, amount limit 50',
    'select id from item i where id < 20 and exists (select * from sale s where s.item = i.id and s.amount > i.id)',
    'select id, name from item i where id < 20 and not exists (select * from sale s where s.item = i.id and s.amount > 9)',
    'select item, buyer from sale a where amount is null and not exists (select * from sale b where b.item = a.item)',
    "select id from item i where id < 90 and exists (select * from sale s where s.buyer = concat('buyer ', i.id))",
    'select case when price > 100 then 1 when price is null then 2 else 0 end as c, count(*) as n from item group by c',
    'select a.code, b.id from item a join item b on a.id + 1 = b.id where a.id < 5',
    'select distinct kind, code from item order by code, kind',
    'select sum(id) as s from item where not (price > 5 or name is null)',
    'select max(c) as most from (select name, count(*) as c from item group by name) as t',
    'select id, row_number() over (partition by kind order by id desc) as r from item where id < 9',
    'select sum(id / 7) * 1000000 as s, avg(id / 7) * 1000000 as a, avg(id) * 1000000 as b, max(id / 7) * 1000000 as m from item',
    'select sum(price / 7) * 1000000 as s, sum(id / price) * 1000000 as t, avg(price) / 3 * 3 as a from item where price <> 0',
    'select kind, sum(id / 7) * 1000000 as s, avg(price) * 1000000 as a from item group by kind',
    'select item, sum(amount / 3) * 1000000 as s, sum(if(amount > 5, amount / 3, 1) * 3) as t from sale where item < 30 group by item',
    'select id, id / 7 as q, id / 7 * 1000000 as m, concat(id / 7) as t from item where id / 3 > 0.3333 and id < 9',
    'select id / 30000 as q, count(*) as n from item where id < 20 group by q',
    'select ifnull(price, 0) + id as x from item where id < 30',
    'select id, if(id % 2 = 0, id, price) as p, coalesce(price, 7) as c from item where id < 30',
    'select min(if(id > 5, price, id)) as low, sum(if(id > 5, price, id)) as s from item',
    'select if(id > 5, price, 1) as p, count(*) as n from item where id < 40 group by p',
    'select id, price * 12345678901234.5 as large from item where id > 2990',
    'select count(*) as n from sale s where amount > (select avg(amount) from sale x where x.item = s.item)',
    'select i.id, t.n from item i join (select item, count(*) as n from sale group by item) t on t.item = i.id where i.id < 50',
    'select count(*) as n from item i, sale s where (i.id = s.item and i.id < 9) or (i.id = s.item and s.amount = 10)',
    'select count(*) as n from item i where i.id < 90 and not exists (select * from sale s where s.item = i.id)',
    "select id from item where day > '2020-12-20' and id in (5, 11, 2999) or price = 33.75",
    "select count(*) as n from item where note like 'NOTE 1%' and name like 't%4' and note not like '%9'",
    "select upper(right(note, 1)) as r, count(*) as n from item where substring(note, 6, 1) in ('1', '3', 'x') group by r",
    "select id, concat(left(name, 2), '!') as c from item where left(name, 2) > 'ta' and id < 60",
  ];

  for (const sql of queries) {
    it(`a columnar query returns the same result as the row store: ${sql}`, async () => {
      const { queries: answered = 0 } = server.sql.columnar?.queries ?? {};
      assert.ok((await answerOf(client, sql)).length > 0);
      assert.equal(server.sql.columnar?.queries.queries, answered + 1);
    });
  }

  it('keeps groups distinct when grouping by three small integer columns', async () => {
    await client.query('create table dice (a int, b int, c int)');
    const rows = Array.from({ length: 300 }, (_, i) => `(${i % 3},${Math.floor(i / 3) % 10},${Math.floor(i / 30)})`);
    await client.query(`insert into dice values ${rows.join(',')}`);
    await client.query('alter table dice set tiflash replica 1');
    await untilAvailable(client);
    const groups = await answerOf(client, 'select a, b, c, count(*) as n from dice group by a, b, c');
    assert.ok(groups.length === 300 && groups.every(({ n }) => n === 1));
  });

  it('raises warnings only for rows that pass the filter', async () => {
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    await client.query('select cast(name as signed) as n from item where id in (2, 4)');
    assert.equal((await rowsOf(client, 'show warnings')).length, 2);
    await client.query('set tidb_isolation_read_engines = default');
  });

  it('returns correct results in another time zone and over the binary protocol', async () => {
    await client.query("set time_zone = '+05:30'");
    await answerOf(client, "select id, stamp from item where stamp > '2020-12-28 00:00:00'");
    await client.query('set time_zone = default');
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    const [rows] = await client.execute('select sum(amount) as n from sale where item < ?', [10]);
    assert.deepEqual(rows, [{ n: '97' }]);
    await client.query('set tidb_isolation_read_engines = default');
  });

  it('the columnar engine is chosen by a hint, or automatically for queries over many rows', async () => {
    const engineOf = async (sql: string): Promise<boolean> => {
      const lines = await rowsOf(client, `explain format=brief ${sql}`);
      return lines.some(({ task }) => task === 'mpp[tiflash]');
    };
    // Under load the server may not have counted the rows yet.
    await client.query('analyze table item, sale');
    assert.equal(await engineOf('select sum(amount) from sale'), false);
    assert.equal(await engineOf('select /*+ read_from_storage(tiflash[sale]) */ sum(amount) from sale'), true);
    assert.equal(await engineOf('select /*+ read_from_storage(tiflash[s]) */ sum(amount) from sale s'), true);
    assert.equal(await engineOf('select sum(a.amount + b.amount) from sale a, sale b, item'), true);
    await client.query('create table plain (id int)');
    await client.query('select /*+ read_from_storage(tiflash[plain]) */ * from plain');
    const [warning] = await rowsOf(client, 'show warnings');
    assert.equal(warning?.['Code'], 1815);
  });

  const analyzed = async (sql: string): Promise<string> => {
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    const [row] = await rowsOf(client, `explain analyze ${sql}`);
    await client.query('set tidb_isolation_read_engines = default');
    return String(row?.['EXPLAIN']).replace(/\(cost=[^)]*\) |time=\S+ /g, '');
  };

  it('filters strings in one pass, and scans only rows that can match the join', async () => {
    const sql = "select count(*) as n from item i join sale s on s.item = i.id where i.name = 'TEA 4'";
    const [{ n } = {}] = await answerOf(client, sql);
    const text = await analyzed(sql);
    assert.doesNotMatch(text, /loops=(?!1 )/);
    assert.match(text, new RegExp(`scan on (s|sale) .*actual rows=${n} `));
  });

  it('reports operator statistics and skipped blocks in EXPLAIN ANALYZE', async () => {
    await client.query('create table event (id int primary key, at int, day date)');
    const rows = Array.from({ length: 20_000 }, (_, i) => `(${i},${i >> 2},'${2000 + (i >> 10)}-01-01')`);
    await client.query(`insert into event values ${rows.join(',')}`);
    await client.query('alter table event set tiflash replica 1');
    await untilAvailable(client);
    const sql = 'select at, count(*) as n from event where at between 10 and 12 and id > 0 group by at';
    assert.equal((await answerOf(client, sql)).length, 3);
    assert.equal(
      await analyzed(sql),
      [
        '-> Group aggregate: count(0)  (actual rows=3 loops=1 engine=columnar)',
        '    -> Filter: ((event.at >= 10) and (event.at <= 12) and (event.id > 0))  (actual rows=12 loops=1 engine=columnar)',
        '        -> Columnar scan on event  (actual rows=12 loops=1 engine=columnar skipped=2/3 packs)',
        '',
      ].join('\n'),
    );
    assert.match(await analyzed("select sum(at) from event where day >= '2019-01-01'"), /skipped=2\/3 packs/);
    await client.query('create table moment (at int)');
    await client.query('insert into moment values (4500), (3), (null)');
    await client.query('alter table moment set tiflash replica 1');
    await untilAvailable(client);
    const joined = 'select sum(id) as s from event where at in (select at from moment)';
    assert.deepEqual({ ...(await answerOf(client, joined))[0] }, { s: '72060' });
    assert.match(await analyzed(joined), /on event .* skipped=1\/3 packs/, 'the keys of a join skip packs too');
  });

  it('fails with error 1815 if a query needs the row store but only the columnar engine is allowed', async () => {
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    const refused = { errno: 1815 };
    await assert.rejects(client.query('select * from plain'), refused);
    await assert.rejects(client.query('select * from sale for update'), refused);
    await client.query('begin');
    await client.query('update sale set amount = 100 where item = 7');
    await assert.rejects(client.query('select sum(amount) from sale'), refused);
    await client.query('rollback');
    await assert.rejects(client.query("set tidb_isolation_read_engines = 'disk'"), { errno: 1231 });
    await client.query('set tidb_isolation_read_engines = default');
  });

  it('a historical read of a dropped column falls back to the row store', async () => {
    await client.query('create table past (id int primary key, gone int, kept int)');
    await client.query('insert into past values (1, 10, 1)');
    await client.query('alter table past set tiflash replica 1');
    await untilAvailable(client);
    const ts = await server.store.storage.currentTs();
    await client.query('alter table past drop column gone');
    await client.query(`set tidb_snapshot = '${ts}'`);
    const hinted = 'select /*+ read_from_storage(tiflash[past]) */ sum(gone) as s from past';
    assert.deepEqual(await rowsOf(client, hinted), [{ s: '10' }]);
    assert.deepEqual(await answerOf(client, 'select sum(kept) as s from past'), [{ s: '1' }]);
    await client.query("set tidb_isolation_read_engines = 'tiflash'");
    await assert.rejects(client.query(hinted), { errno: 1815, message: /no longer has column gone/ });
    await client.query("set tidb_snapshot = '', tidb_isolation_read_engines = default");
  });

  it('builds a new replica while the unused columnar process is still shutting down', async () => {
    await client.query('drop database d');
    await client.query('create database d');
    await client.query('create table d.next (id int primary key)');
    await client.query('alter table d.next set tiflash replica 1');
    await untilAvailable(client);
    await client.query('use d');
    assert.deepEqual(await answerOf(client, 'select count(*) as n from next'), [{ n: 0 }]);
    assert.deepEqual(server.failures, []);
  });
});
