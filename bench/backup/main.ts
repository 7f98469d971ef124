/**
 * `npm run bench -- backup [--json] [--rows 1000000] [--seconds 5] [--rounds 8] [--below DIRECTORY]`
 *
 * Measures the throughput of BACKUP to a directory, and the latency of small requests during a backup and on the idle
 * server. Backups are written under `--below`, or by default to the disk that holds the server's data.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { Probe, type ProbeOptions, summarize } from '../../test/neighbours/probe.ts';
import { startServer } from '../../test/support/server-process.ts';
import { prepare } from '../neighbours/works.ts';

/** Runs backups back to back for `seconds` and returns the bytes per second. */
async function copy(connection: Connection, target: string, seconds: number): Promise<number> {
  const beganMs = performance.now();
  let bytes = 0;
  while (performance.now() - beganMs < seconds * 1000) {
    const [[made]] = await connection.query<RowDataPacket[]>(
      `BACKUP DATABASE * TO 'local://${target}' COMPRESSION_LEVEL = 0`,
    );
    bytes += Number(made?.['Size']);
  }
  return (bytes * 1000) / (performance.now() - beganMs);
}

async function latenciesBeside(server: ProbeOptions, work: () => Promise<unknown>): Promise<readonly number[]> {
  const probe = await Probe.start(server);
  await work();
  return (await probe.stop()).latencies.flat();
}

export async function runBackup(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '1000000' },
      seconds: { type: 'string', default: '5' },
      rounds: { type: 'string', default: '8' },
      below: { type: 'string', default: tmpdir() },
    },
  });
  const [seconds, rounds] = [Number(flags.seconds), Number(flags.rounds)];
  const server = await startServer();
  const target = await mkdtemp(join(flags.below, 'shoal-bench-backup-'));
  try {
    const address = { host: server.host, port: server.sqlPort };
    const options = { ...address, user: 'root', multipleStatements: true, flags: ['+LOCAL_FILES'] };
    const connection = await createConnection(options);
    await prepare(connection, Number(flags.rows));
    // Warms up the JIT compiler and lets LevelDB compact the loaded data.
    await copy(connection, target, seconds);
    const [idle, copying]: [number[], number[]] = [[], []];
    let megabytesPerSecond = 0;
    for (let round = 0; round < rounds; round++) {
      idle.push(...(await latenciesBeside(address, () => delay(seconds * 1000))));
      const work = async (): Promise<void> => {
        megabytesPerSecond += (await copy(connection, target, seconds)) / 1e6 / rounds;
      };
      copying.push(...(await latenciesBeside(address, work)));
    }
    await connection.end();
    const [before, during] = [summarize(idle), summarize(copying)];
    if (flags.json) console.log(JSON.stringify({ megabytesPerSecond, before, during }));
    else {
      console.log(`copied ${megabytesPerSecond.toFixed(0)} MB a second`);
      console.log(`others alone:  median ${before.p50.toFixed(1)} ms, p99 ${before.p99.toFixed(1)} ms`);
      console.log(`beside a copy: median ${during.p50.toFixed(1)} ms, p99 ${during.p99.toFixed(1)} ms`);
      console.log(`p99 beside a copy ${(during.p99 / before.p99).toFixed(2)}× of before`);
    }
    return 0;
  } finally {
    await server.stop();
    await rm(target, { recursive: true });
  }
}
