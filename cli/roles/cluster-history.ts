/**
 * Follows the history of a cluster across unsafe recoveries. PD records that a recovery may have lost transactions. The
 * first process that sees this gives the cluster a new server UUID, and every process drops what it derived from the
 * change feed.
 */

import { type Disk, keyOf, maxOfTs, PeriodicTask, pause, type Ts } from '../../base/index.ts';
import { HistoryForkedError } from '../../binlog/index.ts';
import type { History, HistorySource } from '../../binlog/remote/index.ts';
import { PdError, type RecoveryRecord } from '../../pd/index.ts';
import { inTransaction, renewServerUuid, serverUuid, skipLostIds } from '../../sql/index.ts';
import { type ChangeFeed, readRecordedSafePoint, TransactionError } from '../../tikv-lite/index.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { removeBinlogNode } from './binlog-members.ts';

const POLL_MS = 2000;
const RETRY_MS = 200;

export class ClusterHistory implements HistorySource {
  readonly #cluster: StorageAccess;
  readonly #listeners = new Set<(history: History) => void>();
  readonly #pollTask: PeriodicTask;
  #history: History | undefined;
  /** The fork that `#history` reflects. */
  #forkId: number | undefined;

  private constructor(cluster: StorageAccess) {
    this.#cluster = cluster;
    const round = async (): Promise<void> => void (await this.current());
    this.#pollTask = new PeriodicTask({ timers: cluster.timers, intervalMs: POLL_MS, round });
  }

  /** Waits for as long as the cluster is unreachable or is being recovered. */
  static async open(cluster: StorageAccess): Promise<ClusterHistory> {
    const history = new ClusterHistory(cluster);
    while ((await history.current()) === undefined) await pause(cluster.timers, RETRY_MS);
    if (cluster.storage.isTikv !== true) history.#pollTask.start();
    return history;
  }

  close(): void {
    this.#pollTask.close();
  }

  /** Returns a function that removes the listener. */
  onFork(listener: (history: History) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async gcSafePoint(): Promise<Ts> {
    const { pd, storage } = this.#cluster;
    // A recovery may have rebuilt PD with an older safe point.
    return maxOfTs((await pd.getGcState()).txnSafePoint, await readRecordedSafePoint(storage));
  }

  async current(): Promise<History | undefined> {
    try {
      const recovery = await this.#lastRecovery();
      if (recovery?.endedAtMs === null) return undefined;
      if (this.#history === undefined || recovery?.fork?.id !== this.#forkId) await this.#load(recovery);
      return this.#history;
    } catch (error) {
      if (error instanceof PdError || error instanceof TransactionError) return undefined;
      throw error;
    }
  }

  async #lastRecovery(): Promise<RecoveryRecord | null> {
    const { pd, storage } = this.#cluster;
    if (storage.isTikv === true) return null;
    return pd.ask({ kind: 'recovery' });
  }

  async #load(recovery: RecoveryRecord | null): Promise<void> {
    const { storage, random } = this.#cluster;
    const fork = recovery?.fork;
    if (recovery !== null && fork !== undefined) await this.#beginHistory(recovery);
    const history = { serverUuid: await serverUuid(storage, random), hasLostRegions: fork?.hasLostRegions === true };
    const hasForked = history.serverUuid !== this.#history?.serverUuid;
    [this.#history, this.#forkId] = [history, fork?.id];
    if (hasForked) for (const listener of [...this.#listeners]) listener(history);
  }

  /** Renews the server UUID and skips the lost table ids, once for each fork. */
  async #beginHistory({ fork, lostStores }: RecoveryRecord): Promise<void> {
    const { pd, storage, random } = this.#cluster;
    const key = keyOf(`mshoal:history:${fork?.id}`);
    if ((await storage.getLatest(key)) !== undefined) return;
    // A lost node had its binlog node at the address of its store.
    const stores = await pd.getAllStores({ includeTombstones: true });
    const inUse = new Set(stores.flatMap(({ state, address }) => (state === 'tombstone' ? [] : [address])));
    for (const { storeId, address } of stores)
      if (lostStores.includes(storeId) && !inUse.has(address)) await removeBinlogNode(pd, storage, address);
    await inTransaction(storage, async (transaction) => {
      if ((await transaction.get(key)) !== undefined) return;
      transaction.put(key, Buffer.from(String(transaction.startTs)));
      renewServerUuid(transaction, random);
      await skipLostIds(transaction);
    });
  }

  /** Returns a feed whose subscriptions fail at a fork, so that columnar replicas are rebuilt. */
  untilFork(feed: ChangeFeed): ChangeFeed {
    return {
      subscribe: (request) => {
        const subscription = feed.subscribe(request);
        const forget = this.onFork(() => request.failed(new HistoryForkedError()));
        return {
          get resolvedTs() {
            return subscription.resolvedTs;
          },
          get holdUp() {
            return subscription.holdUp;
          },
          waitForResolvedTs: (ts) => subscription.waitForResolvedTs(ts),
          close: () => {
            forget();
            subscription.close();
          },
        };
      },
    };
  }

  /** Removes the saved columnar replicas in `directory` if they are from before the last fork. */
  async discardAbandonedReplicas(disk: Disk, directory: string): Promise<void> {
    if (this.#forkId === undefined) return;
    const [path, current] = [`${directory}.history`, Buffer.from(`${this.#forkId}\n`)];
    const saved = await disk.readFile(path);
    if (saved !== undefined && current.equals(saved)) return;
    await disk.remove(directory);
    await disk.replaceFile(path, current);
  }
}
