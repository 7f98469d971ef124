/** The server that a benchmark compares Shoal with: one given by URL, or a MySQL 8.0 that is started for the run. */

import { startMySql } from '../../test/support/mysql-server.ts';
import { listenerOn } from './cpu-time.ts';
import type { Target } from './sysbench.ts';

const LOCAL_HOSTS: ReadonlySet<string> = new Set(['127.0.0.1', 'localhost', '[::1]']);
/** MySQL's defaults, which the tests' servers turn off: durable commits, a binlog and the full redo log. */
const DURABLE = ['--log-bin=binlog', '--innodb-flush-log-at-trx-commit=1', '--innodb-redo-log-capacity=100M'];

export interface Peer extends Target {
  /** Kills the server and starts it again. Undefined for a server that was given by URL. */
  readonly restart: (() => Promise<Target>) | undefined;
  /** Stops the server, unless it was given by URL. */
  close(): Promise<void>;
}

/** `url` may also name an older Shoal. `options` apply to a MySQL that is started here. */
export async function openPeer(url: string | undefined, options: readonly string[] = []): Promise<Peer> {
  if (url !== undefined) {
    const { hostname, port } = new URL(url);
    const number = Number(port || 3306);
    const pid = LOCAL_HOSTS.has(hostname) ? listenerOn(number) : undefined;
    return { name: 'MySQL', host: hostname, port: number, pid, restart: undefined, close: () => Promise.resolve() };
  }
  const server = await startMySql([...DURABLE, ...options]);
  const target = (): Target => ({ name: 'MySQL', host: '127.0.0.1', port: server.port, pid: listenerOn(server.port) });
  return { ...target(), restart: () => server.restart().then(target), close: server.stop };
}
