/**
 * `npm run test:ecosystem -- cdc [NAME…] [--source shoal|cluster|nodes|tikv-only|mysql|mysql://…] [--seed N]
 * [--rounds 1] [--minutes N] [--transactions N] [--patience SECONDS]`
 *
 * Real binlog consumers replicate from a server during a mixed workload, and are stopped and resumed. Then each
 * consumer's copy is compared with the source tables, row by row.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { type MySqlServer, startMySql } from '../../support/mysql-server.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../support/random-run.ts';
import { sampleOf } from '../../support/sample.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';
import { contentsOf, differences } from './compare.ts';
import { type Consumer, type ConsumerKind, FOLLOWED, type IsLeftOut, type Source } from './consumer.ts';
import { consumerKinds } from './consumers.ts';
import { SMALL_SERVER } from './mysql-replica.ts';
import { openSource, prepareSource, type RunningSource } from './source.ts';
import { isOfCluster, runTraffic, SUM_OF_BALANCES } from './traffic.ts';
import { copyEarlyTables, type TableSet, workloadStatements } from './workload.ts';

const POLL_MS = 100;
const NEW_COLLATIONS = 'SET NAMES utf8mb4';
const OLD_COLLATIONS = `${NEW_COLLATIONS} COLLATE utf8mb4_general_ci, collation_server = utf8mb4_general_ci`;
const SESSIONS = 4;

interface Follower {
  readonly kind: ConsumerKind;
  readonly consumer: Consumer;
  /** The consumer's failure. Once it is set, the consumer is no longer checked. */
  problem?: string;
}

interface Options {
  /** What each session that writes begins with. */
  readonly prologue: string;
  /** The number of transactions per round of traffic. */
  readonly transactions: number;
  readonly seed: number;
  /** The seconds that a lagging consumer may make no progress. */
  readonly patience: number;
}

function leftOutBy({ faults = {} }: ConsumerKind): IsLeftOut {
  return (table, column) => (column === '*' ? table : `${table}.${column}`) in faults;
}

class Run {
  readonly followers: Follower[] = [];
  readonly #running: RunningSource;
  readonly #connection: Connection;
  readonly #source: Source;
  readonly #directory = mkdtempSync(join(tmpdir(), 'shoal-cdc-'));
  readonly #options: Options;
  #copies: Promise<MySqlServer> | undefined;
  #marks = 0;
  #rounds = 0;

  constructor(running: RunningSource, connection: Connection, source: Source, options: Options) {
    this.#running = running;
    this.#connection = connection;
    this.#source = source;
    this.#options = options;
  }

  async begin(kinds: readonly ConsumerKind[]): Promise<void> {
    await Promise.all(
      kinds.map(async (kind) => {
        const directory = join(this.#directory, kind.name);
        mkdirSync(directory);
        const consumer = await kind.start({
          source: this.#source,
          copies: () => this.#copyServer(),
          directory,
          isLeftOut: leftOutBy(kind),
        });
        this.followers.push({ kind, consumer });
        if (this.#source.hasExtensions && kind.takesSnapshot !== true)
          await copyEarlyTables(this.#source, consumer.copy);
      }),
    );
  }

  /** Runs the statements of a file in order, with concurrent traffic if all consumers can handle that. */
  async work(
    file: string,
    options: { readonly traffic: boolean; readonly set?: TableSet } = { traffic: true },
  ): Promise<void> {
    const late = this.followers.filter(({ kind }) => kind.readsDefinitionsLate === true);
    const traffic = async (): Promise<void> => {
      if (options.traffic) await this.endure();
    };
    const statements = async (): Promise<void> => {
      for (const statement of workloadStatements(file, options.set)) {
        if (late.length > 0 && /^(ALTER|DROP|RENAME)/.test(statement)) await this.catchUp(late);
        await this.#say(statement).catch((error: unknown) => {
          throw new Error(`${file}: ${statement.slice(0, 200)}: ${String(error)}`);
        });
      }
    };
    if (late.length === 0) await Promise.all([traffic(), statements()]);
    else await traffic().then(statements);
  }

  async useExtensions(set: TableSet, ...steps: readonly ('tables' | 'rows' | 'changes')[]): Promise<void> {
    if (!this.#source.hasExtensions) return;
    for (const step of steps) await this.work(`extension-${step}.sql`, { traffic: false, set });
  }

  /**
   * If stores are being killed, a statement's outcome may be unknown. It is then retried, and fails if it had taken
   * effect.
   */
  async #say(statement: string): Promise<void> {
    try {
      await this.#connection.query(statement);
    } catch (error) {
      if (!isOfCluster(error)) throw error;
      await this.#connection.query(statement).catch(() => undefined);
    }
  }

  /** Waits until all have what was written so far. */
  async catchUp(followers: readonly Follower[] = this.followers): Promise<void> {
    const mark = ++this.#marks;
    await this.#connection.query(`INSERT INTO ${FOLLOWED}.marks VALUES (${mark})`);
    await Promise.all(
      followers.map(async (follower) => {
        if (follower.problem !== undefined) return;
        let progress: number | undefined;
        let end = 0;
        while (!(await this.#hasMark(follower, mark))) {
          if (end === 0 || follower.consumer.progress?.() !== progress) {
            progress = follower.consumer.progress?.();
            end = Date.now() + 1000 * this.#options.patience;
          }
          await follower.consumer.catchUp?.();
          const complaint = await follower.consumer.complaint();
          if (complaint !== undefined || Date.now() > end) {
            follower.problem = complaint ?? `it does not get on\n${follower.consumer.lastWords?.() ?? ''}`;
            return;
          }
          await new Promise((resolve) => setTimeout(resolve, POLL_MS));
        }
      }),
    );
  }

  /**
   * Runs `work` while consumers are stopped, then resumes them. Consumers that read table definitions from the source
   * must not miss any DDL, so they are stopped separately.
   */
  async without(kind: 'most' | 'late', work: () => Promise<void>): Promise<void> {
    const away = this.followers.filter((it) => (it.kind.readsDefinitionsLate === true) === (kind === 'late'));
    await Promise.all(away.map(({ consumer }) => consumer.stop()));
    await work();
    await Promise.all(away.map(({ consumer }) => consumer.resume()));
  }

  /** Traffic alone, and what may happen to the source meanwhile. */
  async endure(): Promise<void> {
    await Promise.all([this.#runTraffic(), this.#running.disturb?.()]);
  }

  /** Compares a copy, alters one row of it and compares again: that must be noticed. */
  async verify({ kind, consumer, problem }: Follower): Promise<readonly string[]> {
    if (problem !== undefined) return [problem];
    if (this.#source.hasExtensions) await this.#connection.query('SET shoal_cdc_mode = ON');
    const isLeftOut = leftOutBy(kind);
    const compare = async (): Promise<string[]> => {
      const source = { connection: this.#connection, prefix: FOLLOWED };
      const [expected, actual] = [await contentsOf(source, isLeftOut), await contentsOf(consumer.copy, isLeftOut)];
      return differences(expected, actual, { definitions: kind.comparesDefinitions !== false });
    };
    const found = await compare();
    if (found.length > 0) return found;
    const { connection, prefix } = consumer.copy;
    await connection.query(`UPDATE ${prefix}.accounts SET owner = CONCAT(owner, '?') WHERE id = 7`);
    // Whether the view also shows the row depends on the balance that the traffic has left.
    const altered = (await compare()).filter((text) => !text.startsWith(`${FOLLOWED}.rich `));
    return altered.length === 1 ? [] : [`one altered row gave ${altered.length} differences`];
  }

  /**
   * Watches the copies for partially applied transactions while they are written. Returns a function that stops
   * watching.
   */
  watch(): () => Promise<void> {
    let isOver = false;
    const look = async (follower: Follower): Promise<void> => {
      const { connection, prefix } = follower.consumer.copy;
      while (!isOver && follower.problem === undefined) {
        const sum = await connection
          .query<RowDataPacket[]>(`SELECT SUM(balance) AS sum FROM ${prefix}.accounts`)
          .then(([[row]]) => String(row?.['sum']))
          .catch(() => SUM_OF_BALANCES); // its definition changes just now
        if (sum !== SUM_OF_BALANCES) follower.problem = `half a transaction was seen: balances of ${sum} in all`;
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    };
    const looking = Promise.all(this.followers.filter(({ kind }) => kind.dividesTransactions !== true).map(look));
    return async () => {
      isOver = true;
      await looking;
    };
  }

  async close(): Promise<void> {
    await Promise.all(this.followers.map(({ consumer }) => consumer.close()));
    await (await this.#copies)?.stop();
    this.#connection.destroy();
    await this.#running.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #runTraffic(): Promise<void> {
    const { prologue, transactions, seed } = this.#options;
    const url = this.#running.url;
    const round = { url, prologue, sessions: SESSIONS, transactions, seed: seed + this.#rounds++ };
    const done = await runTraffic(round);
    if (done < transactions / 2) throw new Error(`only ${done} of ${transactions} transactions took place`);
  }

  async #hasMark({ consumer }: Follower, mark: number): Promise<boolean> {
    const { connection, prefix } = consumer.copy;
    try {
      const [rows] = await connection.query<RowDataPacket[]>(`SELECT id FROM ${prefix}.marks WHERE id = ${mark}`);
      return rows.length > 0;
    } catch {
      return false; // the table is not there yet
    }
  }

  #copyServer(): Promise<MySqlServer> {
    this.#copies ??= startMySql(SMALL_SERVER);
    return this.#copies;
  }
}

function chosen(names: readonly string[]): readonly ConsumerKind[] {
  const unknown = names.find((name) => !consumerKinds.some((kind) => kind.name === name));
  if (unknown !== undefined) {
    throw new Error(`no consumer ${unknown}; there are ${consumerKinds.map(({ name }) => name).join(', ')}`);
  }
  return consumerKinds.filter(({ name }) => names.length === 0 || names.includes(name));
}

async function connect(url: string): Promise<Connection> {
  const connection = await mysql.createConnection({ uri: url, charset: 'utf8mb4' });
  await connection.query("SET time_zone = '+00:00'");
  return connection;
}

/** `startsRound` decides whether another round of random traffic runs before the schema changes. */
async function follow(run: Run, kinds: readonly ConsumerKind[], startsRound: () => boolean): Promise<void> {
  await run.begin(kinds.filter(({ takesSnapshot }) => takesSnapshot !== true));
  await run.work('begin.sql', { traffic: false });
  await run.useExtensions('early', 'rows');
  await run.begin(kinds.filter(({ takesSnapshot }) => takesSnapshot === true));
  while (startsRound()) await run.endure();
  await run.catchUp();
  const endWatch = run.watch();
  await run.useExtensions('early', 'changes');
  await run.useExtensions('late', 'tables', 'rows', 'changes');
  await run.work('changes.sql');
  await run.catchUp();
  await run.without('most', () => run.work('meanwhile.sql'));
  await run.without('late', () => run.endure());
  await run.catchUp();
  await endWatch();
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runCdc(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      source: { type: 'string', default: isOnTikv ? 'cluster' : 'shoal' },
      ...RANDOM_RUN_OPTIONS,
      rounds: { type: 'string' },
      transactions: { type: 'string', default: '300' },
      patience: { type: 'string', default: '120' },
    },
  });
  const random = new RandomRun({ ...values, steps: values.rounds, defaultSteps: 1 });
  console.log(`seed ${random.seed}`);
  const wanted = sampleOf(chosen(positionals));
  mkdirSync(folders.cache, { recursive: true });
  const missing = await Promise.all(
    prepareAll(
      wanted.map(({ needs }) => needs),
      folders.cache,
    ),
  );
  const running = await openSource(values.source);
  const connection = await connect(running.url);
  const prologue = wanted.some(({ knowsOldCollations }) => knowsOldCollations) ? OLD_COLLATIONS : NEW_COLLATIONS;
  await connection.query(prologue);
  const source = await prepareSource(connection, new URL(running.url));
  // A setting may start a further log, which must not contain the early tables either.
  for (const [i, { name, setting }] of wanted.entries()) {
    const isSet = async (): Promise<unknown> => setting && connection.query(`SET GLOBAL ${setting}`);
    missing[i] ??= await isSet().then(() => undefined, String);
    if (missing[i] !== undefined) console.log(`${name}: failed to start, ${missing[i]}`);
  }
  const run = new Run(running, connection, source, {
    prologue,
    transactions: Number(values.transactions),
    seed: random.seed,
    patience: Number(values.patience),
  });
  let [rounds, failed, isComplete] = [0, 0, false];
  const startsRound = (): boolean => {
    const starts = random.hasMore(rounds);
    if (starts) rounds++;
    return starts;
  };
  try {
    await follow(
      run,
      wanted.filter((_, i) => missing[i] === undefined),
      startsRound,
    );
    for (const follower of run.followers) {
      const problems = await run.verify(follower);
      if (problems.length > 0) failed++;
      console.log(`${follower.kind.name}: ${problems.length === 0 ? 'its copy is equal' : problems.join('\n  ')}`);
    }
    if (running.faults !== undefined) console.log(`Meanwhile ${running.faults()}.`);
    isComplete = true;
  } finally {
    if (failed > 0 || !isComplete) console.log(repeatLine('test:ecosystem', { seed: random.seed, rounds }));
    await run.close();
  }
  const passed = run.followers.length - failed;
  console.log(`${passed} passed, ${wanted.length - passed} failed`);
  return passed === wanted.length ? 0 : 1;
}
