/** A gateway that increments a counter in each of several regions, and records when that last succeeded. */

import { defined, keyOf, pause } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { ClientProcess } from '../cluster/client-process.ts';
import { Host } from '../cluster/host.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { check } from '../support/outcome.ts';
import { bytesOf, TRANSACTION_MEMORY, textOf, toldBy } from '../workload/workload.ts';

export const COUNTERS: readonly string[] = ['apple', 'lemon', 'peach'];
const THINKING_MS = 1000;

export class Writers {
  acknowledged = 0;
  /** The transactions that failed. */
  failures = 0;
  readonly #cluster: ClusterWorld;
  readonly #client: ClientProcess;
  /** For each counter, when the last acknowledged transaction began, and how long it took. */
  readonly #last = new Map<string, { readonly beganMs: number; readonly tookMs: number }>();

  constructor(cluster: ClusterWorld) {
    this.#cluster = cluster;
    this.#client = new ClientProcess({
      host: cluster.nodes[0]?.host ?? new Host(cluster.world, 'gateway'),
      ownStore: () => cluster.nodes[0]?.store.life?.own,
      fabric: cluster.fabric,
      pd: cluster.pd,
      hostOf: (storeId) => cluster.store(storeId)?.host,
      serviceOf: (storeId) => cluster.store(storeId)?.life?.kv,
      marks: cluster.marks,
      traced: (text) => cluster.trace.digest(text),
      neededAfter: () => undefined,
    });
  }

  start(): void {
    const [node] = this.#cluster.nodes;
    if (node !== undefined)
      node.gateway = { host: node.host, boot: async () => this.start(), crash: () => this.#client.crash() };
    this.#client.boot({ collects: false });
    const storage = defined(this.#client.storage, 'the gateway runs');
    for (const name of COUNTERS) this.#count(storage, name).catch((error: unknown) => this.#cluster.fail(error));
  }

  /** Returns whether each counter has had a write that began after `sinceMs` and took at most `limitMs`. */
  haveWritten(sinceMs: number, limitMs: number): boolean {
    return COUNTERS.every((name) => {
      const last = this.#last.get(name);
      return last !== undefined && last.beganMs >= sinceMs && last.tookMs <= limitMs;
    });
  }

  async #count(storage: Storage, name: string): Promise<void> {
    const { machine, random } = this.#client.host;
    for (let acknowledged = 0; ; await pause(machine.timers, random.below(THINKING_MS))) {
      const beganMs = this.#cluster.nowMs;
      try {
        const txn = storage.begin(await storage.currentTs(), {
          mode: 'optimistic',
          maxMemoryBytes: TRANSACTION_MEMORY,
        });
        const found = Number(textOf(await txn.get(keyOf(name))) ?? 0);
        const least = acknowledged;
        check(found >= least, () => `${name} is ${found}, although ${least} was acknowledged`);
        txn.put(keyOf(name), bytesOf(String(found + 1)));
        await txn.commit();
        acknowledged = found + 1;
        this.acknowledged++;
        this.#last.set(name, { beganMs, tookMs: this.#cluster.nowMs - beganMs });
      } catch (error) {
        toldBy(error);
        this.failures++;
      }
    }
  }
}
