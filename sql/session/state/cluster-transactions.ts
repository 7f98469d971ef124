/** Collects the open transactions and the locks of this server and of the other gateways. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { LockReports } from '../cluster/lock-waits.ts';
import { type TransactionReport, transactionReports } from '../monitoring/locks/transaction-reports.ts';
import type { MetadataLockReport } from '../monitoring/process-list.ts';
import type { ServerContext } from './server-context.ts';

const LOCAL_LOCK_BYTES = 16 << 20;
/** Another gateway sends its locks in one KV record. */
const MAX_REMOTE_LOCK_REPORT_BYTES = 512 << 10;

export function clusterTransactions(
  { processes, env, gateways }: Pick<ServerContext, 'processes' | 'env' | 'gateways'>,
  withLocks: boolean,
): ValueOrPromise<readonly TransactionReport[]> {
  const own = transactionReports(processes.all(), env.clock, { lockBytes: withLocks ? LOCAL_LOCK_BYTES : 0 });
  const others = gateways.otherTransactions({ lockBytes: withLocks ? MAX_REMOTE_LOCK_REPORT_BYTES : 0 });
  return chain(others, (reports) => [...own, ...reports]);
}

export async function clusterMetadataLocks({
  processes,
  gateways,
}: Pick<ServerContext, 'processes' | 'gateways'>): Promise<MetadataLockReport[]> {
  const others = await gateways.otherMetadataLocks();
  return [...processes.all().flatMap((process) => process.metadataLocks()), ...others];
}

export async function clusterLockReports(
  server: Pick<ServerContext, 'processes' | 'env' | 'gateways'>,
): Promise<LockReports> {
  const [processes, transactions, metadataLocks] = await Promise.all([
    server.gateways.processes(),
    clusterTransactions(server, false),
    clusterMetadataLocks(server),
  ]);
  return { processes, transactions, metadataLocks };
}
