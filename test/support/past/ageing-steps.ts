/** The steps that age a database on real servers. The life test and the chaos rounds draw from them. See README.md. */

import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { symptomOf } from '../../chaos/tolerance.ts';
import type { RunSql } from './aged-tables.ts';
import { type Past, RECOVERY_ERRORS, untilDone, withSession } from './past.ts';
import { type ChangeKind, DATABASE, SLOW_KINDS } from './table-changes.ts';

const FIRST_CHANGES = 24;
/** Two tables are created and filled. */
const RELATING_CHANGES = 4;
const MAX_INTERRUPTION_DELAY_MS = 60;
/** A store keeps its last 4 MB of commits across a restart, so a smaller past would be complete despite GC. */
const BALLAST = [
  'CREATE DATABASE ballast',
  'CREATE TABLE ballast.t (id INT PRIMARY KEY, body MEDIUMBLOB)',
  `INSERT INTO ballast.t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 80)
    SELECT i, REPEAT(SHA2(i, 256), 1024) FROM n`,
  'DROP DATABASE ballast',
];
const SYSTEM_DATABASES = ['information_schema', 'mysql', 'performance_schema', 'sys'];

async function changeTables(
  past: Past,
  count = 3 + past.random.below(8),
  kinds?: readonly ChangeKind[],
): Promise<void> {
  past.note(`${count} changes`);
  // The draws depend on the tables, and so on the timing of crashes. A generator of their own keeps later steps repeatable.
  const random = past.random.fork();
  await past.session(async (run) => {
    for (let left = count; left > 0; left--) await past.tables.change(run, random, kinds);
  });
}

/** Runs a change, and a moment later kills its statement or crashes a server. It may have finished by then. */
async function interrupt(past: Past, how: 'kill' | 'crash', kinds = SLOW_KINDS): Promise<void> {
  const { tables, random } = past;
  const url = past.anyUrl();
  await withSession(url, async (run, id) => {
    const changing = tables.change(run, random.fork(), kinds).catch((error: unknown) => {
      const symptom = symptomOf(error);
      if (how === 'kill' || !(symptom === 'lost connection' || RECOVERY_ERRORS.includes(symptom))) throw error;
    });
    past.note(`${how === 'kill' ? 'KILL QUERY of' : 'during'} "${tables.lastSql.slice(0, 50)}"`);
    const disturb = (): Promise<unknown> =>
      how === 'kill' ? withSession(url, (admin) => admin(`KILL QUERY ${id}`)) : past.restart('SIGKILL');
    await Promise.all([changing, delay(random.below(MAX_INTERRUPTION_DELAY_MS)).then(disturb)]);
  });
}

async function cascade(past: Past): Promise<void> {
  await changeTables(past, RELATING_CHANGES, ['relate']);
  await interrupt(past, past.random.below(2) === 0 ? 'kill' : 'crash', ['cascade']);
}

async function compact(past: Past): Promise<void> {
  const names = [...(past.tables.model?.keys() ?? [])];
  past.note('OPTIMIZE');
  if (names.length > 0) await past.session((run) => run(`OPTIMIZE TABLE ${names}`));
}

async function collect(past: Past): Promise<void> {
  await past.passTime('finishedMs');
  await compact(past);
}

/** Purges a random number of files. */
async function purge(past: Past): Promise<void> {
  if (past.deployment.binlogDirectories.size === 0) return;
  const share = past.random.float();
  await past.session(async (run) => {
    await run('FLUSH BINARY LOGS');
    const files = await run('SHOW BINARY LOGS');
    const [first] = files[Math.floor(share * files.length)] ?? [];
    past.note(`purge to ${first}`);
    await run(`PURGE BINARY LOGS TO '${first}'`);
  });
}

/** A server that has a backup schedule may be busy with another backup. */
function runBackupJob(run: RunSql, sql: string): Promise<void> {
  return untilDone(() =>
    run(sql).then(
      () => undefined,
      (error: Error) => (/wait until it ends/.test(error.message) ? error.message : Promise.reject(error)),
    ),
  );
}

/** The things that may happen between the loss of a database and its restore. A running round has the most interleavings. */
const MEANWHILE: readonly ((past: Past) => Promise<void>)[] = [
  (past) => past.passTime('begunMs'),
  (past) => past.passTime('begunMs'),
  (past) => past.passTime('finishedMs'),
  (past) => past.restart(past.random.below(2) === 0 ? 'SIGKILL' : 'SIGTERM'),
];

/** Drops the aged database or all databases, and lets up to three things happen before the caller restores them. */
export async function loseDatabases(past: Past, { areAll }: { readonly areAll: boolean }): Promise<void> {
  const { random } = past;
  past.note('DROP');
  await past.session(async (run) => {
    const names = areAll ? (await run('SHOW DATABASES')).map(([name]) => String(name)) : [DATABASE];
    for (const name of names) if (!SYSTEM_DATABASES.includes(name)) await run(`DROP DATABASE IF EXISTS ${name}`);
  });
  for (let count = random.below(4); count > 0; count--) await MEANWHILE[random.below(MEANWHILE.length)]!(past);
  past.note('RESTORE');
}

/** Backs up, goes on, drops everything, and restores into the same servers. Only a single server accepts a whole restore. */
async function restore(past: Past, scope: 'whole' | 'database'): Promise<void> {
  const { tables, random } = past;
  if (tables.model === undefined) await changeTables(past);
  const { model } = tables;
  const isWhole = scope === 'whole' && past.deployment.isSingle;
  if (model === undefined) return;
  const target = await mkdtemp(join(past.directory, 'backup-'));
  const objects = `DATABASE ${isWhole ? '*' : DATABASE}`;
  await past.untilSettled();
  past.note(`BACKUP ${objects}`);
  await past.session((run) => runBackupJob(run, `BACKUP ${objects} TO 'local://${target}'`));
  await changeTables(past, random.below(4));
  await loseDatabases(past, { areAll: isWhole });
  await past.session((run) => runBackupJob(run, `RESTORE ${objects} FROM 'local://${target}'`));
  tables.model = model;
  await rm(target, { recursive: true });
}

export const AGEING_STEPS = {
  changes: (past) => changeTables(past),
  'killed-change': (past) => interrupt(past, 'kill'),
  'crashed-change': (past) => interrupt(past, 'crash'),
  cascade,
  collect,
  'begin-collection': (past) => past.passTime('begunMs'),
  'purge-binlog': purge,
  'restore-whole': (past) => restore(past, 'whole'),
  'restore-database': (past) => restore(past, 'database'),
  restart: (past) => past.restart('SIGTERM'),
} as const satisfies Record<string, (past: Past) => Promise<void>>;

export type AgeingStepName = keyof typeof AGEING_STEPS;

/** Changes feed the other steps, and a restore has the most variants. */
export const AGEING_POOL: readonly AgeingStepName[] = [
  ...(Object.keys(AGEING_STEPS) as AgeingStepName[]),
  'changes',
  'restore-whole',
];

/** Stops a single server, and starts it with two new nodes. */
export async function grow(past: Past): Promise<void> {
  past.note('growth into nodes');
  await past.deployment.startCluster();
  await past.untilSettled();
}

/** Verifies the models. Every third time, it then crashes a server and verifies them again. */
export async function verifyAndPerhapsCrash(past: Past): Promise<void> {
  await past.verify();
  if (past.random.below(3) > 0) return;
  await past.restart('SIGKILL');
  await past.verify();
}

/** Gives a new database its first past. */
export async function beginPast(past: Past): Promise<void> {
  await changeTables(past, FIRST_CHANGES);
  await past.session(async (run) => {
    for (const sql of BALLAST) await run(sql);
  });
  await past.verify();
  await collect(past);
  await changeTables(past);
  await past.verify();
  past.takeEvents();
}
