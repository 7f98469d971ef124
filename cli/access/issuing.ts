/** Creates the CA of a cluster, and the certificates of its members. Each member signs its own with the CA's key. */

import { X509Certificate } from 'node:crypto';
import { DAY_MS, type Env, randomHex, SECOND_MS } from '../../base/index.ts';
import { makeCertificate } from '../../sql/index.ts';
import { type Credentials, newPrivateKey, publicKeyOf } from './credentials.ts';
import { EMPTY_LIST, endorse, keyId, type MemberDescription, memberChange, mergeLists } from './member-list.ts';

/** The CA is never renewed: the list of members decides who may connect. */
const AUTHORITY_DAYS = 36_500;
/** Certificates are valid from 1970 on, so that a clock that is behind does not refuse them. */
const NOT_BEFORE_MS = DAY_MS;
export const MEMBER_NAME_PREFIX = 'Shoal member ';

export interface Applicant {
  readonly description: MemberDescription;
  readonly lifetimeSeconds: number;
}

/** Members do not check each other's host names. The certificate has them for other gRPC clients. */
function hostsOf({ address }: MemberDescription): readonly string[] {
  return address === '' ? [] : [address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')];
}

/** Returns the credentials with a new certificate. */
export async function certify(
  credentials: Omit<Credentials, 'cert'>,
  { description, lifetimeSeconds }: Applicant,
  nowMs: number,
): Promise<Credentials> {
  const { ca, caKey, key, endorsement } = credentials;
  const { certificate } = await makeCertificate({
    kind: 'node',
    commonName: `${MEMBER_NAME_PREFIX}${keyId(publicKeyOf(credentials))}`,
    hosts: hostsOf(description),
    uris: endorsement === '' ? [] : [endorsement],
    validity: { nowMs, days: (lifetimeSeconds * SECOND_MS) / DAY_MS, notBeforeMs: NOT_BEFORE_MS },
    issuer: { certificate: ca, key: caKey },
    key,
  });
  return { ...credentials, cert: `${certificate.trimEnd()}\n` };
}

/** A certificate is renewed after half of its lifetime. */
export function needsRenewal({ cert }: Credentials, lifetimeSeconds: number, nowMs: number): boolean {
  const leftSeconds = (Date.parse(new X509Certificate(cert).validTo) - nowMs) / SECOND_MS;
  return leftSeconds < lifetimeSeconds / 2;
}

/** Returns the credentials of the first member of a new cluster. */
export async function createAuthority({ clock, random }: Env, applicant: Applicant): Promise<Credentials> {
  const nowMs = clock.nowMs();
  const authority = await makeCertificate({
    kind: 'ca',
    commonName: `Shoal CA ${randomHex(random, 4)}`,
    hosts: [],
    validity: { nowMs, days: AUTHORITY_DAYS, notBeforeMs: NOT_BEFORE_MS },
  });
  const key = newPrivateKey();
  const list = mergeLists(nowMs, memberChange(EMPTY_LIST, publicKeyOf({ key }), applicant.description));
  const ca = `${authority.certificate.trimEnd()}\n`;
  return certify({ ca, caKey: authority.key, key, endorsement: '', list }, applicant, nowMs);
}

/** Returns the credentials of a process that can read those of a member, and so needs no token. */
export function deriveCredentials(sponsor: Credentials, applicant: Applicant, nowMs: number): Promise<Credentials> {
  const key = newPrivateKey();
  const publicKey = publicKeyOf({ key });
  const list = mergeLists(nowMs, sponsor.list, memberChange(sponsor.list, publicKey, applicant.description));
  return certify({ ...sponsor, key, endorsement: endorse(sponsor.key, keyId(publicKey)), list }, applicant, nowMs);
}
