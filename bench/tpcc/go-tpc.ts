/** PingCAP's go-tpc as a child process. It is built once with Go, into the download cache of the ecosystem tests. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { folders } from '../../test/ecosystem/clients/folders.ts';
import { capture, type Target } from '../oltp/sysbench.ts';

const VERSION = 'v1.0.7';
export const DATABASE = 'tpcc';

export class GoTpc {
  readonly #program: string;
  readonly #options: readonly string[];

  private constructor(program: string, warehouses: number, threads: number) {
    this.#program = program;
    this.#options = ['--db', DATABASE, '--warehouses', `${warehouses}`, '--threads', `${threads}`, '--interval', '1h'];
  }

  static async install(warehouses: number, threads: number): Promise<GoTpc> {
    const folder = join(folders.cache, `go-tpc-${VERSION}`);
    const program = join(folder, 'go-tpc');
    const module = `github.com/pingcap/go-tpc/cmd/go-tpc@${VERSION}`;
    if (!existsSync(program)) await capture('env', [`GOBIN=${folder}`, 'CGO_ENABLED=0', 'go', 'install', module]);
    return new GoTpc(program, warehouses, threads);
  }

  async load(target: Target): Promise<void> {
    await this.#tpcc(target, 'prepare', '--no-check');
  }

  /** Runs this many transactions of the standard mix, and returns how many of them were new orders. */
  async run(target: Target, transactions: number): Promise<number> {
    const output = await this.#tpcc(target, 'run', '--count', `${transactions}`);
    const newOrders = /^\[Summary\] NEW_ORDER .*Count: (\d+)/m.exec(output)?.[1];
    if (newOrders === undefined) throw new Error(`go-tpc reported no new orders on ${target.name}:\n${output}`);
    return Number(newOrders);
  }

  /** Checks TPC-C's consistency conditions. Throws if one does not hold. */
  async check(target: Target): Promise<void> {
    const output = await this.#tpcc(target, 'check');
    if (!output.includes('begin to check')) throw new Error(`go-tpc checked nothing on ${target.name}:\n${output}`);
  }

  /** go-tpc exits with 0 after most failures, so its output is searched for them. */
  async #tpcc({ name, host, port }: Target, ...args: readonly string[]): Promise<string> {
    const output = await capture(this.#program, ['tpcc', ...args, '-H', host, '-P', `${port}`, ...this.#options]);
    const failure = /^.*(Error \d+|failed|panic).*$/m.exec(output);
    if (failure !== null) throw new Error(`go-tpc ${args[0]} failed on ${name}: ${failure[0]}`);
    return output;
  }
}
