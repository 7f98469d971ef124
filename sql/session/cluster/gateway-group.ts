/**
 * Operations that span all gateways: globally unique connection ids, KILL of any connection, and the cluster-wide lists
 * of connections, locks and replicas. Connection ids use TiDB's 32-bit layout: 11 bits of server id, 20 bits of local id, and
 * a zero bit.
 */

import type { Address, Clock } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { SchemaSync } from '../../coordination/schema-sync.ts';
import type { AccountUsage } from '../../schema/privilege/account-usage.ts';
import { MAX_SLOW_QUERIES_PER_RPC } from '../monitoring/limits.ts';
import type { Deadlock, DeadlockLog } from '../monitoring/locks/deadlock-log.ts';
import {
  type ReportOptions,
  type TransactionReport,
  transactionReports,
} from '../monitoring/locks/transaction-reports.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import type { SlowStatement } from '../monitoring/logs/slow-log.ts';
import type { MetadataLockReport, Process, ProcessList } from '../monitoring/process-list.ts';
import type { RegisteredReplica, ReplicaIdentity, ReplicaList } from '../replication/replica-list.ts';
import type { ClusterMembers, DetailRequest, MemberReport } from './cluster-members.ts';

const SERVER_ID_MULTIPLIER = 2 ** 21;
const MAX_LOCAL_CONNECTION_ID = 2 ** 20 - 1;
/** The timeout for a response from another gateway. */
const RPC_TIMEOUT_MS = 3000;
const MAX_LISTED_PROCESSES = 4096;
const MAX_LISTED_METADATA_LOCKS = 8192;
const MAX_PROCESSLIST_SQL_LENGTH = 1024;

/** A connection of any gateway, as the process list shows it. */
export interface ProcessEntry {
  readonly id: number;
  readonly user: string;
  readonly host: string;
  readonly database: string | null;
  readonly command: string;
  readonly seconds: number;
  /** Absent in responses from earlier versions. */
  readonly state?: string;
  readonly info: string | null;
}

/** How to pass HTTP requests to a gateway. */
export interface HttpPeer {
  readonly address: Address;
  /** The SHA-256 fingerprint of its certificate. */
  readonly fingerprint: string;
  /** Proves to it that a request comes from a gateway. */
  readonly secret: string;
}

type GatewayRequest =
  | { readonly kind: 'kill'; readonly connectionId: number; readonly target: 'connection' | 'query' }
  | { readonly kind: 'processes' }
  | { readonly kind: 'http-peer' }
  | { readonly kind: 'transactions'; readonly options: ReportOptions }
  | { readonly kind: 'deadlock' }
  | { readonly kind: 'metadata-locks' }
  | { readonly kind: 'replicas' }
  | { readonly kind: 'reports'; readonly request?: DetailRequest | undefined }
  | { readonly kind: 'slow-statements' }
  | { readonly kind: 'reset-usage'; readonly counters: 'all' | 'hourly' }
  /** Announces that a replica has reconnected to another gateway. */
  | { readonly kind: 'replica-moved'; readonly replica: ReplicaIdentity; readonly startedTs?: string | undefined };

export function processEntry(processes: ProcessList, process: Process): ProcessEntry {
  return {
    id: process.connectionId,
    user: process.user,
    host: process.host,
    database: process.database(),
    command: process.command(),
    seconds: processes.seconds(process),
    state: process.stage(),
    info: process.info(),
  };
}

/** The local state that a gateway serves to other gateways. */
export interface LocalGatewayServices {
  readonly processes: ProcessList;
  readonly replicas: ReplicaList;
  readonly members: ClusterMembers | undefined;
  readonly logs: Pick<ServerLogs, 'slow'>;
  readonly deadlocks: Pick<DeadlockLog, 'latest'>;
  readonly clock: Clock;
  readonly usage: AccountUsage;
}

export class GatewayGroup {
  /** Set if this gateway serves SQL over HTTP. */
  ownHttpPeer: (() => Promise<HttpPeer>) | undefined;
  readonly #sync: SchemaSync;
  readonly #local: LocalGatewayServices;
  #lastLocalConnectionId = 0;

  constructor(sync: SchemaSync, local: LocalGatewayServices) {
    this.#sync = sync;
    this.#local = local;
    sync.rpc.setDefaultHandler((body) => this.#handleRequest(body as GatewayRequest));
  }

  /** This gateway's id in the cluster's records. */
  get gatewayId(): string {
    return this.#sync.gatewayId;
  }

  /** Returns a gateway's client address, or undefined if it is no longer registered. */
  async addressOf(gatewayId: string): Promise<string | undefined> {
    return (await this.#sync.gateways()).find((gateway) => gateway.gatewayId === gatewayId)?.address;
  }

  /** Returns undefined if the gateway is gone or has no HTTP port. Throws 1105 if it does not respond. */
  async httpPeerOf(gatewayId: string): Promise<HttpPeer | undefined> {
    const address = await this.addressOf(gatewayId);
    if (address === undefined) return undefined;
    const question: GatewayRequest = { kind: 'http-peer' };
    const peer = await this.#sync.rpc.sendRequest(gatewayId, question, RPC_TIMEOUT_MS);
    if (peer === undefined) throw sqlErrors.unknownError(`gateway ${address} did not respond`);
    // An earlier version responds with false.
    return (peer as HttpPeer | null | false) || undefined;
  }

  /** Allocates a connection id that is unique in the cluster. */
  newConnectionId(): number {
    for (let tries = 0; tries <= MAX_LOCAL_CONNECTION_ID; tries++) {
      this.#lastLocalConnectionId = (this.#lastLocalConnectionId % MAX_LOCAL_CONNECTION_ID) + 1;
      const id = this.#sync.serverId * SERVER_ID_MULTIPLIER + this.#lastLocalConnectionId * 2;
      if (this.#local.processes.find(id) === undefined) return id;
    }
    throw sqlErrors.conCountError();
  }

  /**
   * Kills a connection on another gateway, or its statement. Throws 1094 if it does not exist, and 1105 if the gateway
   * does not respond.
   */
  async kill(connectionId: number, target: 'connection' | 'query'): Promise<void> {
    const serverId = Math.floor(connectionId / SERVER_ID_MULTIPLIER);
    const gateway = (await this.#sync.gateways()).find((other) => other.serverId === serverId);
    if (gateway === undefined || gateway.gatewayId === this.#sync.gatewayId) throw sqlErrors.noSuchThread(connectionId);
    const question: GatewayRequest = { kind: 'kill', connectionId, target };
    const isKilled = await this.#sync.rpc.sendRequest(gateway.gatewayId, question, RPC_TIMEOUT_MS);
    if (isKilled === undefined) throw sqlErrors.unknownError(`gateway ${gateway.address} did not respond`);
    if (isKilled !== true) throw sqlErrors.noSuchThread(connectionId);
  }

  /** Returns the connections of all responding gateways, each with its gateway's address. */
  async processes(): Promise<readonly (ProcessEntry & { readonly instance: string })[]> {
    const lists = await this.#broadcast<readonly ProcessEntry[]>({ kind: 'processes' });
    return lists
      .flatMap(([address, list]) => list.map((entry) => ({ ...entry, instance: address })))
      .sort((left, right) => left.id - right.id);
  }

  /** Returns the connections of the other gateways that respond. */
  async otherProcesses(): Promise<readonly ProcessEntry[]> {
    return (await this.#broadcast<readonly ProcessEntry[]>({ kind: 'processes' }, false)).flatMap(([, list]) => list);
  }

  /** Returns the open transactions of the other gateways that respond. */
  async otherTransactions(options: ReportOptions): Promise<readonly TransactionReport[]> {
    const lists = await this.#broadcast<readonly TransactionReport[]>({ kind: 'transactions', options }, false);
    return lists.flatMap(([, list]) => list);
  }

  /** Returns the metadata locks of the sessions of the other gateways that respond. */
  async otherMetadataLocks(): Promise<readonly MetadataLockReport[]> {
    if (!this.#sync.features.has('metadata-lock-reports')) return [];
    const lists = await this.#broadcast<readonly MetadataLockReport[]>({ kind: 'metadata-locks' }, false);
    return lists.flatMap(([, list]) => list);
  }

  /** Returns the latest deadlock of each other gateway. */
  async deadlocks(): Promise<readonly Deadlock[]> {
    return (await this.#broadcast<readonly Deadlock[]>({ kind: 'deadlock' }, false)).flatMap(([, list]) => list);
  }

  /** Returns the replicas that are registered with any gateway. */
  async replicas(): Promise<readonly RegisteredReplica[]> {
    return (await this.#broadcast<readonly RegisteredReplica[]>({ kind: 'replicas' })).flatMap(([, list]) => list);
  }

  /** Returns each gateway's report. For one that does not respond, only the address is known. */
  async reports(request?: DetailRequest): Promise<readonly MemberReport[]> {
    const lists = await this.#broadcast<readonly MemberReport[]>({ kind: 'reports', request });
    return lists.map(([instance, [report]]) => {
      const unknown = { statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [] };
      return { ...unknown, ...report, isDown: report === undefined, type: 'tidb', instance };
    });
  }

  /** Returns the most recent slow statements of each gateway. */
  async slowStatements(): Promise<readonly (SlowStatement & { readonly instance: string })[]> {
    const lists = await this.#broadcast<readonly SlowStatement[]>({ kind: 'slow-statements' });
    return lists.flatMap(([instance, list]) => list.map((entry) => ({ ...entry, instance })));
  }

  /** Closes the replica's stale connections on other gateways. */
  async announceReplica({ uuid, serverId }: ReplicaIdentity, startedTs: bigint | undefined): Promise<void> {
    await this.#broadcast(
      { kind: 'replica-moved', replica: { uuid, serverId }, startedTs: startedTs?.toString() },
      false,
    );
  }

  /** Resets the counters of account limits on the other gateways that respond. */
  async resetUsage(counters: 'all' | 'hourly'): Promise<void> {
    await this.#broadcast({ kind: 'reset-usage', counters }, false);
  }

  /**
   * Sends a request to all gateways and returns their lists by address. Earlier versions that do not know the request
   * give an empty list.
   */
  async #broadcast<List extends readonly unknown[]>(
    question: GatewayRequest,
    isForAll = true,
  ): Promise<(readonly [address: string, list: List])[]> {
    const isOwn = ({ gatewayId }: { readonly gatewayId: string }): boolean => gatewayId === this.#sync.gatewayId;
    const gateways = (await this.#sync.gateways()).filter(
      (gateway) => gateway.hasClients !== false && (isForAll || !isOwn(gateway)),
    );
    return Promise.all(
      gateways.map(async (gateway) => {
        const { gatewayId, address } = gateway;
        const list = isOwn(gateway)
          ? await this.#handleRequest(question)
          : await this.#sync.rpc.sendRequest(gatewayId, question, RPC_TIMEOUT_MS);
        return [address, (Array.isArray(list) ? list : []) as unknown as List] as const;
      }),
    );
  }

  #listLocalProcesses(): readonly ProcessEntry[] {
    const all = this.#local.processes.all().slice(0, MAX_LISTED_PROCESSES);
    return all.map((process) => {
      const entry = processEntry(this.#local.processes, process);
      return { ...entry, info: entry.info?.slice(0, MAX_PROCESSLIST_SQL_LENGTH) ?? null };
    });
  }

  async #slowStatements(): Promise<readonly SlowStatement[]> {
    const newest = (await this.#local.logs.slow.statements()).slice(-MAX_SLOW_QUERIES_PER_RPC);
    return newest.map((entry) => ({ ...entry, text: entry.text.slice(0, MAX_PROCESSLIST_SQL_LENGTH) }));
  }

  #handleRequest(question: GatewayRequest): unknown {
    const { processes, replicas, members, deadlocks, clock } = this.#local;
    if (question.kind === 'processes') return this.#listLocalProcesses();
    if (question.kind === 'http-peer') return this.ownHttpPeer?.();
    if (question.kind === 'transactions')
      return transactionReports(processes.all(), clock, question.options).slice(0, MAX_LISTED_PROCESSES);
    if (question.kind === 'metadata-locks')
      return processes
        .all()
        .flatMap((process) => process.metadataLocks())
        .slice(0, MAX_LISTED_METADATA_LOCKS);
    if (question.kind === 'deadlock') return deadlocks.latest === undefined ? [] : [deadlocks.latest];
    if (question.kind === 'replicas') return replicas.registered();
    if (question.kind === 'reports') return members === undefined ? [] : Promise.all([members.own(question.request)]);
    if (question.kind === 'slow-statements') return this.#slowStatements();
    if (question.kind === 'reset-usage') {
      if (question.counters === 'all') this.#local.usage.resetCounters();
      else this.#local.usage.resetHourlyUsage();
      return true;
    }
    if (question.kind === 'replica-moved') {
      replicas.stopDumpsOf(question.replica, question.startedTs === undefined ? undefined : BigInt(question.startedTs));
      return true;
    }
    const process = processes.find(question.connectionId);
    process?.kill(question.target);
    return process !== undefined;
  }
}
