/**
 * `npm run test:upgrade [-- --checkout DIRECTORY]`
 *
 * Tests a rolling upgrade from an earlier version, one process at a time. After each step, gateways of both versions
 * run DDL and DML on the same tables and must agree on the result. Meanwhile clients transfer money on every gateway;
 * they must lose none and see only retryable errors. The earlier version is built from this repository's history, or
 * taken from a built checkout in DIRECTORY.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { createAccounts, isBalanced, TransferClients } from '../support/transfer-clients.ts';
import { checkFeature, GATED_FEATURES, supportedFeatures } from './gated-features.ts';
import { workTogether } from './work-together.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const { values: flags } = parseArgs({ options: { checkout: { type: 'string' } } });

let passed = 0;
let failed = 0;

async function check(what: string, action: () => Promise<void>): Promise<void> {
  try {
    await action();
    passed++;
    console.log(`ok   ${what}`);
  } catch (error) {
    failed++;
    console.log(`FAIL ${what}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function run(command: string, args: readonly string[], cwd: string): boolean {
  return spawnSync(command, args, { cwd, stdio: ['ignore', 'ignore', 'inherit'] }).status === 0;
}

/** Builds the version `commit` in `directory`. */
function build(commit: string, directory: string): boolean {
  return (
    run('git', ['clone', '--quiet', '--no-checkout', root, directory], root) &&
    run('git', ['checkout', '--quiet', commit], directory) &&
    run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'], directory) &&
    run(process.execPath, ['scripts/prepare.mjs'], directory) &&
    existsSync(join(directory, 'dist', 'cli', 'shoal.cjs'))
  );
}

/** The order in which TiDB's operators do it, too. */
function inOrder({ drivers, stores, gateways }: ClusterProcesses): readonly Member[] {
  return [...drivers, ...stores, ...gateways];
}

async function replaceOneByOne(version: string, checkout: string): Promise<void> {
  const replaced = new Set<string>();
  const cluster = await startCluster({
    stores: 3,
    gateways: 2,
    checkoutOf: (name) => (replaced.has(name) ? undefined : checkout),
  });
  try {
    const urls = cluster.gateways.map(({ url }) => url);
    await createAccounts(urls[0] ?? '');
    const clients = new TransferClients({ urls, clients: 4, perConnection: 20 });
    await check(`${version} alone`, () => workTogether(urls, 'alone'));
    const supportedBefore = await supportedFeatures(urls[0] ?? '');
    for (const member of inOrder(cluster)) {
      const replace = async (): Promise<void> => {
        await member.end('SIGTERM');
        replaced.add(member.name);
        await member.start();
      };
      const gateway = cluster.gateways.find(({ name }) => name === member.name);
      // Gateways of 4a3c884 end without waiting for transactions.
      await (gateway === undefined ? replace() : clients.avoiding(gateway.url, replace));
      await check(`${version} beside today's ${[...replaced].join(', ')}`, () => workTogether(urls, member.name));
      if (gateway === undefined) continue;
      const areAllNew = cluster.gateways.every(({ name }) => replaced.has(name));
      for (const feature of GATED_FEATURES) {
        const isAllowed = areAllNew || supportedBefore.includes(feature);
        const what = `${gateway.name} ${isAllowed ? 'allows' : 'refuses'} ${feature.name}`;
        await check(what, () => checkFeature(gateway.url, feature, isAllowed));
      }
    }
    await clients.stop();
    await check(`${clients.transfers} transfers met no error`, async () => {
      assert.ok(clients.transfers > 0);
      assert.deepEqual([...clients.surprises, ...clients.lost], []);
    });
    await check('no money was lost', async () => {
      for (const url of urls) assert.ok(await isBalanced(url));
    });
  } finally {
    await cluster.stop();
  }
}

/** Upgrades from each version that has a folder of stored data here. */
async function replaceKnownVersions(): Promise<void> {
  const entries = await readdir(join(root, 'test', 'upgrade'), { withFileTypes: true });
  for (const { name: commit } of entries.filter((entry) => entry.isDirectory())) {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-earlier-'));
    if (build(commit, directory)) await replaceOneByOne(commit, directory);
    else console.log(`${commit} cannot be built here: that needs the history of this repository, and npm's registry`);
    await rm(directory, { recursive: true, force: true });
  }
}

await (flags.checkout === undefined ? replaceKnownVersions() : replaceOneByOne(flags.checkout, flags.checkout));
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
