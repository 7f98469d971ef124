/** The situations of pushdown on TiKV that small random queries do not reach. Each case creates its own tables. */

import assert from 'node:assert/strict';
import type { Comparison, Counts, Session } from './session.ts';

/** `other` is a second session in the same database. */
type Case = (session: Session, other: Session) => Promise<void>;

const MANY_ROWS = 3000;

async function fill(session: Session, table: string, rows: number, values: (id: number) => string): Promise<void> {
  for (let from = 0; from < rows; from += 1000) {
    const some = Array.from({ length: Math.min(1000, rows - from) }, (_, i) => `(${values(from + i)})`);
    await session.query(`insert into ${table} values ${some.join(', ')}`);
  }
}

/** Asserts that the stores evaluate exactly these executors, with the same outcome as the gateway. */
async function pushes(session: Session, text: string, executors: readonly string[]): Promise<Comparison & Counts> {
  const comparison = await session.same(text);
  assert.equal(comparison.pushed.error, undefined, text);
  assert.deepEqual(comparison.executors, executors, `EXPLAIN of ${text}`);
  assert.ok(comparison.evaluated > 0, `no store has evaluated ${text}`);
  assert.equal(comparison.fallback, 0, `the gateway has fallen back for ${text}`);
  return comparison;
}

async function fallsBack(session: Session, text: string): Promise<Comparison & Counts> {
  const comparison = await session.same(text);
  assert.ok(comparison.fallback > 0, `the gateway has not fallen back for ${text}`);
  return comparison;
}

export const CASES: Readonly<Record<string, Case>> = {
  async 'results of several pages, and a refusal after the first'(session) {
    await session.query('create table paged (id int primary key, v bigint, note varchar(2000))');
    await fill(session, 'paged', MANY_ROWS, (id) =>
      id === 2900 ? `${id}, ${2n ** 62n}, '\u{2f800}'` : `${id}, ${(id * 7919) % 5000}, 'n'`,
    );
    const ranges = '(id < 1500 or id between 1600 and 2147 or id = 2200 or id > 2300)';
    for (const [text, executors] of [
      ['select id, note from paged where v > 10', ['Selection']],
      [`select id, note from paged where v > 10 and ${ranges} order by id desc`, ['Selection']],
      [`select v, count(*), any_value(note) from paged where ${ranges} group by v`, ['HashAgg']],
      ['select id, note from paged where v > 10 limit 1000', ['Limit', 'Selection']],
    ] as const) {
      assert.ok((await pushes(session, text, executors)).evaluated > 1, `${text} has only one page`);
    }
    // TiKV cannot compare the note of row 2900.
    const refused = await fallsBack(session, "select id, note from paged where note <> 'x'");
    assert.ok(refused.evaluated > 0, 'no page preceded the refusal');
    assert.equal(refused.pushed.rows?.length, MANY_ROWS);
    const failed = await fallsBack(session, 'select count(*) from paged where v * 2 > 0');
    assert.match(failed.pushed.error ?? '', /^1690 BIGINT value is out of range/);
    await pushes(session, 'select id from paged where v > 10 order by v limit 2100', ['Selection']);
  },

  async 'vectors, which do not compare like their bytes'(session) {
    await session.query('create table points (id int primary key, a vector(1), b vector(1), note varchar(9))');
    await session.query(`insert into points values
      (1, '[1]', '[2]', '[1]'), (2, '[2]', '[-1]', '[3]'), (3, '[-1]', '[1]', '[-1.0]'), (4, '[0]', '[-0]', '[0]')`);
    for (const text of [
      "select id from points where a = '[1]'",
      'select id from points where a = note',
      'select id from points where a = b',
      'select id from points where a < b',
      'select id from points order by a limit 2',
      'select min(a), max(a) from points',
      'select id from points where length(cast(note as vector)) = 4',
    ])
      assert.equal((await session.same(text)).pushed.error, undefined, text);
    await pushes(session, 'select a from points where id % 2 = 0 and b is not null', ['Selection']);
  },

  async 'global indexes'(session) {
    await session.query(`create table parts (id int, code int, v int, unique key (code) global, key (v) global)
      partition by range (id) (partition p0 values less than (20), partition p1 values less than (40),
        partition p2 values less than maxvalue)`);
    await fill(session, 'parts', 60, (id) => `${id}, ${100 - id}, ${id % 7}`);
    await session.query('alter table parts truncate partition p1');
    for (const text of [
      'select count(*), max(code) from parts force index (code) where code > 45 and code % 2 = 0',
      'select v, count(*) from parts partition (p2) force index (v) where v > 1 group by v',
      'select * from parts force index (v) where v > 4 and id % 2 = 0 order by code limit 5',
    ])
      assert.ok((await session.same(text)).pushed.rows?.length, text);
  },

  async 'long values'(session) {
    await session.query('create table wide (id int primary key, v int, body longtext, doc json, key (v))');
    await fill(session, 'wide', 6, (id) => `${id}, ${id % 3}, repeat('é', ${id === 4 ? 100_000 : 900}), '[${id}]'`);
    await pushes(session, 'select sum(length(body)), max(body) from wide where id + v > 0', ['HashAgg', 'Selection']);
    await pushes(session, 'select * from wide where id + v <> 5', ['Selection']);
    await pushes(session, 'select * from wide order by id % 2 limit 3', ['TopN']);
    await fallsBack(session, 'select * from wide where id + v > 0');
    await fallsBack(session, 'select body, count(*) from wide group by body');
    assert.deepEqual(
      (await session.same('select * from wide force index (v) where v = 1 and id + v > 0')).executors,
      [],
    );
  },

  async 'characters and orders in which TiKV differs'(session) {
    await session.query('create table texts (id int primary key, s varchar(9), b varchar(9) collate utf8mb4_bin)');
    await session.query("insert into texts values (1, 'b', 'a'), (2, 'B', 'a\\t'), (3, '\u4e3d', 'a ')");
    await pushes(session, "select id from texts where s = 'b' or b = 'a'", ['Selection']);
    assert.deepEqual((await session.same("select id from texts where b < 'a'")).executors, []);
    for (const character of ['\u{2cea1}', '\u{2f800}', 'b\u{e0067}']) {
      await session.query(`replace into texts values (4, '${character}', '')`);
      await fallsBack(session, "select id from texts where s in ('b', '\u4e3d')");
    }
  },

  async 'the repeated hour'(session) {
    await session.query('create table times (id int primary key, at timestamp)');
    await session.query("set time_zone = '+00:00'");
    await fill(session, 'times', 8, (id) => `${id}, '2021-10-30 23:30:00' + interval ${id * 30} minute`);
    await session.query("set time_zone = 'Europe/Berlin'");
    await pushes(session, "select id, unix_timestamp(at) from times where at > '2021-10-31 01:45:00'", ['Selection']);
    await pushes(session, 'select unix_timestamp(at), count(*) from times group by at', ['HashAgg']);
    await pushes(session, 'select unix_timestamp(max(at)) from times where id % 8 < 4', ['HashAgg', 'Selection']);
    const both = await session.same("select id from times where at = '2021-10-31 02:30:00'");
    assert.deepEqual(both.pushed.rows, [['2'], ['4']]);
  },

  async 'parameters that TiKV must not get'(session) {
    await session.query('create table numbers (id int primary key, v bigint)');
    await session.query('insert into numbers values (1, -9223372036854775808), (2, 5), (3, null)');
    await session.query("prepare remainder from 'select id from numbers where v % ? = 0 order by v limit ?'");
    await session.query("prepare first_rows from 'select id from numbers where v <> ? limit ?'");
    for (const values of ['@a = 5, @b = 2', '@a = 0', '@a = -1', '@a = 1, @b = 0', '@b = 100000']) {
      await session.query(`set ${values}`);
      for (const name of ['remainder', 'first_rows']) await session.same(`execute ${name} using @a, @b`);
    }
  },

  async 'constants that warn or fail'(session) {
    await session.query('create table dates (id int primary key, k int, d date, key (k))');
    await fill(session, 'dates', 4, (id) => `${id}, ${id}, '2021-02-0${id + 1}'`);
    const warned = await session.same(
      "select * from dates force index (k) where k > 0 and d in ('2021-02-31', '2021-02-03')",
    );
    assert.deepEqual(warned.pushed.rows, [['2', '2', '2021-02-03']]);
    assert.notDeepEqual(warned.pushed.warnings, []);
    for (const condition of ["id > 9 and d <> '2021-02-31'", "d <> '2021-02-31'"])
      assert.match((await session.same(`select id from dates where ${condition}`)).pushed.error ?? '', /^1525 /);
  },

  async "the transaction's own writes"(session) {
    await session.query('create table own (id int primary key, v int)');
    await fill(session, 'own', 20, (id) => `${id}, ${id}`);
    await session.query('begin');
    await session.query('update own set v = 100 where id = 3');
    await session.query('delete from own where id = 4');
    assert.deepEqual((await session.same('select sum(v) from own where v > 2')).pushed.rows, [['280']]);
    await pushes(session, 'select sum(v) from own where id > 10', ['HashAgg']);
    await session.query('rollback');
  },

  async 'locks and splits'(session, other) {
    await session.query('create table account (id int primary key, balance int)');
    await fill(session, 'account', 100, (id) => `${id}, 100`);
    const total = async (): Promise<void> => {
      const { pushed } = await pushes(session, 'select sum(balance), count(*) from account', ['HashAgg']);
      assert.deepEqual(pushed.rows, [['10000', '100']]);
    };
    const transfer = (from: number): string =>
      `update account set balance = balance + if(id = ${from}, -7, 7) where id in (${from}, ${99 - from})`;
    for (let round = 0; round < 4; round++) {
      // The split makes the gateway's region stale, and the prepared transaction leaves locks in both halves.
      await other.query(`split table account by (${20 * round + 20})`);
      await total();
      for (const text of ["xa start 'pushdown'", transfer(round), "xa end 'pushdown'", "xa prepare 'pushdown'"])
        await other.query(text);
      const text = `select balance from account where balance <> 100 and id + 0 = ${round}`;
      try {
        await total();
        assert.deepEqual((await pushes(session, text, ['Selection'])).pushed.rows, []);
      } finally {
        await other.query("xa commit 'pushdown'");
      }
      assert.deepEqual((await pushes(session, text, ['Selection'])).pushed.rows, [['93']]);
      await Promise.all([other.query(transfer(round + 10)), total()]);
    }
  },
};
