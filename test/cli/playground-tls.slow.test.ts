/** Tests `shoal playground --tls`: it serves SQL, and refuses processes without a certificate of its CA. */

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { tlsFlags } from '../../cli/certificates/certificate-directory.ts';
import { freePorts } from '../support/free-ports.ts';
import { PlaygroundProcess } from '../support/playground-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

let directory: string;
let playground: PlaygroundProcess;
let pd: readonly string[];

async function shoal(...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [mainScript, ...words])).stdout;
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-tls-'));
  playground = await PlaygroundProcess.start(['--tls', '--data-dir', directory, '--pd=1', '--store=1', '--gateways=1']);
  pd = ['--pd', `127.0.0.1:${playground.part('pd-1').port}`];
});

after(async () => {
  await playground.end('SIGTERM');
  await rm(directory, { recursive: true, force: true });
});

test('a playground with TLS serves SQL, and every process reports mutual TLS', async () => {
  const sql = 'CREATE DATABASE d; CREATE TABLE d.t (a INT); INSERT INTO d.t VALUES (41); SELECT a + 1 FROM d.t';
  assert.match(await shoal('shell', `--port=${playground.part('sql-1').port}`, '-e', sql), /42/);
  for (const { name, statusPort } of playground.parts) {
    const status = (await (await fetch(`http://127.0.0.1:${statusPort}/status`)).json()) as Record<string, unknown>;
    assert.deepEqual([status['mutualTls'], status['warnings']], [true, []], name);
  }
});

test('shoal ctl needs a certificate of the CA', async () => {
  const [ours, other] = [join(directory, 'certs'), join(directory, 'other')];
  await assert.rejects(shoal('ctl', ...pd, 'stores'), /if it uses TLS, this process needs a certificate/);
  await playground.says(/\[pd-1\].*TLS failure: the client does not use TLS/);

  await shoal('cert', 'ca', '--dir', other);
  await shoal('cert', 'client', 'admin', '--dir', other);
  const foreign = [...tlsFlags(other, 'admin'), '--ca', join(ours, 'ca.pem')];
  await assert.rejects(shoal('ctl', ...pd, ...foreign, 'members'), /TLS failure.*not signed by the trusted CA/);
  await playground.says(/\[pd-1\].*\(CN=admin\) is not signed by the trusted CA/);

  await shoal('cert', 'client', 'admin', '--dir', ours);
  assert.match(await shoal('ctl', ...pd, ...tlsFlags(ours, 'admin'), 'stores'), /127\.0\.0\.1/);
});

test('a binlog node without a certificate cannot join', async () => {
  const [port] = await freePorts(1);
  const flags = [`--addr=127.0.0.1:${port}`, '--status-port=0', '--insecure', `--data-dir=${join(directory, 'extra')}`];
  const node = spawn(process.execPath, [mainScript, 'binlog', ...pd, ...flags]);
  const exited = once(node, 'exit');
  const log: string[] = [];
  for await (const line of createInterface({ input: node.stderr })) if (log.push(line) === 2) break;
  node.kill();
  await exited;
  assert.match(log[0] ?? '', /This process is insecure/);
  assert.match(log[1] ?? '', /if it uses TLS, this process needs a certificate/);
});
