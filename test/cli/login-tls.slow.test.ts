/** The TLS options of the commands that log in over the MySQL port. */

import { match } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { generate } from 'selfsigned';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

let directory: string;
let server: ServerProcess;

/** Writes NAME.pem and NAME.key for a certificate that is its own authority and is valid only for the name localhost. */
async function makeCertificate(name: string): Promise<void> {
  const pems = await generate([{ name: 'commonName', value: name }], {
    keySize: 2048,
    algorithm: 'sha256',
    extensions: [{ name: 'subjectAltName', altNames: [{ type: 2, value: 'localhost' }] }],
  });
  await writeFile(join(directory, `${name}.pem`), pems.cert);
  await writeFile(join(directory, `${name}.key`), pems.private);
}

function shoal(command: string, ...args: readonly string[]): Promise<string> {
  const all = [MAIN, command, '--port', String(server.sqlPort), ...args];
  return new Promise((resolve) =>
    execFile(process.execPath, all, { cwd: directory }, (_, out, err) => resolve(out + err)),
  );
}

const cipher = (...args: readonly string[]): Promise<string> =>
  shoal('shell', '-e', "SHOW STATUS LIKE 'Ssl_cipher'", ...args);

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-login-'));
  await Promise.all([makeCertificate('ours'), makeCertificate('theirs')]);
  const dataDirectory = join(directory, 'data');
  await mkdir(dataDirectory);
  for (const [name, source] of Object.entries({
    'ca.pem': 'ours.pem',
    'server-cert.pem': 'ours.pem',
    'server-key.pem': 'ours.key',
  }))
    await copyFile(join(directory, source), join(dataDirectory, name));
  server = await startServer({ dataDirectory });
  await shoal('shell', '-e', 'CREATE USER certified REQUIRE X509; GRANT ALL ON *.* TO certified');
});

after(async () => {
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

test('TLS is used unless it is disabled', async () => {
  match(await cipher(), /Ssl_cipher\tTLS_/);
  match(await cipher('--ssl-mode=required'), /Ssl_cipher\tTLS_/);
  match(await cipher('--ssl-mode=DISABLED'), /Ssl_cipher\t\n/);
});

test("the server's certificate is verified against the authority, and against the host", async () => {
  match(await cipher('--ssl-ca=ours.pem'), /Ssl_cipher\tTLS_/);
  match(await cipher('--ssl-ca=theirs.pem'), /cannot connect .* self.signed certificate/);
  match(await cipher('--ssl-mode=VERIFY_CA'), /needs --ssl-ca/);
  const identity = ['--ssl-ca=ours.pem', '--ssl-mode=VERIFY_IDENTITY'];
  match(await cipher(...identity, '--host=localhost'), /Ssl_cipher\tTLS_/);
  match(await cipher(...identity, '--host=127.0.0.1'), /cannot connect .* 127\.0\.0\.1 is not in the cert's list/);
});

test('backup and restore present a client certificate', async () => {
  const login = ['--user=certified', '--ssl-cert=ours.pem', '--ssl-key=ours.key'];
  match(await shoal('backup', 'copy', '--user=certified'), /Access denied/);
  match(await shoal('backup', 'copy', ...login), /^Destination/);
  match(await shoal('restore', 'copy', ...login), /^ERROR 8125 .* the cluster is not empty/);
});
