/** Adds a new PD member to an existing group (`--join`), using etcd's MemberAdd call. */

import { type Clock, type Logger, pause, reportIfBug, type Timers } from '../../base/index.ts';
import { etcdserverpb, GrpcChannel, type RpcSecurity, rpcErrorOf } from '../../base/rpc/index.ts';
import { PdError } from '../protocol/messages.ts';
import type { Member } from '../replica/member.ts';

export interface JoinOptions {
  /** The host:port of existing members. One reachable member is enough. */
  readonly endpoints: readonly string[];
  readonly name: string;
  /** The host:port at which the other members reach the new one. */
  readonly address: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly security?: RpcSecurity | undefined;
  readonly logger?: Logger | undefined;
}

const TIMEOUT_MS = 10_000;
const RETRY_MS = 500;

/** Retries until a member responds. Rejects with PdError 'invalid-value' if the group rejects the new member. */
export async function joinGroup(options: JoinOptions): Promise<Member> {
  const { endpoints, name, address, clock, timers, security, logger } = options;
  for (let tries = 0; ; tries++) {
    for (const endpoint of endpoints) {
      const channel = new GrpcChannel({ address: endpoint, clock, security });
      try {
        const request = {
          peerURLs: [`${security === undefined ? 'http' : 'https'}://${address}`],
          isLearner: true,
          name,
        };
        const cluster = channel.client(etcdserverpb.ClusterDefinition);
        const { member } = await cluster.memberAdd(request, { timeoutMs: TIMEOUT_MS });
        if (member !== undefined) return { memberId: Number(member.ID), name, address };
      } catch (error) {
        const { code, message } = rpcErrorOf(error);
        if (code !== 'unavailable' && code !== 'deadline-exceeded')
          throw new PdError('invalid-value', `${endpoint} rejected the new PD member: ${message}`);
        if (tries === 0) logger?.warn({ address: endpoint, err: error }, 'failed to join the PD group; will retry');
      } finally {
        channel.close();
      }
    }
    await pause(timers, RETRY_MS);
  }
}

const LOOK_TIMEOUT_MS = 1000;

/** Returns whether another member knows that `self` has run before. Unreachable members count as not knowing it. */
export async function isKnownMember(
  self: Member,
  others: readonly Member[],
  { clock, security }: Pick<JoinOptions, 'clock' | 'security'>,
): Promise<boolean> {
  const answers = others.map(async ({ address }) => {
    const channel = new GrpcChannel({ address, clock, security });
    try {
      const cluster = channel.client(etcdserverpb.ClusterDefinition);
      const { members } = await cluster.memberList({ linearizable: false }, { timeoutMs: LOOK_TIMEOUT_MS });
      return members.some(({ ID, clientURLs }) => ID === BigInt(self.memberId) && clientURLs.length > 0);
    } catch (error) {
      reportIfBug(error);
      return false;
    } finally {
      channel.close();
    }
  });
  return (await Promise.all(answers)).includes(true);
}
