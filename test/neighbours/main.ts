/**
 * `npm run test:neighbours [-- --nodes] [--rows N] [--checkout DIRECTORY] [NAME…]`
 *
 * Tests fairness with real processes. While one connection runs a statement that
 * takes at least two seconds, another must complete each small statement twenty times. KILL must end any statement
 * within a second, and max_execution_time any SELECT. Beside a series of multi-row INSERTs, the p99 latency of small
 * statements is bounded.
 *
 * With `--nodes`, the server is the node that leads everything in a cluster of three. No statement may cause an election,
 * or block the event loop for long enough to expire a lease. `--rows` is the size of the largest table. `--checkout` runs
 * the single server of another built checkout.
 */

import { once } from 'node:events';
import { Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { LeadingNode } from './leading-node.ts';
import { Probe, summarize } from './probe.ts';
import { HUGE_ROWS, insertBatch, MAX_SIZE, makeTables, WORKS, type Work } from './works.ts';

const MIN_HEAVY_MS = 2000;
/** The target duration, from which the next size is computed. */
const AIMED_MS = 2800;
const MAX_GROWTH = 16;
const ROUNDS = 20;
const MAX_KILL_MS = 1000;
/** Enough to be past planning, and a small part of the shortest statement that is killed. */
const WORK_BEFORE_KILL_MS = 100;
/** A region's lease lasts 900 ms and is renewed every 200 ms. PD's lasts 800 ms. */
const MAX_BLOCKED_MS = 600;
const BULK_INSERT_MS = 6000;
/** The bounds on the p99 of small statements are multiples of one INSERT's time, so that they hold on a slow machine too. */
const BULK_INSERTS: readonly BulkInserts[] = [
  // A server that gives each step of a small statement only one turn between two INSERTs falls ever further behind.
  { rows: 1000, maxP99InInserts: 3 },
  // mysqldump writes statements of this size. A server that commits one without yielding exceeds the bound.
  { rows: 10_000, maxP99InInserts: 1 / 3 },
];

interface BulkInserts {
  readonly rows: number;
  readonly maxP99InInserts: number;
}

interface Ended {
  readonly code: string | undefined;
  readonly atMs: number;
}

/** How and when a statement ended. */
async function ending(statement: Promise<unknown>): Promise<Ended> {
  try {
    await statement;
    return { code: undefined, atMs: performance.now() };
  } catch (error) {
    return { code: (error as { code?: string }).code ?? String(error), atMs: performance.now() };
  }
}

/**
 * Waits until the process list shows that the statement has run for `seconds`. A KILL sent before the statement starts
 * would have no effect.
 */
async function untilRunning(asking: Connection, threadId: number, ended: Promise<Ended>, seconds = 0): Promise<void> {
  const sql = `SELECT 1 FROM information_schema.processlist WHERE id = ${threadId} AND command = 'Query' AND time >= ${seconds}`;
  for (;;) {
    const found = await Promise.race([ended, asking.query<RowDataPacket[]>(sql)]);
    if ('code' in found || found[0].length > 0) return;
  }
}

class Neighbours {
  readonly #server: Pick<ServerProcess, 'host' | 'sqlPort' | 'url'>;
  readonly #leading: LeadingNode | undefined;
  readonly #small: Worker;
  passed = 0;
  failed = 0;

  constructor(server: ServerProcess | LeadingNode) {
    this.#server = server instanceof LeadingNode ? server.node : server;
    this.#leading = server instanceof LeadingNode ? server : undefined;
    this.#small = new Worker(new URL('./small-statements.js', import.meta.url), { workerData: this.#server.url });
  }

  async close(): Promise<void> {
    await this.#small.terminate();
  }

  connect(): Promise<Connection> {
    const { host, sqlPort: port } = this.#server;
    return createConnection({ host, port, user: 'root', multipleStatements: true });
  }

  async #report(name: string, isRight: boolean, found: string): Promise<void> {
    this.#count(name, isRight, found);
    await this.checkLeaders(name);
  }

  async checkLeaders(name: string): Promise<void> {
    if (this.#leading === undefined) return;
    const { elections, blockedMs } = await this.#leading.disturbance();
    const found = `${elections} elections${blockedMs === 0 ? '' : `, the event loop was blocked for ${blockedMs} ms`}`;
    this.#count(`leaders stay, ${name}`, elections === 0 && blockedMs < MAX_BLOCKED_MS, found);
  }

  #count(name: string, isRight: boolean, found: string): void {
    if (isRight) this.passed++;
    else this.failed++;
    console.log(`${isRight ? 'ok  ' : 'FAIL'} ${name}: ${found}`);
  }

  /** Increases the size until the heavy statement outlasts the small ones by a sufficient margin. */
  async beside(work: Work): Promise<void> {
    for (let size = 1; ;) {
      const startedAtMs = performance.now();
      const [heavy, small] = [await this.connect(), await this.connect()];
      await heavy.query('USE neighbour');
      const infileStreamFactory = (): Readable => work.file?.(size) ?? Readable.from([]);
      const ended = ending(heavy.query({ sql: work.sql(size), infileStreamFactory }));
      let isOver = false;
      void ended.then(() => {
        isOver = true;
      });
      this.#small.postMessage(ROUNDS);
      await once(this.#small, 'message');
      const isBeside = !isOver;
      const answeredMs = performance.now() - startedAtMs;
      if (work.isEndless === true) {
        await untilRunning(small, heavy.threadId, ended, Math.ceil((answeredMs + MIN_HEAVY_MS) / 1000));
        await small.query(`KILL QUERY ${heavy.threadId}`);
      }
      const { atMs, code } = await ended;
      await Promise.all([heavy.end(), small.end()]);
      const heavyMs = atMs - startedAtMs;
      const isExpected = work.isEndless === true ? code === 'ER_QUERY_INTERRUPTED' : code === undefined;
      const isLong = heavyMs - (isBeside ? answeredMs : 0) >= MIN_HEAVY_MS;
      if (isExpected && !isLong && size < MAX_SIZE) {
        size = Math.min(MAX_SIZE, Math.max(size + 1, Math.ceil(size * Math.min(MAX_GROWTH, AIMED_MS / heavyMs))));
        continue;
      }
      const found = `${ROUNDS} of each in ${answeredMs.toFixed(0)} ms, the statement took ${heavyMs.toFixed(0)} ms`;
      await this.#report(
        `beside ${work.name}`,
        isBeside && isLong && isExpected,
        isExpected ? found : `${found}: ${code}`,
      );
      return;
    }
  }

  /** The small statements arrive at a fixed rate, so a server that cannot keep up with them builds a queue. */
  async besideBulkInserts({ rows, maxP99InInserts }: BulkInserts): Promise<void> {
    const heavy = await this.connect();
    await heavy.query(`USE neighbour; CREATE TABLE inserted${rows} LIKE big`);
    const probe = await Probe.start({ host: this.#server.host, port: this.#server.sqlPort });
    const startedAtMs = performance.now();
    let batches = 0;
    while (performance.now() - startedAtMs < BULK_INSERT_MS)
      await insertBatch(heavy, `inserted${rows}`, batches++, rows);
    const insertMs = (performance.now() - startedAtMs) / batches;
    const { latencies, failures } = await probe.stop();
    await heavy.end();
    const { p99 } = summarize(latencies.flat());
    const found = `a p99 of ${p99.toFixed(0)} ms and ${failures} errors, an INSERT took ${insertMs.toFixed(0)} ms`;
    const isRight = failures === 0 && p99 <= maxP99InInserts * insertMs;
    await this.#report(`latency beside bulk-inserts of ${rows} rows`, isRight, found);
  }

  /** `prepare` is not killed. */
  async killed(name: string, prepare: string, sql: string): Promise<void> {
    const [heavy, other] = [await this.connect(), await this.connect()];
    await heavy.query(`USE neighbour; ${prepare}`);
    const ended = ending(heavy.query(sql));
    await untilRunning(other, heavy.threadId, ended);
    await setTimeout(WORK_BEFORE_KILL_MS);
    const killedAtMs = performance.now();
    await other.query(`KILL QUERY ${heavy.threadId}`);
    const { atMs, code } = await ended;
    await heavy.query('ROLLBACK');
    await Promise.all([heavy.end(), other.end()]);
    const tookMs = atMs - killedAtMs;
    const isRight = code === 'ER_QUERY_INTERRUPTED' && tookMs < MAX_KILL_MS;
    await this.#report(`KILL ${name}`, isRight, `${code} after ${tookMs.toFixed(0)} ms`);
  }

  /** Nothing of it is there afterwards, and its rows are free. */
  async killedCommit(): Promise<void> {
    const connection = await this.connect();
    const sum = async (): Promise<string> =>
      JSON.stringify((await connection.query('SELECT SUM(k) FROM neighbour.huge'))[0]);
    const before = await sum();
    await this.killed('commit', 'BEGIN; UPDATE huge SET k = k + 1', 'COMMIT');
    await this.#report('a killed commit is undone', (await sum()) === before, before);
    await connection.query('UPDATE neighbour.huge SET k = k WHERE id < 100');
    await connection.end();
  }

  /** MySQL's own limit ends them. */
  async patterns(): Promise<void> {
    const [heavy, small] = [await this.connect(), await this.connect()];
    const ended = ending(heavy.query("SELECT CONCAT(REPEAT('a', 40), '!') REGEXP '^(a+)+$'"));
    const startedAtMs = performance.now();
    await small.query('SELECT 1');
    const tookMs = performance.now() - startedAtMs;
    const { code } = await ended;
    await Promise.all([heavy.end(), small.end()]);
    const isRight = code === 'ER_REGEXP_TIME_OUT' && tookMs < MAX_KILL_MS;
    await this.#report('a pattern without end', isRight, `${code}, another statement took ${tookMs.toFixed(0)} ms`);
  }

  async limited(name: string, sql: string): Promise<void> {
    const connection = await this.connect();
    await connection.query('USE neighbour; SET max_execution_time = 300');
    const startedAtMs = performance.now();
    const { atMs, code } = await ending(connection.query(sql));
    await connection.end();
    const tookMs = atMs - startedAtMs;
    const isRight = code === 'ER_QUERY_TIMEOUT' && tookMs < 300 + MAX_KILL_MS;
    await this.#report(`max_execution_time ${name}`, isRight, `${code} after ${tookMs.toFixed(0)} ms`);
  }
}

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: {
    nodes: { type: 'boolean', default: false },
    rows: { type: 'string', default: String(HUGE_ROWS) },
    checkout: { type: 'string' },
  },
});
const isWanted = (name: string): boolean => words.length === 0 || words.some((word) => name.includes(word));
const server = values.nodes ? await LeadingNode.start() : await startServer({ checkout: values.checkout });
const neighbours = new Neighbours(server);
try {
  const setup = await neighbours.connect();
  await makeTables(setup, Number(values.rows));
  await neighbours.checkLeaders('loading the tables');
  const rows = 'big b JOIN copies';
  // Milliseconds for each row, and within the limit of time that one has.
  const slow = "CONCAT('aaaaaaaaaaaaaaaa!', b.id) REGEXP '^(a+)+$'";
  const writes: readonly (readonly [string, string])[] = [
    ['slow-locking', `DELETE FROM big b WHERE ${slow}`],
    ['slow-assigned', `UPDATE big b SET k = ${slow}`],
    ['update', 'UPDATE huge SET k = k + 1, c = CONCAT(c, k)'],
    ['delete', 'DELETE FROM huge'],
    ['insert-select', `INSERT INTO big SELECT b.id + 100000 * copies.id, b.k, b.c FROM ${rows}`],
  ];
  const reads: readonly (readonly [string, string])[] = [
    ['benchmark', "SELECT BENCHMARK(1000000000000, SHA2('a', 256))"],
    ['cross-join', 'SELECT COUNT(*) FROM copies a, copies b, copies c, copies d WHERE a.id + b.id < c.id - d.id'],
    ['sort', `SELECT b.id, copies.id FROM ${rows} ORDER BY b.c, copies.id LIMIT 3`],
    ['group', `SELECT b.c, copies.id, COUNT(*) FROM ${rows} GROUP BY 1, 2 LIMIT 3`],
    ['empty-scan', `SELECT * FROM ${rows} WHERE b.c = 'x' OR copies.id + b.k < 0`],
    ['slow-condition', `SELECT COUNT(*) FROM big b WHERE ${slow}`],
    ['slow-ranges', `SELECT * FROM big b WHERE (b.id < 900 OR b.id > 49000) AND ${slow}`],
    ['slow-column', `SELECT ${slow} FROM big b`],
    ['slow-sum', `SELECT SUM(${slow}) FROM big b`],
    ['slow-order', `SELECT b.id FROM big b ORDER BY ${slow} LIMIT 3`],
    ['slow-window', `SELECT SUM(${slow}) OVER () FROM big b WHERE b.id <= 1000`],
    ['wide-frames', 'SELECT STD(k) OVER (ORDER BY id ROWS 20000 PRECEDING) FROM big'],
    ['slow-join', `SELECT * FROM copies LEFT JOIN big b ON b.id = copies.id AND (${slow}) = copies.id`],
    ['slow-key', `SELECT * FROM big b WHERE (${slow}) IN (SELECT id FROM copies)`],
  ];
  for (const [name, sql] of reads) {
    if (isWanted(name)) await neighbours.killed(name, '', sql);
    if (isWanted(name)) await neighbours.limited(name, sql);
  }
  for (const [name, sql] of writes) if (isWanted(name)) await neighbours.killed(name, 'BEGIN', sql);
  if (isWanted('pattern')) await neighbours.patterns();
  if (isWanted('commit')) await neighbours.killedCommit();
  if (isWanted('lock-wait')) {
    await setup.query('BEGIN; UPDATE changed SET v = 0');
    await neighbours.killed('lock-wait', 'BEGIN', 'UPDATE changed SET v = 1 WHERE id = 7');
    await neighbours.killed('lock-wait of a DELETE', 'BEGIN', 'DELETE FROM changed');
    await neighbours.killed('lock-wait of an ALTER', '', 'ALTER TABLE changed ADD COLUMN w INT');
    await neighbours.killed('lock-wait of a DROP', '', 'DROP TABLE changed');
    await setup.query('ROLLBACK');
  }
  if (isWanted('bulk-inserts')) for (const inserts of BULK_INSERTS) await neighbours.besideBulkInserts(inserts);
  for (const work of WORKS) if (isWanted(work.name)) await neighbours.beside(work);
  await setup.end();
} finally {
  await neighbours.close();
  await server.stop();
}
console.log(`${neighbours.passed} passed, ${neighbours.failed} failed`);
process.exitCode = neighbours.failed > 0 || neighbours.passed === 0 ? 1 : 0;
