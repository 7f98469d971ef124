/**
 * The AUTO_INCREMENT counters that all gateways advance in one order. A counter's position is in the memory of one
 * sequencer (`pd/cluster/sequencer.ts`), and the stored counter is only an upper bound. When the sequencer runs out of
 * ids, the gateway that needs them raises the bound and grants it the range. No range is granted to two epochs of a
 * counter, so ids are unique whatever happens to a sequencer.
 *
 * The sequencer is the PD leader's. TiKV's PD has none, and gateways have no connections to each other. There, a gateway
 * uses a sequencer of its own for as long as no other gateway asks for the counter. Gateways that use a counter at the
 * same time advance it in the store, with one commit for all waiting statements.
 */

import { defined, type Key, LruCache, reportIfBug } from '../../../base/index.ts';
import {
  applyMoves,
  type CounterGrant,
  type CounterMove,
  type CounterState,
  counterStateAt,
  MAX_COUNTER_VALUE,
  PdError,
  type SequenceRequest,
  type SequenceResponse,
  Sequencer,
} from '../../../pd/index.ts';
import type { ConflictBackOff, Storage, Transaction } from '../../../tikv-lite/index.ts';
import { encodeCounter, FIRST_RESERVATION_SIZE, parseCounter, spareIdCount } from './id-allocator.ts';
import { decodeRecord, encodeRecord } from './json-records.ts';
import { counterOwnerKey } from './meta-keys.ts';
import { inTransaction } from './metadata-transaction.ts';
import { OrderedIds } from './ordered-ids.ts';
import type { PeerIdRanges } from './peer-ranges.ts';
import type { SchemaSync } from './schema-sync.ts';

const MAX_TRACKED_COUNTERS = 65_536;
/** A gateway takes a contended counter into its own sequencer after so many commits with none of another gateway. */
const COMMITS_BEFORE_OWNING = 256;
const PD_OWNER = 'pd';

/** Says who has the ids above `base`. The numbers are decimal, and apply only while the counter equals `last`. */
interface OwnerRecord {
  /** `PD_OWNER` or a gateway's id. Absent if the counter is advanced in the store. */
  readonly owner?: string;
  /** The epoch in the owner's sequencer. Without an owner, it is the token of the latest move. */
  readonly epoch: string;
  readonly base: string;
  readonly last: string;
}

interface StoredCounter {
  readonly stored: bigint;
  readonly record: OwnerRecord | undefined;
}

interface QueuedMove {
  readonly move: CounterMove;
  readonly resolve: (state: CounterState) => void;
  readonly reject: (error: unknown) => void;
}

/** What this gateway knows about a counter. */
interface CounterUse {
  /** Only DDL takes the counter below this value. */
  floor: bigint;
  /** The number of further uncontended commits after which this gateway uses its own sequencer. */
  commitsBeforeOwning: number;
  releasing: Promise<void> | undefined;
}

interface MoveBatch {
  readonly key: Key;
  readonly moves: CounterMove[];
  /** The largest value of the column. */
  readonly max: bigint;
  readonly use: CounterUse;
}

export class OrderedCounters {
  readonly #storage: Storage;
  readonly #sync: SchemaSync;
  readonly #peers: PeerIdRanges;
  /** The name of the sequencer that this gateway uses. */
  readonly #owner: string;
  readonly #ownSequencer = new Sequencer();
  readonly #uses = new LruCache<Key, CounterUse>(MAX_TRACKED_COUNTERS);
  /** For each counter with a request in flight, the moves for the next one. A statement waits for its move. */
  readonly #queues = new Map<Key, QueuedMove[]>();
  #moveCount = 0;
  #lastOwnEpoch = 0n;

  constructor(storage: Storage, sync: SchemaSync, peers: PeerIdRanges) {
    this.#storage = storage;
    this.#sync = sync;
    this.#peers = peers;
    this.#owner = storage.sequencer === undefined ? sync.gatewayId : PD_OWNER;
    sync.onLeaseLost(() => {
      this.#ownSequencer.clear();
      this.#uses.clear();
      return false;
    });
    peers.onReleaseRequest((key) => {
      this.#useOf(key).commitsBeforeOwning = COMMITS_BEFORE_OWNING;
      return this.#releaseFromSequencer(key);
    });
  }

  /** False during a rolling upgrade, when counters can only be advanced in the store. */
  get hasSequencer(): boolean {
    return this.#sync.features.has('ordered-ids');
  }

  /** `rowCount` is the number of rows that the statement lists, or 0. */
  forStatement(rowCount: number): OrderedIds {
    return new OrderedIds(this, rowCount);
  }

  /** Returns whether the id is known, without a request, to be below all that will be generated. */
  isPast(key: Key, id: bigint): boolean {
    return id <= (this.#uses.get(key)?.floor ?? 0n);
  }

  /**
   * Moves that arrive while a request is in flight share the next one. They cannot join the running one, because it may
   * have been served before they were made. Rejects with TransactionError.
   */
  move(key: Key, max: bigint, wanted: Omit<CounterMove, 'token'>): Promise<CounterState> {
    const { previousToken, from, count, increment, offset } = wanted;
    const token = `${this.#sync.gatewayId}:${++this.#moveCount}`;
    const move = { token, previousToken, from: withinLimit(from), count, increment, offset };
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(key);
      if (queue === undefined) void this.#runQueue(key, max, [{ move, resolve, reject }]);
      else queue.push({ move, resolve, reject });
    });
  }

  async #runQueue(key: Key, max: bigint, queue: QueuedMove[]): Promise<void> {
    this.#queues.set(key, queue);
    while (queue.length > 0) {
      const [batch, use] = [queue.splice(0), this.#useOf(key)];
      try {
        const states = await this.#apply({ key, max, use, moves: batch.map(({ move }) => move) });
        for (const [i, state] of states.entries()) {
          use.floor = state.floor;
          batch[i]?.resolve(state);
        }
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#queues.delete(key);
  }

  async #apply(batch: MoveBatch): Promise<readonly CounterState[]> {
    const { key, moves, use } = batch;
    let grant: CounterGrant | undefined;
    let released: OwnerRecord | undefined;
    for (;;) {
      if (use.releasing !== undefined) await use.releasing;
      // Another gateway may have taken over the counters of an evicted one.
      if (this.#owner !== PD_OWNER && !this.#sync.isLeaseValid())
        await this.#sync.extendLease(await this.#storage.currentTs());
      const isSequenced = this.hasSequencer && use.commitsBeforeOwning === 0;
      const response = isSequenced ? await this.#send({ name: key, moves, grant, releases: false }) : undefined;
      if (response !== undefined && response.states.length > 0) return response.states;
      const outcome = await inTransaction(this.#storage, async (transaction) => {
        const counter = await readCounter(transaction, key);
        const { record } = counter;
        const isReleased = record?.owner === released?.owner && record?.epoch === released?.epoch;
        if (record?.owner !== undefined && !isReleased && (record.owner !== this.#owner || !isSequenced))
          return { held: record };
        return response === undefined || (this.#owner !== PD_OWNER && this.#isMovedByOther(record))
          ? { states: this.#moveInStore(transaction, batch, counter) }
          : { grant: this.#reserve(transaction, batch, counter, response) };
      });
      if (outcome.states !== undefined) return outcome.states;
      grant = outcome.grant;
      if (outcome.held === undefined) continue;
      released = outcome.held;
      if (await this.#releaseFrom(released, key)) use.commitsBeforeOwning = COMMITS_BEFORE_OWNING;
    }
  }

  #isMovedByOther(record: OwnerRecord | undefined): boolean {
    return record !== undefined && record.owner === undefined && !record.epoch.startsWith(this.#sync.gatewayId);
  }

  #moveInStore(
    transaction: Transaction,
    { key, moves, use }: MoveBatch,
    { stored, record }: StoredCounter,
  ): CounterState[] {
    const isLatest = record?.owner === undefined && record?.last === `${stored}`;
    const start = isLatest
      ? { token: record.epoch, floor: BigInt(record.base), position: stored }
      : counterStateAt(stored);
    const states = applyMoves(start, moves);
    const { token, floor, position } = defined(states.at(-1), 'a batch has a move');
    transaction.put(key, encodeCounter(position));
    if (!this.hasSequencer || this.#owner === PD_OWNER) return states;
    transaction.put(
      counterOwnerKey(key),
      encodeRecord<OwnerRecord>({ epoch: token, base: `${floor}`, last: `${position}` }),
    );
    use.commitsBeforeOwning = this.#isMovedByOther(record)
      ? COMMITS_BEFORE_OWNING
      : Math.max(0, use.commitsBeforeOwning - 1);
    return states;
  }

  /** Concurrent reservations for one epoch extend the same range, so the order in which they are granted does not matter. */
  #reserve(
    transaction: Transaction,
    { key, moves, max }: MoveBatch,
    counter: StoredCounter,
    response: SequenceResponse,
  ): CounterGrant {
    const { epoch, position } = response;
    const ownBase = this.#baseOfEpoch(counter, epoch);
    const base = ownBase ?? larger(counter.stored, response.last);
    const needed = applyMoves(counterStateAt(larger(base, position)), moves).reduce(
      (most, state) => larger(most, state.position),
      1n,
    );
    if (ownBase !== undefined && needed <= counter.stored) return { epoch, base, last: counter.stored };
    const last = withinLimit(needed + spareIdCount(BigInt(FIRST_RESERVATION_SIZE), needed, max));
    const record: OwnerRecord = { owner: this.#owner, epoch: `${epoch}`, base: `${base}`, last: `${last}` };
    transaction.put(key, encodeCounter(last));
    transaction.put(counterOwnerKey(key), encodeRecord(record));
    return { epoch, base, last };
  }

  /** Returns the value above which all reserved ids belong to this epoch, or undefined if the last one does not. */
  #baseOfEpoch({ stored, record }: StoredCounter, epoch: bigint): bigint | undefined {
    const isOwn = record?.owner === this.#owner && record.epoch === `${epoch}` && record.last === `${stored}`;
    return isOwn ? BigInt(record.base) : undefined;
  }

  /** Returns the position of a counter that is stored as `stored`. That bound is returned if another gateway owns it. */
  async position(key: Key, stored: bigint): Promise<bigint> {
    if (!this.hasSequencer || stored === 0n) return stored;
    const { position, last } = await this.#send({ name: key, moves: [], releases: false });
    return last === stored ? position : stored;
  }

  /** Takes the unused ids back from whichever sequencer has them, so that DDL can read and write the stored counter. */
  async release(key: Key): Promise<void> {
    const value = await this.#storage.getLatest(counterOwnerKey(key));
    if (value !== undefined) await this.#releaseFrom(decodeRecord(value), key);
  }

  /** Returns whether the owner was another gateway that is still running. */
  async #releaseFrom({ owner }: OwnerRecord, key: Key): Promise<boolean> {
    if (owner !== this.#owner) return owner !== undefined && this.#peers.release(owner, key);
    await this.#releaseFromSequencer(key);
    return false;
  }

  #releaseFromSequencer(key: Key): Promise<void> {
    const use = this.#useOf(key);
    use.releasing ??= this.#returnUnusedIds(key).finally(() => {
      use.releasing = undefined;
    });
    return use.releasing;
  }

  async #returnUnusedIds(key: Key): Promise<void> {
    const { epoch, position } = await this.#send({ name: key, moves: [], releases: true });
    if (epoch === 0n) return;
    await inTransaction(this.#storage, async (transaction) => {
      const base = this.#baseOfEpoch(await readCounter(transaction, key), epoch);
      if (base === undefined) return;
      transaction.put(key, encodeCounter(larger(base, position)));
      transaction.delete(counterOwnerKey(key));
    });
  }

  /** Forgets what is known about a counter that DDL may have changed. */
  forget(key: Key): void {
    this.#uses.delete(key);
  }

  /** Releases the counters that this gateway has used, because PD may be stopping too. A failure only leaves gaps. */
  async close(): Promise<void> {
    try {
      if (this.hasSequencer) for (const key of [...this.#uses.entries.keys()]) await this.#releaseFromSequencer(key);
    } catch (error) {
      reportIfBug(error);
    }
  }

  async #send(request: SequenceRequest): Promise<SequenceResponse> {
    const { sequencer } = this.#storage;
    if (sequencer === undefined) return this.#ownSequencer.handle(request, ++this.#lastOwnEpoch);
    for (let backOff: ConflictBackOff | undefined; ; ) {
      try {
        return await sequencer.sequence(request);
      } catch (error) {
        backOff ??= this.#storage.newBackOff?.();
        if (!(error instanceof PdError) || backOff === undefined) throw error;
        await backOff.wait('placement-driver', `an AUTO_INCREMENT value from PD: ${error.message}`);
      }
    }
  }

  #useOf(key: Key): CounterUse {
    let use = this.#uses.get(key);
    if (use === undefined) {
      use = { floor: 0n, commitsBeforeOwning: 0, releasing: undefined };
      this.#uses.set(key, use);
    }
    return use;
  }
}

async function readCounter(transaction: Transaction, key: Key): Promise<StoredCounter> {
  const values = await transaction.batchGet([key, counterOwnerKey(key)]);
  const record = values.get(counterOwnerKey(key));
  return { stored: withinLimit(parseCounter(values.get(key))), record: record && decodeRecord(record) };
}

function larger(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}

/** A floating-point column can hold larger ids than a counter. */
function withinLimit(value: bigint): bigint {
  return value < MAX_COUNTER_VALUE ? value : MAX_COUNTER_VALUE;
}
