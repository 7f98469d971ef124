/** The comparison with three simulated nodes, whose id counters may get gaps. */

import assert from 'node:assert/strict';
import { defined } from '../../base/index.ts';
import { fullIdSeries } from '../../sql/coordination/ids/id-series.ts';
import { allTables } from '../../sql/schema/catalog/catalog-snapshot.ts';
import { Comparison } from './comparison.ts';
import type { Deployment } from './deployment.ts';
import { SingleServer } from './single-server.ts';
import { NODES, type Shape, ThreeNodes } from './three-nodes.ts';

/** A sequencer's reserve has an absolute limit, and one relative to the column's range. */
const MAX_RESERVE = 1000n;
const RANGE_PER_RESERVED_ID = 256n;
/** The ids that a failed statement of the workload has returned are lost together with the reserve. */
const MAX_RETURNED_IDS = 40n;

export class NodesComparison extends Comparison<SingleServer, ThreeNodes> {
  /** The PD leader when the counters were last aligned. */
  #pdLeader: unknown;

  constructor(seed: number, shape: Shape) {
    super(seed, new SingleServer(seed), new ThreeNodes(seed, shape));
  }

  override async compare(what: string, observe: (on: Deployment) => Promise<string>): Promise<string> {
    if (this.cluster.world.pd.driver !== this.#pdLeader) await this.alignIdCounters();
    return super.compare(what, observe);
  }

  /** The loss of a sequencer may leave small gaps in the ids. This checks their size, and repeats them on the server. */
  async alignIdCounters(): Promise<void> {
    const { single, cluster } = this;
    const [own, shared] = [single.layer().catalog, cluster.layer(cluster.available[0] ?? 0).catalog];
    await cluster.settle(Promise.resolve(shared.storage.currentTs()));
    for (const table of allTables(own.snapshot().databases)) {
      const column = table.columns.find(({ autoIncrement }) => autoIncrement);
      if (column === undefined || (table.options['auto_id_cache'] ?? '1') !== '1') continue;
      const database = own.snapshot().databaseOf(table)?.info.name ?? '';
      const twin = defined(shared.snapshot().table(database, table.name), 'both have the same tables');
      // A gateway that has failed loses its counters only when another one asks for them.
      if (cluster.shape === 'tikv' && cluster.available.length < NODES.length)
        await cluster.settle(shared.ids.release(twin));
      const expected = await single.settle(Promise.resolve(own.ids.peek(table)));
      const actual = await cluster.settle(Promise.resolve(shared.ids.peek(twin)));
      if (actual === expected) continue;
      this.note(`the next id of ${table.name} is ${actual} instead of ${expected}`);
      const gap = actual - expected;
      const reserve = gap - MAX_RETURNED_IDS;
      assert.ok(
        gap > 0n && reserve <= MAX_RESERVE && reserve <= fullIdSeries(column.type).max / RANGE_PER_RESERVED_ID,
        `a gap of ${gap} ids in ${table.name}`,
      );
      await single.settle(Promise.resolve(own.ids.advancePast(table, actual - 1n)));
    }
    this.#pdLeader = cluster.world.pd.driver;
  }
}
