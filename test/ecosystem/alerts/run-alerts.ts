/**
 * `npm run test:ecosystem -- alerts`: tests the alert rules in docs/deploy. promtool checks each rule against synthetic
 * metrics, and then a real Prometheus monitors a real cluster with injected faults. Needs Debian's prometheus package,
 * which is installed if it is missing.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { freePorts } from '../../support/free-ports.ts';
import { isAlive, type PlaygroundPart, PlaygroundProcess } from '../../support/playground-process.ts';
import { prepareAll } from '../tools.ts';

const root = join(import.meta.dirname, '..', '..', '..', '..');
const RULES = join(root, 'docs', 'deploy', 'alerts.yml');
const RULE_TESTS = join(root, 'test', 'ecosystem', 'alerts', 'rules.test.yml');
const FIRING_TIMEOUT_MS = 90_000;
const PARTS = ['--pd', '3', '--store', '3', '--gateways', '1', '--binlog', '1'];

/** Every rule has a case in which it fires. */
async function rulesFire(): Promise<void> {
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', RULE_TESTS], { encoding: 'utf8' });
  assert.equal(status, 0, `${stdout}${stderr}`);
  const cases = await readFile(RULE_TESTS, 'utf8');
  for (const [, name] of (await readFile(RULES, 'utf8')).matchAll(/- alert: (\w+)/g))
    assert.ok(cases.includes(`alertname="${name}"`), `nothing makes ${name} fire`);
}

class Prometheus {
  readonly #child: ChildProcess;
  readonly #directory: string;
  readonly #url: string;

  private constructor(child: ChildProcess, directory: string, url: string) {
    this.#child = child;
    this.#directory = directory;
    this.#url = url;
  }

  /** Starts Prometheus with the shipped rules, but with every `for` duration set to zero. */
  static async start(targets: readonly string[]): Promise<Prometheus> {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-prometheus-'));
    const rules = (await readFile(RULES, 'utf8')).replace(/^( *for:).*$/gm, '$1 0s');
    await writeFile(join(directory, 'alerts.yml'), rules);
    const settings = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: ['alerts.yml'],
      scrape_configs: [{ job_name: 'shoal', static_configs: [{ targets }] }],
    };
    // JSON is YAML, too.
    await writeFile(join(directory, 'prometheus.yml'), JSON.stringify(settings));
    const [port] = await freePorts(1);
    const address = `127.0.0.1:${port}`;
    const args = ['--config.file=prometheus.yml', '--storage.tsdb.path=data', `--web.listen-address=${address}`];
    const child = spawn('prometheus', args, { cwd: directory, stdio: 'ignore' });
    return new Prometheus(child, directory, `http://${address}`);
  }

  /** Label and value of each series. */
  async query(expression: string, label: string): Promise<ReadonlyMap<string, number>> {
    const url = `${this.#url}/api/v1/query?${new URLSearchParams({ query: expression })}`;
    const answer = await fetch(url).catch(() => undefined);
    if (answer?.ok !== true) return new Map();
    const { data } = (await answer.json()) as {
      readonly data: {
        readonly result: readonly { readonly metric: Record<string, string>; readonly value: [number, string] }[];
      };
    };
    return new Map(data.result.map(({ metric, value }) => [metric[label] ?? '', Number(value[1])]));
  }

  async firing(): Promise<readonly string[]> {
    return [...(await this.query('count by (alertname) (ALERTS{alertstate="firing"})', 'alertname')).keys()].sort();
  }

  async fires(...names: readonly string[]): Promise<void> {
    await this.#until((firing) => names.every((name) => firing.includes(name)), `${names} should fire`);
  }

  /** Once it has seen every process. */
  async isQuiet(): Promise<void> {
    await this.#until((firing) => firing.length === 0, 'nothing should fire');
  }

  async #until(isSo: (firing: readonly string[]) => boolean, wanted: string): Promise<void> {
    const endMs = Date.now() + FIRING_TIMEOUT_MS;
    for (let firing = await this.firing(); !isSo(firing); firing = await this.firing()) {
      assert.ok(Date.now() < endMs, `${wanted}, and what fires is: ${firing}`);
      await delay(500);
    }
  }

  async stop(): Promise<void> {
    const exit = once(this.#child, 'exit');
    if (this.#child.kill('SIGKILL')) await exit;
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Checks that every metric in the rules is exported by some process. */
async function isAllTold(prometheus: Prometheus): Promise<void> {
  const names = new Set((await readFile(RULES, 'utf8')).match(/\bshoal_[a-z_]+\b/g));
  // These metrics are absent, because there is no running channel, and there have been no errors.
  for (const absent of ['shoal_replication_lag_seconds', 'shoal_sql_errors']) names.delete(absent);
  const endMs = Date.now() + FIRING_TIMEOUT_MS;
  for (const name of names)
    while ((await prometheus.query(`count(${name})`, '')).size === 0) {
      assert.ok(Date.now() < endMs, `no process tells ${name}`);
      await delay(200);
    }
}

async function refused(connection: Connection, sql: string): Promise<void> {
  await assert.rejects(connection.query(sql));
}

async function clusterIsWatched(): Promise<void> {
  const data = await mkdtemp(join(tmpdir(), 'shoal-watched-'));
  const playground = await PlaygroundProcess.start(['--data-dir', join(data, 'playground'), ...PARTS]);
  const prometheus = await Prometheus.start(playground.parts.map(({ host, statusPort }) => `${host}:${statusPort}`));
  const kill = async ({ pid }: PlaygroundPart): Promise<void> => {
    process.kill(pid, 'SIGKILL');
    while (isAlive(pid)) await delay(20);
  };
  try {
    const { host, port } = playground.part('sql-1');
    const connection = await createConnection({ host, port, user: 'root' });
    await connection.query('CREATE DATABASE d');
    await connection.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
    await connection.query('ALTER TABLE d.t SET TIFLASH REPLICA 1');
    const source = `SOURCE_HOST = '${host}', SOURCE_PORT = ${port}, SOURCE_USER = 'nobody', SOURCE_SSL = 1`;
    await connection.query(`CHANGE REPLICATION SOURCE TO ${source}`);
    await connection.query(`BACKUP LOGS TO 'local://${join(data, 'backup')}'`);
    await isAllTold(prometheus);
    await prometheus.isQuiet();

    await connection.query('START REPLICA');
    await prometheus.fires('ShoalReplicationFailed');

    await refused(connection, "BACKUP DATABASE * TO 'local:///proc/nothing'");
    const others = [
      await createConnection({ host, port, user: 'root' }),
      await createConnection({ host, port, user: 'root' }),
    ];
    await connection.query('SET GLOBAL max_connections = 2');
    await prometheus.fires('ShoalBackupFailed', 'ShoalConnectionsNearLimit');
    const noise = setInterval(() => void connection.query('SELECT nothing').catch(() => undefined), 20);
    await prometheus.fires('ShoalManyErrors').finally(() => clearInterval(noise));
    for (const each of [connection, ...others]) each.destroy();

    await kill(playground.part('pd-1'));
    await prometheus.fires('ShoalProcessGone', 'ShoalDriverQuorumAtRisk');
    await kill(playground.part('store-1'));
    await kill(playground.part('store-2'));
    await prometheus.fires('ShoalStoreDown', 'ShoalRegionWithoutMajority');
    await kill(playground.part('pd-2'));
    await prometheus.fires('ShoalNoLeadingDriver');
  } finally {
    await prometheus.stop();
    await playground.end('SIGKILL');
    for (const part of playground.parts) if (isAlive(part.pid)) await kill(part);
    await rm(data, { recursive: true, force: true });
  }
}

/** Ends with a line `N passed, N failed`; gives the exit code. */
export async function runAlerts(): Promise<number> {
  if (spawnSync('promtool', ['--version']).status !== 0) {
    const [missing] = prepareAll([{ tools: ['promtool'], debian: ['prometheus'], prepare: [] }], tmpdir());
    const problem = await missing;
    if (problem !== undefined) {
      console.error(problem);
      return 2;
    }
  }
  let [passed, failed] = [0, 0];
  for (const [name, check] of [
    ['each rule fires when it should, and none without a reason', rulesFire],
    ['Prometheus sees what goes wrong with a cluster', clusterIsWatched],
  ] as const) {
    try {
      await check();
      console.log(`ok ${name}`);
      passed++;
    } catch (error) {
      console.log(`not ok ${name}\n${error instanceof Error ? error.stack : error}`);
      failed++;
    }
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
