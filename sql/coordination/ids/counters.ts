/**
 * Moves id counters. A counter's position is in the memory of a sequencer (`pd/cluster/sequencer.ts`), and the stored
 * counter is only an upper bound. When the sequencer runs out of ids, the server that needs them raises the bound and
 * grants it the range. No range is granted twice, so ids are unique whatever happens to a sequencer.
 *
 * A counter's setting only selects the sequencer. An ordered counter has one owner in the cluster (`counter-owners.ts`).
 * For any other, each server is the sequencer of its own range, so a single server owns all its counters. While an
 * ordered counter cannot have an owner, its moves are applied to the stored value.
 */

import { chain, defined, type Key, physicalMsOf, reportIfBug, type ValueOrPromise } from '../../../base/index.ts';
import {
  applyMoves,
  type CounterGrant,
  type CounterMove,
  type CounterState,
  counterStateAt,
  SequencedCounter,
  type SequenceResponse,
} from '../../../pd/index.ts';
import { type Storage, type Transaction, TransactionError } from '../../../tikv-lite/index.ts';
import { parseCounter } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { CounterOwners } from './counter-owners.ts';
import { largerId, spareIdCount, withinCounterLimit } from './id-series.ts';
import { writeRecoveryMark } from './recovery-marks.ts';
import {
  baseOfEpoch,
  decodeCounter,
  type OwnerRecord,
  ownerKey,
  readCounter,
  type StoredCounter,
  writeCounter,
} from './stored-counter.ts';

/** The size of an owner's grants, and of a server's first range. Each further range is twice as large. */
const FIRST_GRANT_SIZE = 1_000n;
export const MAX_GRANT_SIZE = 1_000_000n;
/** The maximum number of times a recovery mark is raised. After that it is removed, and a crash may skip ids. */
const MAX_RECOVERY_MARK_MOVES = 16;
/** A range is only ever granted to the object that holds it, so all ranges can have the same epoch. */
const RANGE_EPOCH = 1n;
export const ONE_ID = { previousToken: '', from: 0n, count: 1, increment: 1, offset: 1 };

export interface Counter {
  readonly key: Key;
  /** The largest value of the column. */
  readonly max: bigint;
  /** All gateways get the ids from one sequencer. */
  readonly isOrdered: boolean;
  /** Users see the ids, and would notice a gap after a crash. */
  readonly isVisible: boolean;
}

interface QueuedMove {
  readonly counter: Counter;
  readonly move: CounterMove;
  readonly resolve: (state: CounterState) => void;
  readonly reject: (error: unknown) => void;
}

/** What this server knows about a counter. It is dropped with the table. */
export class CounterUse {
  /** Only DDL takes the counter below this value. */
  floor = 0n;
  /** While a request is in flight, the moves for the next one. */
  queue: QueuedMove[] | undefined;
  /** Settles when the requests and commits so far have ended. */
  idle: Promise<void> = Promise.resolve();
  /** The last known owner of an ordered counter. It is null while the counter is moved in the store. */
  owner: string | null | undefined;
  readonly range = new SequencedCounter(RANGE_EPOCH);
  rangeSize = FIRST_GRANT_SIZE;
  /** No other gateway has reserved an id from here to the end of `range`. */
  exclusiveFrom = 1n;
  /** The watermark of the stored recovery mark, and how often it was raised. */
  openFrom: bigint | undefined;
  markMoves = 0;

  /** Runs `action` after the earlier ones. */
  inTurn<T>(action: () => Promise<T>): Promise<T> {
    const result = this.idle.then(action);
    this.idle = result.then(() => undefined, reportIfBug);
    return result;
  }

  resetRangeSize(): void {
    this.rangeSize = FIRST_GRANT_SIZE;
  }
}

interface MoveBatch {
  readonly counter: Counter;
  readonly moves: CounterMove[];
  readonly use: CounterUse;
}

/** What a transaction found after a sequencer had not served the moves. */
type StoreOutcome =
  | { readonly kind: 'moved'; readonly states: readonly CounterState[] }
  | { readonly kind: 'granted'; readonly grant: CounterGrant }
  | { readonly kind: 'owned'; readonly owner: string; readonly record: OwnerRecord }
  | { readonly kind: 'unowned' };

/** What statements and DDL need of the counters. */
export interface CounterService
  extends Pick<
    Counters,
    | 'isPast'
    | 'move'
    | 'position'
    | 'release'
    | 'overwrite'
    | 'recordDeletedId'
    | 'expectLeftoverMarks'
    | 'forget'
    | 'close'
  > {
  nextRowId(counter: Counter, writer?: object): ValueOrPromise<bigint>;
}

export class Counters {
  readonly #storage: Storage;
  /** Undefined if no other server uses the storage. */
  readonly #owners: CounterOwners | undefined;
  readonly #tokenPrefix: string;
  readonly #uses = new Map<Key, CounterUse>();
  #moveCount = 0;
  /** Set if marks from before a crash are still stored. It has the counters whose mark has been removed since. */
  #clearedMarks: Set<Key> | undefined;

  /** `serverId` must be unique in the cluster. */
  constructor(storage: Storage, owners: CounterOwners | undefined, serverId: string) {
    this.#storage = storage;
    this.#owners = owners;
    this.#tokenPrefix = `${serverId}:`;
  }

  /** Returns whether the id is known, without a request, to be below all that this server will generate. */
  isPast(key: Key, id: bigint): boolean {
    return id <= (this.#uses.get(key)?.floor ?? 0n);
  }

  /**
   * It is synchronous while this server's own range lasts. Moves that arrive while a request is in flight share the next
   * one. They cannot join the running one, because it may have been served before they were made.
   */
  move(counter: Counter, wanted: Omit<CounterMove, 'token'>): ValueOrPromise<CounterState> {
    const { previousToken, from, count, increment, offset } = wanted;
    const token = this.#tokenPrefix + ++this.#moveCount;
    const move = { token, previousToken, from: withinCounterLimit(from), count, increment, offset };
    const use = this.useOf(counter.key);
    const state = counter.isOrdered || use.queue !== undefined ? undefined : use.range.tryMove(move);
    if (state !== undefined) {
      use.floor = state.floor;
      return state;
    }
    return new Promise((resolve, reject) => {
      if (use.queue === undefined) void this.#runQueue(use, [{ counter, move, resolve, reject }]);
      else use.queue.push({ counter, move, resolve, reject });
    });
  }

  nextRowId(counter: Counter): ValueOrPromise<bigint> {
    return chain(this.move(counter, ONE_ID), positionOf);
  }

  async #runQueue(use: CounterUse, queue: QueuedMove[]): Promise<void> {
    use.queue = queue;
    for (let last = queue.at(-1); last !== undefined; last = queue.at(-1)) {
      const waiting = queue.splice(0);
      const batch = { counter: last.counter, use, moves: waiting.map(({ move }) => move) };
      try {
        const owners = batch.counter.isOrdered ? this.#owners : undefined;
        const states = await use.inTurn(() => (owners ? this.#moveOwned(owners, batch) : this.#moveInRange(batch)));
        for (const [i, state] of states.entries()) {
          use.floor = state.floor;
          waiting[i]?.resolve(state);
        }
      } catch (error) {
        for (const { reject } of waiting) reject(error);
      }
    }
    use.queue = undefined;
  }

  async #moveInRange(batch: MoveBatch): Promise<readonly CounterState[]> {
    for (let grant: CounterGrant | undefined; ;) {
      const response = batch.use.range.handle(batch.moves, grant);
      if (response.states.length > 0) return response.states;
      grant = await this.#grantRange(batch, response);
    }
  }

  async #grantRange(batch: MoveBatch, response: SequenceResponse): Promise<CounterGrant> {
    const { counter, moves, use } = batch;
    const { grant, openFrom } = await inTransaction(this.#storage, async (transaction) => {
      const before = await readCounter(transaction, counter.key);
      const base = before.stored === response.last ? 0n : largerId(before.stored, response.last);
      const position = largerId(base, response.position);
      const start = largerId(position, moves[0]?.from ?? 0n);
      const last = largerId(highestPosition(moves, position), start + spareIdCount(use.rangeSize, start, counter.max));
      writeCounter(transaction, counter.key, before, { stored: last, record: undefined });
      const grant = { epoch: response.epoch, base, last };
      if (this.#owners !== undefined || !counter.isVisible) return { grant, openFrom: undefined };
      const openFrom = use.openFrom ?? start + 1n;
      await writeRecoveryMark(transaction, counter.key, openFrom, last);
      return { grant, openFrom };
    });
    if (use.openFrom === undefined) use.markMoves = 0;
    use.openFrom = openFrom;
    if (grant.base > 0n) use.exclusiveFrom = grant.base + 1n;
    use.rangeSize = use.rangeSize * 2n < MAX_GRANT_SIZE ? use.rangeSize * 2n : MAX_GRANT_SIZE;
    return grant;
  }

  async #moveOwned(owners: CounterOwners, batch: MoveBatch): Promise<readonly CounterState[]> {
    const { counter, moves, use } = batch;
    const { key } = counter;
    let grant: CounterGrant | undefined;
    let released: OwnerRecord | undefined;
    for (;;) {
      if (use.owner === undefined) use.owner = owners.preferred;
      const asked = owners.isClosed ? null : use.owner;
      const response =
        asked === null ? undefined : await owners.send(asked, { name: key, moves, grant, releases: false });
      if (response !== undefined && response.states.length > 0) return response.states;
      const outcome = await inTransaction(this.#storage, async (transaction): Promise<StoreOutcome> => {
        const stored = await readCounter(transaction, key);
        const { record } = stored;
        const owner = isSameRecord(record, released) ? undefined : record?.owner;
        if (
          owner === undefined &&
          (owners.isClosed || (record?.unownedUntilMs ?? 0) > physicalMsOf(transaction.startTs))
        )
          return { kind: 'moved', states: moveInStore(transaction, batch, stored) };
        if (response !== undefined && asked === (owner ?? owners.preferred))
          return { kind: 'granted', grant: grantToOwner(transaction, batch, stored, asked, response) };
        return owner === undefined || record === undefined ? { kind: 'unowned' } : { kind: 'owned', owner, record };
      });
      grant = outcome.kind === 'granted' ? outcome.grant : undefined;
      if (outcome.kind === 'moved') {
        use.owner = owners.isClosed ? undefined : null;
        return outcome.states;
      }
      if (outcome.kind === 'unowned') use.owner = owners.preferred;
      if (outcome.kind !== 'owned') continue;
      use.owner = outcome.owner;
      if (asked === outcome.owner) await owners.releaseThroughStore(asked, key);
      else if (owners.isClosed) await owners.release(outcome.owner, key);
      else continue;
      released = outcome.record;
    }
  }

  /** Returns the last id that any server has allocated. If that cannot be known, it returns the stored upper bound. */
  position(key: Key): ValueOrPromise<bigint> {
    const range = this.#uses.get(key)?.range;
    const owners = this.#owners;
    if (owners !== undefined) return this.#positionInCluster(owners, key);
    return range !== undefined && range.last > 0n ? range.position : chain(this.#storage.getLatest(key), parseCounter);
  }

  async #positionInCluster(owners: CounterOwners, key: Key): Promise<bigint> {
    const { stored, record } = await this.#readLatest(key);
    const sequencer =
      record?.owner === undefined
        ? this.#uses.get(key)?.range
        : await owners.send(record.owner, { name: key, moves: [], releases: false });
    return sequencer !== undefined && sequencer.last >= stored ? sequencer.position : stored;
  }

  async #readLatest(key: Key): Promise<StoredCounter> {
    const [value, record] = await Promise.all([this.#storage.getLatest(key), this.#storage.getLatest(ownerKey(key))]);
    return decodeCounter(value, record);
  }

  /** Takes the unused ids of an ordered counter back from its owner, if it has one. */
  async release(key: Key): Promise<void> {
    if (this.#owners === undefined) return;
    const owner = decodeCounter(undefined, await this.#storage.getLatest(ownerKey(key))).record?.owner;
    if (owner !== undefined) await this.#owners.release(owner, key);
  }

  /**
   * Sets a counter in a schema change. Its owner gives it up first, and a grant after the transaction's start is a write
   * conflict, so no sequencer continues from the old value. The caller must `forget` the counter after the commit.
   */
  async overwrite(transaction: Transaction, key: Key, value: bigint): Promise<void> {
    const before = await readCounter(transaction, key);
    if (before.record?.owner !== undefined) await this.#owners?.release(before.record.owner, key);
    await overwriteCounter(transaction, key, before, value);
  }

  /** Returns the stored counter, after raising it by `step`. A gateway returns its range only if the counter ends there. */
  fence(key: Key, step: bigint): Promise<bigint> {
    return inTransaction(this.#storage, async (transaction) => {
      const before = await readCounter(transaction, key);
      const stored = withinCounterLimit(before.stored + step);
      if (stored !== before.stored) writeCounter(transaction, key, before, { ...before, stored });
      return stored;
    });
  }

  /** Must be called before a row is deleted. It is asynchronous only when the counter's recovery mark must change. */
  recordDeletedId(key: Key, id: bigint): ValueOrPromise<void> {
    const openFrom = this.#uses.get(key)?.openFrom;
    if (openFrom === undefined ? this.#clearedMarks?.has(key) !== false : id < openFrom) return;
    const use = this.useOf(key);
    return use.inTurn(async () => {
      if (use.openFrom !== undefined && id < use.openFrom) return;
      const isKept = use.openFrom !== undefined && ++use.markMoves <= MAX_RECOVERY_MARK_MOVES;
      const raised = isKept ? use.range.position + 1n : undefined;
      await inTransaction(this.#storage, (transaction) => writeRecoveryMark(transaction, key, raised, use.range.last));
      use.openFrom = raised;
      this.#clearedMarks?.add(key);
    });
  }

  /** Returns an id below which `recordDeletedId` does nothing from now on, if it has been called for the counter. */
  firstRecordedId(key: Key): Promise<bigint> {
    const use = this.useOf(key);
    return use.inTurn(async () => use.openFrom ?? 1n + (use.range.last > 0n ? use.floor : await this.position(key)));
  }

  /** Returns this server's unused ids of a counter to the store, and forgets the counter. */
  async giveBack(key: Key): Promise<void> {
    const use = this.#uses.get(key);
    while (use?.queue !== undefined) await use.idle;
    if (use === undefined || use !== this.#uses.get(key)) return;
    this.#uses.delete(key);
    await use.inTurn(() => this.#returnRange(key, use));
  }

  /** Reports that crash recovery has left marks behind. The first delete from each table then removes its mark. */
  expectLeftoverMarks(): void {
    this.#clearedMarks = new Set();
  }

  /** Forgets this server's range of a counter that DDL may have changed, and all else that it knows about it. */
  forget(key: Key): void {
    this.#uses.delete(key);
    this.#clearedMarks?.delete(key);
  }

  forgetAll(): void {
    this.#uses.clear();
  }

  /** Returns the unused ids to the store. */
  async close(): Promise<void> {
    const uses = [...this.#uses];
    await this.#owners?.close(uses.filter(([, { owner }]) => owner !== undefined).map(([key]) => key));
    try {
      for (const [key] of uses) await this.giveBack(key);
    } catch (error) {
      // A store that takes no writes must still close. The unused ids are then skipped.
      if (!(error instanceof TransactionError && error.kind === 'disk-full')) throw error;
    }
    this.#uses.clear();
  }

  async #returnRange(key: Key, { range, openFrom }: CounterUse): Promise<void> {
    if (range.position === range.last && openFrom === undefined) return;
    await inTransaction(this.#storage, async (transaction) => {
      const before = await readCounter(transaction, key);
      if (before.stored === range.last && before.record?.owner === undefined)
        writeCounter(transaction, key, before, { stored: range.position, record: undefined });
      if (openFrom !== undefined) await writeRecoveryMark(transaction, key, undefined, range.last);
    });
  }

  knownUse(key: Key): CounterUse | undefined {
    return this.#uses.get(key);
  }

  useOf(key: Key): CounterUse {
    let use = this.#uses.get(key);
    if (use === undefined) {
      use = new CounterUse();
      this.#uses.set(key, use);
    }
    return use;
  }
}

export async function overwriteCounter(
  transaction: Transaction,
  key: Key,
  before: StoredCounter,
  value: bigint,
): Promise<void> {
  if (value === 0n && before.stored === 0n) return;
  writeCounter(transaction, key, before, { stored: withinCounterLimit(value), record: undefined });
  await writeRecoveryMark(transaction, key, undefined, value);
}

function positionOf({ position }: CounterState): bigint {
  return position;
}

function isSameRecord(found: OwnerRecord | undefined, known: OwnerRecord | undefined): boolean {
  return found?.owner === known?.owner && found?.epoch === known?.epoch && found?.last === known?.last;
}

/** Returns the highest position that the moves reach from `position`. */
function highestPosition(moves: readonly CounterMove[], position: bigint): bigint {
  return applyMoves(counterStateAt(position), moves).reduce((most, state) => largerId(most, state.position), 1n);
}

/** Concurrent grants to one epoch extend the same range, so the order in which they arrive does not matter. */
function grantToOwner(
  transaction: Transaction,
  batch: MoveBatch,
  before: StoredCounter,
  owner: string,
  { epoch, position, last: granted }: SequenceResponse,
): CounterGrant {
  const ownBase = baseOfEpoch(before, owner, epoch);
  const base = ownBase ?? largerId(before.stored, granted);
  const needed = highestPosition(batch.moves, largerId(base, position));
  if (ownBase !== undefined && needed <= before.stored) return { epoch, base, last: before.stored };
  const last = withinCounterLimit(needed + spareIdCount(FIRST_GRANT_SIZE, needed, batch.counter.max));
  const record = { owner, epoch: `${epoch}`, base: `${base}`, last: `${last}` };
  writeCounter(transaction, batch.counter.key, before, { stored: last, record });
  return { epoch, base, last };
}

/** The latest move is stored too, so that its statement can return unused ids. */
function moveInStore(transaction: Transaction, { counter, moves }: MoveBatch, before: StoredCounter): CounterState[] {
  const { stored, record: found } = before;
  const isLatest = found?.owner === undefined && found?.last === `${stored}`;
  const start = isLatest ? { token: found.epoch, floor: BigInt(found.base), position: stored } : counterStateAt(stored);
  const states = applyMoves(start, moves);
  const { token, floor, position } = defined(states.at(-1), 'a batch has a move');
  const record = { epoch: token, base: `${floor}`, last: `${position}`, unownedUntilMs: found?.unownedUntilMs };
  writeCounter(transaction, counter.key, before, { stored: position, record });
  return states;
}
