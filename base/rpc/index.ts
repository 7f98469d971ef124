/**
 * The public exports of `base/rpc`: gRPC and the protocol messages, with one namespace per protobuf package. They are
 * separate from `base/index.ts`, so that a process without network peers does not load them.
 */

export { DirectStreamsDefinition } from './direct-handshake.ts';
export * as binlogpb from './generated/binlog.ts';
export * as cdcpb from './generated/cdcpb.ts';
export * as columnar from './generated/columnar.ts';
export * as coprocessor from './generated/coprocessor.ts';
export * as deadlock from './generated/deadlock.ts';
export * as debugpb from './generated/debugpb.ts';
export * as eraftpb from './generated/eraftpb.ts';
export * as errorpb from './generated/errorpb.ts';
export * as etcdserverpb from './generated/etcdserverpb.ts';
export * as flight from './generated/flight.ts';
export * as flightSql from './generated/flight_sql.ts';
export * as gatewaypb from './generated/gatewaypb.ts';
export * as health from './generated/health.ts';
export * as keyspacepb from './generated/keyspacepb.ts';
export * as kvrpcpb from './generated/kvrpcpb.ts';
export * as memberinfo from './generated/memberinfo.ts';
export * as metapb from './generated/metapb.ts';
export * as mvccpb from './generated/mvccpb.ts';
export * as nodepb from './generated/nodepb.ts';
export * as pdmemberpb from './generated/pdmemberpb.ts';
export * as pdpb from './generated/pdpb.ts';
export * as raft_serverpb from './generated/raft_serverpb.ts';
export * as tikvpb from './generated/tikvpb.ts';
export * as tipb from './generated/tipb.ts';
export { callOnce, GrpcChannel, type GrpcChannelOptions, type RpcContext } from './grpc-client.ts';
export { GrpcServer } from './grpc-server.ts';
export { addHealthService } from './health-service.ts';
export { httpGet } from './http-get.ts';
export { IdentityGuard, type RpcIdentity } from './identity.ts';
export { MAX_RECONNECT_MS } from './limits.ts';
export { callMembership } from './membership-call.ts';
export { encodeMessage } from './message-codec.ts';
export { messagesOf } from './messages-of.ts';
export { RpcError, type RpcErrorCode, rpcErrorOf } from './rpc-error.ts';
export {
  type MembershipPeer,
  type MembershipPolicy,
  type RpcCertificate,
  type RpcCertificates,
  RpcSecurity,
  type RpcSecurityOptions,
  type TlsFailure,
  type TlsMode,
} from './security.ts';
export type {
  CallOptions,
  Handlers,
  MessageStream,
  MessageType,
  RequestOf,
  ResponseOf,
  ServiceClient,
  UnaryCall,
} from './service.ts';
export { pathOf } from './service.ts';
export { StallProbe } from './stall-probe.ts';
