/** Places for nodes whose flags and directories a test changes between starts. */

import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { insecureEnvironment } from '../../support/cluster-access.ts';
import { freePorts } from '../../support/free-ports.ts';
import { noteInternalErrors } from '../../support/internal-errors.ts';
import { eventually, query } from '../../upgrade/followers.ts';

const THIS_CHECKOUT = join(import.meta.dirname, '..', '..', '..', '..');

/** One run of `shoal`. */
export class Run {
  /** Standard output and standard error. */
  output = '';
  readonly exitCode: Promise<number | null>;
  readonly #child: ChildProcessWithoutNullStreams;
  #hasEnded = false;

  constructor(words: readonly string[], checkout = THIS_CHECKOUT, variables = insecureEnvironment(checkout)) {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_')));
    this.#child = spawn(process.execPath, ['--v8-pool-size=0', join(checkout, 'dist/cli/shoal.cjs'), ...words], {
      env: { ...env, ...variables },
    });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream.on('data', (bytes) => {
        this.output += String(bytes);
      });
    this.exitCode = once(this.#child, 'close').then(([code]) => {
      this.#hasEnded = true;
      noteInternalErrors(this.output);
      return code as number | null;
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  async prints(pattern: RegExp): Promise<void> {
    await eventually(async () =>
      assert.ok(this.#hasEnded || pattern.test(this.output), `no ${pattern} in ${this.output}`),
    );
    assert.match(this.output, pattern);
  }

  ready(): Promise<void> {
    return this.prints(/"ready":true/);
  }

  async fails(pattern: RegExp): Promise<void> {
    await this.prints(pattern);
    assert.equal(await this.exitCode, 1);
  }

  async succeeds(): Promise<string> {
    assert.equal(await this.exitCode, 0, this.output);
    return this.output;
  }

  end(signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    this.#child.kill(signal);
    return this.exitCode;
  }
}

export class Site {
  readonly directory: string;
  readonly address: string;
  readonly sqlPort: number;
  readonly statusPort: number;
  readonly url: string;
  readonly runs: Run[] = [];
  /** Otherwise its processes may run without TLS. */
  isSecure = false;

  constructor(directory: string, [port, sqlPort = 0, statusPort = 0]: readonly number[]) {
    this.directory = directory;
    this.address = `127.0.0.1:${port}`;
    this.sqlPort = sqlPort;
    this.statusPort = statusPort;
    this.url = `mysql://root@127.0.0.1:${sqlPort}`;
  }

  /** Runs a server command. A later flag overrides an earlier one. */
  role(command: string, flags: readonly string[], checkout?: string): Run {
    const place = ['--data-dir', this.directory, '--status-port', `${this.statusPort}`];
    const run = new Run(
      [command, '--json', '--end-with-input', ...place, ...flags],
      checkout,
      this.isSecure ? {} : insecureEnvironment(checkout),
    );
    this.runs.push(run);
    return run;
  }

  server(flags: readonly string[] = [], checkout?: string): Run {
    return this.role('start', ['--sql-port', `${this.sqlPort}`, ...flags], checkout);
  }

  node(...flags: readonly string[]): Run {
    return this.server(['--addr', this.address, ...flags]);
  }

  ctl(...words: readonly string[]): Run {
    const credentials = this.isSecure ? ['--data-dir', this.directory] : [];
    return new Run(['ctl', '--json', '--pd', this.address, ...credentials, ...words]);
  }

  async token(...flags: readonly string[]): Promise<string> {
    return JSON.parse(await this.ctl('token', ...flags).succeeds()) as string;
  }

  async end(signal?: NodeJS.Signals): Promise<number | null | undefined> {
    return this.runs.at(-1)?.end(signal);
  }

  async wipe(): Promise<void> {
    await this.end();
    await rm(this.directory, { recursive: true, force: true });
  }

  /** Runs a statement, and returns the first column of its rows, if it has any. */
  async column(sql: string): Promise<readonly unknown[]> {
    const rows = await query(this.url, sql);
    return Array.isArray(rows) ? rows.map((row) => Object.values(row)[0]) : [];
  }

  get(route: string): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.statusPort}${route}`);
  }
}

/** The sites are removed after the test, and their logs are printed. */
export async function openSites(
  context: TestContext,
  { isSecure = false } = {},
): Promise<readonly [Site, Site, Site, Site, Site]> {
  const parent = await mkdtemp(join(tmpdir(), 'shoal-nodes-'));
  const ports = await freePorts(15);
  const site = (at: number): Site => new Site(join(parent, `node${at + 1}`), ports.slice(3 * at));
  const sites = [site(0), site(1), site(2), site(3), site(4)] as const;
  for (const one of sites) one.isSecure = isSecure;
  context.after(async () => {
    await Promise.all(sites.flatMap(({ runs }) => runs).map((run) => run.end()));
    for (const { address, runs } of sites)
      for (const { output } of runs) process.stderr.write(`[${address}]\n${output}`);
    await rm(parent, { recursive: true, force: true });
  });
  return sites;
}

interface NodeStatus {
  readonly store: { readonly storeId: number };
  readonly members?: readonly { readonly address: string; readonly isLearner: boolean }[];
  readonly regions?: readonly { readonly peers: readonly { readonly storeId: number; readonly role: string }[] }[];
}

/** Waits until exactly these nodes vote in PD and in every region. */
export function untilReplicated(sites: readonly Site[]): Promise<void> {
  return eventually(async () => {
    const all = await Promise.all(sites.map(async (site) => (await (await site.get('/status')).json()) as NodeStatus));
    for (const { members = [] } of all)
      assert.deepEqual(
        members.map((one) => !one.isLearner && one.address).sort(),
        sites.map((one) => one.address).sort(),
      );
    const regions = all.flatMap((one) => one.regions ?? []);
    assert.notEqual(regions.length, 0);
    for (const { peers } of regions)
      assert.deepEqual(
        peers.map((one) => one.role === 'voter' && one.storeId).sort(),
        all.map((one) => one.store.storeId).sort(),
      );
  });
}

export async function startThree(sites: readonly [Site, Site, Site]): Promise<void> {
  const list = sites.map(({ address }) => address).join();
  const [first, ...others] = sites;
  const founding = first.node('--join', list);
  // The first node issues tokens while it waits for the others.
  if (first.isSecure) await eventually(async () => void (await first.get('/live')));
  const token = first.isSecure ? ['--token', await first.token()] : [];
  await Promise.all([founding, ...others.map((site) => site.node('--join', list, ...token))].map((run) => run.ready()));
  await sites[0].column('CREATE DATABASE d');
  await sites[0].column('CREATE TABLE d.t (id INT PRIMARY KEY) SELECT 1 AS id');
  await untilReplicated(sites);
}
