/**
 * Delta encoding of CheckLeader requests. The claims of idle regions differ between rounds only in a safe ts that they
 * share. The receiver therefore keeps a long list of claims, and the next request names that list and the difference.
 *
 * The receiver restores the whole list and checks every claim again. A list's id is a hash of the requests that built
 * it, so it cannot stand for other claims after a restart or a lost response. An unknown list is sent again in full.
 */

import { createHash } from 'node:crypto';
import { NO_TS, type RegionId, type Ts } from '../../base/index.ts';
import { kvrpcpb } from '../../base/rpc/index.ts';
import type { LeaderCheckReply, LeaderClaim } from '../txn/leader-check.ts';
import { claimFromProto, claimToProto } from './convert/leader-claim.ts';

/** Shorter lists are sent in full and are not kept. */
const MIN_CLAIMS = 16;
/** Beyond these limits, the least recently used lists are dropped. */
const MAX_SENDER_LISTS = 4;
const MAX_RECEIVER_CLAIMS = 1 << 16;

type ClaimList = ReadonlyMap<RegionId, LeaderClaim>;
type Send = (request: kvrpcpb.CheckLeaderRequest) => Promise<kvrpcpb.CheckLeaderResponse>;

/** Sends the requests to one store. */
export class LeaderCheckSender {
  /** The most recently used list comes first. */
  readonly #lists: { readonly id: string; readonly claims: ClaimList }[] = [];

  async check(claims: readonly LeaderClaim[], send: Send): Promise<LeaderCheckReply> {
    const list = new Map(claims.map((claim) => [claim.regionId, claim]));
    const keepsList = claims.length >= MIN_CLAIMS;
    const delta = keepsList ? this.#takeDelta(claims, list) : undefined;
    let response = delta && (await send(delta));
    if (response === undefined || response.listId === '')
      response = await send({ regions: claims.map(claimToProto), ts: NO_TS, keepsList, baseListId: '', removed: [] });
    const { listId, regions, hasStaleReads } = response;
    if (listId === '') return { agreed: regions.map(regionIdOf), hasStaleReads };
    if (this.#lists.unshift({ id: listId, claims: list }) > MAX_SENDER_LISTS) this.#lists.pop();
    const refused = new Set(response.refused.map(regionIdOf));
    return { agreed: [...list.keys()].filter((id) => !refused.has(id)), hasStaleReads };
  }

  /** Removes a similar list, which the receiver is going to replace, and returns the difference from it. */
  #takeDelta(claims: readonly LeaderClaim[], list: ClaimList): kvrpcpb.CheckLeaderRequest | undefined {
    const ts = mostFrequentSafeTs(claims);
    for (const [at, base] of this.#lists.entries()) {
      const changed = claims.filter((claim) => !isRepeated(claim, base.claims.get(claim.regionId), ts));
      if (2 * changed.length > claims.length) continue;
      this.#lists.splice(at, 1);
      const removed = [...base.claims.keys()].filter((id) => !list.has(id)).map(BigInt);
      return { regions: changed.map(claimToProto), ts, keepsList: true, baseListId: base.id, removed };
    }
    return undefined;
  }
}

export class LeaderCheckReceiver {
  readonly #confirm: (claims: readonly LeaderClaim[]) => LeaderCheckReply;
  /** The least recently used list comes first. */
  readonly #lists = new Map<string, Map<RegionId, LeaderClaim>>();
  #claimCount = 0;

  constructor(confirm: (claims: readonly LeaderClaim[]) => LeaderCheckReply) {
    this.#confirm = confirm;
  }

  respond(request: kvrpcpb.CheckLeaderRequest): kvrpcpb.CheckLeaderResponse {
    const empty = kvrpcpb.CheckLeaderResponse.create({ ts: request.ts });
    if (!request.keepsList) {
      const { agreed, hasStaleReads } = this.#confirm(request.regions.map(claimFromProto));
      return { ...empty, regions: agreed.map(BigInt), hasStaleReads };
    }
    const list = this.#restore(request);
    if (list === undefined) return empty;
    const listId = createHash('sha256').update(kvrpcpb.CheckLeaderRequest.encode(request).finish()).digest('base64');
    this.#keep(listId, list);
    const reply = this.#confirm([...list.values()]);
    const agreed = new Set(reply.agreed);
    const refused = [...list.keys()].filter((id) => !agreed.has(id)).map(BigInt);
    return { ...empty, listId, refused, hasStaleReads: reply.hasStaleReads };
  }

  #restore({ baseListId, removed, regions, ts }: kvrpcpb.CheckLeaderRequest): Map<RegionId, LeaderClaim> | undefined {
    const list = baseListId === '' ? new Map<RegionId, LeaderClaim>() : this.#take(baseListId);
    if (list === undefined) return undefined;
    for (const id of removed) list.delete(regionIdOf(id));
    for (const claim of list.values()) {
      if (claim.readState !== undefined)
        list.set(claim.regionId, { ...claim, readState: { ...claim.readState, safeTs: ts as Ts } });
    }
    for (const claim of regions.map(claimFromProto)) list.set(claim.regionId, claim);
    return list;
  }

  #keep(id: string, list: Map<RegionId, LeaderClaim>): void {
    if (list.size < MIN_CLAIMS) return;
    this.#take(id);
    this.#lists.set(id, list);
    this.#claimCount += list.size;
    for (const oldest of this.#lists.keys()) {
      if (this.#claimCount <= MAX_RECEIVER_CLAIMS) return;
      this.#take(oldest);
    }
  }

  #take(id: string): Map<RegionId, LeaderClaim> | undefined {
    const list = this.#lists.get(id);
    this.#lists.delete(id);
    this.#claimCount -= list?.size ?? 0;
    return list;
  }
}

/** Returns whether the receiver can restore `claim` from the earlier claim and the shared safe ts. */
function isRepeated(
  { term, leader, epoch, readState }: LeaderClaim,
  earlier: LeaderClaim | undefined,
  ts: Ts,
): boolean {
  if (earlier?.term !== term || earlier.leader !== leader) return false;
  if (earlier.epoch.version !== epoch.version || earlier.epoch.confVer !== epoch.confVer) return false;
  return earlier.readState?.appliedIndex === readState?.appliedIndex && (readState?.safeTs ?? ts) === ts;
}

/** Finds the safe ts of the majority, if there is one, with the Boyer-Moore vote. */
function mostFrequentSafeTs(claims: readonly LeaderClaim[]): Ts {
  let candidate = NO_TS;
  let lead = 0;
  for (const { readState } of claims) {
    if (readState === undefined) continue;
    if (lead === 0) candidate = readState.safeTs;
    lead += readState.safeTs === candidate ? 1 : -1;
  }
  return candidate;
}

function regionIdOf(id: bigint): RegionId {
  return Number(id) as RegionId;
}
