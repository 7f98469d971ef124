/** `shoal ctl token` and `shoal ctl access`. They ask the members directly, so they work without a quorum of PD. */

import { ConfigError, realEnv } from '../../base/index.ts';
import { authorityIdOf } from '../access/credentials.ts';
import { newToken, tokenText } from '../access/join-token.ts';
import type { MemberAccess } from '../access/member-access.ts';
import type { Member } from '../access/member-list.ts';
import type { AccessRequest } from './commands.ts';
import type { CtlConnection } from './connection.ts';

const SHOWN_ID_LENGTH = 12;

/** Returns the addresses of all members. Rejects with ConfigError unless one responds. */
async function refresh(access: MemberAccess, endpoints: readonly string[]): Promise<readonly string[]> {
  const addresses = (): readonly string[] => [...new Set([...access.addresses, ...endpoints])];
  const reached = await access.pull(addresses());
  if (access.list.removed.includes(access.memberId))
    throw new ConfigError('the member of this data directory was removed from the cluster; use another --data-dir');
  if (reached.length === 0)
    throw new ConfigError(`no member of the cluster responds at ${addresses().join(', ')}; start one first`);
  return addresses();
}

async function createToken(access: MemberAccess, endpoints: readonly string[], ttlMs: number): Promise<string> {
  const addresses = await refresh(access, endpoints);
  const token = newToken(authorityIdOf(access.credentials), realEnv.clock.nowMs() + ttlMs);
  const { secret, expiresAtMs } = token;
  access.apply({ tokens: [{ secret, expiresAtMs, removals: access.list.removed.length }] });
  if (!access.list.tokens.some((one) => one.secret === secret))
    throw new ConfigError('the cluster has too many tokens that expire later; use one of them, or a longer --ttl');
  if ((await access.push(addresses)).length === 0) throw new ConfigError('no member could record the token');
  return tokenText(token);
}

function rowOf([memberId, { role, address, host, storeId }]: readonly [string, Member]): object {
  return { id: memberId.slice(0, SHOWN_ID_LENGTH), role, address, host, storeId: storeId ?? null };
}

async function listAccess(access: MemberAccess, endpoints: readonly string[]): Promise<readonly object[]> {
  await refresh(access, endpoints);
  return Object.entries(access.list.members)
    .sort(([, a], [, b]) => a.address.localeCompare(b.address))
    .map(rowOf);
}

/** Revokes the members that `isWanted` selects, and returns them. Names on standard error the members that missed it. */
export async function revokeAccess(
  access: MemberAccess,
  endpoints: readonly string[],
  isWanted: (shownId: string, member: Member) => boolean,
): Promise<readonly object[]> {
  await refresh(access, endpoints);
  const wanted = Object.entries(access.list.members).filter(([id, one]) => isWanted(id.slice(0, SHOWN_ID_LENGTH), one));
  if (wanted.length === 0) return [];
  if (wanted.some(([memberId]) => memberId === access.memberId))
    throw new ConfigError('a member cannot revoke its own access; use the --data-dir of another one');
  access.apply({ removed: wanted.map(([memberId]) => memberId) });
  const reached = await access.push(access.addresses);
  if (reached.length === 0) throw new ConfigError('no member could record the change');
  const missed = access.addresses.filter((address) => !reached.includes(address));
  if (missed.length > 0)
    process.stderr.write(`shoal: ${missed.join(', ')} did not respond, and will learn of this from the others\n`);
  return wanted.map(rowOf);
}

/** Rejects with ConfigError. */
export async function executeAccessRequest(
  { access, endpoints, security }: CtlConnection,
  request: AccessRequest,
): Promise<unknown> {
  if (access === undefined)
    throw new ConfigError(
      security === undefined
        ? 'found no credentials: run this on the machine of a member, with its --data-dir. A single server has none until it starts with --addr, and neither has a process with --insecure'
        : 'a cluster with your own certificates (--ca) has no tokens and no list of members',
    );
  if (request.kind === 'token') return createToken(access, endpoints, request.ttlMs);
  if (request.kind === 'access') return listAccess(access, endpoints);
  const { member: wanted } = request;
  const revoked = await revokeAccess(
    access,
    endpoints,
    (id, { address }) => wanted !== '' && [id, address].includes(wanted),
  );
  if (revoked.length > 0) return revoked;
  throw new ConfigError(`no member has the id or address ${wanted}; \`shoal ctl access\` lists them`);
}
