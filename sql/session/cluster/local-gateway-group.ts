/** The group of a single server, which has no other members. */

import { sqlErrors } from '../../../engine/index.ts';
import { summaryReports } from '../monitoring/summary-reports.ts';
import { type ClusterList, type GatewayGroup, type LocalGatewayServices, processEntries } from './gateway-group.ts';

export function localGatewayGroup(local: LocalGatewayServices): GatewayGroup {
  const { address, processes, replicas, members, logs, summaries, analyzeJobs } = local;
  const own = <Entry>(entries: readonly Entry[]): ClusterList<Entry> => ({
    entries: entries.map((entry) => ({ ...entry, instance: address })),
    unreported: [],
  });
  return {
    newConnectionId: undefined,
    httpPeers: undefined,
    // Every owner of a job is this server, or an earlier run of it.
    locateOwner: (owner) => ({ ownId: owner ?? address, ownerAddress: address }),
    kill: (connectionId) => {
      throw sqlErrors.noSuchThread(connectionId);
    },
    processes: () => processEntries(processes).map((entry) => ({ ...entry, instance: address })),
    processesOnPort: () => processEntries(processes),
    otherProcesses: () => [],
    otherTransactions: () => [],
    otherMetadataLocks: () => [],
    otherDeadlocks: () => [],
    replicas: () => replicas.registered(),
    reports: async (request) => (members === undefined ? [] : [{ ...(await members.own(request)), instance: address }]),
    lostGateways: () => [],
    slowStatements: async () => (await logs.slow.statements()).map((entry) => ({ instance: address, ...entry })),
    statementSummaries: () => own(summaryReports(summaries)),
    analyzeJobs: () => own(analyzeJobs.all()),
    replicaStartTs: () => undefined,
    announceReplica: async () => undefined,
    resetUsage: () => undefined,
  };
}
