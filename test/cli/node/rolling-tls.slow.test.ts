/** Tests turning mutual TLS on in a running cluster of real nodes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUTHORITY, issueCertificate, tlsFlags } from '../../../cli/certificates/certificate-directory.ts';
import { openSites, startThree, untilReplicated } from './node-sites.ts';

test('three rolling restarts turn mutual TLS on, and any two running nodes keep committing', async (context) => {
  const [a, b, c, { directory }] = await openSites(context);
  const sites = [a, b, c] as const;
  await issueCertificate(directory, { kind: 'ca', name: AUTHORITY });
  await issueCertificate(directory, { kind: 'node', name: 'node', hosts: ['127.0.0.1'] });
  const flags = tlsFlags(directory, 'node');
  await startThree(sites);
  let rows = 1;
  for (const mode of ['allow', 'prefer', 'require']) {
    await a.ctl('stores').succeeds();
    for (const site of sites) {
      assert.equal(await site.end('SIGTERM'), 0);
      for (const other of sites) if (other !== site) await other.column(`INSERT INTO d.t VALUES (${++rows})`);
      await site.node(...flags, '--tls-mode', mode).ready();
      await untilReplicated(sites);
      assert.deepEqual(await site.column('SELECT COUNT(*) FROM d.t'), [rows]);
      assert.match(await (await site.get('/status')).text(), new RegExp(`"mutualTls":${mode === 'require'}`));
    }
  }
  assert.deepEqual(await b.column('SHOW MASTER STATUS'), ['binlog.000001']);
  await a.ctl('stores').fails(/needs a certificate/);
  await a.ctl(...flags, 'stores').succeeds();
});
