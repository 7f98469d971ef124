/** mysqlbinlog as a CDC consumer: its output for the remote binlog is replayed into an empty MySQL server. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { RowDataPacket } from 'mysql2/promise';
import { mySqlProgram } from '../../support/mysql-server.ts';
import { type Consumer, type ConsumerKind, FOLLOWED, type Surroundings } from './consumer.ts';
import { connectTo, skipWhatWas, startWithGtids } from './mysql-replica.ts';

const MAX_COMPLAINT = 1000;

/** Returns the program's error output if it failed. */
async function failureOf(program: ChildProcess): Promise<string | undefined> {
  let said = '';
  program.stderr?.on('data', (chunk: Buffer) => {
    said = (said + chunk.toString('utf8')).slice(-MAX_COMPLAINT);
  });
  const [code] = (await once(program, 'close')) as [number | null];
  return code === 0 ? undefined : `${program.spawnfile} ended with ${code}: ${said}`;
}

async function start({ source }: Surroundings): Promise<Consumer> {
  const server = await startWithGtids(3003);
  const connection = await connectTo(server.port);
  await skipWhatWas(connection, source.start.gtids);
  let problem: string | undefined;
  let hasRead = false;

  const replay = async (): Promise<void> => {
    const [[row]] = await connection.query<RowDataPacket[]>('SELECT @@GLOBAL.gtid_executed AS done');
    const done = String(row?.['done']).replace(/\s/g, '');
    const from = hasRead ? `--exclude-gtids=${done}` : `--start-position=${source.start.position}`;
    const account = [`--host=${source.host}`, `--port=${source.port}`, `--user=${source.user}`];
    const options = ['--no-defaults', '--read-from-remote-server', '--to-last-log', from, source.start.file];
    const log = spawn(mySqlProgram('mysqlbinlog'), [...options, ...account, `--password=${source.password}`], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const into = ['--no-defaults', '--binary-mode', '--host=127.0.0.1', `--port=${server.port}`, '--user=root'];
    const copy = spawn(mySqlProgram('mysql'), into, { stdio: ['pipe', 'ignore', 'pipe'] });
    copy.stdin.on('error', () => log.kill());
    log.stdout.pipe(copy.stdin);
    const failures = await Promise.all([failureOf(log), failureOf(copy)]);
    problem = failures.reverse().find((failure) => failure !== undefined);
    hasRead = true;
  };

  return {
    copy: { connection, prefix: FOLLOWED },
    // it reads only when it is asked to, and then from the GTIDs that it has
    stop: async () => undefined,
    resume: async () => undefined,
    catchUp: replay,
    complaint: async () => problem,
    close: async () => {
      connection.destroy();
      await server.stop();
    },
  };
}

export const mysqlbinlog: ConsumerKind = { name: 'mysqlbinlog', needs: { tools: [], prepare: [] }, start };
