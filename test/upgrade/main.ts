/**
 * `npm run test:upgrade [-- --from COMMIT] [--checkout DIRECTORY] [--nodes]`
 *
 * Tests a rolling upgrade from an earlier version, by default the latest release, one process at a time. After each step,
 * gateways of both versions run DDL and DML on the same tables and must agree on the result. Meanwhile clients transfer
 * money on every gateway; they must lose none and see only retryable errors. The upgrade is held and
 * rolled back once before it is finished. After that, the earlier version must refuse to run if its feature version is lower.
 *
 * The earlier version runs without TLS, and today's with `--insecure`. Three more rounds then secure the cluster under load.
 *
 * Beside a version before 0.8.0, today's processes must refuse to start. Such a cluster is upgraded while it is stopped.
 *
 * From the first version with nodes on, the chaos workload runs too (`chaos-load.ts`), and all binlog nodes must end with
 * identical files.
 *
 * The cluster has a process for each role, or with `--nodes` three nodes.
 * The earlier version is built from this repository's history, or taken from a built checkout in DIRECTORY.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { hasFeature, NEWEST_FEATURE_VERSION, realEnv } from '../../base/index.ts';
import type { TlsMode } from '../../base/rpc/index.ts';
import type { CtlHealth } from '../../cli/ctl/health.ts';
import { membersAt } from '../../pd/rpc/index.ts';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { untilReplicated } from '../support/cluster-view.ts';
import { requireBinlogCheckPasses, requireIdenticalBinlogs, runCtl } from '../support/identical-binlogs.ts';
import { createAccounts, isBalanced, TransferClients } from '../support/transfer-clients.ts';
import { ChaosLoad } from './chaos-load.ts';
import { type EarlierVersion, findVersion, withBuiltVersion } from './earlier-versions.ts';
import { eventually, Followers, query } from './followers.ts';
import { checkFeature, GATED_FEATURES, supportedFeatures } from './gated-features.ts';
import { workTogether } from './work-together.ts';

const { values: flags } = parseArgs({
  options: { from: { type: 'string' }, checkout: { type: 'string' }, nodes: { type: 'boolean', default: false } },
});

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

/** The file of each role's directory that has its format number. */
const FORMAT_FILES: Readonly<Partial<Record<Member['kind'], string>>> = {
  pd: 'member',
  store: 'STORE',
  node: 'STORE',
  binlog: join('binlog', 'checkpoint.json'),
};

function runsChaosLoad({ heldVersion = 0 }: EarlierVersion): boolean {
  return hasFeature(heldVersion, 'nodes');
}

class Upgrade {
  readonly #version: EarlierVersion;
  readonly #cluster: ClusterProcesses;
  /** The names of the members that run this checkout. */
  readonly #replaced: Set<string>;
  readonly #urls: readonly string[];
  readonly #followers = new Followers();
  readonly #load: ChaosLoad | undefined;
  #clients: TransferClients | undefined;
  #steps = 0;

  constructor(version: EarlierVersion, cluster: ClusterProcesses, replaced: Set<string>) {
    this.#version = version;
    this.#cluster = cluster;
    this.#replaced = replaced;
    this.#urls = cluster.gateways.map(({ url }) => url);
    this.#load = runsChaosLoad(version) ? new ChaosLoad(cluster) : undefined;
  }

  get #url(): string {
    return this.#urls[0] ?? '';
  }

  /** The order that the manual gives. */
  get #members(): readonly Member[] {
    const { drivers, stores, binlogs, columnars, gateways } = this.#cluster;
    return [...new Set([...drivers, ...stores, ...binlogs, ...columnars, ...gateways])];
  }

  /** `hold` adds `--hold-upgrade` to the gateways of this checkout that start from then on, or removes it. `setTlsMode` applies to all members. */
  async run(hold: (isHeld: boolean) => void, setTlsMode: (mode: TlsMode) => void): Promise<void> {
    const { commit, hasAllRoles, heldVersion } = this.#version;
    await createAccounts(this.#url);
    if (hasAllRoles) await this.#followers.create(this.#url);
    if (heldVersion === undefined) return this.#upgradeWhileStopped();
    await this.#load?.create();
    const clients = new TransferClients({ urls: this.#urls, clients: 4, perConnection: 20, thinkMs: 200 });
    this.#clients = clients;
    await this.#checkWork(`${commit} alone`);
    const formats = await this.#formats();
    hold(true);
    await this.#upgradeStepByStep();
    await this.#rollBack(heldVersion, formats);
    hold(false);
    // The last restart activates the new features.
    for (const member of this.#members)
      await this.#restart(member, { isNew: true, isLoaded: member === this.#members.at(-1) });
    await this.#checkFinished(formats);
    await this.#secure(setTlsMode);
    await clients.stop();
    await check(`${clients.transfers} transfers met no error`, async () => {
      assert.ok(clients.transfers > 0);
      assert.deepEqual([...clients.surprises, ...clients.lost], []);
    });
    await check('no money was lost', async () => {
      for (const url of this.#urls) assert.ok(await isBalanced(url));
    });
    if (this.#load !== undefined) await this.#checkLoad(this.#load);
    if (heldVersion !== NEWEST_FEATURE_VERSION) await this.#checkRefusals();
  }

  async #upgradeWhileStopped(): Promise<void> {
    const { commit } = this.#version;
    await this.#checkWork(`${commit} alone`);
    const formats = await this.#formats();
    for (const member of [this.#cluster.stores[0]!, this.#cluster.gateways[1]!]) {
      await check(`today's ${member.name} refuses to start beside ${commit}`, () =>
        assert.rejects(this.#restart(member, { isNew: true }), /ended before it was ready/),
      );
      await this.#restart(member, { isNew: false });
    }
    await this.#checkWork(`${commit} after the refusals`);
    await Promise.all(this.#members.map((member) => member.end('SIGKILL')));
    for (const member of this.#members) this.#replaced.add(member.name);
    for (const member of this.#members) await member.start();
    await this.#checkFinished(formats);
    await check('no money was lost', async () => assert.ok(await isBalanced(this.#url)));
    await this.#checkRefusals();
  }

  async #secure(setTlsMode: (mode: TlsMode) => void): Promise<void> {
    const warnings = async (): Promise<string> =>
      (await runCtl<CtlHealth>(this.#cluster, 'health')).output.warnings?.join() ?? '';
    await check('health warns of the open ports', async () => assert.match(await warnings(), /insecure/));
    for (const mode of ['allow', 'prefer', 'require'] as const) {
      setTlsMode(mode);
      for (const member of this.#members) await this.#restart(member, { isNew: true });
      await this.#checkWork(`all members with --tls-mode ${mode}`);
    }
    await check('the cluster admits only members', async () => {
      assert.equal(await warnings(), '');
      for (const { address } of this.#members.filter(({ kind }) => kind !== 'sql'))
        await assert.rejects(membersAt(address, realEnv, 5000), /needs a certificate/);
    });
    await this.#checkFollowers('with TLS');
  }

  async #checkLoad(load: ChaosLoad): Promise<void> {
    await check(`${load.summary} are complete`, () => load.verify());
    await check('AUTO_INCREMENT ids continue', () => load.verifyIdsContinue());
    await check('all binlog nodes have identical files', async () => {
      await requireIdenticalBinlogs(this.#cluster, this.#url);
      await requireBinlogCheckPasses(this.#cluster);
    });
  }

  /** With `isLoaded`, the chaos workload runs across the restart. */
  async #restart(member: Member, { isNew, isLoaded = false }: { isNew: boolean; isLoaded?: boolean }): Promise<void> {
    const restart = async (): Promise<void> => {
      await member.end('SIGTERM');
      if (isNew) this.#replaced.add(member.name);
      else this.#replaced.delete(member.name);
      await member.start();
    };
    // A gateway closes the connections of its clients when it ends.
    const spareClients = async (): Promise<void> =>
      this.#clients !== undefined && this.#cluster.gateways.includes(member)
        ? this.#clients.avoiding(member.url, restart)
        : restart();
    const load = isLoaded ? this.#load : undefined;
    if (load === undefined) return spareClients();
    const what = `the chaos workload runs while ${member.name} changes to ${isNew ? 'today' : this.#version.commit}`;
    await check(what, () => load.across(member, spareClients));
  }

  #checkWork(what: string): Promise<void> {
    return check(what, async () => {
      await workTogether(this.#urls, String(++this.#steps));
      if (this.#version.hasAllRoles) await this.#followers.addStep(this.#url);
    });
  }

  async #checkFollowers(when: string): Promise<void> {
    if (!this.#version.hasAllRoles) return;
    await check(`the binlog is complete ${when}`, () => this.#followers.checkBinlog(this.#url));
    await check(`the columnar replica is complete ${when}`, () => this.#followers.checkReplica(this.#url));
  }

  async #upgradeStepByStep(): Promise<void> {
    const supportedBefore = await supportedFeatures(this.#url);
    for (const member of this.#members) {
      // The last store and the first binlog node each leave subscribers of the earlier version behind.
      const { stores, binlogs } = this.#cluster;
      const isLoaded = member.kind === 'node' || member === stores.at(-1) || member === binlogs[0];
      await this.#restart(member, { isNew: true, isLoaded });
      await this.#checkWork(`${this.#version.commit} beside today's ${[...this.#replaced].join(', ')}`);
      if (!this.#cluster.gateways.includes(member)) continue;
      const areAllNew = this.#cluster.gateways.every(({ name }) => this.#replaced.has(name));
      for (const feature of GATED_FEATURES) {
        const isHeldBack = !hasFeature(this.#version.heldVersion ?? NEWEST_FEATURE_VERSION, feature.gate);
        const isAllowed = (areAllNew && !isHeldBack) || supportedBefore.includes(feature);
        const what = `${member.name} ${isAllowed ? 'allows' : 'refuses'} ${feature.name}`;
        await check(what, () => checkFeature(member.url, feature, isAllowed));
      }
    }
  }

  async #rollBack(heldVersion: number, formats: ReadonlyMap<string, number>): Promise<void> {
    await this.#checkFollowers('while the upgrade is held');
    await check('a held upgrade activates nothing', async () => {
      for (const gateway of this.#cluster.gateways) assert.equal(await featureVersionOf(gateway), heldVersion);
      assert.deepEqual(await this.#formats(), formats);
      if (!hasFeature(heldVersion, 'tagged-gtids'))
        await assert.rejects(query(this.#url, "SET gtid_next = 'AUTOMATIC:tag'"), { errno: 1235 });
    });
    for (const member of [...this.#members].reverse()) await this.#restart(member, { isNew: false });
    await this.#checkWork(`${this.#version.commit} after the rollback`);
    await this.#checkFollowers('after the rollback');
  }

  async #checkFinished(formats: ReadonlyMap<string, number>): Promise<void> {
    // A release that does not store its feature version can only be kept out by the format numbers.
    const keepsFormats = hasFeature(this.#version.heldVersion ?? 0, 'stored-feature-version');
    await check(
      `the upgrade finishes by itself, and the directories ${keepsFormats ? 'keep their' : 'have newer'} formats`,
      () =>
        eventually(async () => {
          for (const gateway of this.#cluster.gateways)
            assert.equal(await featureVersionOf(gateway), NEWEST_FEATURE_VERSION);
          if (keepsFormats) assert.deepEqual(await this.#formats(), formats);
          else for (const [name, format] of await this.#formats()) assert.ok(format > (formats.get(name) ?? 0), name);
        }),
    );
    await this.#checkWork('today alone');
    await this.#checkFollowers('after the upgrade');
  }

  /** Stops the cluster role by role. A binlog node is not tried: it starts, and logs that it cannot read its checkpoint. */
  async #checkRefusals(): Promise<void> {
    const { nodes, gateways, columnars, binlogs, stores, drivers } = this.#cluster;
    for (const members of nodes.length > 0 ? [nodes] : [gateways, columnars, binlogs, stores, drivers]) {
      await Promise.all(members.map((one) => one.end('SIGTERM')));
      const [member] = members;
      if (member === undefined || member.kind === 'binlog') continue;
      await check(`${member.name} of ${this.#version.commit} refuses to start after the upgrade`, async () => {
        this.#replaced.delete(member.name);
        await assert.rejects(member.start(), /ended before it was ready/);
      });
    }
  }

  /** Returns the format of each directory by member. It is 0 where the earlier version has no such file. */
  async #formats(): Promise<ReadonlyMap<string, number>> {
    const formats = new Map<string, number>();
    for (const { kind, name } of this.#members) {
      const file = FORMAT_FILES[kind];
      if (file === undefined) continue;
      const text = await readFile(join(this.#cluster.directory, name, file), 'utf8').catch(() => '{"format":0}');
      formats.set(name, (JSON.parse(text) as { readonly format: number }).format);
    }
    return formats;
  }
}

async function featureVersionOf({ host, statusPort }: Member): Promise<unknown> {
  const response = await fetch(`http://${host}:${statusPort}/status`);
  return ((await response.json()) as { readonly featureVersion?: number }).featureVersion;
}

/** The earlier version has no tokens. With a member's files it reaches the secured cluster, and learns its feature version. */
function certificateFlags(directory: string): readonly string[] {
  const path = (name: string): string => join(directory, 'cluster-tls', name);
  return ['--ca', path('ca.pem'), '--cert', path('member.pem'), '--key', path('member-key.pem')];
}

async function upgradeFrom(version: EarlierVersion, checkout: string): Promise<void> {
  const replaced = new Set<string>();
  const followers = version.hasAllRoles ? 1 : 0;
  const binlogs = runsChaosLoad(version) ? 2 : followers;
  let isHeld = false;
  let tlsMode: TlsMode | undefined;
  const cluster: ClusterProcesses = await startCluster({
    ...(flags.nodes ? { nodes: 3 } : { stores: 3, gateways: 2, binlogs, columnars: followers }),
    // The regions that the workload splits are merged again.
    environment: runsChaosLoad(version) ? { SHOAL_PD_SPLIT_MERGE_INTERVAL_S: '10' } : {},
    checkoutOf: (name) => (replaced.has(name) ? undefined : checkout),
    tlsMode: () => tlsMode,
    argumentsOf: (name): readonly string[] => {
      if (replaced.has(name)) return isHeld && /^(sql|node)/.test(name) ? ['--hold-upgrade'] : [];
      return tlsMode === undefined ? [] : certificateFlags(join(cluster.directory, name));
    },
  });
  try {
    if (flags.nodes) await untilReplicated(cluster, cluster.nodes.length);
    await new Upgrade(version, cluster, replaced).run(
      (wanted) => {
        isHeld = wanted;
      },
      (mode) => {
        tlsMode = mode;
      },
    );
  } finally {
    await cluster.stop();
  }
}

function main(): Promise<void> {
  const version = findVersion(flags.from);
  return withBuiltVersion(version, flags.checkout, (checkout) => upgradeFrom(version, checkout));
}

await check('the suite ran to its end', main);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
