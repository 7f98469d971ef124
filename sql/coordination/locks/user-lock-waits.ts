/**
 * Detects deadlocks between user-level locks (GET_LOCK) across gateways. One KV record lists the connections that wait
 * for a lock while they hold another. A connection adds itself in a transaction that first follows the chain of holders
 * and their waits. These transactions conflict with each other, so exactly one member of a cycle finds it.
 */

import { type Env, keyOf, pause, recoverWith, reportIfBug } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Reader, Storage } from '../../../tikv-lite/index.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import { gatewayKey } from '../membership/gateway-records.ts';

/** No lock has the empty name, so this key is free. */
const WAITS_KEY = keyOf('mshoal:user-lock:');
const RETRY_MS = 1000;

interface Wait {
  readonly gatewayId: string;
  readonly connectionId: number;
  readonly name: string;
}

export interface UserLockWaitsOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly lease: Pick<GatewayLease, 'gatewayId' | 'isRegistered'>;
  readonly holderIn: (reader: Reader, name: string) => Promise<number | null>;
}

export class UserLockWaits {
  readonly #options: UserLockWaitsOptions;
  /** The waits of this gateway's connections. Every write of the record replaces the gateway's entries with these. */
  readonly #localWaits = new Map<number, string>();
  /** The last write. A gateway writes the record serially, so that its connections do not conflict. */
  #pendingWrite: Promise<unknown> = Promise.resolve();
  #isRetrying = false;

  constructor(options: UserLockWaitsOptions) {
    this.#options = options;
  }

  /** Records a wait, unless it is recorded already. Throws 3058 if it would close a cycle. */
  async begin(connectionId: number, name: string): Promise<void> {
    if (this.#localWaits.has(connectionId)) return;
    const { gatewayId } = this.#options.lease;
    if (!(await this.#writeWaitsRecord({ gatewayId, connectionId, name }))) throw sqlErrors.userLockDeadlock();
  }

  /** Removes the connection's wait, if it has one. A failure is retried in the background. */
  async end(connectionId: number): Promise<void> {
    if (this.#localWaits.delete(connectionId) && !(await this.#tryWrite())) void this.#retryWrite();
  }

  #tryWrite(): Promise<boolean> {
    return this.#writeWaitsRecord(undefined).catch(recoverWith(() => false));
  }

  async #retryWrite(): Promise<void> {
    if (this.#isRetrying) return;
    const { env, lease } = this.#options;
    this.#isRetrying = true;
    do await pause(env.timers, RETRY_MS);
    while (lease.isRegistered && !(await this.#tryWrite()));
    this.#isRetrying = false;
  }

  /** Returns false, and leaves `added` out, if it closes a cycle. */
  #writeWaitsRecord(added: Wait | undefined): Promise<boolean> {
    const written = this.#pendingWrite.then(() => this.#writeWaitsRecordNow(added));
    this.#pendingWrite = written.catch(reportIfBug);
    return written;
  }

  async #writeWaitsRecordNow(added: Wait | undefined): Promise<boolean> {
    const { storage, lease } = this.#options;
    const { gatewayId } = lease;
    let isDeadlock = false;
    await inTransaction(storage, async (transaction) => {
      if (added !== undefined) this.#localWaits.set(added.connectionId, added.name);
      const own = [...this.#localWaits].map(([connectionId, name]): Wait => ({ gatewayId, connectionId, name }));
      const waits = [...(await this.#readOtherGatewayWaits(transaction)), ...own];
      isDeadlock = added !== undefined && (await this.#closesCycle(transaction, waits, added));
      if (added !== undefined && isDeadlock) this.#localWaits.delete(added.connectionId);
      else if (waits.length === 0) transaction.delete(WAITS_KEY);
      else transaction.put(WAITS_KEY, encodeRecord(waits));
    });
    return !isDeadlock;
  }

  /** Returns the waits on other gateways, without those of gateways that have left the cluster. */
  async #readOtherGatewayWaits(reader: Reader): Promise<readonly Wait[]> {
    const waits = (await readRecord<readonly Wait[]>(reader, WAITS_KEY)) ?? [];
    const others = new Set(waits.map(({ gatewayId }) => gatewayId));
    others.delete(this.#options.lease.gatewayId);
    for (const gatewayId of others) {
      if ((await reader.get(gatewayKey(gatewayId))) === undefined) others.delete(gatewayId);
    }
    return waits.filter(({ gatewayId }) => others.has(gatewayId));
  }

  async #closesCycle(reader: Reader, waits: readonly Wait[], added: Wait): Promise<boolean> {
    const unvisited = new Map(waits.map(({ connectionId, name }) => [connectionId, name]));
    for (let name: string | undefined = added.name; name !== undefined;) {
      const holder = await this.#options.holderIn(reader, name);
      if (holder === null) return false;
      if (holder === added.connectionId) return true;
      name = unvisited.get(holder);
      unvisited.delete(holder);
    }
    return false;
  }
}
