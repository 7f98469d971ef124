/** The steps that age a simulated cluster, one at a time, and the comparison with the models of `support/past/`. */

import { keyOf, prefixRange, type SeededRandom, type TableId } from '../../../base/index.ts';
import { keyRangeTableIds, tableIdOfKey } from '../../../engine/index.ts';
import { discardedRanges } from '../../../sql/metadata/meta-keys.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { allTables } from '../../../sql/schema/catalog/catalog-snapshot.ts';
import { AgedTables, requireOneOf } from '../../support/past/aged-tables.ts';
import { BinlogRecord } from '../../support/past/binlog-record.ts';
import { type ChangeKind, DATABASE, type DatabaseModel, SLOW_KINDS } from '../../support/past/table-changes.ts';
import { isRefusal } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';
import type { AgedDeployment, Connection } from './deployment.ts';

export const AGED_MARKS = [
  'a change',
  'a statement of unknown outcome',
  'a killed statement',
  'dropped tables were collected',
  'a backup',
  'a restore of everything',
  'a restore of a database',
  'a purge of the binlog',
  'a node joined',
] as const;

const SIZES = { rows: 24, tables: 3, partitions: 3 };
const RETRY_MS = 300;
/** After the faults were healed, no request of a failed statement is still on its way for this long. */
const SETTLE_MS = 2000;
/** A dropped table is deleted about this long after the drop. */
const COLLECTION_MS = 32_000;
const LONGEST_KILL_DELAY_MS = 150;
const LIMIT_MS = 180_000;

export class SimulatedPast {
  /** The number of steps that have ended. */
  steps = 0;
  readonly #deployment: AgedDeployment;
  readonly #random: SeededRandom;
  readonly #tables = new AgedTables(SIZES);
  readonly #binlog = new BinlogRecord();
  #backups = 0;
  #lastBackup: { readonly target: string; readonly model: DatabaseModel } | undefined;
  #purgedUpTo: string | undefined;

  /** Each step, with its weight. */
  readonly #steps: Readonly<Record<string, readonly [number, () => Promise<unknown>]>> = {
    change: [24, () => this.#change()],
    'killed change': [2, () => this.#change(SLOW_KINDS, (connection) => this.#kill(connection))],
    'crashed change': [2, () => this.#change(SLOW_KINDS, () => this.#deployment.crash())],
    backup: [2, () => this.#backUp()],
    restore: [3, () => this.#restore()],
    purge: [2, () => this.#purge()],
    restart: [1, () => this.#deployment.restartStore()],
    grow: [2, () => this.#deployment.grow().then(() => this.#mark('a node joined'))],
  };

  constructor(deployment: AgedDeployment) {
    this.#deployment = deployment;
    this.#random = deployment.cluster.world.random.fork();
  }

  /** Makes changes with a backup among them, and waits until the garbage of the first ones is collected. */
  async begin(changes: number): Promise<void> {
    for (let done = 0; done < changes; done++) {
      await this.#change();
      if (done === changes >> 1) await this.#backUp();
    }
    await this.#change(['drop']);
    const discarded = async ({ gateway }: Connection) => (await scanLatest(gateway.storage, discardedRanges)).length;
    await this.#retry('the garbage is not collected', async (connection) => (await discarded(connection)) === 0);
    this.#mark('dropped tables were collected');
    await this.verify();
  }

  /** Takes a random step, possibly crashes a process, and compares. */
  async step(): Promise<void> {
    const names = Object.entries(this.#steps).flatMap(([name, [weight]]) => Array<string>(weight).fill(name));
    const name = names[this.#random.below(names.length)] as string;
    this.#deployment.cluster.trace.note(`step: ${name}`);
    await this.#steps[name]?.[1]();
    const isCrash = this.#random.below(name === 'change' ? 12 : 3) === 0;
    if (isCrash) await this.#deployment.crash();
    if (isCrash || name !== 'change') await this.verify();
    this.steps++;
  }

  /** Compares the tables, and the binlog as far as each node has written it. */
  async verify(): Promise<void> {
    await this.#retry('the tables cannot be compared', ({ run }) => this.#tables.verify(run));
    await this.#retry('the binlog cannot be compared', async (connection) => {
      await this.#compareBinlogs(connection);
      return true;
    });
  }

  /** Requires that all binlog nodes catch up, and that nothing remains of dropped tables and failed statements. */
  async finish(): Promise<void> {
    await this.verify();
    let lack: string | undefined;
    await this.#retry(
      () => `the binlogs stay unequal: ${lack}`,
      async (connection) => {
        await this.#purgeNodes();
        lack = await this.#compareBinlogs(connection);
        return lack === undefined;
      },
    );
    let leftIds: readonly TableId[] = [];
    await this.#retry(
      () => `the keys of the former tables ${leftIds} stay`,
      async ({ gateway: { sql, storage } }) => {
        await sql.catalog.unfinished.collect();
        await sql.catalog.discarded.collect();
        const live = new Set(allTables((await sql.catalog.reload()).databases).flatMap(keyRangeTableIds));
        const stored = (await scanLatest(storage, prefixRange(keyOf('t')))).flatMap(
          ({ key }) => tableIdOfKey(key) ?? [],
        );
        leftIds = [...new Set(stored)].filter((id) => !live.has(id));
        return leftIds.length === 0;
      },
    );
    await this.verify();
  }

  async #change(kinds?: readonly ChangeKind[], interrupt?: (connection: Connection) => Promise<void>): Promise<void> {
    const connection = await this.#deployment.connect();
    const changed = this.#succeeds(() => this.#tables.change(connection.run, this.#random, kinds));
    this.#deployment.cluster.trace.note(this.#tables.lastSql);
    const delayMs = this.#random.below(LONGEST_KILL_DELAY_MS);
    const interrupted = interrupt && this.#deployment.pause(delayMs).then(() => interrupt(connection));
    const [isDone] = await Promise.all([changed, interrupted]);
    if (isDone) return this.#mark('a change');
    await this.#settle();
    await this.verify();
  }

  async #kill({ killQuery }: Connection): Promise<void> {
    if (!this.#tables.isDecided) this.#mark('a killed statement');
    killQuery();
  }

  async #backUp(): Promise<void> {
    const { model } = this.#tables;
    if (model === undefined) return;
    const { run } = await this.#deployment.connect();
    const target = `/backups/${++this.#backups}`;
    // Compression runs in threads, which the simulator does not control.
    if (!(await this.#succeeds(() => run(`BACKUP DATABASE * TO '${target}' COMPRESSION_LEVEL = 0`)))) return;
    this.#lastBackup = { target, model };
    this.#mark('a backup');
  }

  /** The dropped tables may be collected before, during or after the restore, and a crash may interrupt it. */
  async #restore(): Promise<void> {
    const [deployment, random] = [this.#deployment, this.#random];
    if (random.below(2) === 0) await this.#backUp();
    if (this.#lastBackup === undefined) return;
    const { target, model } = this.#lastBackup;
    await this.#changeTo(undefined, `DROP DATABASE IF EXISTS ${DATABASE}`);
    if (this.#tables.model !== undefined) return;
    if (random.below(4) === 0) await deployment.pause(COLLECTION_MS - random.below(4000));
    const isWhole = random.below(3) > 0;
    const crashed = random.below(4) === 0 && deployment.pause(random.below(400)).then(() => deployment.crash());
    await Promise.all([
      this.#changeTo(model, `RESTORE DATABASE ${isWhole ? '*' : DATABASE} FROM '${target}'`),
      crashed,
    ]);
    if (this.#tables.model === model) this.#mark(isWhole ? 'a restore of everything' : 'a restore of a database');
  }

  async #changeTo(after: DatabaseModel, sql: string): Promise<void> {
    const { run } = await this.#deployment.connect();
    const before = this.#tables.model;
    this.#deployment.cluster.trace.note(sql);
    this.#tables.model = after;
    if (await this.#succeeds(() => run(sql))) return;
    await this.#settle();
    await this.#retry('the tables cannot be read', async (connection) => {
      this.#tables.model = await requireOneOf(connection.run, [before, after]);
      return true;
    });
  }

  async #purge(): Promise<void> {
    const { run } = await this.#deployment.connect();
    await this.#succeeds(async () => {
      await run('FLUSH BINARY LOGS');
      const files = await run('SHOW BINARY LOGS');
      const file = String(files[this.#random.below(files.length)]?.[0]);
      if (file > (this.#purgedUpTo ?? '')) this.#purgedUpTo = file;
      await this.#purgeNodes();
      this.#mark('a purge of the binlog');
    });
  }

  async #purgeNodes(): Promise<void> {
    const file = this.#purgedUpTo;
    for (const { host, node } of this.#deployment.binlogNodes) {
      if (file === undefined || node === undefined) continue;
      await this.#succeeds(() => this.#deployment.whileUp(host, host.life, () => node.purge({ file })));
    }
  }

  /** Returns what a node still lacks. */
  async #compareBinlogs({ run }: Connection): Promise<string | undefined> {
    const end = await this.#binlog.readEnd(run);
    const copies = new Map<string, ReadonlyMap<string, Buffer>>();
    for (const node of this.#deployment.binlogNodes)
      copies.set(node.host.name, await this.#deployment.whileUp(node.host, node.host.life, () => node.files()));
    return this.#binlog.compareCopies(copies, end);
  }

  /** Waits until a failed statement has had all the effect that it will have. */
  async #settle(): Promise<void> {
    this.#mark('a statement of unknown outcome');
    this.#deployment.cluster.heal();
    await this.#deployment.pause(SETTLE_MS);
  }

  /** Returns false after an error that a fault can cause. */
  async #succeeds(work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#deployment.cluster.trace.note(String(error).split('\n')[0] as string);
      return false;
    }
  }

  async #retry(failure: string | (() => string), work: (connection: Connection) => Promise<boolean>): Promise<void> {
    const { cluster } = this.#deployment;
    const endMs = cluster.nowMs + LIMIT_MS;
    for (let isDone = false; ; await this.#deployment.pause(RETRY_MS)) {
      const connection = await this.#deployment.connect();
      await this.#succeeds(async () => {
        isDone = await work(connection);
      });
      if (isDone) return;
      check(cluster.nowMs < endMs, typeof failure === 'string' ? () => failure : failure);
    }
  }

  #mark(mark: (typeof AGED_MARKS)[number]): void {
    this.#deployment.cluster.trace.mark(mark);
  }
}
