/** Operations on the sessions of all servers: KILL of any connection, and the lists of connections, locks and replicas. */

import type { Address, Clock, ValueOrPromise } from '../../../base/index.ts';
import type { AccountUsage } from '../../schema/privilege/account-usage.ts';
import type { AnalyzeJob, AnalyzeJobs } from '../../schema/statistics/analyze-jobs.ts';
import type { Deadlock, DeadlockLog } from '../monitoring/locks/deadlock-log.ts';
import type { ReportOptions, TransactionReport } from '../monitoring/locks/transaction-reports.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import type { SlowStatement } from '../monitoring/logs/slow-log.ts';
import type { ActivityTag, MetadataLockReport, Process, ProcessList } from '../monitoring/process-list.ts';
import type { StatementSummaries } from '../monitoring/statement-summaries.ts';
import type { SummaryReport } from '../monitoring/summary-reports.ts';
import type { RegisteredReplica, ReplicaIdentity, ReplicaList } from '../replication/replica-list.ts';
import type { ClusterMembers, DetailRequest, MemberReport } from './cluster-members.ts';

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
  readonly statementTag?: ActivityTag | undefined;
  readonly isChangingSchema?: boolean;
}

/** How to pass HTTP requests to a gateway. */
export interface HttpPeer {
  readonly address: Address;
  /** The SHA-256 fingerprint of its certificate. */
  readonly fingerprint: string;
  /** Proves to it that a request comes from a gateway. */
  readonly secret: string;
}

/** The means by which gateways find each other's HTTP ports. */
export interface HttpPeers {
  /** This gateway's id in the cluster's records. */
  readonly gatewayId: string;
  /** Set if this gateway serves SQL over HTTP. */
  ownHttpPeer: (() => Promise<HttpPeer>) | undefined;
  /** Returns undefined if the gateway is gone or has no HTTP port. Throws 1105 if it does not respond. */
  httpPeerOf(gatewayId: string): Promise<HttpPeer | undefined>;
}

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
    statementTag: process.statementTag(),
    isChangingSchema: process.usage.isChangingSchema,
  };
}

export function processEntries(processes: ProcessList): ProcessEntry[] {
  return processes.all().map((process) => processEntry(processes, process));
}

/** The local state that a gateway serves to other gateways. */
export interface LocalGatewayServices {
  /** The host:port on which clients connect. */
  readonly address: string;
  readonly processes: ProcessList;
  readonly replicas: ReplicaList;
  readonly members: ClusterMembers | undefined;
  readonly logs: Pick<ServerLogs, 'slow'>;
  readonly deadlocks: Pick<DeadlockLog, 'latest'>;
  readonly clock: Clock;
  readonly usage: AccountUsage;
  readonly summaries: StatementSummaries;
  readonly analyzeJobs: AnalyzeJobs;
}

/** An entry of a list, with the address of its server. */
export type OnInstance<Entry> = Entry & { readonly instance: string };

/** The entries of all servers, and the addresses of those whose entries are missing. */
export interface ClusterList<Entry> {
  readonly entries: readonly OnInstance<Entry>[];
  readonly unreported: readonly string[];
}

/** The lists leave out the gateways that do not respond. */
export interface GatewayGroup {
  /** Allocates a connection id that is unique in the cluster. A single server leaves the numbering to its protocols. */
  readonly newConnectionId: (() => number) | undefined;
  /** Undefined on a single server, which has all HTTP sessions itself. */
  readonly httpPeers: HttpPeers | undefined;
  /** Returns the id of this server, and the client address of a job's owner, which is empty if the owner is gone. */
  locateOwner(owner: string | undefined): ValueOrPromise<{ readonly ownId: string; readonly ownerAddress: string }>;
  /**
   * Kills a connection on another gateway, or its statement. Throws 1094 if it does not exist, and 1105 if the gateway
   * does not respond. With `tag`, a connection in which that activity has ended counts as not existing.
   */
  kill(connectionId: number, target: 'connection' | 'query', tag?: ActivityTag): ValueOrPromise<void>;
  /** Returns the connections of all servers. */
  processes(): ValueOrPromise<readonly OnInstance<ProcessEntry>[]>;
  /** Returns the connections of all servers that share this one's port, which SHOW PROCESSLIST lists. */
  processesOnPort(): ValueOrPromise<readonly ProcessEntry[]>;
  otherProcesses(): ValueOrPromise<readonly ProcessEntry[]>;
  /** Returns the open transactions of the other gateways. */
  otherTransactions(options: ReportOptions): ValueOrPromise<readonly TransactionReport[]>;
  otherMetadataLocks(): ValueOrPromise<readonly MetadataLockReport[]>;
  /** Returns the latest deadlock of each other gateway. */
  otherDeadlocks(): ValueOrPromise<readonly Deadlock[]>;
  /** Returns the replicas that are registered with any server. */
  replicas(): ValueOrPromise<readonly RegisteredReplica[]>;
  /** Returns each server's report. For one that does not respond, only the address is known. */
  reports(request?: DetailRequest): Promise<readonly MemberReport[]>;
  /** Returns the client addresses of the gateways that have died recently and are no longer registered. */
  lostGateways(): readonly string[];
  /** Returns the most recent slow statements of each server. */
  slowStatements(): Promise<readonly OnInstance<SlowStatement>[]>;
  statementSummaries(): ValueOrPromise<ClusterList<SummaryReport>>;
  analyzeJobs(): ValueOrPromise<ClusterList<AnalyzeJob>>;
  /** Returns the timestamp that orders a replica's new connection among those to other gateways, if there are any. */
  replicaStartTs(): ValueOrPromise<bigint | undefined>;
  /** Closes the replica's stale connections on other gateways. */
  announceReplica(replica: ReplicaIdentity, startedTs: bigint | undefined): Promise<void>;
  /** Resets the counters of account limits on the other gateways. */
  resetUsage(counters: 'all' | 'hourly'): ValueOrPromise<void>;
}
