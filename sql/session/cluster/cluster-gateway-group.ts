/**
 * The group of a cluster's gateways, which ask each other through `GatewayRpc`. Connection ids use TiDB's 32-bit layout:
 * 11 bits of server id, 20 bits of local id, and a zero bit.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { ClusterCoordination } from '../../coordination/cluster-coordination.ts';
import type { GatewayRecord } from '../../coordination/membership/gateway-records.ts';
import type { AnalyzeJob } from '../../schema/statistics/analyze-jobs.ts';
import { MAX_SLOW_QUERIES_PER_RPC, MAX_STATEMENT_SUMMARIES } from '../monitoring/limits.ts';
import type { Deadlock } from '../monitoring/locks/deadlock-log.ts';
import {
  type ReportOptions,
  type TransactionReport,
  transactionReports,
} from '../monitoring/locks/transaction-reports.ts';
import type { SlowStatement } from '../monitoring/logs/slow-log.ts';
import type { PeerThreads } from '../monitoring/peer-threads.ts';
import type { ActivityTag, MetadataLockReport } from '../monitoring/process-list.ts';
import { type SummaryReport, summaryReports } from '../monitoring/summary-reports.ts';
import type { RegisteredReplica, ReplicaIdentity } from '../replication/replica-list.ts';
import type { DetailRequest, MemberReport } from './cluster-members.ts';
import {
  type ClusterList,
  type GatewayGroup,
  type HttpPeer,
  type HttpPeers,
  type LocalGatewayServices,
  type OnInstance,
  type ProcessEntry,
  processEntries,
  processEntry,
} from './gateway-group.ts';

const SERVER_ID_MULTIPLIER = 2 ** 21;
const MAX_LOCAL_CONNECTION_ID = 2 ** 20 - 1;
/** The timeout for a response from another gateway. */
const RPC_TIMEOUT_MS = 3000;
const MAX_LISTED_PROCESSES = 4096;
const MAX_LISTED_METADATA_LOCKS = 8192;
const MAX_PROCESSLIST_SQL_LENGTH = 1024;
/** A response is one KV record, so statement summaries are sent in pages. */
const SUMMARIES_PER_RPC = 250;

type GatewayRequest =
  | { readonly kind: 'kill'; readonly connectionId: number; readonly target: 'connection' | 'query' }
  | {
      readonly kind: 'kill-during';
      readonly id: number;
      readonly target: 'connection' | 'query';
      readonly tag: ActivityTag;
    }
  | { readonly kind: 'statement-summaries'; readonly afterId: number }
  | { readonly kind: 'analyze-jobs' }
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

/** The threads of one process ask each other directly, instead of through the KV store. */
const GATEWAY_TOPIC = 'gateway';

interface AddressedRequest {
  /** Undefined for all threads. */
  readonly to: string | undefined;
  readonly question: GatewayRequest;
}

type Gateway = Pick<ClusterCoordination, 'membership' | 'lease' | 'rpc' | 'storage' | 'features'>;

export class ClusterGatewayGroup implements GatewayGroup, HttpPeers {
  readonly httpPeers = this;
  ownHttpPeer: (() => Promise<HttpPeer>) | undefined;
  readonly #cluster: Gateway;
  /** The gateway id of the first thread of this process. */
  readonly #processId: string;
  readonly #threads: PeerThreads | undefined;
  readonly #local: LocalGatewayServices;
  #lastLocalConnectionId = 0;

  constructor(
    cluster: Gateway,
    local: LocalGatewayServices,
    { threads, firstThread }: { readonly threads?: PeerThreads | undefined; readonly firstThread?: string | undefined },
  ) {
    this.#cluster = cluster;
    this.#processId = firstThread ?? this.gatewayId;
    this.#threads = threads;
    this.#local = local;
    cluster.rpc.setDefaultHandler((body) => this.#handleRequest(body as GatewayRequest));
    threads?.answer(GATEWAY_TOPIC, ({ to, question }: AddressedRequest) =>
      (to ?? this.gatewayId) === this.gatewayId
        ? chain(this.#handleRequest(question), (reply) => reply ?? null)
        : undefined,
    );
  }

  /** Returns undefined if the gateway does not respond. */
  #send({ gatewayId: to, firstThread = to }: GatewayRecord, question: GatewayRequest): Promise<unknown> {
    if (this.#threads === undefined || firstThread !== this.#processId)
      return this.#cluster.rpc.sendRequest(to, question, RPC_TIMEOUT_MS);
    return this.#threads.askAny(GATEWAY_TOPIC, { to, question } satisfies AddressedRequest);
  }

  get gatewayId(): string {
    return this.#cluster.membership.gatewayId;
  }

  /** Returns undefined if the gateway is no longer registered. */
  async #recordOf(gatewayId: string): Promise<GatewayRecord | undefined> {
    return (await this.#cluster.membership.gateways()).find((gateway) => gateway.gatewayId === gatewayId);
  }

  async locateOwner(owner = this.gatewayId): Promise<{ readonly ownId: string; readonly ownerAddress: string }> {
    const ownId = this.gatewayId;
    return {
      ownId,
      ownerAddress: owner === ownId ? this.#local.address : ((await this.#recordOf(owner))?.address ?? ''),
    };
  }

  async httpPeerOf(gatewayId: string): Promise<HttpPeer | undefined> {
    const gateway = await this.#recordOf(gatewayId);
    if (gateway === undefined) return undefined;
    const question: GatewayRequest = { kind: 'http-peer' };
    const peer = await this.#send(gateway, question);
    if (peer === undefined) throw sqlErrors.unknownError(`gateway ${gateway.address} did not respond`);
    return (peer as HttpPeer | null) ?? undefined;
  }

  readonly newConnectionId = (): number => {
    for (let tries = 0; tries <= MAX_LOCAL_CONNECTION_ID; tries++) {
      this.#lastLocalConnectionId = (this.#lastLocalConnectionId % MAX_LOCAL_CONNECTION_ID) + 1;
      const id = this.#cluster.lease.serverId * SERVER_ID_MULTIPLIER + this.#lastLocalConnectionId * 2;
      if (this.#local.processes.find(id) === undefined) return id;
    }
    throw sqlErrors.conCountError();
  };

  async kill(connectionId: number, target: 'connection' | 'query', tag?: ActivityTag): Promise<void> {
    const serverId = Math.floor(connectionId / SERVER_ID_MULTIPLIER);
    const gateway = (await this.#cluster.membership.gateways()).find((other) => other.serverId === serverId);
    if (gateway === undefined || gateway.gatewayId === this.#cluster.membership.gatewayId)
      throw sqlErrors.noSuchThread(connectionId);
    if (tag !== undefined && !this.#cluster.features.has('gateway-monitoring'))
      throw sqlErrors.unknownError(
        `until the upgrade is finished, use the dashboard of gateway ${gateway.address}, or KILL`,
      );
    const question: GatewayRequest =
      tag === undefined
        ? { kind: 'kill', connectionId, target }
        : { kind: 'kill-during', id: connectionId, target, tag };
    const isKilled = await this.#send(gateway, question);
    if (isKilled === undefined) throw sqlErrors.unknownError(`gateway ${gateway.address} did not respond`);
    if (isKilled !== true) throw sqlErrors.noSuchThread(connectionId);
  }

  async processes(): Promise<readonly OnInstance<ProcessEntry>[]> {
    const lists = await this.#broadcast<readonly ProcessEntry[]>({ kind: 'processes' });
    return lists
      .flatMap(([{ address }, list]) => list.map((entry) => ({ ...entry, instance: address })))
      .sort((left, right) => left.id - right.id);
  }

  processesOnPort(): ValueOrPromise<readonly ProcessEntry[]> {
    const own = processEntries(this.#local.processes);
    if (this.#threads === undefined) return own;
    const request: AddressedRequest = { to: undefined, question: { kind: 'processes' } };
    return this.#threads
      .askAll<readonly ProcessEntry[]>(GATEWAY_TOPIC, request)
      .then((others) => [...own, ...others.flat()].sort((left, right) => left.id - right.id));
  }

  async otherProcesses(): Promise<readonly ProcessEntry[]> {
    return (await this.#broadcast<readonly ProcessEntry[]>({ kind: 'processes' }, 'others')).flatMap(
      ([, list]) => list,
    );
  }

  async otherTransactions(options: ReportOptions): Promise<readonly TransactionReport[]> {
    const lists = await this.#broadcast<readonly TransactionReport[]>({ kind: 'transactions', options }, 'others');
    return lists.flatMap(([, list]) => list);
  }

  async otherMetadataLocks(): Promise<readonly MetadataLockReport[]> {
    const lists = await this.#broadcast<readonly MetadataLockReport[]>({ kind: 'metadata-locks' }, 'others');
    return lists.flatMap(([, list]) => list);
  }

  async otherDeadlocks(): Promise<readonly Deadlock[]> {
    return (await this.#broadcast<readonly Deadlock[]>({ kind: 'deadlock' }, 'others')).flatMap(([, list]) => list);
  }

  async replicas(): Promise<readonly RegisteredReplica[]> {
    return (await this.#broadcast<readonly RegisteredReplica[]>({ kind: 'replicas' })).flatMap(([, list]) => list);
  }

  async reports(request?: DetailRequest): Promise<readonly MemberReport[]> {
    const lists = await this.#broadcast<readonly MemberReport[]>({ kind: 'reports', request });
    // Only the first thread reports on the process. The others add the details that they have of their own sessions.
    const shown = lists.filter(([{ firstThread }, list]) => firstThread === undefined || list.length > 0);
    return shown.map(([{ address: instance }, [report]]) => {
      const unknown = { statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [] };
      return { ...unknown, ...report, isDown: report === undefined, type: 'tidb', instance };
    });
  }

  lostGateways(): readonly string[] {
    return this.#cluster.membership.lost.addresses;
  }

  async slowStatements(): Promise<readonly OnInstance<SlowStatement>[]> {
    // Threads share their log.
    const lists = await this.#broadcast<readonly SlowStatement[]>({ kind: 'slow-statements' }, 'processes');
    return lists.flatMap(([{ address: instance }, list]) => list.map((entry) => ({ ...entry, instance })));
  }

  statementSummaries(): Promise<ClusterList<SummaryReport>> {
    return this.#collect(async (ask) => {
      const reports: SummaryReport[] = [];
      // A gateway that keeps adding digests must not keep this loop going.
      while (reports.length <= MAX_STATEMENT_SUMMARIES) {
        const page = await ask({ kind: 'statement-summaries', afterId: reports.at(-1)?.id ?? -1 });
        if (page === undefined) return undefined;
        reports.push(...page);
        if (page.length < SUMMARIES_PER_RPC) break;
      }
      return reports;
    });
  }

  analyzeJobs(): Promise<ClusterList<AnalyzeJob>> {
    return this.#collect((ask) => ask({ kind: 'analyze-jobs' }));
  }

  /** `read` gets the entries of one gateway. `ask` returns undefined if that does not respond, or may not know the request. */
  async #collect<Entry>(
    read: (
      ask: (question: GatewayRequest) => Promise<readonly Entry[] | undefined>,
    ) => Promise<readonly Entry[] | undefined>,
  ): Promise<ClusterList<Entry>> {
    const { membership } = this.#cluster;
    const send = (gateway: GatewayRecord, question: GatewayRequest): unknown => {
      if (gateway.gatewayId === this.gatewayId) return this.#handleRequest(question);
      return this.#cluster.features.has('gateway-monitoring') ? this.#send(gateway, question) : undefined;
    };
    const gateways = (await membership.gateways()).filter(({ hasClients }) => hasClients !== false);
    const lists = await Promise.all(
      gateways.map((gateway) =>
        read(async (question) => {
          const list = await send(gateway, question);
          return Array.isArray(list) ? (list as Entry[]) : undefined;
        }),
      ),
    );
    return {
      entries: gateways.flatMap(
        ({ address }, at) => lists[at]?.map((entry) => ({ ...entry, instance: address })) ?? [],
      ),
      unreported: gateways.filter((_, at) => lists[at] === undefined).map(({ address }) => address),
    };
  }

  replicaStartTs(): ValueOrPromise<bigint> {
    return this.#cluster.storage.currentTs();
  }

  async announceReplica({ uuid, serverId }: ReplicaIdentity, startedTs: bigint | undefined): Promise<void> {
    await this.#broadcast(
      { kind: 'replica-moved', replica: { uuid, serverId }, startedTs: startedTs?.toString() },
      'others',
    );
  }

  async resetUsage(counters: 'all' | 'hourly'): Promise<void> {
    await this.#broadcast({ kind: 'reset-usage', counters }, 'others');
  }

  /**
   * Sends a request to all gateways and returns their lists. One that does not respond gives an empty list.
   */
  async #broadcast<List extends readonly unknown[]>(
    question: GatewayRequest,
    recipients: 'all' | 'others' | 'processes' = 'all',
  ): Promise<(readonly [gateway: GatewayRecord, list: List])[]> {
    const isOwn = ({ gatewayId }: { readonly gatewayId: string }): boolean =>
      gatewayId === this.#cluster.membership.gatewayId;
    const isLeftOut = (gateway: GatewayRecord): boolean =>
      recipients === 'others' ? isOwn(gateway) : recipients === 'processes' && gateway.firstThread !== undefined;
    const gateways = (await this.#cluster.membership.gateways()).filter(
      (gateway) => gateway.hasClients !== false && !isLeftOut(gateway),
    );
    return Promise.all(
      gateways.map(async (gateway) => {
        const list = isOwn(gateway) ? await this.#handleRequest(question) : await this.#send(gateway, question);
        return [gateway, (Array.isArray(list) ? list : []) as unknown as List] as const;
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
    if (question.kind === 'reports') {
      const isShown = ({ details }: MemberReport): boolean => this.#threads?.isFirst !== false || details !== undefined;
      return members?.own(question.request).then((report) => [report].filter(isShown)) ?? [];
    }
    if (question.kind === 'slow-statements') return this.#slowStatements();
    if (question.kind === 'statement-summaries')
      return summaryReports(this.#local.summaries, question.afterId, SUMMARIES_PER_RPC);
    if (question.kind === 'analyze-jobs') return this.#local.analyzeJobs.all();
    if (question.kind === 'kill-during')
      return processes.find(question.id)?.killDuring(question.tag, question.target) === true;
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
