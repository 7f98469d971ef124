/**
 * Runs a third-party TiKV cluster (mocktikv) in one process. The program is in `server/` and is rebuilt when it
 * changes.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../support/free-ports.ts';

const sources = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'ecosystem', 'tikv-gateway', 'server');
const STORES = 3;
const BUILD_TIMEOUT_MS = 20 * 60 * 1000;

export interface ForeignCluster {
  /** The host:port of its PD. */
  readonly pd: string;
  stop(): Promise<void>;
}

/** The path of the program, or why there is none. */
export function buildForeignCluster(): { readonly program: string } | { readonly missing: string } {
  if (spawnSync('go', ['version']).error !== undefined) return { missing: 'go is not installed' };
  const folder = join(tmpdir(), 'shoal-ecosystem-tikv-gateway');
  mkdirSync(folder, { recursive: true });
  const program = join(folder, 'cluster');
  const { status, stderr } = spawnSync('go', ['build', '-o', program, '.'], {
    cwd: sources,
    timeout: BUILD_TIMEOUT_MS,
    encoding: 'utf8',
  });
  return status === 0 ? { program } : { missing: `the store cannot be built: ${stderr.slice(-2000)}` };
}

export async function startForeignCluster(program: string): Promise<ForeignCluster> {
  const [pd, ...stores] = (await freePorts(1 + STORES)).map((port) => `127.0.0.1:${port}`) as [string, ...string[]];
  const child = spawn(program, ['-pd', pd, '-stores', stores.join(',')], { stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = (): Promise<void> => end(child);
  for await (const line of createInterface({ input: child.stdout })) if (line === 'ready') return { pd, stop };
  await stop();
  throw new Error('the store ended before it was ready');
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill();
  await exited;
}
