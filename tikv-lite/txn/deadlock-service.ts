/**
 * Distributed deadlock detection. The leader of the first region (the one that holds the empty key) is the detector: it
 * collects the waits of all stores and rejects the wait that closes a cycle.
 *
 * A store responds to a waiting request within a second and the client retries, so reported waits expire quickly. A
 * lost message, a crashed store or a new detector delays detection by a second, and a stale wait can at worst fail a
 * transaction that could have continued.
 */

import { type Key, reportIfBug, type StoreId, type TimerHandle, type Timers, type Ts } from '../../base/index.ts';
import type { DeadlockDetector } from './deadlock.ts';

/** A transaction waits for another on a key. */
export interface WaitForEdge {
  readonly waiter: Ts;
  readonly holder: Ts;
  readonly key: Key;
}

export type DeadlockRequest = { readonly kind: 'detect' | 'done'; readonly edge: WaitForEdge };

/** The client for deadlock.Deadlock/Detect, which stores call on each other. */
export interface DeadlockClient {
  /**
   * Returns the transactions of the cycle, starting with the waiter, or undefined. Rejects if the store is unreachable
   * or is not the detector.
   */
  ask(storeId: StoreId, request: DeadlockRequest): Promise<readonly Ts[] | undefined>;
}

export interface DeadlockServiceOptions {
  readonly storeId: StoreId;
  readonly timers: Timers;
  /** The waits of this store, and of all others while it is the detector. */
  readonly detector: DeadlockDetector;
  readonly client: DeadlockClient;
  /** Asks PD which store leads the first region. */
  readonly findDetector: () => Promise<StoreId | undefined>;
  /** Whether this store leads the first region. */
  readonly isDetector: () => boolean;
}

/** Longer than a store lets a request wait. */
const REMOTE_EDGE_LIFE_MS = 3000;
const EDGE_EXPIRY_INTERVAL_MS = 1000;
const MAX_REMOTE_EDGES = 65_536;
/** The limit on concurrent requests to the detector. Further waits are reported when the client retries. */
const MAX_PENDING_REQUESTS = 4096;

interface RemoteEdge {
  readonly edge: WaitForEdge;
  sweepsLeft: number;
}

export class DeadlockService {
  readonly #options: DeadlockServiceOptions;
  /** Waits on other stores, by waiter and key. */
  readonly #remoteEdges = new Map<string, RemoteEdge>();
  #detectorId: StoreId | undefined;
  #detectorLookup: Promise<StoreId | undefined> | undefined;
  #edgeExpiryTimer: TimerHandle | undefined;
  #pendingRequests = 0;
  #isClosed = false;

  constructor(options: DeadlockServiceOptions) {
    this.#options = options;
  }

  /** The detector's side. Throws when this store does not lead the first region. */
  handle(request: DeadlockRequest): readonly Ts[] | undefined {
    const { detector, isDetector } = this.#options;
    const { waiter, holder, key } = request.edge;
    const name = `${waiter} ${key}`;
    if (!isDetector()) throw new Error('this store is not the deadlock detector');
    if (request.kind === 'done') {
      if (this.#remoteEdges.delete(name)) detector.removeWaitEdge(waiter, key);
      return undefined;
    }
    if (this.#remoteEdges.size >= MAX_REMOTE_EDGES) return undefined;
    const waitChain = detector.addWaitEdge(waiter, holder, key);
    if (waitChain !== undefined) return waitChain;
    this.#remoteEdges.set(name, { edge: request.edge, sweepsLeft: REMOTE_EDGE_LIFE_MS / EDGE_EXPIRY_INTERVAL_MS });
    this.#scheduleEdgeExpiry();
    return undefined;
  }

  /** Reports a local wait to the detector. `found` is called if it closes a cycle. */
  reportWait(edge: WaitForEdge, found: (waitChain: readonly Ts[]) => void): void {
    this.#sendToDetector({ kind: 'detect', edge }).then((waitChain) => {
      if (waitChain !== undefined) found(waitChain);
    }, reportIfBug);
  }

  removeWaitEdge(edge: WaitForEdge): void {
    this.#sendToDetector({ kind: 'done', edge }).catch(reportIfBug);
  }

  close(): void {
    this.#isClosed = true;
    this.#edgeExpiryTimer?.cancel();
  }

  async #sendToDetector(request: DeadlockRequest): Promise<readonly Ts[] | undefined> {
    const { client, isDetector, storeId } = this.#options;
    if (this.#isClosed || isDetector() || this.#pendingRequests >= MAX_PENDING_REQUESTS) return undefined;
    this.#pendingRequests++;
    try {
      const detectorId = this.#detectorId ?? (await this.#findDetector());
      if (detectorId === undefined || detectorId === storeId) {
        this.#detectorId = undefined;
        return undefined;
      }
      return await client.ask(detectorId, request);
    } catch (error) {
      this.#detectorId = undefined;
      throw error;
    } finally {
      this.#pendingRequests--;
    }
  }

  async #findDetector(): Promise<StoreId | undefined> {
    this.#detectorLookup ??= this.#options.findDetector().finally(() => {
      this.#detectorLookup = undefined;
    });
    this.#detectorId = await this.#detectorLookup;
    return this.#detectorId;
  }

  #scheduleEdgeExpiry(): void {
    if (this.#edgeExpiryTimer !== undefined || this.#isClosed) return;
    this.#edgeExpiryTimer = this.#options.timers.after(EDGE_EXPIRY_INTERVAL_MS, () => {
      this.#edgeExpiryTimer = undefined;
      for (const [name, remote] of this.#remoteEdges) {
        if (--remote.sweepsLeft > 0) continue;
        this.#remoteEdges.delete(name);
        this.#options.detector.removeWaitEdge(remote.edge.waiter, remote.edge.key);
      }
      if (this.#remoteEdges.size > 0) this.#scheduleEdgeExpiry();
    });
  }
}
