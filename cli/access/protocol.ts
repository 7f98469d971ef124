/**
 * The messages of membership calls (`base/rpc/membership-call.ts`).
 *
 * In a join, both sides prove that they know the token, with an HMAC of the connection's TLS channel binding (RFC 5705).
 * The token never crosses the network, and a proof is worthless on any other connection.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import type { MembershipPeer } from '../../base/rpc/index.ts';
import { descriptionSchema, memberListSchema } from './member-list.ts';

export const requestSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('join'),
    proof: z.string(),
    /** The CA that the token names. */
    authorityId: z.string().optional(),
    publicKey: z.string(),
    description: descriptionSchema,
  }),
  /** The caller sends its list only if it knows of a change, or has seen that the digests differ. */
  z.object({ kind: z.literal('exchange'), digest: z.string(), list: memberListSchema.optional() }),
]);

export const responseSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('joined'),
    proof: z.string(),
    ca: z.string(),
    caKey: z.string(),
    endorsement: z.string(),
    list: memberListSchema,
  }),
  /** It has no list if the digests are equal. */
  z.object({ kind: z.literal('exchanged'), list: memberListSchema.optional() }),
  /** It gives no reason. The CA is public. */
  z.object({ kind: z.literal('refused'), authorityId: z.string() }),
  /** The caller's certificate is that of a removed member. */
  z.object({ kind: z.literal('revoked') }),
  /** The caller is entitled, but the member cannot record the change. */
  z.object({ kind: z.literal('failed'), reason: z.string() }),
]);

export type MembershipRequest = z.infer<typeof requestSchema>;
export type MembershipResponse = z.infer<typeof responseSchema>;

type Side = 'applicant' | 'member';

export function proofOf(side: Side, secret: string, { binding }: MembershipPeer): string {
  return createHmac('sha256', secret).update(side).update(binding).digest('hex');
}

export function isProof(given: string, side: Side, secret: string, peer: MembershipPeer): boolean {
  const [actual, expected] = [Buffer.from(given), Buffer.from(proofOf(side, secret, peer))];
  return actual.length === expected.length && timingSafeEqual(actual, expected);
}
