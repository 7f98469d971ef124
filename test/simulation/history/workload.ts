/**
 * The workload of the `history` scenario: transfers that read FOR UPDATE and write the result back, DDL that discards
 * key ranges, and readers and backups that need those ranges much later.
 */

import { pairsOf } from '../../../backup/block-file.ts';
import { blocksOf } from '../../../backup/copied-file.ts';
import { DirectoryTarget } from '../../../backup/directory-target.ts';
import { pdGcBarrierHold } from '../../../backup/gc-holds.ts';
import { type GcHold, takeBackup } from '../../../backup/take-backup.ts';
import { type KeyRange, type KvPair, pause, type Random, type Ts } from '../../../base/index.ts';
import { recordRange, SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { clusterViewOf, type Snapshot } from '../../../tikv-lite/index.ts';
import type { ClientContext } from '../binlog/gateway-clients.ts';
import { query, refusable } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';

export const HISTORY_TABLES = ['account', 'item'] as const;
export const HISTORY_MARKS = ['transfer', 'copying ALTER', 'long reader', 'late backup'] as const;

const ACCOUNTS = 3;
const OPENING_BALANCE = 1000;
const SNAPSHOT_TOO_OLD = 9006;
/** Longer than it takes to destroy a range that no reader holds: life time, grace period and two schema leases. */
export const LONG_MS = 36_000;

export async function makeHistoryTables(session: ClientSession): Promise<void> {
  await query(session, 'CREATE DATABASE IF NOT EXISTS d');
  await query(session, 'USE d');
  for (const table of HISTORY_TABLES)
    await query(session, `CREATE TABLE IF NOT EXISTS ${table} (id INT PRIMARY KEY, n INT, s VARCHAR(300))`);
  for (let id = 0; id < ACCOUNTS; id++)
    await query(session, `REPLACE INTO account VALUES (${id}, ${OPENING_BALANCE}, 'a')`);
}

export function checkBalances(rows: readonly (readonly unknown[])[]): void {
  const sum = rows.reduce((total, row) => total + Number(row[1]), 0);
  check(sum === ACCOUNTS * OPENING_BALANCE, () => `an update was lost: the accounts are ${rows.join(' | ')}`);
}

/** The new balance is computed by the client, so only the row lock keeps other writers from being overwritten. */
export async function transfer({ session, random, machine }: ClientContext): Promise<void> {
  const payer = random.below(ACCOUNTS);
  const payee = (payer + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
  await query(session, 'BEGIN');
  const { resultRows } = await query(session, `SELECT n FROM account WHERE id = ${payer} FOR UPDATE`);
  await pause(machine.timers, random.below(2) * random.below(1500));
  await query(session, `UPDATE account SET n = ${Number(resultRows[0]?.[0]) - 7} WHERE id = ${payer}`);
  await query(session, `UPDATE account SET n = n + 7 WHERE id = ${payee}`);
  await query(session, `REPLACE INTO item VALUES (${random.below(50)}, ${payer}, 'paid')`);
  await query(session, 'COMMIT');
}

/** Returns whether a table was copied. */
export async function discardRange(session: ClientSession, random: Random): Promise<boolean> {
  if (random.below(5) === 0) {
    await refusable(session, 'TRUNCATE TABLE item');
    return false;
  }
  const table = random.below(3) === 0 ? 'item' : 'account';
  await query(session, `ALTER TABLE ${table} MODIFY s VARCHAR(${20 + random.below(200)}), ALGORITHM = COPY`);
  return true;
}

/** A consistent snapshot shows the same rows much later. */
export async function readLong({ session, machine }: ClientContext): Promise<void> {
  const read = async (): Promise<string> => {
    const tables: string[] = [];
    for (const table of HISTORY_TABLES)
      tables.push((await query(session, `SELECT * FROM ${table}`)).resultRows.join(' | '));
    return tables.join('; ');
  };
  await query(session, 'START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const first = await read();
  await pause(machine.timers, LONG_MS);
  const second = await read().catch((error: unknown) => {
    check(!(error instanceof SqlError && error.errno === SNAPSHOT_TOO_OLD), () => 'a running reader lost its snapshot');
    throw error;
  });
  check(first === second, () => `a snapshot had ${first}, and later ${second}`);
  await query(session, 'COMMIT');
}

async function pairsIn(snapshot: Snapshot, range: KeyRange): Promise<readonly KvPair[]> {
  const scanner = snapshot.scan(range, {});
  const pairs: KvPair[] = [];
  for (let page = await scanner.next(100); page.length > 0; page = await scanner.next(100)) pairs.push(...page);
  scanner.close();
  return pairs;
}

/** A backup that reaches the tables long after it began has every row that they had then. */
export async function backUpLate({ sql, storage, pd, machine }: ClientContext, number: number): Promise<void> {
  const barrier = pdGcBarrierHold(pd, `backup-${number}`);
  let expected: KvPair[] | undefined;
  const hold = async (ts: Ts): Promise<void> => {
    await barrier.hold(ts);
    if (expected !== undefined) return;
    expected = [];
    for (const { id } of (await sql.catalog.snapshotAt(ts)).databases.get('d')?.tables.values() ?? [])
      expected.push(...(await pairsIn(storage.snapshot(ts), recordRange(id))));
    await pause(machine.timers, LONG_MS);
  };
  const garbage: GcHold = { ...barrier, hold };
  const target = new DirectoryTarget(machine.disk, `/backup-${number}`);
  const { clock, timers } = machine;
  const manifest = await takeBackup(
    {
      clock,
      timers,
      random: machine.random,
      sql,
      storage,
      cluster: clusterViewOf(pd),
      binlog: undefined,
      garbage,
      serverUuid: 'u',
      version: '0.1.0',
    },
    target,
    {
      lock: { confirm: () => Promise.resolve() },
      concurrency: 1,
      compressionLevel: 0,
      maxBytesPerSecond: Number.POSITIVE_INFINITY,
      checkInterrupted: () => undefined,
      progress: () => undefined,
    },
  );
  const copied = new Map<string, Buffer>();
  for (const file of manifest.files) {
    for await (const block of blocksOf(target, manifest, file))
      for (const { key, value } of pairsOf(block)) copied.set(key, Buffer.from(value));
  }
  const lost = (expected ?? []).filter(({ key, value }) => copied.get(key)?.equals(value) !== true);
  check(lost.length === 0, () => `a backup lacks ${lost.length} of ${expected?.length} rows`);
}
