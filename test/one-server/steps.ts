/** The steps of the random sessions. Each has one correct outcome, and leaves no transaction or lock open. */

import assert from 'node:assert/strict';
import { type Client, type Comparison, sessionOn } from './comparison.ts';
import { FOREIGN_UUID, outcomeOf } from './deployment.ts';
import { generateBesideExplicitIds, runForms, runFormsBesideInserts } from './form-steps.ts';
import {
  dataStatement,
  PRIVILEGES,
  SETTINGS_QUERIES,
  schemaChanges,
  settingChange,
  TABLES,
  tableChange,
} from './statements.ts';

export type Step = (run: Comparison) => Promise<void>;

async function changeData(run: Comparison): Promise<void> {
  for (let i = 0; i < 5; i++) await run.run(await run.client(run.pick(['root', 'app'])), dataStatement(run));
}

async function runTransaction(run: Comparison): Promise<void> {
  const [client, reader] = [await run.client(run.pick(['root', 'app'])), await run.client('root', 1)];
  await run.run(client, 'BEGIN', dataStatement(run), dataStatement(run));
  await run.run(reader, `SELECT * FROM ${run.pick(TABLES)} ORDER BY id`);
  await run.run(client, dataStatement(run), run.pick(['COMMIT', 'ROLLBACK']));
}

async function changeSchema(run: Comparison): Promise<void> {
  for (const sql of schemaChanges(run)) await run.run(await run.client(), sql);
}

export async function changeSetting(run: Comparison): Promise<void> {
  await run.run(await run.client(), settingChange(run));
  await run.run(await run.client(), ...SETTINGS_QUERIES);
}

async function reconnect(run: Comparison): Promise<void> {
  await run.disconnect(await run.client(run.pick(['root', 'app'])));
}

/** Runs a script in each of three sessions at once. Only the errors are compared, because any session may be first. */
async function race(run: Comparison, scriptOf: (slot: number) => readonly string[]): Promise<void> {
  const racers: (readonly [Client, readonly string[]])[] = [];
  for (const slot of [0, 1, 2]) racers.push([await run.client('root', slot), scriptOf(slot)]);
  await run.compare(
    `at once: ${racers.map(([{ name }, script]) => `\n  ${name}: ${script.join('; ')}`)}`,
    async (on) => {
      const outcomes: string[] = [];
      const running = racers.map(async ([client, script]) => {
        for (const sql of script) outcomes.push(await outcomeOf(sessionOn(on, client), sql));
      });
      await on.settle(Promise.all(running));
      return outcomes
        .filter((outcome) => outcome.startsWith('ERROR'))
        .sort()
        .join();
    },
  );
}

/** Keeps statements out of the binlog, where their order would show. */
function unlogged(...statements: readonly string[]): readonly string[] {
  return ['SET sql_log_bin = 0', ...statements, 'SET sql_log_bin = 1'];
}

async function raceGrants(run: Comparison): Promise<void> {
  await race(run, (slot) => unlogged(`GRANT ${run.pick(PRIVILEGES)} ON ${TABLES[slot]} TO app`));
  await run.run(await run.client(), 'SHOW GRANTS FOR app');
}

async function raceInserts(run: Comparison): Promise<void> {
  const insert = 'INSERT INTO d.log (n) VALUES (0), (0)';
  await race(run, () => unlogged('SET auto_increment_increment = 1', insert, insert, 'DO LAST_INSERT_ID(0)'));
  await run.run(await run.client(), 'SELECT COUNT(*), SUM(id) FROM d.log');
}

async function raceGlobals(run: Comparison): Promise<void> {
  await race(run, () => [`SET GLOBAL net_read_timeout = ${100 + run.newNumber()}`]);
  const values = await run.cluster.globalNumbers('net_read_timeout');
  assert.equal(new Set(values).size, 1, `the nodes have different values: ${values}`);
}

async function raceTableLocks(run: Comparison): Promise<void> {
  const increment = ['SELECT n INTO @n FROM d.total WHERE id = 0', 'UPDATE d.total SET n = @n + 1 WHERE id = 0'];
  await race(run, () => ['LOCK TABLES d.total WRITE', ...increment, 'UNLOCK TABLES']);
}

async function repeatGtid(run: Comparison): Promise<void> {
  const number = run.newNumber();
  const [update, insert] = ['UPDATE d.total SET n = n + 1 WHERE id = 0', `INSERT INTO d.total VALUES (${number}, 0)`];
  const transaction = run.pick([
    [update],
    [insert],
    ['BEGIN', update, 'COMMIT'],
    ['BEGIN', update, insert, 'COMMIT'],
    ['BEGIN', 'COMMIT'],
    [`CREATE VIEW elsewhere.v${number} AS SELECT 1`],
    [`CREATE USER u${number}`],
  ]);
  const script = [`SET gtid_next = '${FOREIGN_UUID}:${number}'`, ...transaction, 'SET gtid_next = AUTOMATIC'];
  if (run.pick([true, false])) await race(run, () => script);
  else await run.run(await run.client(), ...script);
  await run.run(await run.client(), ...script, 'SELECT * FROM d.total ORDER BY id');
}

async function workUnderTableLock(run: Comparison): Promise<void> {
  const table = run.pick(TABLES);
  const lock = `LOCK TABLES ${table} ${run.pick(['READ', 'WRITE', 'WRITE'])}${run.pick(['', ', d.total WRITE'])}`;
  const statements = [dataStatement(run, table), tableChange(run, table), dataStatement(run, table)];
  await run.run(await run.client(), lock, ...statements, 'UNLOCK TABLES');
}

/** Statements queue behind a table lock. The rows and the binlog show in which order they then run. */
async function queueBehindTableLock(run: Comparison): Promise<void> {
  const insert = (): string => `INSERT INTO d.log (n) VALUES (${run.newNumber()})`;
  const exclusive = (): readonly string[] =>
    run.pick([
      ['LOCK TABLES d.log WRITE', insert(), 'UNLOCK TABLES'],
      ['RENAME TABLE d.log TO d.swap, d.swap TO d.log'],
    ]);
  const holder = await run.client();
  const waiters: (readonly [Client, readonly string[]])[] = [];
  for (const script of [exclusive(), run.pick([exclusive(), ['TRUNCATE TABLE d.log']]), [insert()]])
    waiters.push([await run.client('root', waiters.length + 1), script]);
  const heldMs = run.random.below(1200);
  await run.run(holder, 'LOCK TABLES d.log WRITE');
  await run.compare(
    `queued: ${waiters.map(([{ name }, script]) => `\n  ${name}: ${script.join('; ')}`)}`,
    async (on) => {
      const running: Promise<string>[] = [];
      for (const [client, script] of waiters) {
        const session = sessionOn(on, client);
        running.push(
          script.reduce(
            async (before, sql) => `${await before} ${await outcomeOf(session, sql)};`,
            Promise.resolve(''),
          ),
        );
        assert.ok(await on.untilWaiting(session, 'Waiting for table metadata lock'), `${client.name} does not wait`);
      }
      await on.run(heldMs);
      running.push(outcomeOf(sessionOn(on, holder), 'UNLOCK TABLES'));
      return (await on.settle(Promise.all(running))).join();
    },
  );
}

async function useUserLock(run: Comparison): Promise<void> {
  const clients = [await run.client(), await run.client('app')];
  for (const sql of ["SELECT GET_LOCK('l', 0), IS_FREE_LOCK('l')", "SELECT RELEASE_LOCK('l')"])
    for (const client of clients) await run.run(client, sql);
}

/** A one-time event is dropped while it runs. A user lock fixes the order of the two in the binlog. */
async function runEvent(run: Comparison): Promise<void> {
  const number = run.newNumber();
  const body = `INSERT INTO d.total VALUES (${number}, 1) ON DUPLICATE KEY UPDATE n = n + 1`;
  const [holder, lock] = [await run.client(), `DO GET_LOCK('e${number}', 1000)`];
  const create = `CREATE EVENT d.e${number} ON SCHEDULE AT NOW() + INTERVAL 30 SECOND DO BEGIN ${lock}; ${body}; END`;
  await run.run(holder, 'SET GLOBAL read_only = OFF', lock, create);
  await run.run(await run.client(), `ALTER EVENT d.e${number} ON SCHEDULE AT NOW() + INTERVAL 2 SECOND`);
  await run.until(await run.client(), 'SELECT COUNT(*) FROM information_schema.events');
  await run.run(holder, 'DO RELEASE_ALL_LOCKS()');
  await run.until(await run.client(), `SELECT n FROM d.total WHERE id = ${number}`);
}

async function expireRow(run: Comparison): Promise<void> {
  const number = run.newNumber();
  const insert = `INSERT INTO d.visit VALUES (${number}, NOW()), (-${number}, NOW() - INTERVAL 70 MINUTE)`;
  await run.run(await run.client(), 'SET GLOBAL read_only = OFF', insert);
  await run.until(await run.client(), 'SELECT COUNT(*) = 0 FROM d.visit WHERE id < 0');
}

/** Compares everything that one node shows. */
export async function observeAll(run: Comparison, node: number): Promise<void> {
  const selects = [...TABLES, 'd.log', 'd.total'].map((table) => `SELECT * FROM ${table} ORDER BY id`);
  const jobs = [
    'SELECT id FROM d.visit ORDER BY id',
    'SELECT event_name, status FROM information_schema.events ORDER BY 1',
  ];
  await run.run(await run.client('app', 0, node), ...selects.slice(0, TABLES.length));
  await run.run(await run.client('root', 0, node), ...selects, ...jobs, ...SETTINGS_QUERIES);
}

/** A step is listed as often as its weight. */
export const STEPS: readonly Step[] = [
  ...Array<Step>(8).fill(changeData),
  ...Array<Step>(4).fill(changeSchema),
  ...Array<Step>(4).fill(changeSetting),
  ...Array<Step>(2).fill(runTransaction),
  ...Array<Step>(2).fill(repeatGtid),
  ...Array<Step>(3).fill(runForms),
  ...Array<Step>(4).fill(runFormsBesideInserts),
  generateBesideExplicitIds,
  reconnect,
  raceGrants,
  raceInserts,
  raceGlobals,
  raceTableLocks,
  workUnderTableLock,
  queueBehindTableLock,
  useUserLock,
  runEvent,
  expireRow,
];
