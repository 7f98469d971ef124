/** What makes the SQL layers of several threads one server. */

export { ColumnarUnavailableError } from '../offload/failure.ts';
export { LinkedPeers, newPeerCounters, type PeerCounters } from './linked-peers.ts';
export { SharedLogFile, serveLogFiles } from './shared-logs.ts';
export { ReplicaSharing, SharedReplicas } from './shared-replicas.ts';
