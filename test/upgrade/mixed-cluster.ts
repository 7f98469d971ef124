/** A cluster whose members change their release one by one, with the steps and checks that all kinds of upgrade share. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { NEWEST_FEATURE_VERSION } from '../../base/index.ts';
import type { TlsMode } from '../../base/rpc/index.ts';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { untilReplicated } from '../support/cluster-view.ts';
import { requireBinlogCheckPasses, requireIdenticalBinlogs } from '../support/identical-binlogs.ts';
import type { MySqlServer } from '../support/mysql-server.ts';
import { createAccounts, isBalanced, TransferClients } from '../support/transfer-clients.ts';
import { check } from './checks.ts';
import { EARLIER_VERSIONS, type EarlierVersion } from './earlier-versions.ts';
import { eventually, Followers } from './followers.ts';
import { checkReplicaEquals, follow, startReplica } from './mysql-replica.ts';
import { workTogether } from './work-together.ts';

export interface Release {
  readonly name: string;
  /** Undefined for this checkout. */
  readonly checkout: string | undefined;
}

export const TODAY: Release = { name: 'today', checkout: undefined };

/** The earlier version has no tokens. With a member's files it reaches the secured cluster, and learns its feature version. */
function certificateFlags(directory: string): readonly string[] {
  const path = (name: string): string => join(directory, 'cluster-tls', name);
  return ['--ca', path('ca.pem'), '--cert', path('member.pem'), '--key', path('member-key.pem')];
}

export class MixedCluster {
  /** These two apply to the members that start from then on. The first release never gets `--hold-upgrade`. */
  holdsUpgrade = false;
  tlsMode: TlsMode | undefined;
  readonly first: Release;
  readonly #hasAllRoles: boolean;
  readonly #releases = new Map<string, Release>();
  readonly #followers = new Followers();
  #processes: ClusterProcesses | undefined;
  #replica: MySqlServer | undefined;
  #clients: TransferClients | undefined;
  #steps = 0;
  #expectsRefusal = false;

  constructor({ commit, hasAllRoles }: EarlierVersion, checkout: string) {
    this.first = { name: commit, checkout };
    this.#hasAllRoles = hasAllRoles;
  }

  get processes(): ClusterProcesses {
    return this.#processes ?? assert.fail('the cluster has not started');
  }

  /** In the order that the manual gives. */
  get members(): readonly Member[] {
    const { drivers, stores, binlogs, columnars, gateways } = this.processes;
    return [...new Set([...drivers, ...stores, ...binlogs, ...columnars, ...gateways])];
  }

  get url(): string {
    return this.#urls[0] ?? '';
  }

  get #urls(): readonly string[] {
    return this.processes.gateways.map(({ url }) => url);
  }

  /** Starts three nodes, or a process for each role, and attaches a MySQL replica. */
  async start({ hasNodes }: { readonly hasNodes: boolean }): Promise<void> {
    const followers = this.#hasAllRoles ? { binlogs: 2, columnars: 1 } : {};
    const releaseOf = (name: string): Release => this.#releases.get(name) ?? this.first;
    this.#processes = await startCluster({
      ...(hasNodes ? { nodes: 3 } : { stores: 3, gateways: 2, ...followers }),
      // The regions that the chaos workload splits are merged again.
      environment: this.first.name === EARLIER_VERSIONS[0]?.commit ? { SHOAL_PD_SPLIT_MERGE_INTERVAL_S: '10' } : {},
      checkoutOf: (name) => releaseOf(name).checkout,
      capturesErrors: () => this.#expectsRefusal,
      tlsMode: () => this.tlsMode,
      argumentsOf: (name) => [
        ...(this.holdsUpgrade && releaseOf(name) !== this.first && /^(sql|node)/.test(name) ? ['--hold-upgrade'] : []),
        ...(this.tlsMode && releaseOf(name) !== TODAY ? certificateFlags(join(this.processes.directory, name)) : []),
      ],
    });
    if (hasNodes) await untilReplicated(this.processes, this.processes.nodes.length);
    await createAccounts(this.url);
    if (!this.#hasAllRoles) return;
    await this.#followers.create(this.url);
    this.#replica = await startReplica();
    await follow(this.#replica, this.processes.gateways[0]!.sqlPort);
  }

  async stop(): Promise<void> {
    await this.#clients?.stop();
    await this.#replica?.stop();
    await this.#processes?.stop();
  }

  /** Runs `steps` while clients transfer money on every gateway. They must lose none, and see only retryable errors. */
  async underLoad(steps: () => Promise<void>): Promise<void> {
    const clients = new TransferClients({ urls: this.#urls, clients: 4, perConnection: 20, thinkMs: 200 });
    this.#clients = clients;
    await steps();
    this.#clients = undefined;
    await clients.stop();
    await check(`${clients.transfers} transfers met no error`, async () => {
      assert.ok(clients.transfers > 0);
      assert.deepEqual([...clients.surprises, ...clients.lost], []);
    });
  }

  /** Runs `action` while the clients avoid the member, because a gateway closes their connections when it ends. */
  without(member: Member, action: () => Promise<void>): Promise<void> {
    const hasClients = this.processes.gateways.includes(member);
    return (hasClients ? this.#clients?.avoiding(member.url, action) : undefined) ?? action();
  }

  startAs(member: Member, release: Release): Promise<void> {
    this.#releases.set(member.name, release);
    return member.start();
  }

  /** Asserts that the member exits with the message. */
  async requireRefusal(member: Member, release: Release, message: RegExp): Promise<void> {
    this.#expectsRefusal = true;
    try {
      await assert.rejects(this.startAs(member, release), message);
    } finally {
      this.#expectsRefusal = false;
    }
  }

  restartAs(member: Member, release: Release): Promise<void> {
    return this.without(member, async () => {
      await member.end('SIGTERM');
      await this.startAs(member, release);
    });
  }

  checkWork(what: string): Promise<void> {
    return check(what, async () => {
      await workTogether(this.#urls, String(++this.#steps));
      if (this.#hasAllRoles) await this.#followers.addStep(this.url);
    });
  }

  async checkFollowers(when: string): Promise<void> {
    if (!this.#hasAllRoles) return;
    await check(`the binlog is complete ${when}`, () => this.#followers.checkBinlog(this.url));
    await check(`the columnar replica is complete ${when}`, () => this.#followers.checkReplica(this.url));
  }

  checkFeatureVersion(version: number): Promise<void> {
    return check(`the feature version is ${version}`, () =>
      eventually(async () => {
        for (const { host, statusPort } of this.processes.gateways) {
          const status = await (await fetch(`http://${host}:${statusPort}/status`)).json();
          assert.equal((status as { readonly featureVersion?: number }).featureVersion, version);
        }
      }),
    );
  }

  async checkFinished(): Promise<void> {
    await this.checkFeatureVersion(NEWEST_FEATURE_VERSION);
    await this.checkWork('today alone');
    await this.checkFollowers('after the upgrade');
  }

  /** The cluster must have no writers. */
  async checkData(): Promise<void> {
    await check('no money was lost', async () => {
      for (const url of this.#urls) assert.ok(await isBalanced(url));
    });
    const replica = this.#replica;
    if (replica === undefined) return;
    await check('the MySQL replica has the same rows', () => checkReplicaEquals(replica, this.url));
    await check('all binlog nodes have identical files', async () => {
      await requireIdenticalBinlogs(this.processes, this.url);
      await requireBinlogCheckPasses(this.processes);
    });
  }

  /** Stops the cluster role by role. A binlog node is not tried: an early one starts, and logs that it cannot read its checkpoint. */
  async checkNoWayBack(): Promise<void> {
    const { nodes, gateways, columnars, binlogs, stores, drivers } = this.processes;
    for (const members of nodes.length > 0 ? [nodes] : [gateways, columnars, binlogs, stores, drivers]) {
      await Promise.all(members.map((one) => one.end('SIGTERM')));
      const [member] = members;
      if (member === undefined || member.kind === 'binlog') continue;
      await check(`${member.name} of ${this.first.name} refuses to start after the upgrade`, () =>
        this.requireRefusal(member, this.first, /ended before it was ready/),
      );
    }
  }
}
