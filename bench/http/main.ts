/**
 * `npm run bench -- http [--clients 8] [--selects 20000] [--rounds 3]`
 *
 * Compares the server's CPU time for a point select over HTTP, with PlanetScale's driver, and over the MySQL protocol, with
 * mysql2's `query`. Both send the same text to the same server, and alternate after a warm-up round. The exit code is 1
 * if the ratio is above the limit.
 */

import { parseArgs } from 'node:util';
import { Client } from '@planetscale/database';
import { createPool } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { costOf, median } from '../oltp/side-by-side.ts';

const ROWS = 10_000;
const MAX_RATIO = 5;
const SELECT = 'SELECT c FROM t WHERE id = ?';

/** Returns the number of rows. */
type Select = (id: number) => Promise<number>;

export async function runHttp(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      clients: { type: 'string', default: '8' },
      selects: { type: 'string', default: '20000' },
      rounds: { type: 'string', default: '3' },
    },
  });
  const [clients, selects] = [Number(flags.clients), Number(flags.selects)];
  const server = await startServer({ extraArguments: ['--http-port', '0', '--http-database', 'mysql'] });
  const target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const pool = createPool({ uri: `${server.url}/bench`, connectionLimit: clients });
  const microsPerSelect = async (select: Select): Promise<number> => {
    let next = 0;
    const runClient = async (): Promise<void> => {
      while (next < selects) if ((await select(next++ % ROWS)) !== 1) throw new Error('a row is missing');
    };
    return (await costOf(target, () => Promise.all(Array.from({ length: clients }, runClient)))).cpuMicros / selects;
  };
  try {
    const address = `${server.host}:${server.ports.get('http')}`;
    await new Client({ url: `http://root@${address}` }).execute('CREATE DATABASE bench');
    await pool.query('CREATE TABLE t (id INT PRIMARY KEY, c CHAR(120))');
    await pool.query('INSERT INTO t VALUES ?', [
      Array.from({ length: ROWS }, (_, id) => [id, `${id}`.padEnd(120, 'x')]),
    ]);
    const client = new Client({ url: `http://root+bench@${address}` });
    const rounds: { http: number; mysql: number }[] = [];
    while (rounds.length <= Number(flags.rounds)) {
      const http = await microsPerSelect(async (id) => (await client.execute(SELECT, [id])).size);
      const mysql = await microsPerSelect(async (id) => ((await pool.query(SELECT, [id]))[0] as unknown[]).length);
      rounds.push({ http, mysql });
    }
    const costOn = (side: 'http' | 'mysql'): number => median(rounds.slice(1).map((round) => round[side]));
    const ratio = costOn('http') / costOn('mysql');
    console.log(
      `HTTP ${costOn('http').toFixed(0)} µs, MySQL protocol ${costOn('mysql').toFixed(0)} µs, ratio ${ratio.toFixed(2)}`,
    );
    return ratio <= MAX_RATIO ? 0 : 1;
  } finally {
    await pool.end();
    await server.stop();
  }
}
