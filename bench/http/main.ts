/**
 * `npm run bench -- http [--clients 8] [--selects 20000] [--rounds 3]`
 *
 * Compares the server's CPU time for a point select over HTTP, with PlanetScale's driver, and over the MySQL protocol, with
 * mysql2's `query`. All clients send the same text to the same server, and take turns after a warm-up round.
 *
 * The driver is measured twice. Node's `fetch` needs more CPU than the server, which therefore sleeps between requests and
 * wakes with cold CPU caches. A minimal `fetch` keeps the server about as busy as mysql2 does. The exit code is 1 if either
 * ratio is above the limit.
 */

import { parseArgs } from 'node:util';
import { Client } from '@planetscale/database';
import { createPool } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { type Cost, costOf, median } from '../oltp/side-by-side.ts';
import { SocketFetch } from './socket-fetch.ts';

const ROWS = 10_000;
const MAX_RATIO = 5;
const SELECT = 'SELECT c FROM t WHERE id = ?';

/** Returns the number of rows. */
type Select = (id: number) => Promise<number>;

interface Subject {
  readonly name: string;
  /** Resolves to one function for each concurrent client. */
  open(): Promise<readonly Select[]>;
  readonly costs: Cost<unknown>[];
}

function selectOf(client: Client): Select {
  return async (id) => (await client.execute(SELECT, [id])).size;
}

function runSelects(clients: readonly Select[], count: number): Promise<unknown> {
  let next = 0;
  const runClient = async (select: Select): Promise<void> => {
    while (next < count) if ((await select(next++ % ROWS)) !== 1) throw new Error('a row is missing');
  };
  return Promise.all(clients.map(runClient));
}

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
  const server = await startServer({ extraArguments: ['--http-port', '0'] });
  const target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const httpPort = Number(server.ports.get('http'));
  const url = `http://root+bench@${server.host}:${httpPort}`;
  const pool = createPool({ uri: `${server.url}/bench`, connectionLimit: clients });
  const sockets: SocketFetch[] = [];
  const subjectOf = (name: string, openClient: () => Promise<Select>): Subject => ({
    name,
    open: () => Promise.all(Array.from({ length: clients }, openClient)),
    costs: [],
  });
  const mysql = subjectOf(
    'MySQL protocol',
    async () => async (id) => ((await pool.query(SELECT, [id]))[0] as []).length,
  );
  const subjects = [
    mysql,
    subjectOf('HTTP, minimal fetch', async () => {
      const socket = await SocketFetch.open(server.host, httpPort);
      sockets.push(socket);
      return selectOf(new Client({ url, fetch: socket.fetch }));
    }),
    subjectOf("HTTP, Node's fetch", async () => selectOf(new Client({ url }))),
  ];
  try {
    await new Client({ url: url.replace('+bench', '') }).execute('CREATE DATABASE bench');
    await pool.query('CREATE TABLE t (id INT PRIMARY KEY, c CHAR(120))');
    await pool.query('INSERT INTO t VALUES ?', [
      Array.from({ length: ROWS }, (_, id) => [id, `${id}`.padEnd(120, 'x')]),
    ]);
    for (let round = 0; round <= Number(flags.rounds); round++) {
      for (const { open, costs } of subjects) {
        const opened = await open();
        const cost = await costOf(target, () => runSelects(opened, selects));
        if (round > 0) costs.push(cost);
        for (const socket of sockets.splice(0)) socket.close();
      }
    }
    const microsOf = ({ costs }: Subject): number => median(costs.map(({ cpuMicros }) => cpuMicros)) / selects;
    for (const subject of subjects) {
      const cores = median(subject.costs.map(({ cpuMicros, seconds }) => cpuMicros / 1e6 / seconds));
      const ratio = microsOf(subject) / microsOf(mysql);
      console.log(
        `${subject.name}: ${microsOf(subject).toFixed(0)} µs, ratio ${ratio.toFixed(2)}, ${cores.toFixed(2)} cores`,
      );
    }
    return subjects.every((subject) => microsOf(subject) <= MAX_RATIO * microsOf(mysql)) ? 0 : 1;
  } finally {
    await pool.end();
    await server.stop();
  }
}
