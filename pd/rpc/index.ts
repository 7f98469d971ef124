/** The second entry point of `pd`: the gRPC server and client, and the replicated PD. */

export { copyOutOfFrame, messageFromProto, messageToProto } from '../replica/eraft-message.ts';
export { formerCluster } from '../replica/former-cluster.ts';
export { type Member, newMemberId, parseInitialCluster } from '../replica/member.ts';
export { movedMembers, readMemberMoves, writeMemberMoves } from '../replica/member-moves.ts';
export { verifyMemberDirectory } from '../replica/open-member.ts';
export { rebuildStateFromStores } from '../replica/rebuild.ts';
export { ReplicatedPd, type ReplicatedPdOptions } from '../replica/replicated-pd.ts';
export { readSurvivorState, rebuildWithRecovery } from '../replica/survivor-state.ts';
export { convertMemberToStandalone, isStandaloneDirectory } from '../replica/to-standalone.ts';
export { fetchRebuildReports } from './ask-stores.ts';
export { GrpcPdClient, type GrpcPdClientOptions } from './grpc-pd-client.ts';
export { addMember, addressOfMember, isKnownMember, joinGroup, membersAt, removeMember } from './join-group.ts';
export { GrpcMemberTransport } from './member-transport.ts';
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
} from './metapb.ts';
export { addReplicatedService } from './replicated-service.ts';
export { TikvPdApi } from './tikv-pd-api.ts';
