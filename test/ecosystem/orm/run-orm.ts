/**
 * `npm run test:ecosystem -- orm [NAME…]`: each ORM migrates, introspects and queries a small shop schema with
 * relations and transactions, in an empty database. The programs check the results themselves. The first run needs the
 * network. ORM_MYSQL_PORT selects a running server instead, to check that MySQL gives the same results. That leaves
 * out the programs that compare SQL over HTTP with the MySQL protocol.
 */

import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import mysql from 'mysql2/promise';
import { startServer } from '../../support/server-process.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';
import { ormPrograms, type Program } from './programs.ts';

const RUN_TIMEOUT_MS = 3 * 60 * 1000;
const MAX_SHOWN_LINES = 30;
const sources = join(folders.sources, '..', 'orm');

/** Returns the program's output if it failed. */
async function problemOf(program: Program, port: number, httpPort: number | undefined): Promise<string | undefined> {
  const [command, ...args] = program.run;
  const database = `orm_${program.name.replaceAll('-', '_')}`;
  args.push(String(port), database, ...(program.usesHttp ? [String(httpPort)] : []));
  const connection = await mysql.createConnection({ host: '127.0.0.1', port, user: 'root' });
  await connection.query(`DROP DATABASE IF EXISTS ${database}`);
  await connection.query(`CREATE DATABASE ${database}`);
  await connection.end();
  try {
    await promisify(execFile)(command, args, { timeout: RUN_TIMEOUT_MS });
    return undefined;
  } catch (error) {
    const { stdout = '', stderr = '', message } = error as Error & { stdout?: string; stderr?: string };
    const said = `${stdout}${stderr}`.trim();
    return (said === '' ? message : said)
      .split(/[\r\n]+/)
      .slice(-MAX_SHOWN_LINES)
      .join('\n  ');
  }
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runOrm(names: readonly string[]): Promise<number> {
  mkdirSync(folders.cache, { recursive: true });
  const given = process.env['ORM_MYSQL_PORT'];
  const programs = ormPrograms(sources, folders.cache)
    .filter(({ name }) => names.length === 0 || names.includes(name))
    .filter(({ usesHttp }) => given === undefined || !usesHttp);
  const ready = prepareAll(programs, folders.cache);
  const shoal = given === undefined ? await startServer({ extraArguments: ['--http-port', '0'] }) : undefined;
  let passed = 0;
  let failed = 0;
  try {
    for (const [i, program] of programs.entries()) {
      const missing = await ready[i];
      if (missing !== undefined) {
        console.log(`${program.name}: failed to install, ${missing}`);
        failed++;
        continue;
      }
      const problem = await problemOf(program, shoal?.sqlPort ?? Number(given), shoal?.ports.get('http'));
      console.log(`${program.name}: ${problem === undefined ? 'ok' : `failed\n  ${problem}`}`);
      if (problem === undefined) passed++;
      else failed++;
    }
  } finally {
    await shoal?.stop();
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
