/** The network entry point of `tikv-lite`: its gRPC services and clients. */
export { addChangeDataService } from './change-data-service.ts';
export { checkRegionOnStore, type RegionCheck } from './check-region.ts';
export { addDebugService } from './debug-service.ts';
export { GrpcDeadlockClient } from './grpc-deadlock-client.ts';
export { openGrpcFeed } from './grpc-feed-stream.ts';
export { GrpcLeaderCheckClient } from './grpc-leader-checks.ts';
export { GrpcStoreClient } from './grpc-store-client.ts';
export { GrpcStoreTransport } from './grpc-transport.ts';
export { raftHandlers } from './raft-handlers.ts';
export { remoteCompaction } from './remote-compaction.ts';
export { refuseRetiredCluster } from './retired-cluster.ts';
export { addTikvService, INTERNAL_METHODS } from './tikv-service.ts';
