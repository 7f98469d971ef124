/**
 * The list of a cluster's members, which decides who may connect. The functions are pure, apart from signing.
 *
 * Every member keeps a copy, and copies merge in any order (a state-based CRDT), so the list works without PD and before
 * PD has a quorum. A removal is permanent, and wins over everything else.
 *
 * A member is identified by its public key. The CA's signature alone admits nobody, because former members know the CA's
 * key. A peer whose copy does not list a new member yet admits it by its endorsement: the signature of the member that let it
 * join, which counts only while that member is listed.
 */

import { createHash, createPublicKey, type KeyObject, sign, verify, type X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { ConfigError, tryOr } from '../../base/index.ts';

export const MAX_MEMBERS = 10_000;
export const MAX_TOKENS = 100;
const ID_LENGTH = 32;
const ENDORSEMENT = /URI:shoal-endorsement:([0-9a-f]{32}):([\w-]+)/;

const id = z.string().regex(/^[0-9a-f]{32}$/);

/** What a member says about itself. */
export const descriptionSchema = z.object({
  role: z.string().max(32),
  host: z.string().max(256),
  /** Empty for a gateway, which has no cluster port. */
  address: z.string().max(300),
  storeId: z.number().optional(),
  pdMemberId: z.number().optional(),
});

const memberSchema = descriptionSchema.extend({
  /** SubjectPublicKeyInfo in base64. */
  publicKey: z.string().max(1024),
  /** The member raises it when its description changes. */
  revision: z.number().int(),
});

const tokenSchema = z.object({
  secret: z.string().max(64),
  expiresAtMs: z.number(),
  /** The number of removed members when it was created. A removed member may know it, so the next removal voids it. */
  removals: z.number().int(),
});

export const memberListSchema = z.object({
  members: z.record(id, memberSchema),
  removed: z.array(id).readonly(),
  tokens: z.array(tokenSchema).readonly(),
});

export type MemberDescription = z.infer<typeof descriptionSchema>;
export type Member = z.infer<typeof memberSchema>;
export type MemberList = Readonly<z.infer<typeof memberListSchema>>;

export const EMPTY_LIST: MemberList = { members: {}, removed: [], tokens: [] };

export function encodePublicKey(key: KeyObject): string {
  return key.export({ type: 'spki', format: 'der' }).toString('base64');
}

export function decodePublicKey(text: string): KeyObject {
  return createPublicKey({ key: Buffer.from(text, 'base64'), type: 'spki', format: 'der' });
}

/** Identifies a member or a CA. */
export function keyId(key: KeyObject): string {
  return createHash('sha256').update(encodePublicKey(key)).digest('hex').slice(0, ID_LENGTH);
}

/** The result does not depend on the order of the lists, so equal contents have equal digests. Drops void tokens. */
export function mergeLists(nowMs: number, ...lists: readonly Partial<MemberList>[]): MemberList {
  const removed = new Set(lists.flatMap((list) => list.removed ?? []));
  const members = new Map<string, Member>();
  for (const [memberId, given] of lists.flatMap((list) => Object.entries(list.members ?? {}))) {
    const [member, known] = [memberSchema.parse(given), members.get(memberId)];
    const isNewer =
      known === undefined ||
      member.revision > known.revision ||
      (member.revision === known.revision && JSON.stringify(member) > JSON.stringify(known));
    if (isNewer && !removed.has(memberId)) members.set(memberId, member);
  }
  const tokens = new Map(lists.flatMap((list) => list.tokens ?? []).map((token) => [token.secret, token]));
  return {
    members: Object.fromEntries([...members].sort(([a], [b]) => (a < b ? -1 : 1))),
    removed: [...removed].sort(),
    tokens: [...tokens.values()]
      .filter(({ expiresAtMs, removals }) => expiresAtMs > nowMs && removals >= removed.size)
      .sort((a, b) => b.expiresAtMs - a.expiresAtMs || (a.secret < b.secret ? -1 : 1))
      .slice(0, MAX_TOKENS),
  };
}

export function digestOf(list: MemberList): string {
  return createHash('sha256').update(JSON.stringify(list)).digest('base64');
}

/** Returns the change that adds a member or updates its description. Throws ConfigError if the list is full. */
export function memberChange(list: MemberList, key: KeyObject, description: MemberDescription): Partial<MemberList> {
  const memberId = keyId(key);
  const known = list.members[memberId];
  if (known === undefined && Object.keys(list.members).length >= MAX_MEMBERS)
    throw new ConfigError(
      `the cluster has ${MAX_MEMBERS} members; revoke former ones with \`shoal ctl access revoke\``,
    );
  const member = memberSchema.parse({
    ...description,
    publicKey: encodePublicKey(key),
    revision: known?.revision ?? 0,
  });
  if (JSON.stringify(member) === JSON.stringify(known)) return {};
  return { members: { [memberId]: { ...member, revision: member.revision + 1 } } };
}

/** `moves` has the new addresses by the old ones. */
export function withMovedAddresses(list: MemberList, moves: Readonly<Record<string, string>>): MemberList {
  const members = Object.entries(list.members).map(([memberId, member]) => {
    const address = moves[member.address];
    return [memberId, address === undefined ? member : { ...member, address, revision: member.revision + 1 }];
  });
  return { ...list, members: Object.fromEntries(members) };
}

function endorsedText(memberId: string): Buffer {
  return Buffer.from(`shoal member ${memberId}`);
}

/** Returns the URI that the new member puts into its certificates. `sponsorKey` is a private key in PEM. */
export function endorse(sponsorKey: string, memberId: string): string {
  const signature = sign('sha256', endorsedText(memberId), sponsorKey).toString('base64url');
  return `shoal-endorsement:${keyId(createPublicKey(sponsorKey))}:${signature}`;
}

/** The peer must have proved that it has the certificate's private key. */
export function admits({ members, removed }: MemberList, certificate: X509Certificate): boolean {
  const memberId = keyId(certificate.publicKey);
  if (Object.hasOwn(members, memberId)) return true;
  const [, sponsorId = '', signature = ''] = ENDORSEMENT.exec(certificate.subjectAltName ?? '') ?? [];
  const sponsor = members[sponsorId];
  if (sponsor === undefined || removed.includes(memberId)) return false;
  return tryOr(false, () =>
    verify('sha256', endorsedText(memberId), decodePublicKey(sponsor.publicKey), Buffer.from(signature, 'base64url')),
  );
}
