/** Starts SeaweedFS, an S3-compatible object store, as a child process on loopback with a new directory. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from '../../support/free-ports.ts';
import { fromConda } from '../tools.ts';

const START_TIMEOUT_MS = 120_000;

export const ACCESS_KEY = 'AKSHOAL';
export const SECRET_KEY = 'secret/with+signs=';

export interface ObjectStore {
  readonly endpoint: string;
  stop(): Promise<void>;
}

/** Throws an Error that says what is missing. */
export async function startObjectStore(): Promise<ObjectStore> {
  const program = fromConda(['seaweedfs'], ['weed'])('weed');
  const directory = await mkdtemp(join(tmpdir(), 'shoal-s3-'));
  const settings = join(directory, 's3.json');
  const credentials = [{ accessKey: ACCESS_KEY, secretKey: SECRET_KEY }];
  await writeFile(settings, JSON.stringify({ identities: [{ name: 'shoal', credentials, actions: ['Admin'] }] }));
  const names = ['master.port', 'master.port.grpc', 'volume.port', 'volume.port.grpc', 'filer.port', 'filer.port.grpc'];
  const ports = await freePorts(names.length + 2);
  const [port, grpcPort] = ports.slice(-2);
  const args = [
    ...['server', '-ip', '127.0.0.1', '-ip.bind', '127.0.0.1', '-dir', directory, '-master.telemetry=false'],
    ...['-master.volumeSizeLimitMB', '256', '-volume.max', '0', '-filer', '-s3', '-s3.config', settings],
    ...names.flatMap((name, at) => [`-${name}`, String(ports[at])]),
    ...['-s3.port', String(port), '-s3.port.grpc', String(grpcPort), '-s3.port.iceberg', '0'],
  ];
  const child = spawn(program, args, { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => {
    log = (log + chunk.toString()).slice(-4000);
  });
  const stop = async (): Promise<void> => {
    await ended(child);
    await rm(directory, { recursive: true, force: true });
  };
  const endpoint = `http://127.0.0.1:${port}`;
  for (let waitedMs = 0; !(await answers(endpoint)); waitedMs += 200) {
    if (child.exitCode !== null || waitedMs > START_TIMEOUT_MS) {
      await stop();
      throw new Error(`SeaweedFS did not start: ${log}`);
    }
    await delay(200);
  }
  return { endpoint, stop };
}

async function answers(endpoint: string): Promise<boolean> {
  const answer = await fetch(endpoint).catch(() => undefined);
  return answer !== undefined && answer.status < 500;
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  child.kill('SIGKILL');
  await exit;
}
