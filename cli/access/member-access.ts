/**
 * A member's view of who may connect. It admits peers by the list of members, lets applicants join, and exchanges the list
 * with other members. `shoal ctl` uses it too, without writing to the data directory.
 */

import type { X509Certificate } from 'node:crypto';
import {
  ConfigError,
  DiskError,
  type Env,
  type Logger,
  messageOf,
  recoverWith,
  reportIfBug,
  tryOr,
  withResolvers,
} from '../../base/index.ts';
import {
  callMembership,
  type MembershipPeer,
  type MembershipPolicy,
  RpcError,
  RpcSecurity,
  type RpcSecurityOptions,
} from '../../base/rpc/index.ts';
import { authorityIdOf, type Credentials, certificatesOf, publicKeyOf } from './credentials.ts';
import { MEMBER_NAME_PREFIX } from './issuing.ts';
import {
  admits,
  decodePublicKey,
  digestOf,
  endorse,
  keyId,
  type MemberDescription,
  type MemberList,
  memberChange,
  mergeLists,
} from './member-list.ts';
import {
  isProof,
  type MembershipRequest,
  type MembershipResponse,
  proofOf,
  requestSchema,
  responseSchema,
} from './protocol.ts';

const EXCHANGE_TIMEOUT_MS = 2000;

export interface MemberAccessOptions extends Pick<RpcSecurityOptions, 'mode' | 'onFailure'> {
  readonly env: Env;
  readonly log: Logger;
  /** Makes the list durable. Calls never overlap. */
  readonly saveList: (credentials: Credentials) => Promise<void>;
  /** Is called for each join, so that a changed secret needs no restart. */
  readonly joinSecret: () => Promise<string | undefined>;
}

/** The list that another member has sent. */
interface Report {
  readonly senderId: string;
  readonly list: Partial<MemberList>;
}

export class MemberAccess implements MembershipPolicy {
  readonly security: RpcSecurity;
  readonly memberId: string;
  readonly #revocation = withResolvers<string>();
  /** Resolves with a reason when this member learns that it was removed. */
  readonly revoked = this.#revocation.promise;
  /** The host of a member of another cluster that has tried to connect, if there was one. */
  foreignMember: string | undefined;
  readonly #options: MemberAccessOptions;
  readonly #listListeners = new Set<() => void>();
  #credentials: Credentials;
  #savedList: MemberList;
  #lastSave: Promise<unknown> = Promise.resolve();

  constructor(credentials: Credentials, options: MemberAccessOptions) {
    this.#credentials = credentials;
    this.#savedList = credentials.list;
    this.#options = options;
    this.memberId = keyId(publicKeyOf(credentials));
    this.security = new RpcSecurity(certificatesOf(credentials), {
      mode: options.mode ?? 'require',
      membership: this,
      onFailure: (failure) => {
        if (failure.commonName?.startsWith(MEMBER_NAME_PREFIX)) this.foreignMember = failure.peer;
        options.onFailure?.(failure);
      },
    });
  }

  get timers(): Env['timers'] {
    return this.#options.env.timers;
  }

  get credentials(): Credentials {
    return this.#credentials;
  }

  get list(): MemberList {
    return this.#credentials.list;
  }

  /** The cluster ports of the members. */
  get addresses(): readonly string[] {
    return [...new Set(Object.values(this.list.members).flatMap(({ address }) => address || []))];
  }

  admits(certificate: X509Certificate): boolean {
    return admits(this.list, certificate);
  }

  /** Established connections stay open. */
  useCertificate(cert: string): void {
    this.#credentials = { ...this.#credentials, cert };
    this.security.replace(certificatesOf(this.#credentials));
  }

  /** Returns whether the list has changed. A change takes effect at once, and `save` makes it durable. */
  apply(change: Partial<MemberList>): boolean {
    const before = this.list;
    const list = mergeLists(this.#options.env.clock.nowMs(), before, change);
    if (digestOf(list) === digestOf(before)) return false;
    this.#credentials = { ...this.#credentials, list };
    for (const listener of this.#listListeners) listener();
    if (list.removed.length > before.removed.length) this.security.closeRefusedConnections();
    if (list.removed.includes(this.memberId)) this.#revocation.resolve('its access to the cluster was revoked');
    return true;
  }

  /** Returns a function that removes the listener. */
  onListChange(listener: () => void): () => void {
    this.#listListeners.add(listener);
    return () => void this.#listListeners.delete(listener);
  }

  /** Updates this member's own entry, and returns whether it has changed. */
  describe(description: MemberDescription): boolean {
    return this.apply(memberChange(this.list, publicKeyOf(this.#credentials), description));
  }

  /** Rejects with DiskError. The next call tries again. */
  save(): Promise<void> {
    const saved = this.#lastSave.then(async () => {
      const credentials = this.#credentials;
      if (credentials.list === this.#savedList) return;
      await this.#options.saveList(credentials);
      this.#savedList = credentials.list;
    });
    this.#lastSave = saved.catch(reportIfBug);
    return saved;
  }

  /**
   * Merges the lists of the members at these addresses, and returns the addresses that responded. A process that was down
   * may not know that one of them was removed, so the lists of senders that fewer others call removed are merged first.
   */
  async pull(addresses: readonly string[]): Promise<readonly string[]> {
    const results = await Promise.all(addresses.map((address) => this.#exchange(address, undefined)));
    const reports = results.filter((report) => report !== undefined);
    const accusers = ({ senderId }: Report): number =>
      reports.filter(({ list }) => list.removed?.includes(senderId)).length;
    for (const { senderId, list } of reports.toSorted((a, b) => accusers(a) - accusers(b)))
      if (!this.list.removed.includes(senderId)) this.apply(list);
    return addresses.filter((_, at) => results[at] !== undefined);
  }

  /** Sends the list to the members at these addresses, and returns the addresses of those that have recorded it. */
  async push(addresses: readonly string[]): Promise<readonly string[]> {
    const results = await Promise.all(addresses.map((address) => this.#exchange(address, this.list)));
    return addresses.filter((_, at) => results[at] !== undefined);
  }

  /** Exchanges the lists in both directions, unless they are equal. */
  async synchronize(address: string): Promise<void> {
    const report = await this.#exchange(address, undefined);
    if (report === undefined || this.list.removed.includes(report.senderId)) return;
    this.apply(report.list);
    if (report.list.members !== undefined) await this.push([address]);
  }

  /** Returns undefined if no member responds at the address. */
  async #exchange(address: string, list: MemberList | undefined): Promise<Report | undefined> {
    const request = ({ certificate }: MembershipPeer): MembershipRequest => {
      if (certificate === undefined || !this.admits(certificate)) throw new RpcError('unavailable', 'not a member');
      return { kind: 'exchange', digest: digestOf(this.list), list };
    };
    const { timers, security } = this;
    const call = { address, certificates: security.certificates, timers, timeoutMs: EXCHANGE_TIMEOUT_MS, request };
    const result = await callMembership(call).catch(recoverWith(() => undefined));
    if (result?.server.certificate === undefined) return undefined;
    const senderId = keyId(result.server.certificate.publicKey);
    const { data } = responseSchema.safeParse(result.response);
    if (data?.kind === 'revoked') return { senderId, list: { removed: [this.memberId] } };
    return data?.kind === 'exchanged' ? { senderId, list: data.list ?? {} } : undefined;
  }

  async respond(given: unknown, peer: MembershipPeer): Promise<MembershipResponse> {
    const { data: request } = requestSchema.safeParse(given);
    const { certificate } = peer;
    if (certificate !== undefined && this.list.removed.includes(keyId(certificate.publicKey)))
      return { kind: 'revoked' };
    try {
      if (request?.kind === 'join') return await this.#admitApplicant(request, peer);
      if (request === undefined || certificate === undefined || !this.admits(certificate)) return this.#refusal();
      if (request.list !== undefined) {
        this.apply(request.list);
        await this.save();
      }
      return { kind: 'exchanged', list: digestOf(this.list) === request.digest ? undefined : this.list };
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof ConfigError)) throw error;
      return { kind: 'failed', reason: error.message };
    }
  }

  #refusal(): MembershipResponse {
    return { kind: 'refused', authorityId: authorityIdOf(this.#credentials) };
  }

  async #admitApplicant(
    { proof, authorityId, publicKey: encoded, description }: Extract<MembershipRequest, { kind: 'join' }>,
    peer: MembershipPeer,
  ): Promise<MembershipResponse> {
    const { env, log, joinSecret } = this.#options;
    const shared = await joinSecret().catch((error: unknown) => {
      if (!(error instanceof ConfigError)) throw error;
      this.security.reportTlsFailure({ direction: 'incoming', peer: peer.address, cause: messageOf(error) });
      return undefined;
    });
    const tokens = this.list.tokens.filter(({ expiresAtMs }) => expiresAtMs > env.clock.nowMs());
    const secrets = [...tokens.map((token) => token.secret), ...(shared === undefined ? [] : [shared])];
    const isForThisCluster = authorityId === undefined || authorityId === authorityIdOf(this.#credentials);
    const secret = secrets.find((one) => isForThisCluster && isProof(proof, 'applicant', one, peer));
    const publicKey = tryOr(undefined, () => decodePublicKey(encoded));
    const isRemoved = (memberId: string): boolean => this.list.removed.includes(memberId);
    if (secret === undefined || publicKey === undefined || [keyId(publicKey), this.memberId].some(isRemoved)) {
      const cause = 'the client has no valid join token';
      this.security.reportTlsFailure({ direction: 'incoming', peer: peer.address, cause });
      return this.#refusal();
    }
    const memberId = keyId(publicKey);
    const others = this.addresses.filter((address) => address !== this.list.members[this.memberId]?.address);
    this.apply(memberChange(this.list, publicKey, description));
    await this.save();
    // The others must know the new member before this one can be lost or removed.
    await this.push(others);
    log.info({ memberId, ...description }, 'a process has joined the cluster');
    const { ca, caKey, key, list } = this.#credentials;
    const endorsement = endorse(key, memberId);
    return { kind: 'joined', proof: proofOf('member', secret, peer), ca, caKey, endorsement, list };
  }
}
