import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ConfigError, realEnv } from '../../base/index.ts';
import { loadPasswordKey, loadServerCertificate } from '../../cli/tls-files.ts';

test('the TLS certificate is generated only once, and a damaged file is reported by name', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-tls-'));
  const load = async () => (await loadServerCertificate(realEnv.disk, realEnv.clock, directory))();
  try {
    const made = await load();
    assert.deepEqual(await load(), made);
    const path = join(directory, 'server-cert.pem');
    const bytes = await readFile(path);
    // This byte is in the public key.
    bytes[350] = bytes[350] === 65 ? 66 : 65;
    await writeFile(path, bytes);
    await assert.rejects(load(), (error) => error instanceof ConfigError && error.message.includes(path));
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('the RSA key pair for password exchange is generated only once', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-tls-'));
  const load = () => loadPasswordKey(realEnv.disk, directory);
  try {
    const made = await load();
    assert.equal(await load(), made);
    const publicKey = await readFile(join(directory, 'public_key.pem'), 'utf8');
    assert.equal(publicKey, createPublicKey(made).export({ type: 'spki', format: 'pem' }));
    const path = join(directory, 'private_key.pem');
    await writeFile(path, made.slice(0, 300));
    await assert.rejects(load(), (error) => error instanceof ConfigError && error.message.includes(path));
  } finally {
    await rm(directory, { recursive: true });
  }
});
