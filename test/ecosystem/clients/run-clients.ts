/**
 * `npm run test:ecosystem -- clients [NAME…]`: runs the same driver programs against Shoal and MySQL 8.0 and compares
 * their output line by line. The first run needs the network; CLIENTS_CACHE names the download cache.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import mysql from 'mysql2/promise';
import { startMySql } from '../../support/mysql-server.ts';
import { isSampled, sampleOf } from '../../support/sample.ts';
import { startServer } from '../../support/server-process.ts';
import { prepareAll } from '../tools.ts';
import { compareAnswers, type KnownDifference, readDifferences, type Step, stepsOf } from './answers.ts';
import { allClients, type Client } from './clients.ts';
import { folders } from './folders.ts';

const RUN_TIMEOUT_MS = 90 * 1000;
const MAX_SHOWN_LINES = 6;
const MAX_SHOWN_CHARACTERS = 300;

/** Creates the account with a password that all clients except the raw protocol client use. */
async function setUp(port: number): Promise<void> {
  const connection = await mysql.createConnection({ host: '127.0.0.1', port, user: 'root' });
  await connection.query("CREATE USER IF NOT EXISTS client IDENTIFIED BY 'secret'");
  await connection.query('GRANT ALL ON *.* TO client WITH GRANT OPTION');
  await connection.query('SET GLOBAL local_infile = 1');
  await connection.end();
}

/**
 * Runs one client against one server and returns its steps. If the client fails, its error output is an additional
 * step.
 */
async function answersOf(client: Client, port: number): Promise<readonly Step[]> {
  const database = `clients_${client.name.replace(/\W/g, '_')}`;
  const connection = await mysql.createConnection({ host: '127.0.0.1', port, user: 'root' });
  await connection.query(`DROP DATABASE IF EXISTS ${database}`);
  await connection.query(`CREATE DATABASE ${database}`);
  await connection.end();
  const [command, ...args] = client.run;
  const child = spawn(command, [...args, String(port), database, join(folders.sources, 'statements.sql')], {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: RUN_TIMEOUT_MS,
  });
  const output: Buffer[] = [];
  const complaints: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => output.push(chunk));
  child.stderr.on('data', (chunk: Buffer) => complaints.push(chunk));
  const [code] = (await once(child, 'close')) as [number | null];
  const steps = stepsOf(Buffer.concat(output).toString('utf8'));
  if (code === 0) return steps;
  const said = Buffer.concat(complaints).toString('utf8').trim().split('\n').slice(-12);
  return [...steps, { title: 'the end of the program', lines: [`exit code ${code}`, ...said] }];
}

function shown(side: string, lines: readonly string[]): string {
  const cut = lines.slice(0, MAX_SHOWN_LINES).map((line) => `  ${side} ${line.slice(0, MAX_SHOWN_CHARACTERS)}\n`);
  return (
    cut.join('') +
    (lines.length > MAX_SHOWN_LINES ? `  ${side} and ${lines.length - MAX_SHOWN_LINES} lines more\n` : '')
  );
}

interface Count {
  passed: number;
  failed: number;
}

async function compareClient(
  client: Client,
  missing: string | undefined,
  ports: readonly [mysql: number, shoal: number],
  known: readonly KnownDifference[],
  used: Set<KnownDifference>,
): Promise<Count> {
  if (missing !== undefined) {
    console.log(`${client.name}: failed to install, ${missing}`);
    return { passed: 0, failed: 1 };
  }
  const [expected, actual] = await Promise.all([answersOf(client, ports[0]), answersOf(client, ports[1])]);
  const { equal, differences } = compareAnswers(client.name, expected, actual, known, used);
  for (const difference of differences) {
    const title = difference.title.slice(0, MAX_SHOWN_CHARACTERS);
    console.log(`${client.name}: ${title}\n${shown('MySQL', difference.expected)}${shown('Shoal', difference.actual)}`);
  }
  console.log(`${client.name}: ${equal} steps alike, ${differences.length} different`);
  return { passed: equal, failed: differences.length };
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runClients(names: readonly string[]): Promise<number> {
  mkdirSync(folders.cache, { recursive: true });
  const clients = sampleOf(allClients(folders).filter(({ name }) => names.length === 0 || names.includes(name)));
  const known = readDifferences(readFileSync(join(folders.sources, 'differences.txt'), 'utf8'));
  const used = new Set<KnownDifference>();
  const total: Count = { passed: 0, failed: 0 };
  const ready = prepareAll(clients, folders.cache);
  const peer = await startMySql();
  const shoal = await startServer();
  try {
    await Promise.all([setUp(peer.port), setUp(shoal.sqlPort)]);
    for (const [i, client] of clients.entries()) {
      const { passed, failed } = await compareClient(client, await ready[i], [peer.port, shoal.sqlPort], known, used);
      total.passed += passed;
      total.failed += failed;
    }
  } finally {
    await Promise.all([peer.stop(), shoal.stop()]);
  }
  if (names.length === 0 && !isSampled) {
    for (const rule of known.filter((candidate) => !used.has(candidate))) {
      console.log(`differences.txt: /${rule.text.source}/ for "${rule.step}" is no difference any more`);
    }
  }
  console.log(`${total.passed} passed, ${total.failed} failed`);
  return total.failed === 0 ? 0 : 1;
}
