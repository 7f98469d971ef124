/**
 * The columnar copies that this server keeps: one of each table that is to have some, all in one process of their own. It is
 * started with the first of them and replaced when it dies; its copies are made anew then.
 */

import { join } from 'node:path';
import {
  type Env,
  PeriodicTask,
  type Processes,
  type TemporaryFiles,
  type TimerHandle,
  type Ts,
  within,
} from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { ChangeFeed, Storage } from '../../tikv-lite/index.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { columnarReplicasOf } from '../catalog/columnar-replicas.ts';
import { isTemporaryTable } from '../catalog/temporary-ids.ts';
import { ColumnsUnavailable } from '../offload/failure.ts';
import { HelperHost } from '../offload/helper-host.ts';
import { ReadDesk } from '../offload/read-proxy.ts';
import type { ColumnarStatus, CopyStatus } from '../session/columnar-status.ts';
import { AutomaticTables, type Budget } from './automatic-tables.ts';
import { decodeCopied, tableOfFiles } from './copy-frames.ts';
import { FIRST_RETRY_MS, LINGER_MS, LOOK_MS, MAX_RETRY_MS, STEADY_MS, STOPPING_MS, TRIM_MS } from './limits.ts';
import type { NodeTable } from './nodes/node-status.ts';
import { type Share, shareText } from './share.ts';
import { TableCopy } from './table-copy.ts';

export interface ColumnarSettings {
  readonly feed: ChangeFeed;
  readonly processes: Processes;
  /** What the process runs; it makes a `Helper` with `ColumnCopies`. */
  readonly script: string;
  readonly heapMegabytes: number;
  /** What all copies may take together, beside the heap. One that would take more fails; its table is read from the rows. */
  readonly copiesMegabytes: number;
  readonly temporaryDirectory: string;
  /** Where copies outlive a restart; nobody else writes there. Without it they are made anew. */
  readonly directory?: string | undefined;
  /** Of the rows of each table, those that are kept here; absent: all of them. */
  readonly share?: Share | undefined;
  /** Where large transactions wait until they are decided; without it copies are behind while those commit. */
  readonly temporaryFiles?: TemporaryFiles | undefined;
  /** Tables that are often read whole get copies by themselves, which together stay within this. */
  readonly automatic?: Budget | undefined;
  /** Told of copies that nobody asked for, as they come and go. */
  readonly onAutomatic?: ((table: string, hasCopy: boolean, reason: string) => void) | undefined;
  /** Told of copies that failed, and why. They are made anew. */
  readonly onFailure?: ((table: string, reason: string) => void) | undefined;
}

/** How long a query waits for its copies. */
export interface Patience {
  readonly limitMs: number;
  /** Asked every now and then. */
  checkInterrupted(): void;
}

interface Kept {
  readonly number: number;
  readonly copy: TableCopy;
}

export class ColumnarReplicas implements ColumnarStatus {
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #catalog: Catalog;
  readonly #settings: ColumnarSettings;
  /** By table id. */
  readonly #copies = new Map<number, Kept>();
  readonly #byNumber = new Map<number, TableCopy>();
  /** Tables whose copy failed, until it is made again. */
  readonly #failures = new Map<number, { readonly count: number; readonly timer: TimerHandle }>();
  /** Tables that get copies without being asked for; undefined: none do. */
  readonly #automatic: AutomaticTables | undefined;
  readonly #trims: PeriodicTask;
  readonly #releaseHistory: (() => void) | undefined;
  #host: HelperHost | undefined;
  /** Ends the process that has no copies. */
  #lingering: TimerHandle | undefined;
  #lastNumber = 0;
  #processes = 0;
  #isClosed = false;
  #isResting = false;
  /** Changes when a table has got its copy or lost it. */
  epoch = 0;

  constructor(env: Env, storage: Storage, catalog: Catalog, settings: ColumnarSettings) {
    this.#env = env;
    this.#storage = storage;
    this.#catalog = catalog;
    this.#settings = settings;
    this.#automatic = settings.automatic && new AutomaticTables(settings.automatic);
    this.#trims = new PeriodicTask({ timers: env.timers, intervalMs: TRIM_MS, round: () => this.#trim() });
    if (this.#automatic !== undefined) this.#trims.start();
    this.#releaseHistory = storage.garbage?.holdAt(() => this.reachedTs);
    catalog.onChange = () => this.#follow();
    this.#follow();
    void this.#removeOldFiles();
  }

  /** Tables that are to have a copy, by id. */
  #wanted(): Map<number, TableInfo> {
    const wanted = new Map<number, TableInfo>();
    if (this.#isResting) return wanted;
    for (const { tables } of this.#catalog.snapshot().databases.values()) {
      for (const table of tables.values()) if (this.#isWanted(table)) wanted.set(table.id, table);
    }
    return wanted;
  }

  #isWanted(table: TableInfo): boolean {
    return columnarReplicasOf(table) > 0 || this.isAutomatic(table.id);
  }

  /** Those of copies that were given up when nobody was there to remove them; copies that nobody asked for go on. */
  async #removeOldFiles(): Promise<void> {
    const { directory } = this.#settings;
    const { disk } = this.#env;
    if (directory === undefined || this.#isClosed) return;
    try {
      for (const name of await disk.list(directory)) {
        const table = tableOfFiles(name);
        if (table === undefined || this.#wanted().has(table)) continue;
        if (this.#resumes(table)) continue;
        await disk.remove(join(directory, name));
      }
    } catch {
      // There are none yet, or they stay.
    }
  }

  /** Begins and ends copies as the schema wants them. */
  #follow(): void {
    if (this.#isClosed) return;
    const wanted = this.#wanted();
    for (const [id, { copy }] of this.#copies) {
      const table = wanted.get(id);
      if (table !== undefined) copy.define(table);
      else this.#drop(id, true);
    }
    for (const [id, { timer }] of this.#failures) {
      if (wanted.has(id)) continue;
      timer.cancel();
      this.#failures.delete(id);
    }
    this.#automatic?.keepOnly((id) => this.#catalog.snapshot().tableById(id) !== undefined);
    for (const table of wanted.values()) {
      if (!this.#copies.has(table.id) && !this.#failures.has(table.id)) this.#make(table, 0);
    }
    if (wanted.size > 0) this.#keepProcess();
    else if (this.#host !== undefined) this.#lingering ??= this.#env.timers.after(LINGER_MS, () => this.#endProcess());
  }

  /** Others have the copies: none are kept here. */
  rest(isResting: boolean): void {
    this.#isResting = isResting;
    this.#follow();
  }

  #make(table: TableInfo, failures: number): void {
    const number = ++this.#lastNumber;
    const host = this.#running();
    const copy = new TableCopy(table, {
      env: this.#env,
      storage: this.#storage,
      feed: this.#settings.feed,
      temporaryFiles: this.#settings.temporaryFiles,
      mayResume: failures === 0 && this.#settings.directory !== undefined,
      send: (...parts) => host.tellCopy(number, ...parts),
      failed: (reason, readyMs) => this.#failed(copy.table, reason, readyMs > STEADY_MS ? 0 : failures),
    });
    this.#copies.set(table.id, { number, copy });
    this.#byNumber.set(number, copy);
    void copy.start().then(() => {
      if (copy.isReady) this.epoch++;
    });
  }

  #failed(table: TableInfo, reason: string, failures: number): void {
    this.#drop(table.id);
    if (this.#isClosed) return;
    this.#settings.onFailure?.(table.name, reason);
    const nowMs = this.#env.clock.monotonicMs();
    if (columnarReplicasOf(table) > 0) this.#change((automatic) => automatic.giveWay(nowMs));
    else this.#change((automatic) => automatic.end(table.id, reason, nowMs));
    const delayMs = Math.min(FIRST_RETRY_MS * 2 ** failures, MAX_RETRY_MS);
    const timer = this.#env.timers.after(delayMs, () => {
      this.#failures.delete(table.id);
      const now = this.#catalog.snapshot().tableById(table.id);
      if (now !== undefined && this.#isWanted(now)) this.#make(now, failures + 1);
    });
    this.#failures.set(table.id, { count: failures + 1, timer });
  }

  #drop(tableId: number, isUnwanted = false): void {
    const kept = this.#copies.get(tableId);
    if (kept === undefined) return;
    this.#copies.delete(tableId);
    kept.copy.end(isUnwanted);
    this.#byNumber.delete(kept.number);
    this.epoch++;
  }

  // ---- copies that nobody asked for -----------------------------------------------------------------------------------

  isAutomatic(tableId: number): boolean {
    return this.#automatic?.has(tableId) === true;
  }

  /** Whether it pays to `note` what queries read. */
  get isWatching(): boolean {
    return this.#automatic !== undefined;
  }

  /** A query over many rows reads these tables, from rows or from columns. */
  note(tables: readonly number[], rows: number): void {
    const nowMs = this.#env.clock.monotonicMs();
    const catalog = this.#catalog.snapshot();
    const known = tables.flatMap((id) => catalog.tableById(id) ?? []);
    const unasked = known.filter((table) => columnarReplicasOf(table) === 0 && !isTemporaryTable(table));
    if (unasked.length === 0) return;
    this.#change((automatic) => {
      automatic.note({ tables: unasked.map(({ id }) => id), rows }, nowMs);
      for (const { id, columns } of unasked) {
        const size = { rows: this.#catalog.statistics.rows(id) ?? 0, columns: columns.length };
        automatic.begin(id, size, nowMs);
      }
    });
  }

  #resumes(tableId: number): boolean {
    const table = this.#catalog.snapshot().tableById(tableId);
    if (table === undefined || this.#automatic === undefined) return false;
    this.#change((automatic) => automatic.resume(table.id, this.#env.clock.monotonicMs()));
    return true;
  }

  #trim(): void {
    const sizes = new Map([...this.#copies].flatMap(([id, { copy }]) => (copy.size ? [[id, copy.size] as const] : [])));
    this.#change((automatic) => automatic.trim(sizes, this.#env.clock.monotonicMs()));
  }

  /** Begins and ends copies as `decide` wants it. */
  #change(decide: (automatic: AutomaticTables) => void): void {
    const automatic = this.#automatic;
    if (automatic === undefined || this.#isClosed) return;
    const before = automatic.copied();
    decide(automatic);
    const after = automatic.copied();
    const changed = [...new Set([...before, ...after])].filter((id) => before.has(id) !== after.has(id));
    if (changed.length === 0) return;
    for (const id of changed) {
      const name = this.#catalog.snapshot().tableById(id)?.name;
      if (name !== undefined) this.#settings.onAutomatic?.(name, after.has(id), automatic.reasonOf(id) ?? '');
    }
    this.#follow();
  }

  // ---- the process ----------------------------------------------------------------------------------------------------

  #running(): HelperHost {
    if (this.#host !== undefined) return this.#host;
    const {
      processes,
      script,
      heapMegabytes,
      copiesMegabytes,
      temporaryDirectory,
      directory: kept,
      share,
    } = this.#settings;
    const directory = `${temporaryDirectory}/columnar-${++this.#processes}`;
    const process = processes.start(
      script,
      heapMegabytes,
      directory,
      String(copiesMegabytes),
      kept ?? '',
      share === undefined ? '' : shareText(share),
    );
    void process.ending.then(() => {
      this.#env.disk.remove(directory).catch(() => undefined);
      void this.#removeOldFiles();
    });
    const host = new HelperHost(this.#env, process, new ReadDesk(this.#env), (_, queries, error) => {
      for (const query of queries) query.end(new ColumnsUnavailable(error.message));
      // One that nobody wanted any more ends beside the next one, which has the copies.
      if (this.#host !== host) return;
      this.#host = undefined;
      for (const { copy } of [...this.#copies.values()]) copy.fail(error);
    });
    host.stoppingMs = STOPPING_MS;
    host.onCopied = (number, body) => {
      const copy = this.#byNumber.get(number);
      copy?.copied(decodeCopied(body));
      if (copy !== undefined && this.isAutomatic(copy.table.id)) this.#trim();
    };
    this.#host = host;
    return host;
  }

  #keepProcess(): void {
    this.#lingering?.cancel();
    this.#lingering = undefined;
  }

  #endProcess(): void {
    this.#keepProcess();
    const host = this.#host;
    this.#host = undefined;
    host?.kill();
  }

  get processId(): number | undefined {
    return this.#host?.processId;
  }

  // ---- readers --------------------------------------------------------------------------------------------------------

  /** Copies that went on with their files. */
  get resumed(): number {
    return [...this.#copies.values()].filter(({ copy }) => copy.hasResumed).length;
  }

  get readyCount(): number {
    return [...this.#copies.values()].filter(({ copy }) => copy.isReady).length;
  }

  /** What was committed up to then all ready copies have; undefined where there is none. */
  get reachedTs(): Ts | undefined {
    let reached: Ts | undefined;
    for (const { copy } of this.#copies.values()) {
      const { reachedTs } = copy;
      if (copy.isReady && reachedTs !== undefined)
        reached = reached === undefined || reachedTs < reached ? reachedTs : reached;
    }
    return reached;
  }

  /** What there is here, for others. */
  tables(): readonly NodeTable[] {
    return [...this.#copies].map(([id, { copy }]) => ({
      id,
      isAvailable: copy.isReady,
      loadedRows: copy.loadedRows,
      memoryBytes: copy.size?.memoryBytes ?? 0,
      diskBytes: copy.size?.diskBytes ?? 0,
    }));
  }

  isReady(tableId: number): boolean {
    return this.#copies.get(tableId)?.copy.isReady === true;
  }

  statusOf(table: TableInfo): CopyStatus {
    const copy = this.#copies.get(table.id)?.copy;
    const { memoryBytes = 0, diskBytes = 0 } = copy?.size ?? {};
    const reason = columnarReplicasOf(table) > 0 ? undefined : this.#automatic?.reasonOf(table.id);
    return {
      isAvailable: copy?.isReady === true,
      progress: copy === undefined ? 0 : this.#progressOf(copy),
      isAutomatic: this.isAutomatic(table.id),
      reason,
      memoryBytes,
      diskBytes,
    };
  }

  #progressOf({ isReady, loadedRows, table }: TableCopy): number {
    const rows = this.#catalog.statistics.rows(table.id) ?? 0;
    return isReady ? 1 : Math.min(0.99, loadedRows / Math.max(1, rows));
  }

  /**
   * Answers the process once the copies have what was committed up to `ts`. Rejects with ColumnsUnavailable where one has
   * ended, or does not get there in time, and with what `checkInterrupted` throws.
   */
  async reach(tables: readonly number[], ts: Ts, { limitMs, checkInterrupted }: Patience): Promise<HelperHost> {
    const copies = tables.map((id) => this.#copies.get(id)?.copy);
    const host = this.#host;
    if (host === undefined || copies.some((copy) => copy?.isReady !== true)) {
      throw new ColumnsUnavailable('a table has no columnar copy now');
    }
    const reached = Promise.all(copies.map(async (copy) => copy?.reach(ts))).then(
      () => true,
      () => false,
    );
    const { clock, timers } = this.#env;
    const endMs = clock.monotonicMs() + limitMs;
    for (;;) {
      const isThere = await within(timers, LOOK_MS, reached);
      if (isThere === true) return host;
      checkInterrupted();
      const isLate = isThere === undefined && clock.monotonicMs() > endMs;
      if (isLate || isThere === false) throw new ColumnsUnavailable('a columnar copy is behind');
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#trims.close();
    this.#releaseHistory?.();
    this.#catalog.onChange = undefined;
    for (const { timer } of this.#failures.values()) timer.cancel();
    for (const id of [...this.#copies.keys()]) this.#drop(id);
    this.#endProcess();
  }
}
