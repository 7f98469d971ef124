/** Runs the audit of dependencies with the real npm, against a registry on the loopback interface. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../tikv-lite/kv/temporary-directory.ts';

const SCRIPT = join(import.meta.dirname, '..', '..', '..', 'scripts', 'audit.mjs');

/** The registry gives this response to an audit, and has no packages. */
async function audit(status: number, advisories: object): Promise<{ hasFailed: boolean; output: string }> {
  const registry = createServer((request, response) => {
    const isAudit = request.method === 'POST';
    response.writeHead(isAudit ? status : 404, { 'content-type': 'application/json' });
    request.resume().on('end', () => response.end(JSON.stringify(isAudit ? advisories : {})));
  });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const cache = await temporaryDirectory();
  const env = {
    ...process.env,
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_noproxy: '127.0.0.1',
    npm_config_cache: cache.path,
    npm_config_fetch_retries: '0',
    npm_config_update_notifier: 'false',
  };
  try {
    return await new Promise((resolve) => {
      execFile(process.execPath, [SCRIPT], { env }, (error, output) => resolve({ hasFailed: error !== null, output }));
    });
  } finally {
    registry.close();
    await cache.remove();
  }
}

function advisory(severity: string): object {
  return { saxes: [{ id: 1, title: 'a flaw', url: 'https://example.invalid/1', severity, vulnerable_versions: '*' }] };
}

test('the audit fails on a severe advisory for a bundled package, and only lists a minor one', async () => {
  const [severe, minor] = [await audit(200, advisory('high')), await audit(200, advisory('low'))];
  assert.match(severe.output, /^high: saxes: a flaw/m);
  assert.match(minor.output, /^low: saxes: a flaw/m);
  assert.deepEqual([severe.hasFailed, minor.hasFailed], [true, false]);
});

test('the audit is skipped if the registry has no such endpoint, but fails if the endpoint does', async () => {
  const [absent, broken] = [await audit(405, {}), await audit(500, {})];
  assert.match(absent.output, /^skipped: .*no audit endpoint/);
  assert.deepEqual([absent.hasFailed, broken.hasFailed], [false, true]);
});
