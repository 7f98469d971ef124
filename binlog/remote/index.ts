/** The gRPC parts of the binlog. They have a separate entry point, so that a single process does not load them. */

export { ClusterForker, type History, type HistorySource } from '../fork/cluster-forker.ts';
export { addBinlogService } from './log-service.ts';
export { announceNode, binlogAddresses, nodeVersions } from './node-addresses.ts';
export { RemoteLog, type RemoteLogOptions } from './remote-log.ts';
export { startStatusPublisher } from './status-notices.ts';
