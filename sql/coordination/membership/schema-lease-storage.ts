/**
 * A storage wrapper that enforces the schema lease of a gateway in a cluster. Reads and commits succeed only while the
 * lease guarantees that the gateway's schema is compatible with the one that other gateways write under.
 */

import { isPromise, type Key, type KeyRange, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type {
  BulkWrite,
  BulkWriteOptions,
  ChangeNotices,
  ConflictBackOff,
  GarbageCollection,
  PreparedTransactions,
  ReadOptions,
  Snapshot,
  Storage,
  Transaction,
  TransactionOptions,
} from '../../../tikv-lite/index.ts';
import type { GatewayLease } from './gateway-lease.ts';

type SchemaLease = Pick<GatewayLease, 'commitBound' | 'leaseCovers' | 'isLeaseValid' | 'extendLease'>;

export class SchemaLeaseStorage implements Storage {
  readonly #storage: Storage;
  readonly #lease: SchemaLease;

  constructor(storage: Storage, lease: SchemaLease) {
    this.#storage = storage;
    this.#lease = lease;
  }

  get isTikv(): boolean {
    return this.#storage.isTikv === true;
  }

  get garbage(): GarbageCollection | undefined {
    return this.#storage.garbage;
  }

  /** Finishing a prepared transaction needs no lease, because DDL waits for its record. */
  get prepared(): PreparedTransactions | undefined {
    return this.#storage.prepared;
  }

  get notices(): ChangeNotices | undefined {
    return this.#storage.notices;
  }

  get pushesDown(): boolean {
    return this.#storage.pushesDown === true;
  }

  get coprocessor(): Storage['coprocessor'] {
    return this.#storage.coprocessor;
  }

  outageCause(): string | undefined {
    return this.#storage.outageCause?.();
  }

  /** Returns a timestamp at which the local schema is valid. */
  currentTs(): ValueOrPromise<Ts> {
    const ts = this.#storage.currentTs();
    return isPromise(ts) ? ts.then((late) => this.#ensureLeaseCovers(late)) : this.#ensureLeaseCovers(ts);
  }

  /**
   * A timestamp outside the lease is discarded and fetched again after renewal, because the schema may have changed.
   */
  #ensureLeaseCovers(ts: Ts): ValueOrPromise<Ts> {
    return this.#lease.leaseCovers(ts) ? ts : this.#lease.extendLease(ts).then((readTs) => readTs ?? this.currentTs());
  }

  snapshot(ts: Ts, reads?: ReadOptions): Snapshot {
    return this.#storage.snapshot(ts, reads);
  }

  begin(startTs: Ts, options: TransactionOptions): Transaction {
    return this.#storage.begin(startTs, { ...options, commitBound: this.#lease.commitBound });
  }

  newBackOff(): ConflictBackOff | undefined {
    return this.#storage.newBackOff?.();
  }

  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite {
    return this.#storage.beginBulkWrite(ts, { ...options, commitBound: this.#lease.commitBound });
  }

  /** Returns only while the lease is valid. The caller must check whether the schema changed meanwhile. */
  getLatest(key: Key, checkInterrupted?: () => void): ValueOrPromise<Uint8Array | undefined> {
    const value = this.#storage.getLatest(key, checkInterrupted);
    if (this.#lease.isLeaseValid() && !isPromise(value)) return value;
    return Promise.resolve(value).then((late) => this.#valueAfterLeaseCheck(late));
  }

  #valueAfterLeaseCheck(value: Uint8Array | undefined): ValueOrPromise<Uint8Array | undefined> {
    if (this.#lease.isLeaseValid()) return value;
    return Promise.resolve(this.currentTs()).then(() => value);
  }

  destroyRange(range: KeyRange): Promise<void> {
    return this.#storage.destroyRange(range);
  }

  close(): Promise<void> {
    return this.#storage.close();
  }
}
