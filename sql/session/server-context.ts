/** What all sessions of a server share. */

import type { Env } from '../../base/index.ts';
import type { TimeZone } from '../../engine/index.ts';
import type { Normalizer } from '../../parser/index.ts';
import type { ClusterView, Storage } from '../../tikv-lite/index.ts';
import type { ClockHistory } from '../cluster/clock-history.ts';
import type { ClusterLocks } from '../cluster/cluster-locks.ts';
import type { ClusterMembers } from '../cluster/cluster-members.ts';
import type { GatewayGroup } from '../cluster/gateway-group.ts';
import type { UserLocks } from '../cluster/user-locks.ts';
import type { ServerFiles } from '../files/server-files.ts';
import type { AccountActivities } from '../monitoring/account-activity.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import type { ProcessList } from '../monitoring/process-list.ts';
import type { ServerStatus } from '../monitoring/server-status.ts';
import type { StatementSummaries } from '../monitoring/statement-summaries.ts';
import type { PlanCache } from '../plan-cache/plan-cache.ts';
import type { KeptTrees } from '../plan-cache/prepared-statement-memory.ts';
import type { RunningTrees } from '../plan-cache/running-statement-memory.ts';
import type { AccountStore } from '../privilege/account-store.ts';
import type { AccountUsage } from '../privilege/account-usage.ts';
import type { LogSettings } from '../replication/binlog-variables.ts';
import type { ReplicaList } from '../replication/replica-list.ts';
import type { ResourceControl } from '../resource-groups/resource-control.ts';
import type { Backups } from '../statement/backups.ts';
import type { BinaryLog } from '../statement/binary-log.ts';
import type { EventDecoder } from '../statement/event-decoder.ts';
import type { MemoryAccount } from '../statement/memory-account.ts';
import type { MemoryQuota } from '../temporary/temporary-storage.ts';
import type { PersistedVariables } from '../variables/persisted-variables.ts';
import type { GlobalVariables } from '../variables/variable-store.ts';
import type { ColumnarStatus } from './columnar-status.ts';
import type { PlanOffload } from './plan-offload.ts';
import type { PreparedBranches } from './prepared-xa-transactions.ts';
import type { StatementPlanner } from './statement-planner.ts';

export interface ServerContext {
  readonly env: Env;
  readonly storage: Storage;
  /** It does not see temporary tables. Statements use `Session.planner`. */
  readonly sharedPlanner: StatementPlanner;
  readonly globals: GlobalVariables;
  readonly persisted: PersistedVariables;
  readonly accounts: AccountStore;
  readonly processes: ProcessList;
  readonly status: ServerStatus;
  readonly summaries: StatementSummaries;
  /** Who gets the event loop, and how much of it. */
  readonly resources: ResourceControl;
  /** The general, slow and audit log. */
  readonly logs: ServerLogs;
  readonly activities: AccountActivities;
  readonly usage: AccountUsage;
  /** Those of this server's connections. */
  readonly userLocks: UserLocks;
  readonly branches: PreparedBranches;
  /** GET_LOCK among several gateways. */
  readonly clusterLocks: ClusterLocks | undefined;
  /** Where clients connect, host:port. */
  readonly address: string;
  /** The other gateways on the same storage; undefined when there are none. */
  readonly gateways: GatewayGroup | undefined;
  readonly sharedPlans: PlanCache;
  /** Shared: it is used within one turn of the event loop only. */
  readonly normalizer: Normalizer;
  readonly systemTimeZone: TimeZone;
  /** What the temporary tables of all sessions take. */
  readonly temporaryMemory: MemoryQuota;
  /** What all running statements hold together. */
  readonly memory: MemoryAccount;
  readonly runningTrees: RunningTrees;
  readonly keptTrees: KeptTrees;
  /** Keys and values that one transaction may write. */
  readonly transactionBytes: number;
  /** What one of them may hold; 1037 beyond. */
  readonly statementMemoryBytes: number;
  /** The regions and stores below; undefined for a storage that has none. */
  readonly cluster: ClusterView | undefined;
  /** The processes of the cluster; undefined where nobody can be asked. */
  readonly members: ClusterMembers | undefined;
  /** Undefined where everything runs in this process. */
  readonly offload?: PlanOffload | undefined;
  /** Undefined where there are no columnar copies. */
  readonly columnar: ColumnarStatus | undefined;
  /** Undefined where none is written: log_bin is OFF. */
  readonly binlog: BinaryLog | undefined;
  readonly logSettings: LogSettings | undefined;
  readonly clockHistory: ClockHistory;
  /** Undefined where the process makes none. */
  readonly backups: Backups | undefined;
  /** Committed here under GTID_NEXT, perhaps not in the log yet. */
  readonly recentGtids: Set<string>;
  /** Makes what a session reads BINLOG statements with. */
  readonly openDecoder: (() => EventDecoder) | undefined;
  /** Those that statements name; absent where secure_file_priv is NULL. */
  readonly files?: ServerFiles | undefined;
  /** Who reads it through this server. */
  readonly replicas: ReplicaList;
  /** VERSION(). */
  readonly version: string;
}
