/** The client of the calls that list, add (`--join`) and remove the members of a PD group. */

import { reportIfBug, retry } from '../../base/index.ts';
import { callOnce, etcdserverpb, pdpb, type RpcContext, rpcErrorOf } from '../../base/rpc/index.ts';
import { PdError } from '../protocol/messages.ts';
import { addressOfUrl, type Member } from '../replica/member.ts';

export interface JoinOptions extends RpcContext {
  /** The host:port of existing members. One reachable member is enough. */
  readonly endpoints: readonly string[];
  readonly name: string;
  /** The host:port at which the other members reach the new one. */
  readonly address: string;
}

const TIMEOUT_MS = 10_000;
const RETRY_MS = 500;

type ConnectionOptions = Pick<JoinOptions, 'clock' | 'security'>;

/** Returns the members as the one at `address` knows them. Rejects with RpcError. */
export function membersAt(
  address: string,
  links: ConnectionOptions,
  timeoutMs: number,
): Promise<pdpb.GetMembersResponse> {
  return callOnce({ ...links, address }, pdpb.PDDefinition, (pd) =>
    pd.getMembers(pdpb.GetMembersRequest.create(), { timeoutMs }),
  );
}

export function addressOfMember({ peerUrls }: pdpb.Member): string {
  return addressOfUrl(peerUrls[0] ?? '');
}

/** Adds a learner. Returns undefined if the group has `maxMembers` others. Rejects with RpcError. */
export async function addMember(
  endpoint: string,
  { name, address, clock, security }: ConnectionOptions & Pick<JoinOptions, 'name' | 'address'>,
  maxMembers?: number,
): Promise<Member | undefined> {
  const peerURLs = [`${security?.outgoing === undefined ? 'http' : 'https'}://${address}`];
  const { member } = await callOnce({ address: endpoint, clock, security }, etcdserverpb.ClusterDefinition, (cluster) =>
    cluster.memberAdd({ peerURLs, isLearner: true, name, maxMembers }, { timeoutMs: TIMEOUT_MS }),
  );
  return member && { memberId: Number(member.ID), name, address };
}

/** Rejects with RpcError. */
export async function removeMember(endpoint: string, links: ConnectionOptions, memberId: bigint): Promise<void> {
  await callOnce({ ...links, address: endpoint }, etcdserverpb.ClusterDefinition, (cluster) =>
    cluster.memberRemove({ ID: memberId }, { timeoutMs: TIMEOUT_MS }),
  );
}

/** Retries until a member responds. Rejects with PdError 'invalid-value' if the group rejects the new member. */
export function joinGroup(options: JoinOptions): Promise<Member> {
  const { timers, logger } = options;
  return retry(() => joinThroughAnyEndpoint(options), {
    timers,
    intervalMs: RETRY_MS,
    shouldRetry: (error) => error instanceof PdError && error.kind === 'unavailable',
    onFirstFailure: (err) => logger?.warn({ err }, 'failed to join the PD group; will retry'),
  });
}

async function joinThroughAnyEndpoint(options: JoinOptions): Promise<Member> {
  const failures: string[] = [];
  for (const endpoint of options.endpoints) {
    try {
      const member = await addMember(endpoint, options);
      if (member !== undefined) return member;
      failures.push(`${endpoint} does not list the new member`);
    } catch (error) {
      const { code, message } = rpcErrorOf(error);
      if (code !== 'unavailable' && code !== 'deadline-exceeded')
        throw new PdError('invalid-value', `${endpoint} rejected the new PD member: ${message}`);
      failures.push(`${endpoint}: ${message}`);
    }
  }
  throw new PdError('unavailable', failures.join('; '));
}

const MEMBER_LIST_TIMEOUT_MS = 1000;

/** Returns whether another member knows that `self` has run before. Unreachable members count as not knowing it. */
export async function isKnownMember(
  self: Member,
  others: readonly Member[],
  { clock, security }: Pick<JoinOptions, 'clock' | 'security'>,
): Promise<boolean> {
  const answers = others.map(async ({ address }) => {
    const list = await callOnce({ address, clock, security }, etcdserverpb.ClusterDefinition, (cluster) =>
      cluster.memberList({ linearizable: false }, { timeoutMs: MEMBER_LIST_TIMEOUT_MS }),
    ).catch(reportIfBug);
    return list?.members.some(({ ID, clientURLs }) => ID === BigInt(self.memberId) && clientURLs.length > 0);
  });
  return (await Promise.all(answers)).includes(true);
}
