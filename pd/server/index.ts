/** The second entry point of `pd`: the gRPC server and client, and the replicated PD. */
export { type Member, newMemberId, parseInitialCluster } from '../replica/member.ts';
export { rebuiltMap } from '../replica/rebuild.ts';
export { type MemberState, ReplicatedPd, type ReplicatedPdOptions } from '../replica/replicated-pd.ts';
export { askStores } from '../rpc/ask-stores.ts';
export { messageFromProto, messageToProto } from '../rpc/eraft-message.ts';
export { GrpcPdClient, type GrpcPdClientOptions } from '../rpc/grpc-pd-client.ts';
export { isKnownMember, joinGroup } from '../rpc/join-group.ts';
export { GrpcMemberTransport } from '../rpc/member-transport.ts';
export {
  endToProto,
  epochFromProto,
  epochToProto,
  peerFromProto,
  peerOrNone,
  peerToProto,
  rangeFromProto,
  regionFromProto,
  regionToProto,
  storeFromProto,
  storeToProto,
} from '../rpc/metapb.ts';
export { addPdService, type PdServiceOptions } from '../rpc/pd-service.ts';
export { addReplicatedService } from '../rpc/replicated-service.ts';
