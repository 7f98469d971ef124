/** PingCAP's go-tpc as a child process. It is built once with Go, into the download cache of the ecosystem tests. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { folders } from '../../test/ecosystem/clients/folders.ts';
import { capture, type Target } from '../oltp/sysbench.ts';

const VERSION = 'v1.0.7';
export const DATABASE = 'tpcc';

export interface ChResult {
  readonly newOrdersPerMinute: number;
  /** The number of analytical queries that finished. */
  readonly queries: number;
  /** Their average times, by query number. */
  readonly queryMs: ReadonlyMap<number, number>;
}

export class GoTpc {
  readonly #program: string;
  readonly #options: readonly string[];

  private constructor(program: string, warehouses: number, threads: number, database: string) {
    this.#program = program;
    this.#options = ['--db', database, '--warehouses', `${warehouses}`, '--threads', `${threads}`, '--interval', '1h'];
  }

  static async install(warehouses: number, threads: number, database = DATABASE): Promise<GoTpc> {
    const folder = join(folders.cache, `go-tpc-${VERSION}`);
    const program = join(folder, 'go-tpc');
    const module = `github.com/pingcap/go-tpc/cmd/go-tpc@${VERSION}`;
    if (!existsSync(program)) await capture('env', [`GOBIN=${folder}`, 'CGO_ENABLED=0', 'go', 'install', module]);
    return new GoTpc(program, warehouses, threads, database);
  }

  async load(target: Target): Promise<void> {
    await this.#command(target, 'tpcc', 'prepare', '--no-check');
  }

  /** Runs this many transactions of the standard mix, and returns how many of them were new orders. */
  async run(target: Target, transactions: number): Promise<number> {
    const output = await this.#command(target, 'tpcc', 'run', '--count', `${transactions}`);
    const newOrders = /^\[Summary\] NEW_ORDER .*Count: (\d+)/m.exec(output)?.[1];
    if (newOrders === undefined) throw new Error(`go-tpc reported no new orders on ${target.name}:\n${output}`);
    return Number(newOrders);
  }

  /** Checks TPC-C's consistency conditions. Throws if one does not hold. */
  async check(target: Target): Promise<void> {
    const output = await this.#command(target, 'tpcc', 'check');
    if (!output.includes('begin to check')) throw new Error(`go-tpc checked nothing on ${target.name}:\n${output}`);
  }

  /** Adds the tables and the view of CH-benCHmark to those of TPC-C. */
  async loadCh(target: Target): Promise<void> {
    await this.#command(target, 'ch', 'prepare');
  }

  /** Runs TPC-C beside the analytical queries. `options` override the general ones. */
  async runCh(target: Target, ...options: readonly string[]): Promise<ChResult> {
    const output = await this.#command(target, 'ch', 'run', ...options);
    const lines = [...output.matchAll(/^\[Summary\] Q(\d+) +- Count: (\d+).*Avg\(ms\): ([\d.]+)/gm)];
    return {
      newOrdersPerMinute: Number(/^\[Summary\] NEW_ORDER .*TPM: ([\d.]+)/m.exec(output)?.[1] ?? 0),
      queries: lines.reduce((sum, [, , count]) => sum + Number(count), 0),
      queryMs: new Map(lines.map(([, query, , ms]) => [Number(query), Number(ms)] as const).sort(([a], [b]) => a - b)),
    };
  }

  /** go-tpc exits with 0 after most failures, so its output is searched for them. */
  async #command(
    { name, host, port }: Target,
    workload: string,
    action: string,
    ...args: readonly string[]
  ): Promise<string> {
    const output = await capture(this.#program, [
      workload,
      action,
      '-H',
      host,
      '-P',
      `${port}`,
      ...this.#options,
      ...args,
    ]);
    // Statements that are running when the time is up fail with an exceeded deadline.
    const failure = /^(?!.*deadline exceeded).*(Error \d+|failed|panic).*$/m.exec(output);
    if (failure !== null) throw new Error(`go-tpc ${workload} ${action} failed on ${name}: ${failure[0]}`);
    return output;
  }
}
