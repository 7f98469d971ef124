/**
 * Translator tests that the statement cases cannot express: DDL with rows, large transactions, and a log that starts
 * later.
 */

import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Key, realEnv, Task, TemporaryFiles, type Ts } from '../../../base/index.ts';
import {
  assignEventPositions,
  type CommittedTransaction,
  EVENT,
  MAGIC,
  type MappedTable,
  type ParsedEvent,
  ROWS_FLAG,
  readEvents,
  readRows,
  readTableMap,
  type TransactionItem,
  Translator,
} from '../../../binlog/index.ts';
import { encodeIntHandle, RowEncoder, recordKey, type TimeZone } from '../../../engine/index.ts';
import { eventLines } from '../statements/event-lines.ts';
import { openLoggedServer } from '../statements/logged-server.ts';

let server: Awaited<ReturnType<typeof openLoggedServer>>;
let temporaryFiles: TemporaryFiles;

before(async () => {
  server = await openLoggedServer();
  await server.log(['CREATE DATABASE d', 'USE d']);
  const directory = join(tmpdir(), `shoal-translate-${process.pid}`);
  temporaryFiles = new TemporaryFiles(realEnv.disk, { directory, quotaBytes: 1 << 30 });
});

after(async () => {
  await temporaryFiles.close();
  await server.close();
});

/** Opens a translator on the current schema, as a new node would. */
function openTranslator(): Translator {
  return new Translator({
    databases: server.catalog.snapshot().databases.values(),
    settings: { serverId: 7, serverVersion: '8.0.44', maxFileBytes: 1 << 30, rowMetadata: 'full', eventFormat: 8 },
    temporaryFiles,
    storage: server.catalog.storage,
    task: new Task(realEnv),
    host: realEnv.host,
  });
}

async function translate(translator: Translator, items: readonly TransactionItem[]): Promise<readonly ParsedEvent[]> {
  const pages = [items, []];
  const transaction: CommittedTransaction = {
    startTs: 1n as Ts,
    commitTs: 2n as Ts,
    next: () => pages.shift() ?? [],
    close: () => undefined,
  };
  const [entry] = (await translator.translate(transaction)).entries;
  assert.ok(entry !== undefined);
  const pieces: Buffer[] = [];
  for (let piece = await entry.next(); piece.length > 0; piece = await entry.next()) pieces.push(piece);
  entry.close();
  const events = Buffer.concat(pieces);
  assert.equal(events.length, entry.byteLength);
  assignEventPositions(events, MAGIC.length);
  return [...readEvents(events, 0)];
}

function insertsInto(name: string, count: number, text: string, perStatement: number): TransactionItem[] {
  const table = server.catalog.snapshot().table('d', name);
  assert.ok(table !== undefined);
  const encoder = new RowEncoder(table.columns.slice(1));
  return Array.from({ length: count }, (_, i) => ({
    kind: 'key',
    order: 2 ** 28 * (1 + Math.floor(i / perStatement)) + (i % perStatement),
    key: recordKey(table.id, encodeIntHandle(i)) as Key,
    before: undefined,
    after: encoder.encode([`${text} ${i}`], { name: 'UTC' } as TimeZone),
  }));
}

test('CREATE TABLE … SELECT is logged as one transaction, and not at all if it fails', async () => {
  const lines = eventLines(await server.log(['CREATE TABLE c (id INT PRIMARY KEY) SELECT 1 AS id, 2 AS n']));
  assert.match(lines[1] ?? '', /CREATE TABLE `c` \(.*`id` int NOT NULL,.*`n` .*\) START TRANSACTION$/);
  assert.deepEqual(
    lines.map((line) => line.split(' ', 2).join(' ')),
    ['begin', 'query [use=d', 'map d.c', 'write c', 'xid'],
  );
  const statement = 'CREATE TABLE twice (id INT PRIMARY KEY) SELECT 1 AS id UNION ALL SELECT 1';
  assert.deepEqual(eventLines(await server.log([statement])), []);
});

test('CREATE TABLE … SELECT logs rows in the order of its query, however many batches it writes', async () => {
  const digits = '(VALUES ROW(0), ROW(1), ROW(2), ROW(3), ROW(4), ROW(5), ROW(6), ROW(7))';
  const query = `SELECT a.n + 8 * b.n + 64 * c.n + 512 * d.n AS id FROM ${[...'abcd'].map((name) => `${digits} ${name} (n)`)}`;
  const ids = Array.from({ length: 4096 }, (_, id) => id);
  for (const [name, order, expected] of [
    ['falling', 'id DESC', ids.toReversed()],
    ['rotated', '(id + 2048) % 4096', ids.map((id) => (id + 2048) % 4096)],
  ] as const) {
    const events = await server.log([`CREATE TABLE ${name} (PRIMARY KEY (id)) ${query} ORDER BY ${order}`]);
    const table = readTableMap(events.find(({ type }) => type === EVENT.tableMap)?.body ?? assert.fail());
    const rows = events
      .filter(({ type }) => type === EVENT.writeRows)
      .flatMap(({ type, body }) => readRows(type, body, table).rows.map(({ after }) => after?.[0]));
    assert.deepEqual(rows, expected);
  }
});

test('the table id in TABLE_MAP changes with DDL, and does not depend on when the binlog started', async () => {
  const events = await server.log([
    'CREATE TABLE n (id INT PRIMARY KEY, v VARCHAR(300) DEFAULT "x")',
    'INSERT INTO n VALUES (1, "a")',
    'ALTER TABLE n ADD INDEX (v)',
    'INSERT INTO n VALUES (2, "a")',
    'ALTER TABLE n ALTER v SET DEFAULT "y"',
    'INSERT INTO n VALUES (3, "a")',
    'TRUNCATE n',
    'INSERT INTO n VALUES (4, "a")',
  ]);
  const numbers = events.filter(({ type }) => type === EVENT.tableMap).map(({ body }) => readTableMap(body).number);
  assert.equal(new Set(numbers).size, 4);
  const [, map] = await translate(openTranslator(), insertsInto('n', 1, 'x', 1));
  assert.equal(map && readTableMap(map.body).number, numbers.at(-1));
});

test('the events of a large transaction spill to disk, and are read back complete and in order', async () => {
  await server.log(['CREATE TABLE large (id INT PRIMARY KEY, v VARCHAR(300))']);
  const made = temporaryFiles.createdCount;
  for (const perStatement of [40_000, 15_000]) {
    const events = await translate(openTranslator(), insertsInto('large', 40_000, 'x'.repeat(200), perStatement));
    assert.deepEqual([events[0]?.type, events.at(-1)?.type], [EVENT.query, EVENT.xid]);
    let map: MappedTable | undefined;
    let next = 0;
    let ends = 0;
    for (const { type, body } of events) {
      if (type === EVENT.tableMap) map = readTableMap(body);
      if (type !== EVENT.writeRows || map === undefined) continue;
      const { rows, flags } = readRows(type, body, map);
      for (const { after: row } of rows) assert.equal(row?.[0], next++);
      if (flags & ROWS_FLAG.statementEnd) ends++;
    }
    assert.equal(next, 40_000);
    assert.equal(ends, Math.ceil(40_000 / perStatement));
    assert.equal(events.filter(({ type }) => type === EVENT.tableMap).length, ends);
  }
  assert.equal(temporaryFiles.createdCount, made + 2);
  while (temporaryFiles.fileCount > 0) await setImmediate();
});

test('AUTO_RANDOM and SHARD_ROW_ID_BITS are logged in comments that MySQL skips', async () => {
  const logged = async (statement: string): Promise<string> => eventLines(await server.log([statement]))[0] ?? '';
  const random = /`id` bigint NOT NULL \/\*T!\[auto_rand\] AUTO_RANDOM\(4\) \*\/,/;
  assert.match(await logged('CREATE TABLE r1 (id BIGINT PRIMARY KEY AUTO_RANDOM(4))'), random);
  assert.match(await logged('CREATE TABLE r2 (id BIGINT PRIMARY KEY /*T![auto_rand] AUTO_RANDOM(4) */)'), random);
  assert.doesNotMatch(await logged('CREATE TABLE r3 (id INT PRIMARY KEY AUTO_RANDOM)'), /AUTO_RANDOM/);
  assert.match(await logged('CREATE TABLE r4 (v INT) SHARD_ROW_ID_BITS=3'), /_ci \/\*T! SHARD_ROW_ID_BITS=3 \*\/$/);
  const altered = /MODIFY id BIGINT \/\*T!\[auto_rand\] AUTO_RANDOM\(6\) \*\/$/;
  assert.match(await logged('ALTER TABLE r1 MODIFY id BIGINT AUTO_RANDOM(6)'), altered);
  assert.match(await logged('ALTER TABLE r2 MODIFY id BIGINT /*T![auto_rand] AUTO_RANDOM(6) */'), altered);
});

test("the syntax of global keys that TiDB's parser rejects is logged in comments that it skips", async () => {
  const logged = async (statement: string): Promise<string> => eventLines(await server.log([statement])).join();
  const create = (name: string, day: string): Promise<string> =>
    logged(`CREATE TABLE ${name} (id INT, day ${day}, PRIMARY KEY (id) GLOBAL) PARTITION BY HASH (day) PARTITIONS 2`);
  assert.ok((await create('g1', 'INT NOT NULL')).includes('(`id`,/*T![shoal_global_key] IGNORE */ `day`)'));
  await create('g2', 'INT');
  const dropped = await logged('ALTER TABLE g2 DROP PRIMARY KEY');
  assert.ok(dropped.includes('DROP /*T![shoal_global_key] PRIMARY */ KEY `_global_primary`'), dropped);
});

test('syntax that MySQL does not support is removed from logged DDL or put in comments', async () => {
  const told = async (statement: string): Promise<string> =>
    eventLines(await server.log([statement])).map((line) => line.replace(/^.*?\] /, ''))[0] ?? '';
  const shown = /^CREATE TABLE `far` \(\\n {2}`a` bigint NOT NULL,\\n {2}PRIMARY KEY \(`a`\)\\n\) ENGINE=InnoDB [^*]*$/;
  assert.match(await told('CREATE TABLE far (a BIGINT PRIMARY KEY CLUSTERED) SHARD_ROW_ID_BITS = 4'), shown);
  assert.equal(
    await told('ALTER TABLE far SET TIFLASH REPLICA 1'),
    "ALTER TABLE `d`.`far` COMMENT='' /*T! , SET TIFLASH REPLICA 1 */",
  );
  assert.equal(
    await told("ALTER TABLE far ADD COLUMN IF NOT EXISTS b INT COMMENT 'if exists '"),
    "ALTER TABLE far ADD COLUMN b INT COMMENT 'if exists '",
  );
  assert.equal(await told('CREATE INDEX IF NOT EXISTS i ON far (b)'), 'CREATE INDEX i ON far (b)');
});
