/**
 * `npm run test:ecosystem -- flight`: tests reads and writes by pandas, Polars and the ADBC driver through the Arrow
 * Flight SQL endpoint. They and DuckDB also exchange Parquet files with the server. The Python program checks the
 * results itself. Needs Python, and the network for the first run.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startServer } from '../../support/server-process.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';

const PACKAGES = [
  'adbc-driver-flightsql==1.13.0',
  'adbc-driver-manager==1.13.0',
  'duckdb==2.0.1',
  'pandas==3.1.2',
  'polars==2.2.0',
  'pyarrow==27.0.0',
];

/** Prints `N passed, N failed` and returns the exit code. */
export async function runFlight(): Promise<number> {
  mkdirSync(folders.cache, { recursive: true });
  const python = join(folders.cache, 'flight', 'bin', 'python');
  const needs = {
    tools: ['python3'],
    prepare: [
      `[ -e ${python} ] || python3 -m venv ${join(folders.cache, 'flight')}`,
      `${python} -m pip install --quiet --disable-pip-version-check ${PACKAGES.join(' ')}`,
    ],
  };
  const missing = await prepareAll([needs], folders.cache)[0];
  if (missing !== undefined) {
    console.error(`the clients of Arrow Flight SQL cannot be run: ${missing}`);
    return 2;
  }
  const files = mkdtempSync(join(tmpdir(), 'shoal-parquet-'));
  const server = await startServer({
    extraArguments: ['--secure-file-priv', files],
    environment: { SHOAL_FLIGHT_MODE: 'on', SHOAL_FLIGHT_PORT: '0' },
  });
  try {
    const program = join(folders.sources, '..', 'flight', 'clients.py');
    const child = spawn(python, ['-B', program, String(server.ports.get('flight')), files], { stdio: 'inherit' });
    const [code] = (await once(child, 'exit')) as [number | null];
    return code ?? 1;
  } finally {
    await server.stop();
    rmSync(files, { recursive: true });
  }
}
