/**
 * Runs the side logs, which are additional binlogs that are generated from the same committed transactions as the main
 * binlog. There are two kinds: a binlog in a form that MariaDB can replicate, and "streams" that each hold a subset of
 * the tables, for parallel consumers. The binlog settings define which side logs exist. Each has its own pipeline and
 * files.
 */

import { pause, type Ts, withTimeout } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import { type BinlogSettings, binlogBeginTs, MARIADB_LOG, type SecondaryBinlog } from '../sql/index.ts';
import { IncompleteLog } from './files/recover-log.ts';
import { HistoryLostError } from './history-lost.ts';
import { Pipeline, type PipelineOptions } from './pipeline.ts';
import type { ServedLog } from './serve/served-log.ts';
import { CATCH_UP_TIMEOUT_MS, servePipeline } from './serve-pipeline.ts';
import { copyLogFromPeer, type PeerBinlogNodes } from './take-over.ts';

const RETRY_MS = 2000;

class SecondaryLogWriter {
  readonly side: SecondaryBinlog;
  readonly #options: PipelineOptions;
  readonly #runLoop: Promise<void>;
  #pipeline: Pipeline | undefined;
  #servedLog: ServedLog | undefined;
  hasLostHistory = false;
  /** The files have lost events, so a copy from another node must replace them. */
  #isIncomplete = false;
  #isClosed = false;
  #wakeCallbacks: (() => void)[] = [];

  /** `vacated` resolves when no earlier log of this name uses the directory any more. */
  constructor(options: PipelineOptions, side: SecondaryBinlog, vacated: Promise<void>) {
    this.side = side;
    this.#options = options;
    this.#runLoop = vacated.then(() => this.#run());
  }

  get pipeline(): Pipeline | undefined {
    return this.#pipeline;
  }

  get neededAfter(): Ts {
    return this.#pipeline?.files.neededAfter ?? binlogBeginTs(this.side.start);
  }

  async waitForServedLog(): Promise<ServedLog> {
    if (this.#servedLog === undefined) {
      const opened = new Promise<void>((resolve) => this.#wakeCallbacks.push(resolve));
      await withTimeout(this.#options.env.timers, CATCH_UP_TIMEOUT_MS, opened);
    }
    if (this.#servedLog === undefined)
      throw sqlErrors.binlogLoggingImpossible(`${this.side.name} is not being written`);
    return this.#servedLog;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#pipeline?.close();
    await this.#runLoop;
  }

  async #run(): Promise<void> {
    const { logger, env, others } = this.#options;
    for (let isLogged = false; !this.#isClosed;) {
      try {
        if (this.hasLostHistory && others !== undefined) await this.#copyLogFromPeer(others);
        const pipeline = await this.#open();
        this.hasLostHistory = this.#isIncomplete = false;
        isLogged = false;
        try {
          if (!this.#isClosed) await pipeline.ended;
        } finally {
          if (others !== undefined) this.#servedLog = undefined;
          await pipeline.close();
        }
      } catch (error) {
        if (this.#isClosed) return;
        this.#isIncomplete ||=
          error instanceof IncompleteLog || (error instanceof HistoryLostError && error.hasOtherEvents);
        if ((error instanceof HistoryLostError || this.#isIncomplete) && !this.hasLostHistory) {
          this.hasLostHistory = true;
          if (others !== undefined) continue;
        }
        if (!isLogged)
          logger.error(
            { err: error },
            `failed to write the additional binlog ${this.side.name}; turn it off and on again to restart it`,
          );
        isLogged = this.hasLostHistory;
        // Without a node to copy it from, the operator must switch it off and on again.
        if (this.hasLostHistory && others === undefined) return;
      }
      if (!this.#isClosed) await pause(env.timers, RETRY_MS);
    }
  }

  #copyLogFromPeer({ log }: PeerBinlogNodes): Promise<void> {
    const { name, start } = this.side;
    const own = { name, start, startTs: BigInt(start.after) as Ts, settings: start.settings as BinlogSettings };
    return copyLogFromPeer({ ...this.#options, ...this.#options.env, ...own, isIncomplete: this.#isIncomplete }, log);
  }

  async #open(): Promise<Pipeline> {
    const { name, start, part, syncUuid } = this.side;
    const form = { isForMariaDb: name === MARIADB_LOG, part };
    const settings = start.settings as BinlogSettings;
    const pipeline = await Pipeline.open({ ...this.#options, name, syncUuid, form }, start, settings);
    this.#pipeline = pipeline;
    this.#servedLog = servePipeline(pipeline, this.#options, start.uuid);
    for (const wake of this.#wakeCallbacks.splice(0)) wake();
    return pipeline;
  }
}

export class SecondaryBinlogs {
  readonly #options: PipelineOptions;
  readonly #writersByName = new Map<string, SecondaryLogWriter>();
  /** Serializes the removal of side logs. */
  #pendingReconfiguration: Promise<void> = Promise.resolve();

  /** `options` are those of the main binlog. */
  constructor(options: PipelineOptions) {
    this.#options = options;
  }

  /** Returns the timestamp after which GC must keep changes for the main binlog, which needs `main`, and all side logs. */
  neededAfter(main: Ts): Ts {
    let least = main;
    for (const { neededAfter, hasLostHistory } of this.#writersByName.values())
      if (!hasLostHistory && neededAfter < least) least = neededAfter;
    return least;
  }

  /** The most recently opened pipeline of each side log. */
  get pipelines(): readonly Pipeline[] {
    return [...this.#writersByName.values()].flatMap(({ pipeline }) => pipeline ?? []);
  }

  get haveLostHistory(): boolean {
    return [...this.#writersByName.values()].some(({ hasLostHistory }) => hasLostHistory);
  }

  /** Returns whether this node cannot open the side log with this name or file, because GC has removed its history. */
  hasLostHistoryOf(name: string): boolean {
    return this.#writersByName.get(name.replace(/\.\d+$/, ''))?.hasLostHistory === true;
  }

  /** Opens and closes side logs to match the settings. */
  applySettings({ sides = [] }: Pick<BinlogSettings, 'sides'>): void {
    const isSame = (node: SecondaryLogWriter): boolean =>
      sides.some(({ name, start }) => name === node.side.name && start.after === node.side.start.after);
    for (const [name, node] of this.#writersByName) if (!isSame(node)) this.#drop(name, node);
    for (const side of sides) {
      if (this.#writersByName.has(side.name)) continue;
      const directory = this.#directoryOf(side.name);
      const writer = new SecondaryLogWriter({ ...this.#options, directory }, side, this.#pendingReconfiguration);
      this.#writersByName.set(side.name, writer);
    }
  }

  /** Returns a side log by its name or the name of one of its files, or undefined if there is no such side log. */
  of(name: string): Promise<ServedLog> | undefined {
    return this.#writersByName.get(name.replace(/\.\d+$/, ''))?.waitForServedLog();
  }

  /** Closes the side logs and keeps their files. `applySettings` opens them again. */
  async close(): Promise<void> {
    await this.#pendingReconfiguration;
    await Promise.all([...this.#writersByName.values()].map((node) => node.close()));
    this.#writersByName.clear();
  }

  #directoryOf(name: string): string {
    return sideLogDirectory(this.#options, name);
  }

  #drop(name: string, node: SecondaryLogWriter): void {
    this.#writersByName.delete(name);
    const { env, logger } = this.#options;
    const dropped = async (): Promise<void> => {
      await node.close();
      if (!this.#writersByName.has(name)) await env.disk.remove(this.#directoryOf(name));
    };
    const failed = (err: unknown): void =>
      logger.warn({ err }, `failed to remove the files of the additional binlog ${name} after it was turned off`);
    this.#pendingReconfiguration = this.#pendingReconfiguration.then(dropped).catch(failed);
  }
}

/** Returns whether the name could be that of a side log or one of its files. */
export function mayBeSecondaryLog(name: string): boolean {
  return name.startsWith(MARIADB_LOG) || name.startsWith('stream');
}

export function sideLogDirectory(main: Pick<PipelineOptions, 'directory'>, name: string): string {
  return `${main.directory}-${name}`;
}
