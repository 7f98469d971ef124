/** One measurement in a process of its own: `probe.js DATABASE TASK COUNT PACKAGES`; prints figures as JSON. */

import { type Database, type DatabaseName, openDatabase } from './databases.ts';

export interface Figures {
  /** CPU of all threads since the process began or the task did. */
  readonly cpuMs: number;
  readonly wallMs: number;
  /** Resident memory that each further database took. */
  readonly megabytes?: number;
}

const TABLES = 20;

const SCHEMA = Array.from(
  { length: TABLES },
  (_, i) => `
    CREATE TABLE t${i} (id INT PRIMARY KEY, name VARCHAR(40) NOT NULL, price DECIMAL(8,2), at TIMESTAMP DEFAULT CURRENT_TIMESTAMP);
    CREATE INDEX t${i}_name ON t${i} (name);
    INSERT INTO t${i} (id, name, price) VALUES (1, 'tea', 3.2), (2, 'scones', 4.8);`,
).join('\n');

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

async function timed(work: () => Promise<void>): Promise<Figures> {
  const [fromCpuMs, fromMs] = [cpuMs(), performance.now()];
  await work();
  return { cpuMs: cpuMs() - fromCpuMs, wallMs: performance.now() - fromMs };
}

type Statement = (db: Database, number: number) => Promise<unknown>;

const insert: Statement = (db, i) => db.query('INSERT INTO t0 (id, name) VALUES (?, ?)', [i + 3, 'jam']);
const select: Statement = (db, i) => db.query('SELECT * FROM t0 WHERE id = ?', [1 + (i % 2)]);

/** The number of warm-up statements, enough for V8 to compile the hot path. */
const WARM_UP = 6000;

/** The first `before` statements are not measured. */
async function statements(
  open: () => Promise<Database>,
  statement: Statement,
  { before, count }: { readonly before: number; readonly count: number },
): Promise<Figures> {
  const db = await open();
  await db.run(SCHEMA);
  for (let i = 0; i < before; i++) await statement(db, i);
  return timed(async () => {
    for (let i = before; i < before + count; i++) await statement(db, i);
  });
}

type Task = (open: () => Promise<Database>, count: number) => Promise<Figures>;

const tasks: Readonly<Record<string, Task>> = {
  start: (open) => timed(async () => void (await (await open()).query('SELECT 1 AS one'))),

  async copies(open, count) {
    const db = await open();
    await db.run(SCHEMA);
    await (await db.copy()).close();
    const kept: Database[] = [];
    const before = process.memoryUsage().rss;
    const figures = await timed(async () => {
      for (let i = 0; i < count; i++) {
        const copy = await db.copy();
        await copy.query('SELECT * FROM t3');
        kept.push(copy);
      }
    });
    const megabytes = (process.memoryUsage().rss - before) / count / 1e6;
    return { cpuMs: figures.cpuMs / count, wallMs: figures.wallMs / count, megabytes };
  },

  /** Tests of a suite in this worker: each has its own database, writes and reads. */
  async tests(open, count) {
    return timed(async () => {
      const db = await open();
      await db.run(SCHEMA);
      for (let i = 0; i < count; i++) {
        const own = await db.copy();
        await own.query('INSERT INTO t0 (id, name) VALUES (?, ?)', [3, 'jam']);
        const { rows } = await own.query('SELECT * FROM t0');
        if (rows.length !== 3) throw new Error(`test ${i} sees ${rows.length} rows`);
        await own.close();
      }
    });
  },

  inserts: (open, count) => statements(open, insert, { before: 0, count }),
  selects: (open, count) => statements(open, select, { before: 0, count }),
  'later-inserts': (open, count) => statements(open, insert, { before: WARM_UP, count }),
  'later-selects': (open, count) => statements(open, select, { before: WARM_UP, count }),
};

const [name = 'shoal', task = 'start', count = '1', packages = ''] = process.argv.slice(2);
const figures = await tasks[task]?.(() => openDatabase(name as DatabaseName, packages), Number(count));
process.stdout.write(JSON.stringify(figures));
process.exit(0);
