/** Starts a Kubernetes API server on loopback. It validates and stores manifests but runs no pods. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePorts } from '../../support/free-ports.ts';
import { fromConda } from '../tools.ts';

const run = promisify(execFile);
const TOKEN = 'test';
const START_TIMEOUT_MS = 180_000;
const MAX_OUTPUT_BYTES = 16 << 20;

export interface ApiServer {
  /** What `kubectl` prints. */
  kubectl(...args: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

/** Throws an Error that says what is missing. */
export async function startApiServer(): Promise<ApiServer> {
  const programs = ['etcd', 'kube-apiserver', 'kubectl'];
  const find = fromConda(['kubernetes-server', 'kubernetes-client', 'etcd'], programs);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-kubernetes-'));
  const [clients, peers, port] = await freePorts(3);
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${clients}`, `http://127.0.0.1:${peers}`];
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await writeFile(join(directory, 'key.pem'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  await writeFile(join(directory, 'tokens.csv'), `${TOKEN},test,1,system:masters\n`);
  const start = (program: string, args: readonly string[]): ChildProcess =>
    spawn(find(program), args, { cwd: directory, stdio: 'ignore' });
  const etcd = start('etcd', [
    '--data-dir=etcd',
    ...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`],
    ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
    `--initial-cluster=default=${peerUrl}`,
  ]);
  const server = start('kube-apiserver', [
    ...[`--etcd-servers=${clientUrl}`, '--bind-address=127.0.0.1', '--advertise-address=127.0.0.1'],
    ...[`--secure-port=${port}`, '--cert-dir=certificates', '--service-cluster-ip-range=10.96.0.0/16'],
    ...['--service-account-issuer=https://test', '--service-account-key-file=key.pem'],
    ...['--service-account-signing-key-file=key.pem', '--disable-admission-plugins=ServiceAccount'],
    ...['--authorization-mode=AlwaysAllow', '--token-auth-file=tokens.csv'],
  ]);
  const access = [`--server=https://127.0.0.1:${port}`, '--insecure-skip-tls-verify', `--token=${TOKEN}`];
  const kubectl = async (...args: readonly string[]): Promise<string> =>
    (await run(find('kubectl'), [...access, ...args], { cwd: directory, maxBuffer: MAX_OUTPUT_BYTES })).stdout;
  const stop = async (): Promise<void> => {
    for (const child of [server, etcd]) {
      const exit = once(child, 'exit');
      if (child.exitCode === null && child.kill('SIGKILL')) await exit;
    }
    await rm(directory, { recursive: true, force: true });
  };
  const endMs = Date.now() + START_TIMEOUT_MS;
  while (!(await kubectl('get', '--raw', '/readyz').catch(() => '')).startsWith('ok')) {
    if (Date.now() > endMs || server.exitCode !== null) {
      await stop();
      throw new Error('the API server of Kubernetes did not start');
    }
    await delay(500);
  }
  return { kubectl, stop };
}
