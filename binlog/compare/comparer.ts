/**
 * Compares the logs of a binlog node with those of the other nodes, withholds a log whose copy may be wrong, and rebuilds
 * it on request. The node goes on writing a withheld log, because the operator may choose that copy as the right one.
 */

import {
  type Env,
  hasFeature,
  type Logger,
  messageOf,
  PeriodicTask,
  randomHex,
  reportIfBug,
  withTimeout,
} from '../../base/index.ts';
import { type binlogpb, RpcError } from '../../base/rpc/index.ts';
import { type SqlError, sqlErrors } from '../../engine/index.ts';
import { BINLOG_DIFFERS, readActiveVersion } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import type { BinlogNode } from '../binlog-node.ts';
import type { LogFiles } from '../files/log-files.ts';
import { logName, MAIN_LOG } from '../files/log-names.ts';
import { mayBeSecondaryLog } from '../side-logs.ts';
import { type ComparedPeer, checksumsOf, compareFiles, MAX_FILES_PER_REQUEST } from './compare-files.ts';
import { type RebuildSource, rebuildLog } from './rebuild.ts';
import { StoredVerdicts } from './stored-verdicts.ts';
import { judge, mayConfirm, type Verdict } from './verdict.ts';

/** The other binlog nodes of the cluster. */
export interface ComparedNodes {
  /** Returns their addresses, also of those that are down. */
  expected(): Promise<readonly string[]>;
  checksums(address: string, request: binlogpb.ChecksumsRequest): Promise<binlogpb.ChecksumsResponse>;
  /** The caller closes the client. */
  openLog(address: string): RebuildSource & { close(): void };
}

export interface ComparerOptions {
  readonly env: Pick<Env, 'clock' | 'disk' | 'random' | 'timers'>;
  readonly logger: Logger;
  readonly storage: Storage;
  readonly node: BinlogNode;
  readonly others: ComparedNodes;
}

/** What is known about one opening of a log. */
interface LogState {
  readonly opening: string;
  peers: readonly ComparedPeer[];
  /** The file on which the last round found a tie that has not taken effect. */
  tiedFile?: number | undefined;
  /** The round for which the clients of an unconfirmed copy wait. */
  firstRound?: Promise<void>;
}

interface RunningRebuild {
  /** The files that it replaces. */
  readonly files: LogFiles;
  readonly cancel: AbortController;
  readonly ended: Promise<void>;
}

const INTERVAL_MS = 10_000;
/** The interval while a log is unconfirmed or withheld, or a tie has not taken effect. */
const UNSETTLED_INTERVAL_MS = 2000;
/** How long the first round of an unconfirmed copy waits for the log to open, and then to catch up. */
const FIRST_ROUND_DELAY_MS = 2000;

function logOf(nameOrFile: string): string {
  return mayBeSecondaryLog(nameOrFile) ? nameOrFile.replace(/\.\d+$/, '') : MAIN_LOG;
}

export class LogComparer {
  readonly #options: ComparerOptions;
  readonly #verdicts: StoredVerdicts;
  readonly #states = new WeakMap<LogFiles, LogState>();
  readonly #rebuilds = new Map<string, RunningRebuild>();
  /** Why the last rebuild of a log has failed. */
  readonly #rebuildFailures = new Map<string, string>();
  readonly #rounds: PeriodicTask;
  /** Rounds and changes of verdicts run one at a time. */
  #lastStep: Promise<unknown> = Promise.resolve();
  /** The active feature version, as last read. */
  #version = 0;

  private constructor(options: ComparerOptions, verdicts: StoredVerdicts) {
    const { env, logger, node } = options;
    this.#options = options;
    this.#verdicts = verdicts;
    const isUnsettled = (files: LogFiles): boolean =>
      !files.isConfirmed || this.#verdictOn(files) !== undefined || this.#stateOf(files).tiedFile !== undefined;
    this.#rounds = new PeriodicTask({
      timers: env.timers,
      intervalMs: () =>
        node.openLogs.length === 0 || node.openLogs.some(isUnsettled) ? UNSETTLED_INTERVAL_MS : INTERVAL_MS,
      round: () => this.#inOrder(() => this.#compareLogs()),
      failed: (err) => logger.warn({ err }, 'failed to compare the binlog with that of the other nodes; will retry'),
    });
  }

  static async open(options: ComparerOptions): Promise<LogComparer> {
    return new LogComparer(options, await StoredVerdicts.open(options.env.disk, options.node.directory));
  }

  /** Starts the periodic comparison. */
  start(): void {
    this.#rounds.start();
    this.#rounds.wake(UNSETTLED_INTERVAL_MS);
  }

  /** It does not wait for a round, which may be waiting for the cluster. That round changes nothing any more. */
  async close(): Promise<void> {
    this.#rounds.close();
    for (const { cancel } of this.#rebuilds.values()) cancel.abort();
    await Promise.all([...this.#rebuilds.values()].map(({ ended }) => ended));
  }

  /** True while any log is withheld. */
  get isWithholding(): boolean {
    return this.#options.node.openLogs.some(({ name }) => this.refusalOf(name) !== undefined);
  }

  /** Returns the error for clients of the log with this name or file, or undefined if it may be served. */
  refusalOf(nameOrFile: string): SqlError | undefined {
    const name = logOf(nameOrFile);
    if (!this.#rebuilds.has(name)) {
      if (this.#verdicts.get(name) === undefined) return undefined;
      const files = this.#filesOf(name);
      if (files !== undefined && this.#verdictOn(files) === undefined) return undefined;
    }
    const subject = name === MAIN_LOG ? 'the binlog' : name;
    return sqlErrors.binlogLoggingImpossible(`${subject} ${BINLOG_DIFFERS}; run shoal ctl binlog check`);
  }

  /** Resolves when the log's copy is confirmed, or has been compared with those of the nodes that respond. */
  async untilCompared(nameOrFile: string): Promise<void> {
    const { env, node } = this.#options;
    const name = logOf(nameOrFile);
    const catchUp = (): Promise<unknown> =>
      withTimeout(env.timers, FIRST_ROUND_DELAY_MS, node.status(undefined, name).catch(reportIfBug));
    if (this.#filesOf(name) === undefined) await catchUp();
    const files = this.#filesOf(name);
    if (files === undefined || files.isConfirmed) return;
    const state = this.#stateOf(files);
    state.firstRound ??= catchUp()
      .then(() => this.#inOrder(() => this.#compareLogs()))
      .catch(reportIfBug);
    await state.firstRound;
  }

  /** Responds to the comparison of another node. */
  async checksums({ log, ends }: binlogpb.ChecksumsRequest): Promise<binlogpb.ChecksumsResponse> {
    if (ends.length > MAX_FILES_PER_REQUEST) throw new RpcError('invalid-argument', 'the request names too many files');
    const files = this.#filesOf(log);
    const isReady = files !== undefined && !files.checksums.isScanning;
    const last = files?.files.at(-1);
    return {
      checksums: isReady ? await checksumsOf(files, ends) : [],
      opening: isReady ? this.#stateOf(files).opening : '',
      startTs: files?.startTs ?? 0n,
      firstFile: files?.files[0]?.number ?? 0,
      isOutvoted: files !== undefined && this.#verdictOn(files)?.kind === 'outvoted',
      isRebuilding: this.#rebuilds.has(log),
      isConfirmed: files?.isConfirmed === true,
      end: last && { file: last.number, end: BigInt(last.end) },
    };
  }

  /** Runs a round, and describes each open log. */
  async compareNow(): Promise<binlogpb.LogComparison[]> {
    await this.#inOrder(() => this.#compareLogs());
    const { openLogs } = this.#options.node;
    // A rebuild closes its log for a moment.
    return [...new Set([...openLogs, ...[...this.#rebuilds.values()].map(({ files }) => files)])].map((files) =>
      this.#describe(files),
    );
  }

  /** Lets the node serve its copy, because the operator has chosen it. The nodes that differ must be rebuilding. */
  async accept(log: string): Promise<void> {
    await this.#inOrder(async () => {
      await this.#filesOf(log)?.confirm();
      await this.#forgetComparisons(log);
    });
  }

  /** Starts to replace a log by the copy of the node at `source`. */
  async startRebuild(log: string, source: string): Promise<void> {
    const { others, logger } = this.#options;
    if (!(await others.expected()).includes(source))
      throw new RpcError('invalid-argument', `${source} is not another binlog node of this cluster`);
    if (this.#rebuilds.has(log)) throw new RpcError('failed-precondition', `${log} is already being rebuilt`);
    const files = this.#filesOf(log);
    if (files === undefined || this.#rounds.isClosed) throw new RpcError('failed-precondition', `${log} is not open`);
    this.#rebuildFailures.delete(log);
    const [cancel, client] = [new AbortController(), others.openLog(source)];
    cancel.signal.addEventListener('abort', () => client.close());
    const ended = rebuildLog({ ...this.#options, files, source: client, signal: cancel.signal })
      .then(() => this.#inOrder(() => this.#forgetComparisons(log)))
      .catch((error: unknown) => {
        reportIfBug(error);
        logger.error({ err: error, log, source }, 'failed to rebuild the binlog from another node');
        this.#rebuildFailures.set(log, messageOf(error));
      })
      .finally(() => {
        client.close();
        this.#rebuilds.delete(log);
      });
    this.#rebuilds.set(log, { files, cancel, ended });
  }

  #forgetComparisons(log: string): Promise<void> {
    const files = this.#filesOf(log);
    if (files !== undefined) this.#stateOf(files).peers = [];
    this.#verdicts.set(log, undefined);
    return this.#verdicts.save();
  }

  #inOrder(step: () => Promise<void>): Promise<void> {
    const done = this.#lastStep.then(step);
    this.#lastStep = done.catch(reportIfBug);
    return done;
  }

  async #refreshVersion(): Promise<void> {
    if (!hasFeature(this.#version, 'confirmed-binlogs'))
      this.#version = (await readActiveVersion(this.#options.storage)).version;
  }

  async #compareLogs(): Promise<void> {
    const { node, others } = this.#options;
    await this.#refreshVersion();
    const expected = await others.expected();
    for (const files of node.openLogs)
      if (!files.checksums.isScanning && !this.#rebuilds.has(files.name)) await this.#compareLog(files, expected);
    if (!this.#rounds.isClosed) await this.#verdicts.save();
  }

  async #compareLog(files: LogFiles, expected: readonly string[]): Promise<void> {
    const state = this.#stateOf(files);
    const results = await Promise.all(expected.map((address) => this.#compareWith(files, address, state)));
    if (files.isClosed || this.#rounds.isClosed) return;
    const peers = results.filter((peer) => peer !== undefined);
    const hasFile = (file: number): boolean => files.endOf(file) !== undefined;
    const earlier = this.#verdictOn(files);
    // All nodes must count alike, and those of earlier releases give every copy a vote.
    const allVote = !hasFeature(this.#version, 'confirmed-binlogs');
    const voters = allVote ? peers.map((peer) => ({ ...peer, isConfirmed: true })) : peers;
    const isConfirmed = allVote || files.isConfirmed;
    const isDamaged = (file: number): boolean => files.checksums.isDamaged(file);
    const verdict = judge({ peers: voters, expected, isConfirmed, hasFile, isDamaged }, earlier);
    // A further node may be about to reach the position and break the tie, so it gets one more round.
    const mayBeBroken =
      isConfirmed && verdict?.kind === 'tied' && earlier === undefined && expected.length > verdict.opponents.length;
    state.peers = peers;
    state.tiedFile = mayBeBroken && state.tiedFile !== verdict.file ? verdict.file : undefined;
    if (state.tiedFile !== undefined) return;
    this.#verdicts.set(files.name, verdict && { ...verdict, startTs: String(files.startTs) });
    if (verdict?.kind !== earlier?.kind) this.#logVerdict(files, verdict);
    if (!files.isConfirmed && verdict === undefined && mayConfirm({ peers, expected }))
      await files.confirm().catch(reportIfBug);
  }

  /** A node that does not respond keeps the vote that it has cast. */
  async #compareWith(files: LogFiles, address: string, { peers }: LogState): Promise<ComparedPeer | undefined> {
    const { others } = this.#options;
    const earlier = peers.find((peer) => peer.address === address);
    try {
      return await compareFiles(
        files,
        address,
        (ends) => others.checksums(address, { log: files.name, ends: [...ends] }),
        earlier,
      );
    } catch (error) {
      if (error instanceof RpcError || files.isClosed) return earlier;
      throw error;
    }
  }

  #logVerdict({ name: log }: LogFiles, verdict: Verdict | undefined): void {
    const { logger } = this.#options;
    if (verdict === undefined) logger.info({ log }, 'the binlog no longer differs; serving it again');
    else
      logger.error(
        { file: logName(verdict.file, log), nodes: verdict.opponents, verdict: verdict.kind },
        'the binlog differs from that of other nodes and is no longer served; run shoal ctl binlog check',
      );
  }

  #describe(files: LogFiles): binlogpb.LogComparison {
    const { name: log } = files;
    const { peers } = this.#stateOf(files);
    const verdict = this.#verdictOn(files);
    const differing = peers.filter(({ differsBefore }) => differsBefore.size > 0);
    const [first] = differing
      .flatMap(({ firstDifference }) => firstDifference ?? [])
      .sort((left, right) => left.file - right.file || left.position - right.position);
    const file = first?.file ?? verdict?.file;
    return {
      log,
      isScanning: files.checksums.isScanning,
      isRebuilding: this.#rebuilds.has(log),
      rebuildFailure: this.#rebuildFailures.get(log) ?? '',
      verdict: verdict?.kind ?? '',
      sameAs: peers.filter((peer) => !differing.includes(peer)).map(({ address }) => address),
      differsFrom: differing.map(({ address }) => address),
      file: file === undefined ? '' : logName(file, log),
      position: BigInt(first?.position ?? 0),
      fileBytes: BigInt(files.endOf(file ?? 0) ?? 0),
    };
  }

  #filesOf(log: string): LogFiles | undefined {
    return this.#options.node.openLogs.find(({ name }) => name === log);
  }

  #verdictOn({ name, startTs }: LogFiles): Verdict | undefined {
    const verdict = this.#verdicts.get(name);
    return verdict?.startTs === String(startTs) ? verdict : undefined;
  }

  #stateOf(files: LogFiles): LogState {
    const state = this.#states.get(files) ?? { opening: randomHex(this.#options.env.random, 16), peers: [] };
    this.#states.set(files, state);
    return state;
  }
}
