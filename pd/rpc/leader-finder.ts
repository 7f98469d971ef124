/**
 * Client-side discovery of the PD leader. When a call fails or is slow, the client polls all members until one reports
 * that it is the leader. The call is then retried on the new leader, which is safe for all client requests. With a
 * single PD, a failed call is not retried here. A client in use refreshes its list of members, because PD may grow.
 */

import { pause, reportIfBug, withTimeout } from '../../base/index.ts';
import {
  type CallOptions,
  GrpcChannel,
  pdpb,
  type RpcContext,
  RpcError,
  type ServiceClient,
} from '../../base/rpc/index.ts';
import { PdError } from '../protocol/messages.ts';
import { addressOfUrl } from '../replica/member.ts';
import type { ReplicatedPd } from '../replica/replicated-pd.ts';
import { checkHeader, pdErrorOf } from './errors.ts';

export interface LeaderFinderOptions extends RpcContext {
  /** The host:port of some PD members of one cluster. The others are discovered from them. */
  readonly endpoints: readonly string[];
  /** If the cluster id is given, `connect` does not wait for a response. */
  readonly clusterId?: bigint | undefined;
  /** The PD member in this process, if it is a node. */
  readonly ownMember?: Pick<ReplicatedPd, 'placementDriver' | 'members'> | undefined;
}

export type PdService = ServiceClient<typeof pdpb.PDDefinition>;

/** A connection to one PD member. */
export interface PdConnection {
  readonly address: string;
  readonly channel: GrpcChannel;
  readonly service: PdService;
}

/** The timeout of ordinary calls. */
export const CALL_TIMEOUT_MS = 3000;
/** A call without a response for this long starts a search for the leader. */
export const LEADER_SEARCH_AFTER_MS = 300;
const PROBE_TIMEOUT_MS = 1000;
const FIRST_PROBE_TIMEOUT_MS = 3000;
/** The polling interval while there is no leader. */
const PROBE_INTERVAL_MS = 50;
/** A search that outlasts a normal election polls less often, because PD may be short of CPU. */
const BACK_OFF_AFTER_MS = 2000;
const BACKOFF_PROBE_INTERVAL_MS = 250;
/** After this long without a leader, which is longer than a normal election, calls fail immediately. */
const NO_LEADER_TIMEOUT_MS = 4000;
/** The polling interval while no member is reachable at startup. */
const RETRY_MS = 500;
/** The age at which the list of members is refreshed, for a single PD and for a group. */
const SINGLE_PD_REFRESH_MS = 5000;
const GROUP_MEMBERS_REFRESH_MS = 60_000;

export class LeaderFinder {
  readonly #options: LeaderFinderOptions;
  readonly #connectionsByAddress = new Map<string, PdConnection>();
  /** The configured and the discovered addresses of the members. */
  #addresses: ReadonlySet<string>;
  readonly #probesInFlight = new Set<PdConnection>();
  readonly #leaderChangeListeners = new Set<() => void>();
  /** The last known leader. */
  #leaderConnection: PdConnection;
  #clusterId = 0n;
  #pendingLeaderSearch: Promise<void> | undefined;
  #searchingSinceMs = 0;
  #refreshedAtMs: number;
  #isLeaderFound = false;
  #onLeaderFound: () => void = () => undefined;
  #isClosed = false;

  private constructor(options: LeaderFinderOptions) {
    const [first] = options.endpoints;
    if (first === undefined) throw new PdError('invalid-value', 'no PD address is configured');
    this.#options = options;
    this.#refreshedAtMs = options.clock.monotonicMs();
    this.#addresses = new Set(options.endpoints);
    this.#leaderConnection = this.#connectionTo(first);
  }

  /** Retries without a time limit until a member reports its cluster id. Rejects if a server is not a PD. */
  static async connect(options: LeaderFinderOptions): Promise<LeaderFinder> {
    const finder = new LeaderFinder(options);
    const { endpoints, timers, logger, clusterId } = options;
    if (clusterId !== undefined) {
      finder.#clusterId = clusterId;
      void finder.reportFailure(finder.#leaderConnection);
      return finder;
    }
    /** Log each unreachable address only once. */
    const logged = new Set<string>();
    for (;;) {
      const links = endpoints
        .map((address) => finder.#connectionTo(address))
        .filter((link) => !finder.#probesInFlight.has(link));
      const answers = links.map(async (link) => {
        const { address } = link;
        try {
          await finder.#probe(link, FIRST_PROBE_TIMEOUT_MS);
        } catch (error) {
          if (!(error instanceof PdError) || error.kind !== 'unavailable') throw error;
          if (!logged.has(address) && finder.#clusterId === 0n)
            logger?.warn({ address, err: error }, 'failed to reach PD; will retry');
          logged.add(address);
          await new Promise(() => undefined);
        }
      });
      try {
        await withTimeout(timers, RETRY_MS, Promise.race(answers));
      } catch (error) {
        finder.close();
        throw error;
      }
      if (finder.#clusterId === 0n) continue;
      if (!finder.#isLeaderFound) void finder.reportFailure(finder.#leaderConnection);
      return finder;
    }
  }

  get clusterId(): bigint {
    return this.#clusterId;
  }

  get leaderConnection(): PdConnection {
    return this.#leaderConnection;
  }

  /** True if PD has several members, so that the leader can change. */
  get hasMultipleMembers(): boolean {
    return this.#addresses.size > 1 || (this.#options.ownMember?.members.length ?? 0) > 1;
  }

  /** True if no leader has been found for a while. Calls then fail immediately, and the caller may retry. */
  get isLeaderless(): boolean {
    return (
      this.#pendingLeaderSearch !== undefined &&
      this.#options.clock.monotonicMs() - this.#searchingSinceMs > NO_LEADER_TIMEOUT_MS
    );
  }

  /** Registers a listener that is called when the leader changes. */
  onLeaderChange(listener: () => void): void {
    this.#leaderChangeListeners.add(listener);
  }

  /**
   * Reports a problem with the leader and starts a search. Resolves when a leader is found, which may be the same one.
   */
  reportFailure(link: PdConnection): Promise<void> {
    if (link !== this.#leaderConnection || this.#isClosed) return Promise.resolve();
    if (!this.hasMultipleMembers) return this.#askForMembers();
    this.#pendingLeaderSearch ??= this.#searchLeader().finally(() => {
      this.#pendingLeaderSearch = undefined;
    });
    return this.#pendingLeaderSearch;
  }

  /** Refreshes an old list of members in the background. Once the only known member has died, it would be too late. */
  refresh(): void {
    const ageMs = this.#options.clock.monotonicMs() - this.#refreshedAtMs;
    if (ageMs < (this.#addresses.size > 1 ? GROUP_MEMBERS_REFRESH_MS : SINGLE_PD_REFRESH_MS) || this.#isClosed) return;
    void this.#askForMembers();
  }

  #askForMembers(): Promise<void> {
    this.#refreshedAtMs = this.#options.clock.monotonicMs();
    return this.#probe(this.#leaderConnection, PROBE_TIMEOUT_MS).catch(reportIfBug);
  }

  /**
   * Calls the leader. Rejects with PdError, of kind 'unavailable' if no leader responded in time. The leader may delay
   * each response by `longPollMs`, which does not count as silence.
   */
  async call<Response>(
    request: (service: PdService, options: CallOptions, link: PdConnection) => Promise<Response>,
    timeoutMs: number,
    longPollMs = 0,
  ): Promise<Response> {
    const { clock, timers } = this.#options;
    const endMs = clock.monotonicMs() + timeoutMs;
    this.refresh();
    for (;;) {
      if (this.#isClosed) throw new PdError('unavailable', 'the PD client is closed');
      if (this.isLeaderless) throw new PdError('unavailable', 'PD has no leader');
      const link = this.#leaderConnection;
      try {
        const call = request(link.service, { timeoutMs: endMs + longPollMs - clock.monotonicMs() }, link);
        return await this.#rejectOnLeaderChange(link, call, LEADER_SEARCH_AFTER_MS + longPollMs);
      } catch (error) {
        const isAway = error instanceof RpcError && error.code === 'unavailable';
        if (isAway && !this.hasMultipleMembers) await this.reportFailure(link);
        const leftMs = endMs - clock.monotonicMs() - PROBE_INTERVAL_MS;
        if (!isAway || !this.hasMultipleMembers || this.#isClosed || leftMs <= 0) throw pdErrorOf(error);
        await withTimeout(timers, leftMs, this.reportFailure(link));
        if (link === this.#leaderConnection) await pause(timers, PROBE_INTERVAL_MS / 2);
        if (clock.monotonicMs() >= endMs) throw pdErrorOf(error);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#onLeaderFound();
    for (const { channel } of this.#connectionsByAddress.values()) channel.close();
  }

  /** Returns the call's response. Rejects with 'unavailable' if the leader changes first. */
  async #rejectOnLeaderChange<Response>(
    link: PdConnection,
    call: Promise<Response>,
    silenceMs: number,
  ): Promise<Response> {
    if (!this.hasMultipleMembers) return await call;
    const watch = this.#options.timers.after(silenceMs, () => void this.reportFailure(link));
    let moved = (): void => undefined;
    const leaves = new Promise<never>((_, reject) => {
      moved = () => reject(new RpcError('unavailable', `${link.address} is no longer the PD leader`));
    });
    this.#leaderChangeListeners.add(moved);
    try {
      return await Promise.race([call, leaves]);
    } finally {
      watch.cancel();
      this.#leaderChangeListeners.delete(moved);
    }
  }

  async #searchLeader(): Promise<void> {
    this.#isLeaderFound = false;
    this.#searchingSinceMs = this.#options.clock.monotonicMs();
    const found = new Promise<void>((resolve) => {
      this.#onLeaderFound = resolve;
    });
    while (!this.#isLeaderFound && !this.#isClosed) {
      for (const address of this.#addresses)
        this.#probe(this.#connectionTo(address), PROBE_TIMEOUT_MS).catch(reportIfBug);
      const isLong = this.#options.clock.monotonicMs() - this.#searchingSinceMs > BACK_OFF_AFTER_MS;
      await withTimeout(this.#options.timers, isLong ? BACKOFF_PROBE_INTERVAL_MS : PROBE_INTERVAL_MS, found);
    }
  }

  /** Asks one member for the leader. Only one such request per member is in flight. Rejects with PdError. */
  async #probe(link: PdConnection, timeoutMs: number): Promise<void> {
    if (this.#probesInFlight.has(link))
      throw new PdError('unavailable', `the PD member at ${link.address} has not answered the previous request yet`);
    this.#probesInFlight.add(link);
    try {
      this.#onMembersResponse(link, await link.service.getMembers(pdpb.GetMembersRequest.create(), { timeoutMs }));
    } catch (error) {
      throw pdErrorOf(error);
    } finally {
      this.#probesInFlight.delete(link);
    }
  }

  #onMembersResponse(link: PdConnection, response: pdpb.GetMembersResponse): void {
    const { header, members, leader, memberId } = response;
    checkHeader(header);
    const clusterId = header?.clusterId ?? 0n;
    if (clusterId === 0n) throw new PdError('unavailable', `the PD member at ${link.address} has no cluster id yet`);
    if (this.#clusterId === 0n) this.#clusterId = clusterId;
    if (clusterId !== this.#clusterId) {
      throw new PdError('cluster-mismatch', `${link.address} belongs to cluster ${clusterId}, not ${this.#clusterId}`);
    }
    const urls = leader?.clientUrls.map(addressOfUrl) ?? [];
    // A single PD may be reached at a different address than the one it advertises.
    const isLeader =
      members.length <= 1 || (leader !== undefined && (leader.memberId === memberId || urls.includes(link.address)));
    if (members.length > 1) {
      const advertised = members.flatMap(({ clientUrls }) => clientUrls.map(addressOfUrl));
      this.#addresses = new Set([...this.#options.endpoints, ...advertised]);
    }
    // Use the first link that reports being the leader, because one member may be known by two addresses.
    if (isLeader && !this.#isLeaderFound) this.#switchLeader(link);
  }

  #switchLeader(link: PdConnection): void {
    this.#isLeaderFound = true;
    this.#onLeaderFound();
    if (link === this.#leaderConnection || this.#isClosed) return;
    this.#options.logger?.info({ address: link.address }, 'the PD leader has changed');
    this.#leaderConnection = link;
    for (const listener of [...this.#leaderChangeListeners]) listener();
  }

  #connectionTo(address: string): PdConnection {
    let link = this.#connectionsByAddress.get(address);
    if (link === undefined) {
      const { clock, security } = this.#options;
      const channel = new GrpcChannel({ address, clock, security, isWatched: true, expects: { isPd: true } });
      link = { address, channel, service: channel.client(pdpb.PDDefinition) };
      this.#connectionsByAddress.set(address, link);
    }
    return link;
  }
}
