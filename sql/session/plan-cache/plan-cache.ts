/**
 * The plan cache for text queries. Plans are found by normalized text, so a cache hit in COM_QUERY needs no parsing.
 * The key consists of the text without its literals and the session's `PlanSettings`. The plans under one key differ in
 * what they assume about the literals, and in the values for which they were optimized. A plan is valid while its
 * `dependencies` are current.
 *
 * A plan is cached the second time that it is needed. A columnar plan is cached at once, because such queries are few and
 * take long to plan. The cache is bounded in bytes, by second-chance (approximate LRU) eviction.
 */

import { registerHeapCache } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { NormalizedStatement } from '../../../parser/index.ts';
import type { SchemaSource } from '../../schema/catalog/versions/plan-schema.ts';
import type { ExecutablePlan, StatementKind } from '../../statement/statement-context.ts';
import type { CommandCounter } from '../../statement/status-counters.ts';
import { MAX_PLANS_PER_SKELETON, MAX_VALUE_SPECIFIC_PLANS } from './limits.ts';
import { type PlanSettings, PlanSettingsPool } from './plan-settings.ts';
import { isStillUsable, type MissReason } from './prepared-plans.ts';
import { mixHash, SeenStatements, type Sighting } from './seen-statements.ts';
import { type CopiedLiterals, copyLiterals, LiteralGuard } from './statement-literals.ts';

/** The least size that is charged for a plan, because the estimate from a short text is too low. */
const MIN_PLAN_BYTES = 8192;
/** At least this many statements are remembered as seen. A large cache remembers as many as it can hold. */
const MIN_SEEN_STATEMENTS = 4096;

export interface CachedStatement {
  readonly plan: ExecutablePlan;
  readonly kind: StatementKind;
  readonly ignore: boolean;
  readonly counter: CommandCounter;
  /** The plan's approximate size. */
  readonly memoryBytes: number;
}

interface Entry extends CachedStatement {
  readonly skeleton: Uint8Array;
  readonly settings: PlanSettings;
  readonly guard: LiteralGuard;
  /** Copies of the plan's fields, so that a lookup need not access plans of different classes. */
  readonly fits: ExecutablePlan['fits'];
  readonly dependencies: ExecutablePlan['dependencies'];
}

/** The plans whose keys have the same hash, newest first. */
interface Bucket {
  readonly entries: readonly Entry[];
  readonly sizeBytes: number;
  wasUsed: boolean;
}

/** What the cache needs of a statement that it has missed, once the normalizer has gone on to others. */
export interface MissedStatement {
  readonly sighting: Sighting;
  readonly skeleton: Uint8Array;
  readonly literals: CopiedLiterals;
}

export class PlanCache {
  readonly settings = new PlanSettingsPool();
  /** The next candidate for eviction is first. */
  readonly #buckets = new Map<number, Bucket>();
  readonly #seenStatements: SeenStatements;
  readonly #limitBytes: number;
  #sizeBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
    this.#seenStatements = new SeenStatements(Math.max(MIN_SEEN_STATEMENTS, limitBytes / MIN_PLAN_BYTES));
    registerHeapCache(this);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Empties the cache under memory pressure. Plans retain patterns and values from their last execution, which the size
   * estimates miss.
   */
  releaseMemory(): boolean {
    const hadAny = this.#buckets.size > 0;
    this.#buckets.clear();
    this.#sizeBytes = 0;
    return hadAny;
  }

  find(
    normalized: NormalizedStatement,
    values: readonly Datum[],
    settings: PlanSettings,
    planner: SchemaSource,
  ): CachedStatement | MissReason {
    const bucket = this.#buckets.get(mixHash(mixHash(normalized.hash, 0), settings.id));
    if (bucket === undefined) return 'new';
    bucket.wasUsed = true;
    let reason: MissReason = 'literals';
    let others = 0;
    let other: Entry | undefined;
    for (const entry of bucket.entries) {
      if (entry.settings !== settings || entry.guard.expected.length !== values.length) continue;
      if (!entry.guard.accepts(normalized.literals, values) || !normalized.matches(entry.skeleton)) continue;
      if (entry.dependencies?.areCurrent(planner) !== true) reason = 'schema';
      else if (entry.fits === undefined || entry.fits(values)) return entry;
      else if (entry.plan.isOutdated?.() === true) reason = 'statistics';
      else {
        reason = 'selectivity';
        others++;
        other ??= entry;
      }
    }
    return other !== undefined && others >= MAX_VALUE_SPECIFIC_PLANS ? other : reason;
  }

  /** Records that a statement is about to be planned. */
  miss(normalized: NormalizedStatement, values: readonly Datum[]): MissedStatement {
    const literals = copyLiterals(normalized.literals, values);
    const sighting = this.#seenStatements.see(normalized.hash, literals.texts);
    return { sighting, skeleton: normalized.copyNormalizedBytes(), literals };
  }

  /** Caches the plan of a missed statement, if it is likely to be used again. */
  offer(missed: MissedStatement, settings: PlanSettings, planner: SchemaSource, statement: CachedStatement): void {
    const { plan, kind, counter, ignore, memoryBytes } = statement;
    const { sighting, skeleton } = missed;
    const isColumnar = (plan.columnarTables?.length ?? 0) > 0;
    if (!(sighting.isRepeated || isColumnar) || memoryBytes > this.#limitBytes / 4) return;
    const guard = new LiteralGuard(missed.literals, plan.literalUses);
    const isSpecific = !isColumnar && sighting.isSpecific(plan.literalUses);
    if (isSpecific && !this.#seenStatements.seeSpecific(sighting, guard)) return;
    const { dependencies, fits } = plan;
    const entry: Entry = { plan, kind, counter, ignore, memoryBytes, skeleton, settings, guard, dependencies, fits };
    const hash = mixHash(sighting.hash, settings.id);
    const known = this.#buckets.get(hash)?.entries.filter((each) => isStillUsable(each.plan, planner)) ?? [];
    const variants = Math.min(MAX_PLANS_PER_SKELETON, this.#limitBytes / 2 / Math.max(memoryBytes, MIN_PLAN_BYTES));
    this.#put(hash, [entry, ...known].slice(0, variants));
  }

  #put(hash: number, entries: readonly Entry[]): void {
    const sizeBytes = entries.reduce((sum, { memoryBytes }) => sum + Math.max(memoryBytes, MIN_PLAN_BYTES), 0);
    this.#sizeBytes += sizeBytes - (this.#buckets.get(hash)?.sizeBytes ?? 0);
    this.#buckets.delete(hash);
    for (const [oldestHash, oldest] of this.#buckets) {
      if (this.#sizeBytes <= this.#limitBytes) break;
      this.#buckets.delete(oldestHash);
      if (oldest.wasUsed) this.#buckets.set(oldestHash, oldest);
      else this.#sizeBytes -= oldest.sizeBytes;
      oldest.wasUsed = false;
    }
    this.#buckets.set(hash, { entries, sizeBytes, wasUsed: false });
  }
}
