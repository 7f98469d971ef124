/**
 * Takes the binary log to a backup's target as it is written, whichever gateway of the cluster reaches that: one at a time, and
 * another one where it ends. Files keep their names and bytes, so that writing a piece of them twice does no harm.
 */

import { composeTs, type Env, type KvPair, type Logger, physicalMsOf, Rounds } from '../base/index.ts';
import { LogCopy, MAGIC } from '../binlog/index.ts';
import {
  type BinaryLog,
  binlogStartKey,
  decodeBinlogStart,
  type LogBackupStatus,
  type LogPosition,
  type SkewedPeriod,
  settingRanges,
} from '../sql/index.ts';
import { type Storage, TransactionError } from '../tikv-lite/index.ts';
import { makeMark, manifestsIn, readMark } from './layout.ts';
import { readAccess, readOrder, readShipper, type ShippingOrder, takeLog, writeOrder } from './log-record.ts';
import { openTarget } from './open-target.ts';
import { withoutTemporaryCredentials } from './s3/s3-location.ts';
import { addSettings, logFolder, readSettings, readShipped, type SettingsAt, writeShipped } from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';

export interface LogShipperOptions {
  /** Returns the periods of clock skew, including one that has only just begun. */
  skewedPeriods(): Promise<readonly SkewedPeriod[]>;
  /** Estimates the physical time of a fresh timestamp. */
  timestampNowMs(): number;
  readonly env: Env;
  readonly logger: Logger;
  readonly storage: Storage;
  readonly binlog: BinaryLog;
  /** Tells the gateways of a cluster apart; the same after a restart where there is only one. */
  readonly owner: string;
}

const LOOK_MS = 1000;
/** How long the log waits for a gateway that is gone. */
const LEASE_MS = 15_000;
/** How often the others hear how far it is, and the target where nothing happens. */
const TELL_MS = 5000;
/** Changes of settings further back count as made then: what is older may be gone. */
const MAX_BACK_MS = 300_000;
/** So many in a row are worth a line in the process's log. */
const TOLD_FAILURES = 3;
const PAGE = 256;

/** The log on its way to one target. */
class Shipping {
  readonly order: ShippingOrder;
  readonly target: BackupTarget;
  /** Names the log: RESET BINARY LOGS begins another one. */
  readonly start: string;
  readonly copy: LogCopy;
  #place: LogPosition;
  reachedMs: number;
  behindBytes = 0;
  readonly #options: LogShipperOptions;
  #saved = '';
  #savedMs = 0;
  #settingsEnd: number;
  #settings: string;
  #settingsMs: number;
  /** Why the log does not come any more. */
  failure: unknown;
  readonly #ended: Promise<void>;

  private constructor(
    options: LogShipperOptions,
    { order, target, start, place, reachedMs, settings, settingsEnd, settingsMs }: ShippingParts,
  ) {
    this.#options = options;
    this.order = order;
    this.target = target;
    this.start = start;
    this.#place = place;
    this.reachedMs = reachedMs;
    this.#settings = settings;
    this.#settingsEnd = settingsEnd;
    this.#settingsMs = settingsMs;
    this.copy = new LogCopy({
      write: (file, position, bytes) => target.extend(`${logFolder(start)}/${file}`, position, bytes),
    });
    const request = { ...place, gtids: undefined, waits: true, checksum: 'CRC32', heartbeatMs: 0 } as const;
    this.#ended = options.binlog.dump(request, this.copy).then(
      () => {
        this.failure ??= new BackupError('the log has ended');
      },
      (error: unknown) => {
        this.failure ??= error;
      },
    );
  }

  /** Throws BackupError, and SqlError where the log does not answer. */
  static async begin(options: LogShipperOptions, order: ShippingOrder, target: BackupTarget): Promise<Shipping> {
    const { storage, binlog } = options;
    // A copy may be on its way that was begun right behind the order: what it needs is not there yet to be asked for.
    const { file } = await binlog.status(composeTs(order.sinceMs, 0));
    const record = await storage.getLatest(binlogStartKey);
    if (file === '' || record === undefined) throw new BackupError('the binary log has not begun yet');
    const start = decodeBinlogStart(record).after;
    const names = new Set((await binlog.files()).map(({ name }) => name));
    const shipped = await readShipped(target, start);
    const { all, end } = await readSettings(target, start);
    const parts = {
      order,
      target,
      start,
      reachedMs: shipped?.reachedMs ?? order.sinceMs,
      settings: textOf(all.at(-1)?.pairs),
      settingsEnd: end,
      settingsMs: all.at(-1)?.atMs ?? order.sinceMs,
    };
    if (shipped !== undefined && names.has(shipped.file)) return new Shipping(options, { ...parts, place: shipped });
    // Files from their beginning, the one among them in which the newest copy has its place.
    const copies = (await manifestsIn(target)).filter(({ log }) => log?.start === start && names.has(log.file));
    const [first = file] = [copies.at(-1)?.log?.file ?? file, file].sort();
    const place = { file: first, position: MAGIC.length };
    return new Shipping(options, { ...parts, place });
  }

  get place(): LogPosition {
    return this.copy.written.file === '' ? this.#place : this.copy.written;
  }

  /** Writes down what came, and how far it reaches. */
  async round(): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const { storage, binlog, env } = this.#options;
    const ts = await storage.currentTs();
    const skewedPeriods = await this.#options.skewedPeriods();
    const end = await binlog.status();
    if (end.file === '') return;
    const record = await storage.getLatest(binlogStartKey);
    if (record === undefined || decodeBinlogStart(record).after !== this.start)
      throw new BackupError('another log has begun: run BACKUP DATABASE for it');
    await this.copy.flush();
    await this.#keepSettings(physicalMsOf(ts));
    const { place } = this;
    const isAtEnd = place.file > end.file || (place.file === end.file && place.position >= end.position);
    const reachedMs = isAtEnd ? physicalMsOf(ts) : this.reachedMs;
    this.behindBytes = isAtEnd ? 0 : await this.#bytesBehind(place);
    const nowMs = env.clock.monotonicMs();
    const text = `${place.file}:${place.position} ${JSON.stringify(skewedPeriods)}`;
    if (text !== this.#saved || nowMs - this.#savedMs >= TELL_MS) {
      await writeShipped(this.target, this.start, {
        ...place,
        reachedMs,
        ...(skewedPeriods.length > 0 && { skewedPeriods }),
      });
      [this.#saved, this.#savedMs] = [text, nowMs];
    }
    // Who is told that a commit is in the target may delete the cluster.
    this.reachedMs = reachedMs;
  }

  async #bytesBehind({ file, position }: LogPosition): Promise<number> {
    const files = await this.#options.binlog.files();
    const bytes = files.filter(({ name }) => name >= file).reduce((sum, each) => sum + each.bytes, 0);
    return Math.max(0, bytes - position);
  }

  /** What was set, and when: the log knows nothing of it. */
  async #keepSettings(ms: number): Promise<void> {
    const sinceMs = Math.max(this.#settingsMs, ms - MAX_BACK_MS);
    // What was so at the beginning is no change.
    if (this.#settingsEnd === 0)
      await this.#addChanges(sinceMs - 1, { atMs: sinceMs, pairs: await this.#settingsAt(sinceMs) });
    await this.#addChanges(sinceMs, { atMs: ms, pairs: await this.#settingsAt(ms) });
    this.#settingsMs = ms;
  }

  /** Between two moments with other settings: each change at the millisecond from which on it holds. */
  async #addChanges(sinceMs: number, to: SettingsAt): Promise<void> {
    if (textOf(to.pairs) === this.#settings) return;
    if (to.atMs - sinceMs > 1) {
      const atMs = Math.floor((sinceMs + to.atMs) / 2);
      await this.#addChanges(sinceMs, { atMs, pairs: await this.#settingsAt(atMs) });
      return this.#addChanges(atMs, to);
    }
    this.#settingsEnd = await addSettings(this.target, this.start, this.#settingsEnd, to);
    this.#settings = textOf(to.pairs);
  }

  async #settingsAt(ms: number): Promise<readonly KvPair[]> {
    const snapshot = this.#options.storage.snapshot(composeTs(ms, 0));
    const pairs: KvPair[] = [];
    for (const range of settingRanges) {
      const scanner = snapshot.scan(range, {});
      for (let page = await scanner.next(PAGE); page.length > 0; page = await scanner.next(PAGE)) pairs.push(...page);
      scanner.close();
    }
    return pairs;
  }

  async close(): Promise<void> {
    this.copy.leave();
    await this.#ended;
    await this.copy.flush().catch(() => undefined);
  }
}

interface ShippingParts {
  readonly order: ShippingOrder;
  readonly target: BackupTarget;
  readonly start: string;
  readonly place: LogPosition;
  readonly reachedMs: number;
  readonly settings: string;
  readonly settingsEnd: number;
  readonly settingsMs: number;
}

function textOf(pairs: readonly KvPair[] = []): string {
  return pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString('latin1')}`).join('\n');
}

export class LogShipper {
  readonly #options: LogShipperOptions;
  readonly #rounds: Rounds;
  #shipping: Shipping | undefined;
  #message = '';
  /** As it was when it did not go on. */
  #failed: LogBackupStatus | undefined;
  /** In a row. */
  #failures = 0;
  #toldMs = Number.NEGATIVE_INFINITY;
  /** A URL with temporary credentials is never stored. The gateway that received it uses it for that order, until they expire. */
  #temporaryAccess: { readonly sinceMs: number; readonly url: string } | undefined;

  constructor(options: LogShipperOptions) {
    this.#options = options;
    this.#rounds = new Rounds({ timers: options.env.timers, intervalMs: LOOK_MS, round: () => this.#round() });
  }

  start(): void {
    this.#rounds.start();
  }

  async close(): Promise<void> {
    this.#rounds.close();
    await this.#rounds.untilIdle();
    await this.#shipping?.round().catch(() => undefined);
    await this.#leave();
  }

  /** Throws BackupError for a place that is no target. */
  async begin(url: string): Promise<void> {
    const { env, storage } = this.#options;
    const target = await openTarget(env, url);
    const { id } = await makeMark(target, env.random);
    const order = { target: target.url, targetId: id, sinceMs: physicalMsOf(await storage.currentTs()) };
    const stored = withoutTemporaryCredentials(url);
    this.#temporaryAccess = stored === url ? undefined : { sinceMs: order.sinceMs, url };
    await writeOrder(storage, order, stored.includes('?') ? stored : undefined);
  }

  async end(): Promise<void> {
    await writeOrder(this.#options.storage, undefined);
  }

  /** Of this gateway; undefined where another one has the log, or nobody. */
  get own(): LogBackupStatus | undefined {
    if (this.#shipping === undefined) return this.#failed && this.#asOfNow(this.#failed);
    const { order, place, reachedMs, behindBytes } = this.#shipping;
    const { file, position } = place;
    const state = this.#message === '' ? 'shipping' : 'failing';
    const { target } = order;
    return this.#asOfNow({
      target,
      state,
      file,
      position,
      reachedMs,
      behindBytes,
      lagSeconds: 0,
      message: this.#message,
    });
  }

  #asOfNow(status: LogBackupStatus): LogBackupStatus {
    const lagMs = this.#options.timestampNowMs() - status.reachedMs;
    return { ...status, lagSeconds: Math.max(0, Math.round(lagMs / 1000)) };
  }

  /** Whoever has the log. */
  async status(): Promise<LogBackupStatus | undefined> {
    const { storage } = this.#options;
    const order = await readOrder(storage);
    if (order === undefined) return undefined;
    const known = this.own ?? (await readShipper(storage))?.status;
    return this.#asOfNow(known?.target === order.target ? known : this.#beginning(order));
  }

  #beginning({ target, sinceMs }: ShippingOrder): LogBackupStatus {
    const state = this.#message === '' ? 'shipping' : 'failing';
    const nothing = { file: '', position: 0, behindBytes: 0, lagSeconds: 0 };
    return { target, state, ...nothing, reachedMs: sinceMs, message: this.#message };
  }

  async #round(): Promise<void> {
    const { storage, logger } = this.#options;
    try {
      const order = await readOrder(storage);
      // A repeated order for the same target may bring other credentials.
      const current = this.#shipping?.order;
      if (current !== undefined && (current.targetId !== order?.targetId || current.sinceMs !== order.sinceMs))
        await this.#leave();
      if (this.#failed?.target !== order?.target) this.#failed = undefined;
      if (order === undefined) return;
      if (!(await this.#mayShip(order))) return await this.#leave();
      this.#failed ??= this.#shipping === undefined ? this.#beginning(order) : undefined;
      this.#shipping ??= await this.#begin(order);
      await this.#shipping.round();
      this.#message = '';
      this.#failed = undefined;
      this.#failures = 0;
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      // The cluster cannot be asked: whoever has the log keeps it.
      if (error instanceof TransactionError) return;
      // A log that begins anew, or another node that serves it, is there with the next round.
      if (++this.#failures === TOLD_FAILURES) logger.warn({ err: error }, 'the binary log does not get to its backup');
      this.#message = message;
      const last = this.own;
      this.#failed = last && { ...last, state: 'failing', message };
      if (this.#shipping?.failure !== undefined || error instanceof BackupError) await this.#leave();
    }
  }

  /** One gateway has the log; which one is seldom written down anew. */
  async #mayShip(order: ShippingOrder): Promise<boolean> {
    const { storage, env, owner } = this.#options;
    const nowMs = env.clock.monotonicMs();
    if (this.#shipping !== undefined && nowMs - this.#toldMs < TELL_MS) return true;
    if (this.#shipping === undefined && !(await this.#reaches(order))) return false;
    const ms = physicalMsOf(await storage.currentTs());
    if (!(await takeLog(storage, { owner, untilMs: ms + LEASE_MS, status: this.own }, ms))) return false;
    this.#toldMs = nowMs;
    return true;
  }

  async #reaches(order: ShippingOrder): Promise<boolean> {
    const mark = await readMark(await this.#open(order));
    if (mark?.id === order.targetId) return true;
    this.#message = `${order.target} is not the target here`;
    return false;
  }

  async #begin(order: ShippingOrder): Promise<Shipping> {
    return Shipping.begin(this.#options, order, await this.#open(order));
  }

  async #open({ target, sinceMs }: ShippingOrder): Promise<BackupTarget> {
    const { storage, env } = this.#options;
    if (this.#temporaryAccess?.sinceMs === sinceMs) return openTarget(env, this.#temporaryAccess.url);
    return openTarget(env, (await readAccess(storage)) ?? target);
  }

  async #leave(): Promise<void> {
    const shipping = this.#shipping;
    this.#shipping = undefined;
    await shipping?.close();
  }
}
