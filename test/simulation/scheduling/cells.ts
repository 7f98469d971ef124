/**
 * A compact representation of simulated regions. A million fit in some tens of megabytes, so that the measurements
 * reflect PD.
 */

import type { Key, PeerId, RegionId, StoreId } from '../../../base/index.ts';
import type {
  PeerChange,
  PeerDescriptor,
  PeerRole,
  ReadWriteTraffic,
  Region,
  RegionHeartbeat,
} from '../../../pd/index.ts';

/** A region has three peers, and some more while it moves. */
const SLOTS = 6;
const FIRST_REGION_ID = 1000;
const ROLES: readonly PeerRole[] = ['voter', 'learner', 'incoming-voter', 'demoting-voter'];
const VOTER = 0;
const LEARNER = 1;
const INCOMING = 2;
const DEMOTING = 3;
const VERSION = 7;
export const MIB = 1 << 20;

/** Requests per second, each for one key of a hundred bytes. */
export interface Busyness {
  readonly reads: number;
  readonly writes: number;
}

const IDLE: Busyness = { reads: 0, writes: 0 };
const BYTES_PER_KEY = 100;

export function flowOf({ reads, writes }: Busyness, seconds: number): ReadWriteTraffic {
  return {
    bytesRead: reads * seconds * BYTES_PER_KEY,
    keysRead: reads * seconds,
    readRequests: reads * seconds,
    bytesWritten: writes * seconds * BYTES_PER_KEY,
    keysWritten: writes * seconds,
    writeRequests: writes * seconds,
  };
}

export class RegionCells {
  readonly count: number;
  /** By slot; store 0 is an empty one. */
  readonly #stores: Uint16Array;
  readonly #peerIds: Int32Array;
  readonly #roles: Uint8Array;
  /** For each slot, whether the peer is waiting for its snapshot. */
  readonly #pending: Uint8Array;
  readonly #leaderSlots: Uint8Array;
  readonly #terms: Uint16Array;
  readonly #confVers: Uint16Array;
  readonly #sizesMib: Uint16Array;
  /** The load of the regions that are not idle. */
  readonly busy = new Map<number, Busyness>();

  constructor(count: number) {
    this.count = count;
    this.#stores = new Uint16Array(count * SLOTS);
    this.#peerIds = new Int32Array(count * SLOTS);
    this.#roles = new Uint8Array(count * SLOTS);
    this.#pending = new Uint8Array(count * SLOTS);
    this.#leaderSlots = new Uint8Array(count);
    this.#terms = new Uint16Array(count).fill(6);
    this.#confVers = new Uint16Array(count).fill(3);
    this.#sizesMib = new Uint16Array(count);
  }

  /** The first of the stores leads. */
  place(at: number, stores: readonly number[], sizeMib: number): void {
    for (const [slot, store] of stores.entries()) {
      this.#stores[at * SLOTS + slot] = store;
      this.#peerIds[at * SLOTS + slot] = FIRST_REGION_ID + this.count + at * stores.length + slot;
    }
    this.#sizesMib[at] = sizeMib;
  }

  /** An upper bound on all ids. */
  get idBound(): number {
    return FIRST_REGION_ID + this.count * (1 + SLOTS);
  }

  idOf(at: number): RegionId {
    return (FIRST_REGION_ID + at) as RegionId;
  }

  atOf(regionId: RegionId): number {
    return regionId - FIRST_REGION_ID;
  }

  leaderOf(at: number): number {
    return this.#stores[at * SLOTS + (this.#leaderSlots[at] ?? 0)] ?? 0;
  }

  sizeMib(at: number): number {
    return this.#sizesMib[at] ?? 0;
  }

  *storesOf(at: number): Iterable<number> {
    for (let slot = at * SLOTS; slot < (at + 1) * SLOTS; slot++) {
      const store = this.#stores[slot] ?? 0;
      if (store !== 0) yield store;
    }
  }

  /** Three voters and nothing else. */
  isSettled(at: number): boolean {
    let voters = 0;
    for (let slot = at * SLOTS; slot < (at + 1) * SLOTS; slot++) {
      if (this.#stores[slot] === 0) continue;
      if (this.#roles[slot] !== VOTER || this.#pending[slot] !== 0) return false;
      voters++;
    }
    return voters === 3;
  }

  /** Returns the leader's heartbeat. `intervalSeconds` is the time since its previous one. */
  heartbeat(at: number, downMsOf: (store: number) => number, intervalSeconds: number): RegionHeartbeat {
    const region = this.region(at);
    const leaderStore = this.leaderOf(at);
    const { bytesRead, keysRead, bytesWritten, keysWritten } = flowOf(this.busy.get(at) ?? IDLE, intervalSeconds);
    const downPeers = region.peers.flatMap((peer) => {
      const downMs = downMsOf(peer.storeId);
      return downMs > 0 ? [{ peer, downMs }] : [];
    });
    return {
      region,
      leader: region.peers.find(({ storeId }) => storeId === leaderStore) as PeerDescriptor,
      term: this.#terms[at] ?? 0,
      downPeers,
      pendingPeers: region.peers.filter(({ storeId }) => this.#isPending(at, storeId)),
      approximateBytes: this.sizeMib(at) * MIB,
      approximateKeys: this.sizeMib(at) * 10_000,
      bytesWritten,
      keysWritten,
      bytesRead,
      keysRead,
    };
  }

  region(at: number): Region {
    const peers: PeerDescriptor[] = [];
    for (let slot = at * SLOTS; slot < (at + 1) * SLOTS; slot++) {
      const storeId = this.#stores[slot] as StoreId;
      if (storeId === 0) continue;
      peers.push({ peerId: this.#peerIds[slot] as PeerId, storeId, role: ROLES[this.#roles[slot] ?? 0] ?? 'voter' });
    }
    return {
      regionId: this.idOf(at),
      range: { start: at === 0 ? ('' as Key) : keyOf(at), end: at === this.count - 1 ? undefined : keyOf(at + 1) },
      epoch: { confVer: this.#confVers[at] ?? 0, version: VERSION },
      peers,
    };
  }

  /** Whether the store could take over: it has a voter that is up to date. */
  lead(at: number, store: number): boolean {
    const slot = this.#slotOf(at, store);
    if (slot === undefined || this.#roles[slot] === LEARNER || this.#pending[slot] !== 0) return false;
    this.#leaderSlots[at] = slot - at * SLOTS;
    this.#terms[at] = (this.#terms[at] ?? 0) + 1;
    return true;
  }

  /**
   * Changes the membership as Raft does: one change applies directly, several enter a joint state, and none leaves it.
   * Returns the stores that need a snapshot.
   */
  changePeers(at: number, changes: readonly PeerChange[]): readonly number[] {
    const newcomers: number[] = [];
    // Ignores an instruction that is repeated while the new peer receives its snapshot.
    if (changes.some((change) => this.#isDone(at, change))) return newcomers;
    if (changes.length === 0) this.#leaveJoint(at);
    for (const { kind, peer } of changes) {
      const slot = this.#slotOf(at, peer.storeId);
      if (kind === 'remove') {
        if (slot !== undefined) this.#stores[slot] = 0;
      } else if (slot === undefined) {
        this.#join(at, peer);
        newcomers.push(peer.storeId);
      } else if (changes.length === 1) this.#roles[slot] = kind === 'add-voter' ? VOTER : LEARNER;
      else this.#roles[slot] = kind === 'add-voter' ? INCOMING : DEMOTING;
    }
    this.#confVers[at] = (this.#confVers[at] ?? 0) + Math.max(1, changes.length);
    return newcomers;
  }

  #isDone(at: number, { kind, peer }: PeerChange): boolean {
    const slot = this.#slotOf(at, peer.storeId);
    if (kind === 'remove' || slot === undefined) return kind === 'remove' && slot === undefined;
    return this.#roles[slot] === (kind === 'add-learner' ? LEARNER : VOTER);
  }

  caughtUp(at: number, store: number): void {
    const slot = this.#slotOf(at, store);
    if (slot !== undefined) this.#pending[slot] = 0;
  }

  #join(at: number, { peerId, storeId }: PeerDescriptor): void {
    const slot = this.#slotOf(at, 0);
    if (slot === undefined) throw new Error(`region ${FIRST_REGION_ID + at} has more than ${SLOTS} peers`);
    this.#stores[slot] = storeId;
    this.#peerIds[slot] = peerId;
    this.#roles[slot] = LEARNER;
    this.#pending[slot] = 1;
  }

  #leaveJoint(at: number): void {
    for (let slot = at * SLOTS; slot < (at + 1) * SLOTS; slot++) {
      if (this.#roles[slot] === INCOMING) this.#roles[slot] = VOTER;
      if (this.#roles[slot] === DEMOTING) this.#roles[slot] = LEARNER;
    }
  }

  #isPending(at: number, store: number): boolean {
    const slot = this.#slotOf(at, store);
    return slot !== undefined && this.#pending[slot] !== 0;
  }

  #slotOf(at: number, store: number): number | undefined {
    for (let slot = at * SLOTS; slot < (at + 1) * SLOTS; slot++) if (this.#stores[slot] === store) return slot;
    return undefined;
  }
}

/** Returns a key of the same length as a real row's region key. */
function keyOf(at: number): Key {
  return `t_______rows_____________${String(at).padStart(12, '0')}` as Key;
}
