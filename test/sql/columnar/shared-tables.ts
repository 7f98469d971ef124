/**
 * Tables that are sharded over several columnar nodes, and queries that cover each way of exchanging rows between
 * nodes.
 */

import type { Connection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { untilAvailable } from './columnar-server.ts';

const CUSTOMERS = 60;

/** Keys that are shared, sent to one side, to the other and to both; groups that are whole on a node and others. */
export const QUERIES: readonly string[] = [
  'select * from item where price > 20',
  'select count(*) as n, sum(price) as s, avg(price) as a, min(note) as m, max(at) as x from item',
  'select count(*) as n, sum(price) as s from item where price < 0',
  'select orderId, count(*) as n, avg(price) as a from item group by orderId',
  'select note, count(distinct orderId) as n, sum(distinct line) as s from item group by note',
  'select note, group_concat(line order by orderId, line) as l from item group by note',
  'select customerId, year(day) as y, sum(total) as s from orders group by customerId, y with rollup',
  'select distinct note from item',
  'select distinct orderId, note from item',
  'select o.id, sum(i.price) as s from orders o join item i on i.orderId = o.id group by o.id having s > 60',
  'select c.name, sum(o.total) as s from customer c join orders o on o.customerId = c.id group by c.name',
  `select c.name, count(*) as n, sum(i.price) as s from customer c join orders o on o.customerId = c.id
    join item i on i.orderId = o.id where c.id < 40 group by c.name`,
  'select c.name, o.id from customer c left join orders o on o.customerId = c.id and o.total > 90',
  'select name from customer where id not in (select customerId from orders where total > 50)',
  'select name from customer c where exists (select 1 from orders o where o.customerId = c.id and o.total > 95)',
  'select count(*) as n from orders a join orders b on a.customerId = b.customerId and a.id < b.id',
  'select count(*) as n from item a join item b on a.note = b.note and a.line = b.line',
  'select count(*) as n from customer a join customer b on a.id < b.id',
  `select o.id, o.total from orders o
    where o.total > (select avg(total) from orders p where p.customerId = o.customerId) + 40`,
  'select id, total from orders order by total desc, id limit 7',
  'select id, total from orders order by total desc, id limit 5 offset 3',
  'select total from orders where total > (select avg(total) from orders) order by total, id',
  'select id, row_number() over (partition by customerId order by id) as r from orders',
  'select id from orders where total > 95 union all select orderId from item where price > 29',
  'select id from orders where total > 90 union select orderId from item where price > 28',
  `with big as (select customerId, sum(total) as s from orders group by customerId)
    select a.customerId, b.s from big a join big b on a.customerId = b.customerId where a.s > 300`,
  'select big, count(*) as n from wide group by big',
  'select w.big, v.id from wide w join wide v on w.big = v.big',
  'select * from wide',
];

export async function fillShared(client: Connection, orderCount: number, replicas = 1): Promise<void> {
  await client.query('create table customer (id int primary key, name varchar(20))');
  await client.query('create table orders (id bigint primary key, customerId int, total decimal(10,2), day date)');
  await client.query(`create table item (orderId bigint, line int, price double, note varchar(10), at datetime(6),
    primary key (orderId, line) clustered)`);
  await client.query(
    'create table wide (id int, big bigint unsigned, b varbinary(9), j json, t time, d decimal(40,20))',
  );
  const random = new SeededRandom(3);
  const customers = Array.from({ length: CUSTOMERS }, (_, id) => `(${id - 5}, 'name ${id % 50}')`);
  await client.query(`insert into customer values ${customers.join()}`);
  const orders: string[] = [];
  const items: string[] = [];
  for (let id = -20; id < orderCount - 20; id++) {
    const customer = random.below(20) === 0 ? 'null' : random.below(CUSTOMERS);
    orders.push(`(${id}, ${customer}, ${random.below(10_000) / 100}, '20${10 + random.below(9)}-01-02')`);
    for (let line = random.below(4); line > 0; line--) {
      const note = random.below(9) === 0 ? 'null' : `'note ${random.below(6)}'`;
      items.push(`(${id}, ${line}, ${random.below(120) / 4}, ${note}, '2020-01-01 10:00:00.${line}')`);
    }
  }
  await client.query(`insert into orders values ${orders.join()}`);
  await client.query(`insert into item values ${items.join()}`);
  await client.query(`insert into wide values (1, 18446744073709551615, x'00ff', '{"a": [1, 2.5]}', '-20:01:02', 1e-20),
    (2, 9007199254740993, null, '"x"', null, 12345678901234567890.5), (3, null, '', null, '838:00:00', null),
    (4, 18446744073709551615, 'a', 'null', '00:00:01', -0.5), (5, 7, 'b', '7', null, 7)`);
  for (const name of ['customer', 'orders', 'item', 'wide'])
    await client.query(`alter table ${name} set tiflash replica ${replicas}`);
  await untilAvailable(client);
}
