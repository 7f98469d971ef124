/** What the `shoal` command does with and without a join token. */

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openSites, Run } from '../node/node-sites.ts';

test('a process without a valid token is refused before its directory exists', async (context) => {
  const [a, b, other] = await openSites(context, { isSecure: true });
  const pd = a.role('pd', ['--addr', a.address, '--log-level', 'debug']);
  await Promise.all([pd.ready(), other.role('pd', ['--addr', other.address]).ready()]);
  const [expired, token, foreign] = await Promise.all([a.token('--ttl', '1s'), a.token(), other.token()]);
  const store = (...flags: readonly string[]): Run =>
    b.role('store', ['--pd', a.address, '--addr', b.address, ...flags]);
  await b.node('--join', a.address).fails(/no credentials.*shoal ctl token.*SHOAL_SECURITY_INSECURE/);
  await store('--token', token.slice(0, -1)).fails(/incomplete or malformed/);
  await store(
    '--token',
    token.replace(/.$/, (last) => (last === '0' ? '1' : '0')),
  ).fails(/refused the join token/);
  await store('--token', foreign).fails(/for another cluster/);
  await store('--token', expired).fails(/has expired\./);
  assert.equal(existsSync(b.directory), false);
  await new Run(['ctl', '--pd', a.address, 'members']).fails(/needs a certificate/);

  const tokenFile = join(other.directory, 'token');
  writeFileSync(tokenFile, `${token}\n`);
  await store('--token-file', tokenFile).ready();
  const folder = join(b.directory, 'cluster-tls');
  if (process.platform !== 'win32')
    for (const name of readdirSync(folder)) assert.equal(statSync(join(folder, name)).mode & 0o777, 0o600, name);
  assert.match(await new Run(['ctl', '--data-dir', b.directory, 'stores']).succeeds(), new RegExp(b.address));
  const keyLine = readFileSync(join(folder, 'ca-key.pem'), 'utf8').split('\n')[1] ?? '';
  for (const { output } of [pd, ...b.runs])
    for (const secret of [token.slice(-48, -1), keyLine]) assert.ok(!output.includes(secret), output);
});
