/** The state that all sessions of a server share. */

import type { Env, Logger, MemoryBudget } from '../../../base/index.ts';
import type { TimeZone } from '../../../engine/index.ts';
import type { Normalizer } from '../../../parser/index.ts';
import type { ClusterView, Storage } from '../../../tikv-lite/index.ts';
import type { UserLocks } from '../../coordination/locks/user-locks.ts';
import type { SettingsSync } from '../../coordination/settings/settings-sync.ts';
import type { ServerFiles } from '../../execution/files/server-files.ts';
import type { AccountStore } from '../../schema/privilege/account-store.ts';
import type { AccountUsage } from '../../schema/privilege/account-usage.ts';
import type { MemoryQuota } from '../../schema/temporary/temporary-storage.ts';
import type { Backups } from '../../statement/backups.ts';
import type { BinaryLog } from '../../statement/binary-log.ts';
import type { EventDecoder } from '../../statement/event-decoder.ts';
import type { MemoryAccount } from '../../statement/memory-account.ts';
import type { TransferMemory } from '../../statement/transfer-memory.ts';
import type { ClockHistory } from '../cluster/clock-history.ts';
import type { ClusterMembers } from '../cluster/cluster-members.ts';
import type { GatewayGroup } from '../cluster/gateway-group.ts';
import type { SharedGlobals } from '../cluster/shared-globals.ts';
import type { AccountActivities } from '../monitoring/account-activity.ts';
import type { DeadlockLog } from '../monitoring/locks/deadlock-log.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import type { PeerThreads } from '../monitoring/peer-threads.ts';
import type { ProcessList } from '../monitoring/process-list.ts';
import type { ServerStatus } from '../monitoring/server-status.ts';
import type { StatementSummaries } from '../monitoring/statement-summaries.ts';
import type { BindingStore } from '../plan-bindings/binding-store.ts';
import type { PlanCache } from '../plan-cache/plan-cache.ts';
import type { PlanCacheCounts } from '../plan-cache/prepared-plans.ts';
import type { PreparedTextCache } from '../plan-cache/prepared-texts.ts';
import type { RunningStatementMemory } from '../plan-cache/running-statement-memory.ts';
import type { BinlogSettingsStore } from '../replication/binlog-variables.ts';
import type { LocalChannels } from '../replication/channels/channel-status.ts';
import type { GtidClaims } from '../replication/gtid-claims.ts';
import type { ReplicaList } from '../replication/replica-list.ts';
import type { ResourceControl } from '../resource-groups/resource-control.ts';
import type { AnnouncedVersion } from '../variables/announced-version.ts';
import type { PersistedVariables } from '../variables/persisted-variables.ts';
import type { GlobalVariables } from '../variables/variable-store.ts';
import type { ColumnarStatus } from './columnar-status.ts';
import type { PlanOffload } from './plan-offload.ts';
import type { StatementPlanner } from './statement-planner.ts';
import type { XaTransactions } from './xa-transactions.ts';

/** The TLS files of the ports for clients. Both methods reject if the files cannot be used. */
export interface ClientTls {
  /** Serves ALTER INSTANCE RELOAD TLS. */
  reload(): Promise<unknown>;
  /** Reads the files that a new value of ssl_crl or ssl_crlpath names, without using them. */
  checkRevocationLists(variable: 'ssl_crl' | 'ssl_crlpath', path: string): Promise<unknown>;
}

/** The services that a process gives to its SQL layer. */
export interface ServerServices {
  /** Present if the server runs SQL on several threads. Each is a gateway, and has its own context. */
  readonly threads?: PeerThreads | undefined;
  readonly env: Env;
  readonly storage: Storage;
  /** The log of the process. It receives the warnings of background work. */
  readonly logger?: Logger | undefined;
  /** Serves SHOW TABLE REGIONS, SPLIT TABLE and the system tables about regions. Absent if the storage has none. */
  readonly cluster?: ClusterView | undefined;
  /** Serves information_schema.cluster_info and related tables. */
  readonly members?: ClusterMembers | undefined;
  /** Serves SHOW BINARY LOGS and COM_BINLOG_DUMP. If absent, log_bin is OFF. */
  readonly binlog?: BinaryLog | undefined;
  /** Serves BACKUP, RESTORE and SHOW BACKUPS. If absent, those statements fail. */
  readonly backups?: Backups | undefined;
  /** If absent, the server has no certificate files. */
  readonly clientTls?: ClientTls | undefined;
  /** Creates a session's decoder for BINLOG statements. If absent, those statements fail. */
  readonly openDecoder?: (() => EventDecoder) | undefined;
  /** The layer adds its parts to this budget, and shows all parts in performance_schema. */
  readonly memoryBudget?: MemoryBudget | undefined;
  /** If absent, the data that is in transit for clients has no common limit. */
  readonly transfers?: TransferMemory | undefined;
}

/**
 * What every statement may use. Code that needs another field of `ServerContext` names it in its `SessionWith` type, so
 * its signature shows what it can reach.
 */
export type CommonServices = Pick<
  ServerContext,
  | 'env'
  | 'storage'
  | 'logger'
  | 'sharedPlanner'
  | 'globals'
  | 'memory'
  | 'statementMemoryBytes'
  | 'transactionBytes'
  | 'systemTimeZone'
  | 'version'
>;

/** All services of a server. Only the code that starts a server or dispatches statements has this type. */
export interface ServerContext extends Required<ServerServices> {
  /** It does not see temporary tables. Statements use `Session.planner`. */
  readonly sharedPlanner: StatementPlanner;
  readonly globals: GlobalVariables;
  readonly persisted: PersistedVariables;
  readonly settings: SettingsSync;
  readonly sharedGlobals: SharedGlobals;
  readonly accounts: AccountStore;
  readonly processes: ProcessList;
  readonly status: ServerStatus;
  readonly summaries: StatementSummaries;
  /** Resource groups, which divide the event loop's time. */
  readonly resources: ResourceControl;
  /** The general, slow and audit log. */
  readonly logs: ServerLogs;
  readonly activities: AccountActivities;
  readonly usage: AccountUsage;
  readonly userLocks: UserLocks;
  readonly deadlocks: DeadlockLog;
  readonly branches: XaTransactions;
  /** The host:port on which clients connect. */
  readonly address: string;
  readonly gateways: GatewayGroup;
  readonly sharedPlans: PlanCache;
  readonly planCacheCounts: PlanCacheCounts;
  readonly bindings: BindingStore;
  /** It can be shared, because each use completes without yielding. */
  readonly normalizer: Normalizer;
  readonly systemTimeZone: TimeZone;
  /** The memory of all sessions' temporary tables. */
  readonly temporaryMemory: MemoryQuota;
  /** The memory of all running statements. */
  readonly memory: MemoryAccount;
  readonly runningStatementMemory: RunningStatementMemory;
  readonly preparedTexts: PreparedTextCache;
  /** The limit on the keys and values that one transaction writes. */
  readonly transactionBytes: number;
  /** The memory limit of one statement. Exceeding it gives error 1037. */
  readonly statementMemoryBytes: number;
  /** Undefined if all queries run in this process. */
  readonly offload?: PlanOffload | undefined;
  /** Undefined if columnar replicas are disabled. */
  readonly columnar: ColumnarStatus | undefined;
  readonly logSettings: BinlogSettingsStore | undefined;
  readonly clockHistory: ClockHistory;
  readonly gtidClaims: GtidClaims;
  /** Access to the server files that statements name. Absent if secure_file_priv is NULL. */
  readonly files?: ServerFiles | undefined;
  /** The replicas that read the binlog through this server. */
  readonly replicas: ReplicaList;
  /** The replication channels that run here. It is set after the context is built, if this server can be a replica. */
  channels?: LocalChannels | undefined;
  /** VERSION(). */
  readonly announcedVersion: AnnouncedVersion;
  /** The text of `announcedVersion`. */
  readonly version: string;
}
