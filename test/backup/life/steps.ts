/** The things that happen in a server's life. Each step ends with a recorded moment. */

import { DAY_MS, physicalMsOf } from '../../../base/index.ts';
import { AGEING_STEPS, type AgeingStepName, grow, loseDatabases } from '../../support/past/ageing-steps.ts';
import { Instance, until } from './instance.ts';
import type { Life } from './life.ts';
import type { Moment } from './record.ts';

/** Longer than the retention, and shorter than the expiry of binlog files. */
const CLOCK_JUMP_MS = 20 * DAY_MS;

export const SCHEMA = [
  'CREATE DATABASE app',
  'CREATE TABLE app.item (id INT PRIMARY KEY, price DECIMAL(10,2), note VARCHAR(40))',
  'CREATE TABLE app.visit (item INT, seen INT)',
  // Only a table of a thousand rows is altered online.
  `INSERT INTO app.item WITH RECURSIVE n (i) AS (SELECT 0 UNION SELECT i + 1 FROM n WHERE i < 599)
    SELECT -i - 600 * half, 1.25, '' FROM n, (SELECT 0 AS half UNION SELECT 1) AS halves`,
];

async function write(life: Life, server = life.server): Promise<void> {
  const { random } = life.options;
  for (let count = 1 + random.below(4); count > 0; count--) {
    const id = life.newId();
    await server.run(
      'BEGIN',
      `INSERT INTO app.item VALUES (${id}, ${random.below(100)}.25, 'item ${id}')`,
      `INSERT INTO app.visit VALUES (${id}, ${random.below(1000)})`,
      life.pick([
        `UPDATE app.item SET price = price + 1 WHERE id % 50 = -${random.below(50)}`,
        `DELETE FROM app.visit WHERE item % 5 = ${random.below(5)} AND item < ${id}`,
      ]),
      'COMMIT',
    );
  }
}

async function writeAndMark(life: Life): Promise<void> {
  await write(life);
  await life.mark();
}

/** The chain stays broken for a while, or a backup starts a new one. */
async function perhapsBackUp(life: Life): Promise<void> {
  await writeAndMark(life);
  if (life.options.random.below(2) === 0) await life.compareEnd();
  if (life.options.random.below(4) > 0) await life.backUp({ isIncremental: false });
}

/** An open transaction holds the ALTER at its first step while a backup is taken. */
async function backUpDuringDdl(life: Life, isKilled: boolean): Promise<void> {
  const { server } = life;
  const id = life.newId();
  const alter = isKilled ? 'MODIFY price INT' : life.pick([`ADD INDEX by_${id} (price)`, 'ADD INDEX (note)']);
  const [writer, admin] = [await server.connect(), await server.connect()];
  await writer.query('BEGIN');
  await writer.query(`UPDATE app.item SET note = 'held ${id}' WHERE id = 0`);
  const altering = admin.query(`ALTER TABLE app.item ${alter}`).catch((error: unknown) => {
    if (!isKilled) throw error;
  });
  await until('the DDL job', () => server.hasRunningDdl());
  await life.backUp({ isIncremental: false });
  if (isKilled) await Promise.all([server.run(`KILL QUERY ${admin.threadId}`), altering]);
  await writer.query('COMMIT');
  await altering;
  await write(life);
  await life.compareEnd();
}

async function stopLog(life: Life): Promise<void> {
  await life.untilShipped();
  await life.server.run('STOP BACKUP LOGS');
  life.isShipping = false;
}

async function purgeWhileStopped(life: Life): Promise<void> {
  await stopLog(life);
  const { server } = life;
  await life.breakChain(life.record.shippedTs, async () => {
    // The uploader reads its order once a second, and may still send what is committed until then.
    await server.run('DO SLEEP(1.5)');
    await writeAndMark(life);
    await server.run('FLUSH BINARY LOGS');
    await server.run(`PURGE BINARY LOGS TO '${await server.value('SHOW MASTER STATUS')}'`);
  });
  await life.startLog();
  await perhapsBackUp(life);
}

async function reset(life: Life): Promise<void> {
  await life.untilShipped();
  await life.past.verify();
  await life.breakChain(life.record.shippedTs, () => life.server.run('RESET MASTER'));
  life.past.binlog.reset();
  await perhapsBackUp(life);
}

async function loadUnlogged(life: Life): Promise<void> {
  const id = life.newId();
  const statements = life.pick([
    [`INSERT INTO app.visit VALUES (-${id}, 1), (-${id}, 2)`],
    [`CREATE TABLE app.loaded_${id} (id INT PRIMARY KEY)`],
    [`CREATE TABLE app.loaded_${id} AS SELECT id FROM app.item`],
  ]);
  await life.breakChain(await life.server.timestamp(), () =>
    life.server.run('SET sql_log_bin = 0', ...statements, 'SET sql_log_bin = 1'),
  );
  await perhapsBackUp(life);
}

async function jumpClock(life: Life): Promise<void> {
  const { server } = life;
  const { time } = life.options;
  await life.untilShipped();
  const beforeMs = physicalMsOf(await server.timestamp());
  const rightMs = time.nowMs;
  time.shiftBy(CLOCK_JUMP_MS);
  const isAhead = async (): Promise<boolean> =>
    Number(await server.value('SELECT UNIX_TIMESTAMP()')) * 1000 > rightMs + DAY_MS;
  await until('the jump', async () => (await isAhead()) && physicalMsOf(await server.timestamp()) >= beforeMs);
  await writeAndMark(life);
  await life.untilShipped();
  await until('a purge', () =>
    server.rows(`PURGE BACKUPS FROM ${life.target} RETENTION = '14d'`).then(
      () => true,
      (error: Error) => (/wait until it ends/.test(error.message) ? false : Promise.reject(error)),
    ),
  );
  time.shiftBy(-CLOCK_JUMP_MS);
  await until('the correction', async () => !(await isAhead()));
  // Until the server has measured the skew, its upload seems to have reached every moment of the next weeks.
  await until('the measurement of the skew', async () => {
    const [status] = await server.rows('SHOW BACKUP LOGS STATUS');
    return (await server.value(`SELECT '${status?.['Shipped_until']}' < NOW() + INTERVAL 1 DAY`)) === '1';
  });
}

/** Records the present, and returns when it can be restored. If its chain is broken, a new one is started first. */
async function markRestorable(life: Life): Promise<Moment> {
  const moment = await life.mark();
  await life.untilShipped();
  if (await life.isRestorable(life.record, moment)) return moment;
  await life.backUp({ isIncremental: false });
  const later = await life.mark();
  await life.untilShipped();
  return later;
}

/** The server is lost. Its replacement may be given the backup command before anybody restores. */
async function replace(life: Life): Promise<void> {
  const last = await markRestorable(life);
  const replacement = await Instance.start(life.options);
  const { record } = life;
  await life.replaceServer(replacement);
  if (life.options.random.below(3) > 0) {
    const backUp = async (): Promise<void> => {
      await replacement.run(life.startLogSql);
      await replacement.rows(`BACKUP DATABASE * TO ${life.target}`);
      await replacement.run('DO SLEEP(2)');
    };
    await backUp().catch((error: Error) => {
      if (!/belongs to another server|wait until it ends/.test(error.message)) throw error;
    });
  }
  life.isOver = (await life.compare(replacement, record, last, { isEnd: true })) !== 'equal';
  if (!life.isOver) await life.adopt();
}

/** The databases are dropped, and restored from the server's own backups into the same server. */
async function rewind(life: Life): Promise<void> {
  const { server, past, record } = life;
  if (!server.deployment.isSingle) return;
  await write(life);
  const moment = await markRestorable(life);
  await life.breakChain(await server.timestamp(), async () => {
    await loseDatabases(past, { areAll: true });
    life.isOver = (await life.compare(server, record, moment, { isEnd: false })) !== 'equal';
  });
  if (!life.isOver) await perhapsBackUp(life);
}

/** A copy of the data directory runs next to the original, and gets other writes. A cluster cannot be copied so. */
async function clone(life: Life): Promise<void> {
  if (!life.server.deployment.isSingle) return;
  await life.untilShipped();
  const copy = await life.server.clone();
  try {
    await writeAndMark(life);
    await life.untilShipped();
    await write(life, copy);
    await copy.rows(`BACKUP DATABASE * TO ${life.target}`).catch((error: Error) => {
      if (!/copy of|wait until it ends/.test(error.message)) throw error;
    });
  } finally {
    await copy.destroy();
  }
  await life.compareEnd();
}

async function damage(life: Life): Promise<void> {
  const { random, target } = life.options;
  await life.untilShipped();
  const files = (await target.files()).filter((path) => !/^(LOCK|RESTORE)|\.(part|new|tmp)$/.test(path));
  // Each kind of file is equally likely, however many there are of it.
  const kindOf = (path: string): string => path.replaceAll(/\d+/g, '');
  const kind = life.pick([...new Set(files.map(kindOf))].sort());
  const path = life.pick(files.filter((each) => kindOf(each) === kind));
  const [how, share] = [life.pick(['delete', 'truncate', 'change'] as const), random.float()];
  const contents = await target.read(path);
  if (contents === undefined) return;
  life.step = `${life.step} (${how} ${path})`;
  life.damaged.push(path);
  const at = Math.floor(share * contents.length);
  contents[at]! ^= 0x55;
  await (how === 'delete'
    ? target.remove(path)
    : target.write(path, how === 'change' ? contents : contents.subarray(0, at)));
  await perhapsBackUp(life);
}

export const STEPS = {
  write: (life) => write(life),
  rotate: async (life) => {
    await life.server.run('FLUSH BINARY LOGS');
    await write(life);
  },
  full: (life) => life.backUp({ isIncremental: false }),
  incremental: (life) => life.backUp({ isIncremental: true }),
  ddl: (life) => backUpDuringDdl(life, false),
  'killed-ddl': (life) => backUpDuringDdl(life, true),
  stop: async (life) => {
    await stopLog(life);
    await writeAndMark(life);
    await life.server.run('FLUSH BINARY LOGS');
    await life.startLog();
  },
  purge: purgeWhileStopped,
  reset,
  unlogged: loadUnlogged,
  jump: jumpClock,
  kill: async (life) => {
    await writeAndMark(life);
    await life.past.restart('SIGKILL');
  },
  replace,
  rewind,
  clone,
  damage,
  grow: async (life) => {
    if (life.server.deployment.isSingle) await grow(life.past);
  },
} as const satisfies Record<string, (life: Life) => Promise<void>>;

export type StepName = keyof typeof STEPS | AgeingStepName;

export async function runStep(life: Life, name: StepName): Promise<void> {
  if (name in STEPS) return STEPS[name as keyof typeof STEPS](life);
  const age = (): Promise<void> => AGEING_STEPS[name as AgeingStepName](life.past);
  if (name !== 'restore-whole' || !life.server.deployment.isSingle) return age();
  // The binlog does not have the rows of a whole restore.
  await life.breakChain(await life.server.timestamp(), age);
  await life.past.verify();
  await perhapsBackUp(life);
}
