/** What makes the SQL layers of several threads one server. Other processes do not load it. */

export { evictEndedGateways } from '../coordination/membership/membership.ts';
export { ColumnarUnavailableError } from '../offload/failure.ts';
export { LinkedPeers } from './linked-peers.ts';
export { SharedLogFile, serveLogFiles } from './shared-logs.ts';
export { ReplicaSharing, SharedReplicas } from './shared-replicas.ts';
