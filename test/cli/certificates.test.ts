/** Tests the files that `shoal cert` writes, how a process loads and reloads them, and the warning without TLS. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createLogger, ResourceStack, realEnv } from '../../base/index.ts';
import { describeProcess } from '../../cli/assembly/presets.ts';
import {
  authorityExpiryWarning,
  type IssueOptions,
  issueCertificate,
} from '../../cli/certificates/certificate-directory.ts';
import { openSecurity, readSecurity } from '../../cli/certificates/cluster-security.ts';
import { checkExposure } from '../../cli/certificates/exposure.ts';
import { type Config, configSchema } from '../../cli/config.ts';
import { clusterCertificates } from '../../cli/status/process-metrics.ts';
import { HandTimers } from '../support/hand-timers.ts';
import { isPosix } from '../support/platform.ts';

const CA: IssueOptions = { kind: 'ca', name: 'ca' };
const NODE: IssueOptions = { kind: 'node', name: 'a', hosts: ['10.0.0.1', '::1', 'db.example'] };

async function directoryWithNode(context: TestContext): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-certs-'));
  context.after(() => rmSync(directory, { recursive: true }));
  for (const options of [CA, NODE]) await issueCertificate(directory, options);
  return directory;
}

function configOf(directory: string, cert = 'a.pem', key = 'a-key.pem'): Config {
  const [ca, certPath, keyPath] = ['ca.pem', cert, key].map((name) => join(directory, name));
  return configSchema.parse({ security: { 'ca-path': ca, 'cert-path': certPath, 'key-path': keyPath } });
}

test('key files are private and never overwritten, and a renewed certificate keeps its key and hosts', async (context) => {
  const directory = await directoryWithNode(context);
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
  if (isPosix)
    for (const name of ['ca-key.pem', 'a-key.pem']) assert.equal(statSync(join(directory, name)).mode & 0o777, 0o600);
  const [keys, first] = [read('ca-key.pem') + read('a-key.pem'), new X509Certificate(read('a.pem'))];
  for (const [options, message] of [
    [CA, /ca\.pem already exists/],
    [NODE, /a\.pem already exists/],
    [{ ...NODE, name: 'ca', renew: true }, /cannot be "ca"/],
    [{ ...NODE, name: 'ca-key' }, /end with "-key"/],
    [{ ...NODE, name: '../b' }, /a name has/],
    [{ kind: 'node', name: 'b' }, /give the host names/],
    [{ kind: 'node', name: 'b', hosts: ['10.0.0.1:2379'] }, /omit the port/],
  ] as const)
    await assert.rejects(issueCertificate(directory, options), message);
  await assert.rejects(issueCertificate(join(directory, 'empty'), NODE), /create a CA/);

  await issueCertificate(directory, { ...CA, renew: true });
  await issueCertificate(directory, { kind: 'node', name: 'a', days: 1000, renew: true });
  const [ca, renewed] = [new X509Certificate(read('ca.pem')), new X509Certificate(read('a.pem'))];
  assert.equal(read('ca-key.pem') + read('a-key.pem'), keys);
  assert.ok([first, renewed].every((it) => it.checkIssued(ca) && it.verify(ca.publicKey)));
  assert.equal(renewed.subjectAltName, first.subjectAltName);
  assert.ok(Date.parse(renewed.validTo) > Date.parse(first.validTo));
});

test('a process does not start with a missing, mismatched or expired certificate', async (context) => {
  const directory = await directoryWithNode(context);
  await issueCertificate(directory, { kind: 'client', name: 'old', days: 1 }, Date.UTC(2020, 0));
  for (const [cert, key, message] of [
    ['none.pem', 'a-key.pem', /cert-path: .*none\.pem does not exist/],
    ['a-key.pem', 'a-key.pem', /is not a certificate/],
    ['a.pem', 'old-key.pem', /is not the key of/],
    ['old.pem', 'old-key.pem', /old\.pem expired on Jan +2/],
  ] as const)
    await assert.rejects(readSecurity(realEnv, configOf(directory, cert, key)), message);
});

/** `reload` runs one round, and returns the line that it logs. */
async function openReloading(context: TestContext, directory: string) {
  const [timers, opened] = [new HandTimers(), new ResourceStack()];
  let written = (_line: string): void => undefined;
  const log = createLogger({ level: 'info', destination: { write: (line) => written(line) } });
  const config = configOf(directory);
  const { security } = await openSecurity(
    { env: { ...realEnv, timers }, config, log },
    describeProcess('store', config),
    opened,
  );
  const reload = async (): Promise<string> => {
    const line = await new Promise<string>((resolve) => {
      written = resolve;
      timers.ring();
    });
    await new Promise<void>((resolve) => timers.nextTurn(resolve));
    return line;
  };
  context.after(() => opened.close());
  return { security, reload };
}

test('a certificate of another CA is refused until the CA file has that CA, and a CA is kept while it is needed', async (context) => {
  const [directory, other] = [await directoryWithNode(context), await directoryWithNode(context)];
  const { security, reload } = await openReloading(context, directory);
  const read = (from: string, name: string): Buffer => readFileSync(join(from, name));
  const [oldCert, oldCa, newCa] = [read(directory, 'a.pem'), read(directory, 'ca.pem'), read(other, 'ca.pem')];
  const trust = (...authorities: Buffer[]): void =>
    writeFileSync(join(directory, 'ca.pem'), Buffer.concat(authorities));
  const refusal = /a\.pem is not signed by a valid CA.*previous ones stay in use/;
  for (const name of ['a.pem', 'a-key.pem']) writeFileSync(join(directory, name), read(other, name));
  assert.match(await reload(), refusal);
  assert.deepEqual([security?.certificates.cert, security?.hasReloadFailed], [oldCert, true]);
  trust(oldCa, newCa);
  assert.match(await reload(), /reloaded/);
  assert.deepEqual([security?.certificates.cert, security?.hasReloadFailed], [read(other, 'a.pem'), false]);
  trust(oldCa);
  assert.match(await reload(), refusal);
  trust(newCa);
  assert.match(await reload(), /reloaded/);
});

test('a renewed certificate is reloaded, and a damaged one is not', async (context) => {
  const directory = await directoryWithNode(context);
  const { security, reload } = await openReloading(context, directory);
  await issueCertificate(directory, { ...NODE, renew: true });
  const renewed = readFileSync(join(directory, 'a.pem'));
  assert.match(await reload(), /reloaded the TLS certificates/);
  assert.deepEqual(security?.certificates.cert, renewed);
  writeFileSync(join(directory, 'a.pem'), 'half');
  assert.match(await reload(), /is not a certificate.*previous ones stay in use/);
  assert.deepEqual(security?.certificates.cert, renewed);
});

test('a process warns unless it requires TLS', () => {
  const lines: string[] = [];
  const log = createLogger({ level: 'warn', destination: { write: (line) => void lines.push(line) } });
  assert.deepEqual(checkExposure({ isRequired: true }, log), { mutualTls: true, warnings: [] });
  assert.match(checkExposure({ isRequired: false }, log).warnings.join(), /insecure.*--tls-mode require/);
  assert.match(checkExposure(undefined, log).warnings.join(), /insecure.*how to secure/);
  assert.equal(lines.length, 2);
});

test('a certificate that outlives its CA causes a warning, and that CA is the one that is monitored', async (context) => {
  const [directory, other] = [await directoryWithNode(context), await directoryWithNode(context)];
  assert.equal(authorityExpiryWarning(directory, 'a'), undefined);
  const { certificate } = await issueCertificate(directory, { ...CA, days: 1, renew: true });
  assert.match(authorityExpiryWarning(directory, 'a') ?? '', /outlives its CA/);
  const own = readFileSync(certificate, 'utf8');
  writeFileSync(certificate, readFileSync(join(other, 'ca.pem'), 'utf8') + own);
  const monitored = await clusterCertificates(await readSecurity(realEnv, configOf(directory)))['ca']?.();
  assert.equal(new X509Certificate(monitored ?? '').fingerprint, new X509Certificate(own).fingerprint);
});
