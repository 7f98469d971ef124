/**
 * Records the periods in which PD timestamps differed from the wall clock. A wall-clock time in such a period does not
 * identify which commits preceded it, so AS OF TIMESTAMP and point-in-time restore can refuse it. The periods are
 * stored in the cluster and included in the binlog backup.
 */

import { composeTs, type Key, keyOf, lastTsOfMicros, physicalMsOf, reportIfBug, type Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { CLOCK_SLEW_FRACTION, MAX_SKEW_MS } from '../../../pd/index.ts';
import type { ClusterClock, Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { type ClockSample, ClockSkew, isSkewed, skewOf } from './clock-skew.ts';

const PERIODS_KEY: Key = keyOf('mshoal:clock:skewed-periods');
/** Beyond this many periods, the two oldest are merged. */
const MAX_PERIODS = 32;
/** The stored end of an open period is this far in the future, so that it needs rewriting only about once a minute. */
const OPEN_PERIOD_EXTENSION_MS = 60_000;

export interface SkewedPeriod {
  /** The timestamp's physical time when a gateway noticed it. It identifies the period while it is open. */
  readonly noticedMs: number;
  readonly fromMs: number;
  readonly untilMs: number;
  /** The latest measurement: how far timestamps were ahead when the wall clock showed `atMs`. */
  readonly skewMs: number;
  readonly atMs: number;
  /** PD's slew rate was raised, so the skew at other times does not follow from that measurement. */
  readonly isSlewRaised?: boolean;
}

function decode(value: Uint8Array | undefined): SkewedPeriod[] {
  return value === undefined ? [] : (JSON.parse(Buffer.from(value).toString()) as SkewedPeriod[]);
}

function limitPeriodCount(periods: readonly SkewedPeriod[]): readonly SkewedPeriod[] {
  const [first, second, ...rest] = periods;
  if (periods.length <= MAX_PERIODS || first === undefined || second === undefined) return periods;
  const [fromMs, untilMs] = [Math.min(first.fromMs, second.fromMs), Math.max(first.untilMs, second.untilMs)];
  return [{ ...second, fromMs, untilMs }, ...rest];
}

/** Returns why `timeMs` cannot be used, with an estimate of the timestamp to use if there is one; undefined if it can. */
export function whyTimeIsUnreliable(periods: readonly SkewedPeriod[], timeMs: number): string | undefined {
  const period = periods.findLast(({ fromMs, untilMs }) => fromMs <= timeMs && timeMs <= untilMs);
  if (period === undefined) return undefined;
  if (period.isSlewRaised === true) return 'after a clock jump, timestamps were ahead of the clock at that time';
  const { skewMs, atMs } = period;
  const caughtUpMs = skewMs > 0 ? CLOCK_SLEW_FRACTION * (atMs - timeMs) : 0;
  const estimate = composeTs(Math.max(0, Math.floor(timeMs + skewMs + caughtUpMs)), 0);
  const distance = `${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'}`;
  return `after a clock jump, timestamps were ${distance} the clock at that time, which is about TSO ${estimate}`;
}

interface OpenSkewPeriod {
  /** The first sample with skew. */
  readonly noticed: ClockSample;
  /** The start of the skew on the monotonic clock. */
  readonly onsetMs: number;
  stored: SkewedPeriod | undefined;
}

export class ClockHistory {
  readonly skew: ClockSkew;
  readonly #storage: Storage;
  #openSkewPeriod: OpenSkewPeriod | undefined;
  #lastSample: ClockSample | undefined;
  #pendingObservation: Promise<unknown> = Promise.resolve();

  constructor(clock: ClusterClock, storage: Storage) {
    this.#storage = storage;
    this.skew = new ClockSkew(clock, storage);
  }

  /** Takes a clock sample and persists any skew that it shows. Throws TransactionError. */
  async observe(): Promise<void> {
    const sample = await this.skew.sample();
    const recorded = this.#pendingObservation.then(() => this.#recordSample(sample));
    this.#pendingObservation = recorded.catch(reportIfBug);
    await recorded;
  }

  async periods(): Promise<readonly SkewedPeriod[]> {
    return decode(await this.#storage.getLatest(PERIODS_KEY));
  }

  /** Returns the timestamp at which the wall clock showed `micros`. Throws 8135 if that is not known. */
  async timestampAt(micros: number): Promise<Ts> {
    await this.observe();
    const ts = lastTsOfMicros(1000 * (await this.#timestampMsAt(Math.floor(micros / 1000))) + (micros % 1000));
    const nowTs = await this.#storage.currentTs();
    // The rest of the current millisecond is not refused as the future, because no two clocks agree that closely.
    return ts > nowTs && physicalMsOf(ts) === physicalMsOf(nowTs) ? nowTs : ts;
  }

  async #timestampMsAt(timeMs: number): Promise<number> {
    const knownMs = this.skew.timestampMsAt(timeMs);
    if (knownMs !== undefined) return knownMs;
    const reason = whyTimeIsUnreliable(await this.periods(), timeMs);
    if (reason !== undefined) throw sqlErrors.invalidAsOf(`${reason}; set tidb_snapshot to a TSO instead`);
    return timeMs;
  }

  async #recordSample(sample: ClockSample): Promise<void> {
    if (this.#openSkewPeriod === undefined && isSkewed(sample)) {
      const onsetMs = Math.min(this.skew.skewStartMs(sample), this.#lastSample?.monotonicMs ?? sample.monotonicMs);
      this.#openSkewPeriod = { noticed: sample, onsetMs, stored: undefined };
    }
    this.#lastSample = sample;
    const open = this.#openSkewPeriod;
    if (open === undefined) return;
    const period = periodOf(open, sample, this.skew.isShrinkingFast);
    if (isSkewed(sample) && period !== undefined && isCovered(period, open.stored)) return;
    await this.#storePeriod(open.noticed.timestampMs, period);
    open.stored = period;
    if (!isSkewed(sample)) this.#openSkewPeriod = undefined;
  }

  #storePeriod(noticedMs: number, period: SkewedPeriod | undefined): Promise<void> {
    return inTransaction(this.#storage, async (transaction) => {
      const others = decode(await transaction.get(PERIODS_KEY)).filter((other) => other.noticedMs !== noticedMs);
      const periods = limitPeriodCount(period === undefined ? others : [...others, period]);
      transaction.put(PERIODS_KEY, Buffer.from(JSON.stringify(periods)));
    });
  }
}

/**
 * Computes the skewed period, assuming that the wall clock is correct now and dating earlier samples by the monotonic
 * clock. Returns undefined if the timestamps were correct throughout and only the wall clock was temporarily wrong.
 */
function periodOf(
  { noticed, onsetMs, stored }: OpenSkewPeriod,
  now: ClockSample,
  isShrinkingFast: boolean,
): SkewedPeriod | undefined {
  const wallAt = (monotonicMs: number): number => Math.floor(now.wallMs - (now.monotonicMs - monotonicMs));
  const wasSkewed = Math.abs(noticed.timestampMs - wallAt(noticed.monotonicMs)) > MAX_SKEW_MS;
  if (!wasSkewed && !isSkewed(now)) return undefined;
  const { skewMs, atMs } = isSkewed(now) || stored === undefined ? { skewMs: skewOf(now), atMs: now.wallMs } : stored;
  return {
    noticedMs: noticed.timestampMs,
    fromMs: Math.min(wallAt(onsetMs), noticed.timestampMs),
    untilMs: Math.max(now.wallMs, now.timestampMs) + (isSkewed(now) ? OPEN_PERIOD_EXTENSION_MS : 0),
    skewMs,
    atMs,
    ...((isShrinkingFast || stored?.isSlewRaised === true) && { isSlewRaised: true }),
  };
}

function isCovered(period: SkewedPeriod, stored: SkewedPeriod | undefined): boolean {
  return (
    stored !== undefined &&
    Math.abs(period.fromMs - stored.fromMs) <= MAX_SKEW_MS &&
    period.untilMs - OPEN_PERIOD_EXTENSION_MS / 2 <= stored.untilMs
  );
}
