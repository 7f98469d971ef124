/**
 * Statement statistics by digest, for performance_schema.events_statements_summary_by_digest. Each statement costs one
 * map lookup and a few additions. The digest text is built only the first time that a statement is seen.
 */

import { type Clock, detachString, LruCache, MICROS_PER_MS, memoized } from '../../../base/index.ts';
import { DEFAULT_PARSER_MODE, digestText, type ParserMode, textForSamples } from '../../../parser/index.ts';
import { StatementTotals } from './account-activity.ts';
import { MAX_STATEMENT_SUMMARIES, MAX_SUMMARY_SAMPLE_CHARACTERS } from './limits.ts';
import { statementEvent } from './statement-events.ts';
import type { FinishedStatement } from './statement-history.ts';

/** The latency histogram has buckets that are 19 % apart, starting at one microsecond. */
const BUCKETS_PER_DOUBLING = 4;
const LATENCY_BUCKETS = 32 * BUCKETS_PER_DOUBLING;

/** The limits of the cache from exact SQL text to summary, for statements that have no hash (SET, COMMIT, …). */
const MAX_CACHED_TEXTS = 1_024;
const MAX_CACHED_SQL_BYTES = 256;
/** Long prepared statements are cached too, because some drivers prepare the same text again for each execution. */
const MAX_CACHED_PREPARED_SQL_BYTES = 2_048;
/** The limit of the cache from normalized-text hash to summary. Many hashes can share one digest. */
const MAX_CACHED_HASHES = 4 * MAX_STATEMENT_SUMMARIES;
/** This much of a statement is searched for secrets before its start is kept as a sample. */
const MAX_SEARCHED_SAMPLE_BYTES = 16 * MAX_SUMMARY_SAMPLE_CHARACTERS;
/** Summaries are evicted in batches, so that an execution does not have to maintain their order. */
const SUMMARIES_PER_EVICTION = MAX_STATEMENT_SUMMARIES / 8;

/** Matches the digests of writes and locking reads. */
const LOCKING_STATEMENT = /^(INSERT|UPDATE|DELETE|REPLACE|LOAD|CALL|EXECUTE)\b| FOR (UPDATE|SHARE)\b| IN SHARE MODE\b/;

export interface StatementFailure {
  readonly errno: number;
  readonly message: string;
}

export interface FailedStatement extends StatementFailure {
  /** The statement that failed, or null if it may hold a password. */
  readonly sample: string | null;
  /** On the monotonic clock. */
  readonly atMs: number;
}

/** A summary as a message to another thread, whose monotonic clock may have another origin. */
export interface SentSummary {
  readonly fields: Omit<StatementSummary, 'event'>;
  readonly latencyHistogram: Uint32Array | undefined;
  /** The Unix time at which the sender's monotonic clock was 0. */
  readonly originMs: number;
}

export class StatementSummary extends StatementTotals {
  /** Ascends in the order in which a server lists its summaries. */
  readonly id: number;
  /** The current database. */
  readonly schema: string | null;
  /** Null in the overflow summary, which has the totals of the evicted digests. */
  readonly text: string | null;
  readonly sample: string | null;
  /** The mode under which the sample was parsed. */
  readonly sampleMode: ParserMode;
  readonly mayLock: boolean;
  /** The summary is no longer listed, so a statement that still refers to it must look its digest up again. */
  isEvicted = false;
  firstMs = 0;
  lastMs = 0;
  lastFailure: FailedStatement | undefined;
  /** The counts by bucket. Most statements of a test suite run once, so it is allocated at the second execution. */
  #latencyHistogram: Uint32Array | undefined;
  #event: string | undefined;

  constructor(id: number, schema: string | null, text: string | null, sample: string | null, sampleMode: ParserMode) {
    super();
    this.id = id;
    this.sampleMode = sampleMode;
    this.schema = schema;
    this.text = text;
    this.sample = sample;
    this.mayLock = text === null || LOCKING_STATEMENT.test(text);
  }

  /** Returns a copy that shares nothing with the original. */
  static fromSent({ fields, latencyHistogram, originMs }: SentSummary, ownOriginMs: number): StatementSummary {
    const { id, schema, text, sample, sampleMode, lastFailure } = fields;
    const shiftMs = originMs - ownOriginMs;
    const summary = new StatementSummary(id, schema, text, sample, sampleMode);
    summary.merge(fields);
    summary.firstMs = fields.firstMs + shiftMs;
    summary.lastMs = fields.lastMs + shiftMs;
    summary.lastFailure = lastFailure && { ...lastFailure, atMs: lastFailure.atMs + shiftMs };
    summary.#latencyHistogram = latencyHistogram?.slice();
    return summary;
  }

  toSent(originMs: number): SentSummary {
    return { fields: this, latencyHistogram: this.#latencyHistogram, originMs };
  }

  /** The kind of statement, as performance_schema names it. */
  get event(): string {
    return (this.#event ??= statementEvent(this.text));
  }

  /** Counts one execution and its latency. */
  addExecution(statement: FinishedStatement): void {
    if (this.count === 0) this.firstMs = statement.endedMs;
    else this.#histogram()[latencyBucketOf(statement.tookMs)]!++;
    this.lastMs = statement.endedMs;
    this.add(statement);
  }

  #histogram(): Uint32Array {
    if (this.#latencyHistogram === undefined) {
      this.#latencyHistogram = new Uint32Array(LATENCY_BUCKETS);
      this.#latencyHistogram[latencyBucketOf(this.mostMs)] = this.count;
    }
    return this.#latencyHistogram;
  }

  /** Adds all executions of `other`. */
  addSummary(other: StatementSummary): void {
    if (other.count === 0) return;
    this.firstMs = this.count === 0 ? other.firstMs : Math.min(this.firstMs, other.firstMs);
    this.lastMs = Math.max(this.lastMs, other.lastMs);
    const [own, its] = [this.#histogram(), other.#latencyHistogram];
    this.merge(other);
    if (its === undefined) own[latencyBucketOf(other.mostMs)]!++;
    else for (let at = 0; at < LATENCY_BUCKETS; at++) own[at]! += its[at]!;
  }

  /** `failure` and `sample` must be free of secrets. */
  recordFailure(failure: StatementFailure, sample: string | null, atMs: number): void {
    // The strings are copied. An error object retains its stack, and a sliced string retains its source.
    this.lastFailure = {
      errno: failure.errno,
      message: detachString(failure.message),
      sample: sample === null ? null : detachString(sample.slice(0, MAX_SUMMARY_SAMPLE_CHARACTERS)),
      atMs,
    };
  }

  /** Returns the latency quantile `share`, rounded up to a histogram bucket. */
  quantileMs(share: number): number {
    let missing = Math.ceil(this.count * share);
    for (let at = 0; at < LATENCY_BUCKETS; at++) {
      missing -= this.#histogram()[at]!;
      if (missing <= 0) return Math.min(this.mostMs, 2 ** ((at + 1) / BUCKETS_PER_DOUBLING) / MICROS_PER_MS);
    }
    return this.mostMs;
  }
}

function newOverflowSummary(): StatementSummary {
  return new StatementSummary(Number.MAX_SAFE_INTEGER, null, null, null, DEFAULT_PARSER_MODE);
}

function latencyBucketOf(tookMs: number): number {
  const at = Math.floor(Math.log2(tookMs * MICROS_PER_MS) * BUCKETS_PER_DOUBLING);
  return at < 0 ? 0 : Math.min(at, LATENCY_BUCKETS - 1);
}

export class StatementSummaries {
  readonly #clock: Clock;
  readonly #byDigest = new Map<string, StatementSummary>();
  /** By database, then by the hash of the normalised text. */
  readonly #byHash = new Map<string | null, Map<number, StatementSummary>>();
  #cachedHashCount = 0;
  #nextId = 0;
  readonly #byText = new LruCache<string, StatementSummary>(MAX_CACHED_TEXTS);
  #overflowSummary = newOverflowSummary();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the summary for a statement, given the hash of its normalized text. */
  ofHash(schema: string | null, hash: number, text: Buffer, mode: ParserMode): StatementSummary {
    const known = this.#byHash.get(schema)?.get(hash);
    if (known !== undefined) return known;
    const summary = this.#summaryForDigest(schema, text, mode);
    if (++this.#cachedHashCount > MAX_CACHED_HASHES) {
      this.#byHash.clear();
      this.#cachedHashCount = 1;
    }
    memoized(this.#byHash, schema, () => new Map<number, StatementSummary>()).set(hash, summary);
    return summary;
  }

  ofPrepared(schema: string | null, text: Buffer, mode: ParserMode): StatementSummary {
    return this.ofText(schema, text, mode, MAX_CACHED_PREPARED_SQL_BYTES);
  }

  ofText(
    schema: string | null,
    text: Buffer,
    mode: ParserMode,
    maxKnownBytes = MAX_CACHED_SQL_BYTES,
  ): StatementSummary {
    if (text.length > maxKnownBytes) return this.#summaryForDigest(schema, text, mode);
    const key = `${schema ?? ''}\0${text.toString('latin1')}`;
    // Every BEGIN and COMMIT gets here, so a hit does not reorder the cache.
    const known = this.#byText.entries.get(key);
    if (known !== undefined) return known;
    const summary = this.#summaryForDigest(schema, text, mode);
    this.#byText.set(key, summary);
    return summary;
  }

  #summaryForDigest(schema: string | null, text: Buffer, mode: ParserMode): StatementSummary {
    const digest = digestText(text, mode);
    const key = `${schema ?? ''}\0${digest}`;
    const known = this.#byDigest.get(key);
    if (known !== undefined) return known;
    if (this.#byDigest.size >= MAX_STATEMENT_SUMMARIES) this.#evictLeastRecentlyUsed();
    // What identifies a secret may follow the part that is kept.
    const shown = textForSamples(text.toString('utf8', 0, MAX_SEARCHED_SAMPLE_BYTES), mode);
    const sample = shown === null ? null : detachString(shown.slice(0, MAX_SUMMARY_SAMPLE_CHARACTERS));
    const summary = new StatementSummary(this.#nextId++, schema, digest, sample, mode);
    this.#byDigest.set(key, summary);
    return summary;
  }

  #evictLeastRecentlyUsed(): void {
    const oldestFirst = [...this.#byDigest].sort(([, left], [, right]) => left.lastMs - right.lastMs);
    for (const [key, summary] of oldestFirst.slice(0, SUMMARIES_PER_EVICTION)) {
      summary.isEvicted = true;
      this.#byDigest.delete(key);
      this.#overflowSummary.addSummary(summary);
    }
    for (const [text, { isEvicted }] of this.#byText.entries) if (isEvicted) this.#byText.delete(text);
    for (const [schema, byHash] of this.#byHash) {
      for (const [hash, { isEvicted }] of byHash) if (isEvicted && byHash.delete(hash)) this.#cachedHashCount--;
      if (byHash.size === 0) this.#byHash.delete(schema);
    }
  }

  /** Returns the summaries that have at least one execution. */
  all(): readonly StatementSummary[] {
    return [...this.#byDigest.values(), this.#overflowSummary].filter(({ count }) => count > 0);
  }

  /** Converts a monotonic time to Unix milliseconds. */
  toEpochMs(monotonicMs: number): number {
    return this.#clock.nowMs() - (this.#clock.monotonicMs() - monotonicMs);
  }

  /** TRUNCATE TABLE performance_schema.events_statements_summary_by_digest. */
  clear(): void {
    for (const summary of this.#byDigest.values()) summary.isEvicted = true;
    this.#byDigest.clear();
    this.#byHash.clear();
    this.#byText.clear();
    this.#cachedHashCount = 0;
    this.#overflowSummary = newOverflowSummary();
  }
}
