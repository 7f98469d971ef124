/**
 * The background work of a member: it renews its certificate, keeps its entry in the list of members current, and exchanges
 * the list with one other member at a time. On the PD leader, it also revokes the members that PD has removed.
 */

import { type Env, type Logger, PeriodicTask, reportIfBug, type StoreId } from '../../base/index.ts';
import type { RpcSecurityOptions } from '../../base/rpc/index.ts';
import type { ReplicatedPd } from '../../pd/rpc/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { readRecord } from '../data-directory/node-record.ts';
import { type Credentials, revokedError, writeCertificate, writeMemberList } from './credentials.ts';
import { applicantOf, enroll, knownPeers } from './enrollment.ts';
import { certify, needsRenewal } from './issuing.ts';
import { readJoinSecret } from './join-token.ts';
import { MemberAccess } from './member-access.ts';
import { type MemberDescription, withMovedAddresses } from './member-list.ts';

const INTERVAL_MS = 1000;
/** Changes are sent to all members at once, so this only serves those that missed one. */
const EXCHANGE_INTERVAL_MS = 5000;

/** What the process runs at present. */
export interface OwnRoles {
  readonly advertisedAddress: string;
  readonly store: { readonly storeId: StoreId } | undefined;
  readonly pdMember: ReplicatedPd | undefined;
}

export class AccessKeeper {
  readonly access: MemberAccess;
  readonly #env: Env;
  readonly #process: ProcessDescription;
  readonly #log: Logger;
  readonly #seeds: readonly string[];
  readonly #tasks: readonly [upkeep: PeriodicTask, exchanges: PeriodicTask];
  #roles: OwnRoles | undefined;
  #isReady = false;
  #exchangeCount = 0;
  #hasFailed = false;

  private constructor(
    env: Env,
    process: ProcessDescription,
    log: Logger,
    access: MemberAccess,
    seeds: readonly string[],
  ) {
    this.access = access;
    this.#env = env;
    this.#process = process;
    this.#log = log;
    this.#seeds = seeds;
    const { timers } = env;
    const failed = (error: unknown): void => this.#reportFailure(error);
    this.#tasks = [
      new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round: () => this.#upkeep(), failed }),
      new PeriodicTask({ timers, intervalMs: EXCHANGE_INTERVAL_MS, round: () => this.#exchange() }),
    ];
  }

  /** Returns undefined for `--insecure`. It learns of removals before the port opens. Rejects like `enroll`. */
  static async open(
    env: Env,
    process: ProcessDescription,
    log: Logger,
    onFailure: NonNullable<RpcSecurityOptions['onFailure']>,
  ): Promise<AccessKeeper | undefined> {
    const credentials = await enroll(env, process, log);
    if (credentials === undefined) return undefined;
    const { directories, config } = process;
    const access = new MemberAccess(credentials, {
      env,
      log,
      mode: config.security['tls-mode'],
      onFailure,
      saveList: (changed: Credentials) => writeMemberList(env.disk, directories.data, changed),
      joinSecret: () => readJoinSecret(env.disk, config.security),
    });
    const record = process.peers.kind === 'nodes' ? await readRecord(env.disk, directories.data) : undefined;
    if (record?.moves !== undefined) access.apply(withMovedAddresses(access.list, record.moves));
    const keeper = new AccessKeeper(env, process, log, access, await knownPeers(env, process));
    await keeper.#renew().catch((error: unknown) => keeper.#reportFailure(error));
    await access.pull(keeper.#peers);
    await access.save().catch((error: unknown) => keeper.#reportFailure(error));
    if (access.list.removed.includes(access.memberId)) throw revokedError(directories.data);
    for (const task of keeper.#tasks) task.start();
    return keeper;
  }

  /** From now on, the member's entry follows `roles`. */
  watch(roles: OwnRoles): void {
    this.#roles = roles;
  }

  /** Publishes the entry of a process whose roles have opened, and which is therefore no copy of another. */
  async announce(): Promise<void> {
    this.#isReady = true;
    await this.#publish().catch((error: unknown) => this.#reportFailure(error));
  }

  /** Revokes the members of these stores without telling anyone, because an unsafe recovery has given them up. */
  abandonStores(storeIds: readonly number[]): Promise<void> {
    const lost = Object.entries(this.access.list.members).filter(([, { storeId = 0 }]) => storeIds.includes(storeId));
    this.access.apply({ removed: lost.map(([memberId]) => memberId) });
    return this.access.save();
  }

  async close(): Promise<void> {
    for (const task of this.#tasks) task.close();
    await this.access.save().catch((error: unknown) => this.#reportFailure(error));
  }

  /** A copy of a server with local nodes lists the ports of its original, and must not talk to these. */
  get #peers(): readonly string[] {
    const { peers } = this.#process;
    if (peers.kind === 'nodes' && peers.machine?.isInCluster === false) return peers.machine.endpoints;
    const { address: own } = this.#description;
    return [...new Set([...this.access.addresses, ...this.#seeds])].filter((address) => address !== own);
  }

  get #description(): MemberDescription {
    const { description } = applicantOf(this.#process);
    if (this.#roles === undefined) return description;
    const { advertisedAddress: address, store, pdMember } = this.#roles;
    return { ...description, address, storeId: store?.storeId, pdMemberId: pdMember?.self.memberId };
  }

  #reportFailure(error: unknown): void {
    reportIfBug(error);
    if (!this.#hasFailed) this.#log.warn({ err: error }, "failed to update this member's credentials; will retry");
    this.#hasFailed = true;
  }

  async #upkeep(): Promise<void> {
    await Promise.all([this.#renew(), this.#isReady ? this.#publish() : this.access.save()]);
    this.#hasFailed = false;
  }

  /** The new certificate is used even if it cannot be stored. */
  async #renew(): Promise<void> {
    const { clock, disk } = this.#env;
    const { credentials } = this.access;
    if (!needsRenewal(credentials, this.#process.config.security['cert-lifetime-s'], clock.nowMs())) return;
    const renewed = await certify(credentials, applicantOf(this.#process), clock.nowMs());
    this.access.useCertificate(renewed.cert);
    this.#log.info('renewed the cluster certificate');
    await writeCertificate(disk, this.#process.directories.data, renewed);
  }

  async #publish(): Promise<void> {
    const { access } = this;
    const isDescribed = access.describe(this.#description);
    const removed = this.#removedByPd();
    if (removed.length > 0) {
      this.#log.info({ removed }, 'revoking the access of members that were removed from the cluster');
      access.apply({ removed });
    }
    await Promise.all([access.save(), (isDescribed || removed.length > 0) && access.push(this.#peers)]);
  }

  /** Returns the members whose store is a tombstone and whose PD member is gone, as far as they had these. */
  #removedByPd(): readonly string[] {
    const pd = this.#roles?.pdMember;
    const driver = pd?.placementDriver;
    if (pd === undefined || driver?.isBootstrapped !== true) return [];
    const { conditions } = driver;
    const pdMemberIds = pd.members.map(({ memberId }) => memberId);
    return Object.entries(this.access.list.members).flatMap(([memberId, { storeId, pdMemberId }]) => {
      const hasStore = storeId !== undefined && conditions.get(storeId as StoreId) !== 'tombstone';
      const hasPd = pdMemberId !== undefined && pdMemberIds.includes(pdMemberId);
      return hasStore || hasPd || (storeId ?? pdMemberId) === undefined ? [] : [memberId];
    });
  }

  async #exchange(): Promise<void> {
    const peers = this.#peers;
    const peer = peers[this.#exchangeCount++ % peers.length];
    if (peer !== undefined) await (this.#isReady ? this.access.synchronize(peer) : this.access.pull([peer]));
  }
}
