/**
 * `npm run test:ecosystem -- gh-ost`: gh-ost alters a table on three nodes, once through each of them, while a writer on
 * each node changes rows. The variable `TEST_GH_OST` names the program.
 */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection, type ResultSetHeader } from 'mysql2/promise';
import { withCleanup } from '../../../base/index.ts';
import { startCluster } from '../../support/cluster-process.ts';
import { Site } from '../apps/application.ts';

const INITIAL_ROWS = 1500;
/** Each writer continues for this many rounds after gh-ost has ended. */
const FINAL_ROUNDS = 2;
/**
 * gh-ost copies rows only when it has applied all changes, which it does on one connection. The writers therefore pause
 * for a multiple of the time that each statement took.
 */
const PAUSE_FACTOR = 12;
const MAX_PAUSE_MS = 1000;

/** Changes the rows whose ids are congruent to its number, and remembers what the server has acknowledged. */
class Writer {
  readonly rows = new Map<number, number>();
  statements = 0;
  readonly #connection: Connection;
  readonly #step: number;
  #nextId: number;

  constructor(connection: Connection, number: number, writers: number) {
    this.#connection = connection;
    this.#step = writers;
    for (this.#nextId = number; this.#nextId < INITIAL_ROWS; this.#nextId += writers) this.rows.set(this.#nextId, 0);
  }

  async run(isDone: () => boolean): Promise<void> {
    for (let left = FINAL_ROUNDS; left > 0; left -= isDone() ? 1 : 0) {
      for (let i = 0; i < 2; i++, this.#nextId += this.#step) {
        await this.#change(`INSERT INTO t (id, v) VALUES (${this.#nextId}, 0)`);
        this.rows.set(this.#nextId, 0);
      }
      const updated = this.#someId();
      await this.#change(`UPDATE t SET v = v + 1 WHERE id = ${updated}`);
      this.rows.set(updated, (this.rows.get(updated) ?? 0) + 1);
      const deleted = this.#someId();
      await this.#change(`DELETE FROM t WHERE id = ${deleted}`);
      this.rows.delete(deleted);
    }
  }

  #someId(): number {
    return [...this.rows.keys()][(this.statements * 7919) % this.rows.size] ?? 0;
  }

  async #change(sql: string): Promise<void> {
    const startMs = performance.now();
    const [{ affectedRows }] = await this.#connection.query<ResultSetHeader>(sql);
    assert.equal(affectedRows, 1, sql);
    this.statements++;
    await delay(Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (performance.now() - startMs)));
  }
}

async function alterUnderLoad(program: string, port: number, ports: readonly number[]): Promise<string> {
  const site = await Site.create(port, `gh_ost_${port}`);
  const { database, sql } = site;
  const connections: Connection[] = [];
  try {
    await sql.query('CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL)');
    await sql.query(`INSERT INTO t VALUES ${Array.from({ length: INITIAL_ROWS }, (_, id) => `(${id}, 0)`)}`);
    for (const each of ports)
      connections.push(await createConnection({ host: '127.0.0.1', port: each, user: 'root', database }));
    const writers = connections.map((connection, i) => new Writer(connection, i, ports.length));
    let isDone = false;
    const altering = site
      .run([
        program,
        ...['--host=127.0.0.1', `--port=${port}`, '--user=root', `--database=${database}`, '--table=t'],
        '--alter=MODIFY v BIGINT NOT NULL, ADD note INT NOT NULL DEFAULT 7, ADD KEY (v)',
        ...['--allow-on-master', '--chunk-size=500', '--serve-socket-file=gh-ost.sock', '--verbose', '--execute'],
      ])
      .finally(() => {
        isDone = true;
      });
    const outcomes = await Promise.allSettled([altering, ...writers.map((writer) => writer.run(() => isDone))]);
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    const expected = writers.flatMap(({ rows }) => [...rows].map(([id, v]) => ({ id, v, note: 7 })));
    expected.sort((left, right) => left.id - right.id);
    for (const connection of connections)
      assert.deepEqual((await connection.query('SELECT * FROM t ORDER BY id'))[0], expected);
    await sql.query('ADMIN CHECK TABLE t');
    const cutOver = /Lock & rename duration: \S+/.exec(await altering)?.[0];
    return `${writers.map(({ statements }) => statements).join(' + ')} writes, ${expected.length} rows. ${cutOver}`;
  } finally {
    for (const connection of connections) connection.destroy();
    await site.close();
  }
}

async function alterThroughEach(program: string, ports: readonly number[]): Promise<void> {
  for (const [i, port] of ports.entries())
    console.log(`ok gh-ost on node ${i + 1}: ${await alterUnderLoad(program, port, ports)}`);
}

/** Ends with a line `N passed, N failed`, and returns the exit code. */
export async function runGhOst(): Promise<number> {
  const program = process.env['TEST_GH_OST'] ?? '';
  if (program === '') {
    console.error('TEST_GH_OST does not name the gh-ost program');
    return 2;
  }
  const cluster = await startCluster({ nodes: 3 });
  const ports = cluster.nodes.map(({ sqlPort }) => sqlPort);
  await withCleanup(alterThroughEach(program, ports), () => cluster.stop());
  console.log(`${ports.length} passed, 0 failed`);
  return 0;
}
