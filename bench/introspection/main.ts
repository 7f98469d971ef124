/**
 * `npm run bench -- introspection [--json] [--tables 300] [--rounds 3] [--round-ms 250] [--only WORD] [--peer URL]`
 *
 * Measures the server's CPU time for the information_schema queries and SHOW statements that frameworks send. An account
 * with privileges on one database sends each statement for one table after another, to each server in turn. The first
 * round of all statements is a warm-up. The others are added up, because /proc reports CPU time in steps of 10 ms.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { defined } from '../../base/index.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { untilAtRest } from '../oltp/rest.ts';
import { connectToEmpty, geometricMean, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { createTable, DATABASE, type Introspection, STATEMENTS, tableName } from './statements.ts';

const USER = 'introspector';
const CPU_POLL_MS = 30;

interface Client {
  readonly target: Target;
  readonly connection: Connection;
  readonly tables: number;
}

interface Round {
  readonly statements: number;
  readonly cpuMicros: number;
}

async function setUp(target: Target, tables: number): Promise<Client> {
  const root = await connectToEmpty(target, DATABASE);
  for (let number = 0; number < tables; number++) await root.query(createTable(number));
  await root.query(`CREATE USER IF NOT EXISTS ${USER}`);
  await root.query(`GRANT ALL ON ${DATABASE}.* TO ${USER}`);
  await root.end();
  await untilAtRest(target.pid);
  const { host, port } = target;
  return { target, tables, connection: await createConnection({ host, port, user: USER, database: DATABASE }) };
}

/** Returns the number of rows in the result. */
async function send({ connection, tables }: Client, statement: Introspection, turn: number): Promise<number> {
  const table = tableName(turn % tables);
  const [text, parameters] = [statement.text(table), statement.parameters?.(table)];
  const [rows] = await (parameters === undefined
    ? connection.query<RowDataPacket[]>(text)
    : connection.execute<RowDataPacket[]>(text, parameters));
  return rows.length;
}

/** Sends the statement until the server has used `roundMs` of CPU time, so that a busy machine does not shorten a round. */
async function runRound(client: Client, statement: Introspection, roundMs: number): Promise<Round> {
  const cpuNow = (): number => defined(cpuMicros(client.target.pid), `/proc has the CPU time of ${client.target.name}`);
  const cpuBefore = cpuNow();
  const round = { statements: 0, cpuMicros: 0 };
  while (round.cpuMicros < roundMs * 1000) {
    const endMs = performance.now() + CPU_POLL_MS;
    while (performance.now() < endMs) await send(client, statement, round.statements++);
    round.cpuMicros = cpuNow() - cpuBefore;
  }
  return round;
}

function microsPerStatement(rounds: readonly Round[]): number {
  const sum = (field: keyof Round): number => rounds.reduce((total, round) => total + round[field], 0);
  return sum('cpuMicros') / sum('statements');
}

export async function runIntrospection(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      tables: { type: 'string', default: '300' },
      rounds: { type: 'string', default: '3' },
      'round-ms': { type: 'string', default: '250' },
      only: { type: 'string', default: '' },
      peer: { type: 'string' },
    },
  });
  const measured = STATEMENTS.filter(({ name }) => name.includes(flags.only)).map((statement) => ({
    statement,
    ownRounds: [] as Round[],
    otherRounds: [] as Round[],
  }));
  await withServers(flags.peer, async (shoal, peer) => {
    const [own, other] = [await setUp(shoal, Number(flags.tables)), await setUp(peer, Number(flags.tables))];
    for (const { statement } of measured) {
      const [ownRows, otherRows] = [await send(own, statement, 1), await send(other, statement, 1)];
      if (ownRows !== otherRows)
        throw new Error(`${statement.name}: ${ownRows} rows on Shoal, ${otherRows} on the peer`);
    }
    for (let round = 0; round <= Number(flags.rounds); round++) {
      for (const { statement, ownRounds, otherRounds } of measured) {
        ownRounds.push(await runRound(own, statement, Number(flags['round-ms'])));
        otherRounds.push(await runRound(other, statement, Number(flags['round-ms'])));
      }
    }
    await Promise.all([own.connection.end(), other.connection.end()]);
  });
  const results = measured.map(({ statement: { name }, ownRounds, otherRounds }) => ({
    name,
    shoalMicros: microsPerStatement(ownRounds.slice(1)),
    peerMicros: microsPerStatement(otherRounds.slice(1)),
  }));
  for (const { name, shoalMicros, peerMicros } of flags.json ? [] : results) {
    const costs = `Shoal ${shoalMicros.toFixed(0)} µs, MySQL ${peerMicros.toFixed(0)} µs`;
    console.log(`${name.padEnd(36)} CPU ${(shoalMicros / peerMicros).toFixed(2)}×; ${costs}`);
  }
  const mean = geometricMean(results.map(({ shoalMicros, peerMicros }) => shoalMicros / peerMicros));
  console.log(flags.json ? JSON.stringify(results) : `${'Geometric mean'.padEnd(36)} CPU ${mean.toFixed(2)}×`);
  return 0;
}
