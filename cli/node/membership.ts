/**
 * Keeps a node's optional roles, the PD member and the binlog node, in line with PD's list of members. The node starts
 * them when PD has a vacancy, and stops them when its member was removed. The PD leader decides between candidates.
 */

import { type Metrics, PeriodicTask, ResourceStack, type StoreId, withResolvers } from '../../base/index.ts';
import { binlogpb, etcdserverpb, type GrpcServer, nodepb, pdmemberpb, pdpb, RpcError } from '../../base/rpc/index.ts';
import {
  addMember,
  addressOfMember,
  type Member,
  newMemberId,
  type ReplicatedPd,
  removeMember,
} from '../../pd/rpc/index.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import type { NodeRecord } from '../data-directory/node-record.ts';
import { announceBinlog, type BinlogRoleOptions, openBinlogComponent } from '../roles/binlog.ts';
import { removeBinlogNode } from '../roles/binlog-members.ts';
import { awaitSingleMemberElection, openPdComponent, type PdComponent, type PdRoleOptions } from '../roles/pd.ts';
import type { StatusSource } from '../status/status-server.ts';
import { memberNameAt } from './settings.ts';

const INTERVAL_MS = 5000;
const SERVICES = [
  etcdserverpb.ClusterDefinition,
  etcdserverpb.MaintenanceDefinition,
  etcdserverpb.KVDefinition,
  pdmemberpb.ReplicationDefinition,
  nodepb.AdmissionDefinition,
  binlogpb.BinaryLogDefinition,
] as const;

/** Makes the services of PD and the binlog unavailable until their roles open. */
export function registerRolePlaceholders(grpc: GrpcServer): void {
  for (const service of [...SERVICES, pdpb.PDDefinition]) grpc.addPlaceholderService(service);
}

export interface MembershipOptions extends BinlogRoleOptions {
  readonly storeId: StoreId;
  /** The addresses at which the node's binlog may have been served in earlier runs. */
  readonly formerAddresses: readonly string[];
  readonly saveRecord: (record: NodeRecord) => Promise<void>;
}

export class Membership {
  readonly #removal = withResolvers<string>();
  /** Resolves with a reason once the node has been removed and holds no more replicas. */
  readonly removed = this.#removal.promise;
  readonly #server: RoleServer;
  readonly #directory: string;
  readonly #self: Pick<Member, 'name' | 'address'>;
  readonly #pdResources = new ResourceStack();
  readonly #binlogResources = new ResourceStack();
  #pd: PdComponent | undefined;
  #binlog: StatusSource | undefined;
  #metrics: Metrics | undefined;
  #reconcileTask: PeriodicTask | undefined;
  /** The leader's latest list of members. */
  #pdMembers: pdpb.GetMembersResponse | undefined;
  /** The addresses under which a binlog node of this node may still be registered although it does not run. */
  readonly #staleAddresses = new Set<string>();

  /** `directory` is that of the PD member. */
  constructor(server: RoleServer, directory: string) {
    this.#server = server;
    this.#directory = directory;
    this.#self = {
      name: memberNameAt(server.advertisedAddress),
      address: server.advertisedAddress,
    };
    this.#registerPlaceholderServices();
  }

  get pdMember(): ReplicatedPd | undefined {
    return this.#pd?.member;
  }

  get placementDriver(): ReplicatedPd['placementDriver'] {
    return this.#pd?.member.placementDriver;
  }

  get members(): ReplicatedPd['members'] {
    return this.#pd?.member.members ?? [];
  }

  status(): Readonly<Record<string, unknown>> {
    return { ...this.#pd?.source.status(), ...this.#binlog?.status() };
  }

  /** Adds the metrics of the roles to `metrics`, for as long as they run. */
  exportMetricsTo(metrics: Metrics): void {
    this.#metrics = metrics;
    for (const role of [this.#pd?.source, this.#binlog]) if (role !== undefined) metrics.include(role.metrics);
  }

  /** Opens the member that the directory holds, or else the first member of a cluster. */
  async openMember(): Promise<void> {
    const { env } = this.#server.process;
    const members = [{ ...this.#self, memberId: newMemberId(env.random) }];
    await awaitSingleMemberElection(env, await this.#openPd({ kind: 'group', members }));
  }

  /** Resolves after the first round. Rejects if the binlog of an existing member cannot be opened. */
  async start(place: MembershipOptions): Promise<void> {
    const { timers, logger } = this.#server.links;
    for (const address of [this.#self.address, ...place.formerAddresses]) this.#staleAddresses.add(address);
    await this.#openBinlog(place);
    this.#reconcileTask = new PeriodicTask({
      timers,
      intervalMs: INTERVAL_MS,
      round: () => this.#reconcile(place),
      failed: (error) => logger.warn({ err: error }, "failed to update this node's PD membership; will retry"),
    });
    this.#reconcileTask.startNow();
    await this.#reconcileTask.untilIdle();
  }

  /** Resolves when the node's binlog, if it has one, has all commits so far. */
  async untilBinlogIsCurrent(): Promise<void> {
    await this.#binlog?.health();
  }

  /** Stops everything that needs the cluster to close. */
  async stop(): Promise<void> {
    this.#reconcileTask?.close();
    await this.#reconcileTask?.untilIdle();
    await this.#binlogResources.close();
  }

  close(): Promise<void> {
    this.#reconcileTask?.close();
    return this.#pdResources.close();
  }

  /** A node without a member still names the members, so that its address works in `--join` and `--pd`. */
  #registerPlaceholderServices(): void {
    const { grpc } = this.#server;
    registerRolePlaceholders(grpc);
    grpc.addPlaceholderService(pdpb.PDDefinition, {
      getMembers: () => {
        // Clients take the sender of a list with one member for that member.
        if (this.#pdMembers === undefined || this.#pdMembers.members.length < 2)
          throw new RpcError('unavailable', 'that node is still starting');
        return { ...this.#pdMembers, memberId: 0n };
      },
    });
  }

  async #reconcile(place: MembershipOptions): Promise<void> {
    const { pd, storage, storeId } = place;
    const { address } = this.#self;
    this.#pdMembers = await pd.members();
    const { members } = this.#pdMembers;
    const ownId = this.pdMember?.self.memberId;
    if (ownId !== undefined && !members.some(({ memberId }) => Number(memberId) === ownId))
      await this.#handlePdMemberRemoval();
    const state = (await pd.getStore(storeId))?.state;
    if (this.#pd === undefined && state === 'up') await this.#fillPdVacancy(pd.leaderAddress, members);
    await this.#openBinlog(place);
    if (this.#binlog !== undefined) this.#staleAddresses.delete(address);
    // The list has this member's former address until it has replicated the new one.
    const peers = members.map((member) => (Number(member.memberId) === ownId ? address : addressOfMember(member)));
    // Another node may have moved to this node's former address.
    for (const stale of this.#staleAddresses)
      if (stale === address || !peers.includes(stale)) await removeBinlogNode(pd, storage, stale);
    this.#staleAddresses.clear();
    if (state === 'tombstone' && this.#pd === undefined)
      this.#removal.resolve('its replicas have moved to other nodes');
    await place.saveRecord({ address, clusterId: String(pd.clusterId), peers });
  }

  async #fillPdVacancy(leader: string, members: readonly pdpb.Member[]): Promise<void> {
    const { links, process } = this.#server;
    const wanted = process.config.node['pd-members'];
    // A member at this address has lost its votes and its log, so it must not return under its id.
    const lost = members.find((member) => addressOfMember(member) === this.#self.address);
    if (lost !== undefined) await removeMember(leader, links, lost.memberId);
    else if (members.length >= wanted) return;
    await this.#discardPdMember();
    const added = await addMember(leader, { ...links, ...this.#self }, wanted);
    if (added !== undefined) await this.#openPd({ kind: 'join', join: async () => added });
  }

  async #handlePdMemberRemoval(): Promise<void> {
    this.#server.links.logger.warn("this node's PD member was removed; stopping it and the binlog node");
    this.#registerPlaceholderServices();
    this.#staleAddresses.add(this.#self.address);
    await this.#binlogResources.close();
    this.#binlog = undefined;
    await this.#pdResources.close();
    this.#pd = undefined;
    await this.#discardPdMember();
  }

  /** Renames the folder first, because a partly deleted member would be refused as damaged. */
  async #discardPdMember(): Promise<void> {
    const { disk } = this.#server.process.env;
    const discarded = `${this.#directory}.removed`;
    await disk.remove(discarded);
    await disk.makeDirectory(this.#directory);
    await disk.rename(this.#directory, discarded);
    await disk.remove(discarded);
  }

  async #openPd(beginning: PdRoleOptions['beginning']): Promise<ReplicatedPd> {
    const { name, address } = this.#self;
    try {
      const place = { name, directory: this.#directory, beginning, isOnNode: true };
      this.#pd = await openPdComponent(this.#server, place, this.#pdResources);
    } catch (error) {
      await this.#pdResources.close();
      throw error;
    }
    this.#pd.member.setAddress(address);
    this.#exportMetrics(this.#pd.source, this.#pdResources);
    return this.#pd.member;
  }

  async #openBinlog(place: BinlogRoleOptions): Promise<void> {
    const server = this.#server;
    if (this.#pd === undefined || this.#binlog !== undefined || server.process.config.binlog.mode === 'off') return;
    try {
      const component = await openBinlogComponent(server, place, this.#binlogResources);
      this.#binlog = await announceBinlog(server, component, place, this.#binlogResources);
    } catch (error) {
      server.grpc.addPlaceholderService(binlogpb.BinaryLogDefinition);
      await this.#binlogResources.close();
      throw error;
    }
    this.#exportMetrics(this.#binlog, this.#binlogResources);
  }

  #exportMetrics({ metrics }: StatusSource, opened: ResourceStack): void {
    this.#metrics?.include(metrics);
    opened.add(metrics, (it) => this.#metrics?.exclude(it));
  }
}
