/**
 * The plan cache for text queries. Plans are found by normalized text, so a cache hit in COM_QUERY needs no parsing.
 * The key consists of the text without its literals, the session's `PlanSettings` and the literals' types. The plans
 * under one key differ in the values that they were made for. A plan is valid while its `dependencies` are current.
 *
 * A plan is cached the second time its text is seen, so one-off texts cost no memory. A columnar plan is cached at
 * once, because such queries are few and take long to plan. The cache is bounded in bytes, by second-chance
 * (approximate LRU) eviction.
 */

import { LruCache, registerHeapCache } from '../../../base/index.ts';
import { type Datum, Decimal, type FieldType, fieldTypes } from '../../../engine/index.ts';
import { LITERAL_KIND, type NormalizedStatement, type Normalizer } from '../../../parser/index.ts';
import type { SchemaSource } from '../../schema/catalog/versions/plan-schema.ts';
import type { ExecutablePlan, StatementKind } from '../../statement/statement-context.ts';
import type { CommandCounter } from '../../statement/status-counters.ts';
import { MAX_PLANS_PER_STATEMENT, MAX_VALUE_SPECIFIC_PLANS } from './limits.ts';
import { type PlanSettings, PlanSettingsPool } from './plan-settings.ts';
import { isStillUsable } from './prepared-plans.ts';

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
  readonly types: readonly FieldType[];
  /** Copies of the plan's fields, so that a lookup need not access plans of different classes. */
  readonly fits: ExecutablePlan['fits'];
  readonly dependencies: ExecutablePlan['dependencies'];
  /** Values of the literals at the plan's fixed slots. */
  readonly fixed: readonly Datum[];
}

/** The plans whose keys have the same hash, newest first. */
interface Bucket {
  readonly entries: readonly Entry[];
  readonly sizeBytes: number;
  wasUsed: boolean;
}

/** The literals of one text, decoded. */
export interface LiteralValues {
  readonly types: readonly FieldType[];
  readonly values: readonly Datum[];
}

export class PlanCache {
  readonly settings = new PlanSettingsPool();
  /** The next candidate for eviction is first. */
  readonly #buckets = new Map<number, Bucket>();
  readonly #seenStatements: LruCache<number, true>;
  readonly #limitBytes: number;
  #sizeBytes = 0;
  hits = 0;
  misses = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
    this.#seenStatements = new LruCache(Math.max(MIN_SEEN_STATEMENTS, limitBytes / MIN_PLAN_BYTES));
    registerHeapCache(this);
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
    { types, values }: LiteralValues,
    settings: PlanSettings,
    planner: SchemaSource,
  ): CachedStatement | undefined {
    const bucket = this.#buckets.get(hashOfKey(normalized.hash, types, settings.id));
    if (bucket !== undefined) {
      bucket.wasUsed = true;
      let others = 0;
      let other: Entry | undefined;
      for (const entry of bucket.entries) {
        if (
          entry.settings === settings &&
          sameTypes(entry.types, types) &&
          matchesUnparameterizedLiterals(entry, values) &&
          normalized.matches(entry.skeleton) &&
          entry.dependencies?.areCurrent(planner) === true
        ) {
          if (entry.fits === undefined || entry.fits(values)) {
            this.hits++;
            return entry;
          }
          if (entry.plan.isOutdated?.() === true) continue;
          others++;
          other ??= entry;
        }
      }
      if (others >= MAX_VALUE_SPECIFIC_PLANS) {
        this.hits++;
        return other;
      }
    }
    this.misses++;
    return undefined;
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

  /** Returns whether a plan should be cached, which is the case if any session has sent the text with these types. */
  shouldCache(textHash: number, { types }: LiteralValues): boolean {
    const hash = hashOfKey(textHash, types, 0);
    if (this.#seenStatements.get(hash) === true) return true;
    this.#seenStatements.set(hash, true);
    return false;
  }

  /** Caches a plan. `key` must come from the normalization of this statement. */
  add(
    key: { readonly hash: number; readonly skeleton: Uint8Array },
    { types, values }: LiteralValues,
    settings: PlanSettings,
    planner: SchemaSource,
    statement: CachedStatement,
  ): void {
    if (statement.memoryBytes > this.#limitBytes / 4) return;
    // A leading spread would give each entry a hidden class of its own, which slows down lookups among many plans.
    const entry: Entry = {
      plan: statement.plan,
      kind: statement.kind,
      counter: statement.counter,
      ignore: statement.ignore,
      memoryBytes: statement.memoryBytes,
      skeleton: key.skeleton,
      settings,
      dependencies: statement.plan.dependencies,
      types,
      fits: statement.plan.fits,
      fixed: statement.plan.fixedSlots.map((slot) => values[slot] ?? null),
    };
    const hash = hashOfKey(key.hash, types, settings.id);
    const known = this.#buckets.get(hash)?.entries.filter(({ plan }) => isStillUsable(plan, planner)) ?? [];
    const variants = Math.min(MAX_PLANS_PER_STATEMENT, this.#limitBytes / 2 / statement.memoryBytes);
    this.#put(hash, [entry, ...known].slice(0, variants));
  }
}

/** The result is a small integer, which a Map stores without allocating. */
function hashOfKey(textHash: number, types: readonly FieldType[], settingsId: number): number {
  let hash = textHash;
  for (const { length } of types) hash = Math.imul(hash, 0x01000193) ^ length;
  return (Math.imul(hash, 0x01000193) ^ settingsId) & 0x3fffffff;
}

function sameTypes(left: readonly FieldType[], right: readonly FieldType[]): boolean {
  if (left.length !== right.length) return false;
  for (let i = 0; i < left.length; i++) if (left[i] !== right[i]) return false;
  return true;
}

function matchesUnparameterizedLiterals(entry: Entry, values: readonly Datum[]): boolean {
  const slots = entry.plan.fixedSlots;
  for (let i = 0; i < slots.length; i++) {
    const value = values[slots[i] as number] ?? null;
    const fixed = entry.fixed[i] ?? null;
    if (value !== fixed && !(value instanceof Decimal && fixed instanceof Decimal && value.equals(fixed))) return false;
  }
  return true;
}

const BIGINT = fieldTypes.bigint();
const UNSIGNED = fieldTypes.bigint({ unsigned: true });
const DOUBLE = fieldTypes.double();

/** One type object per shape, so that types compare by identity. */
const textTypes: FieldType[] = [];
const decimalTypes = new Map<number, FieldType>();

function textType(length: number): FieldType {
  const size = length <= 1 ? length : 33 - Math.clz32(length - 1);
  return (textTypes[size] ??= fieldTypes.varchar(size === 0 ? 0 : 2 ** (size - 1)));
}

function decimalType(value: Decimal): FieldType {
  const precision = Math.max(value.integerDigits + value.scale, 1);
  const key = precision * 64 + value.scale;
  let type = decimalTypes.get(key);
  if (type === undefined) {
    type = fieldTypes.decimal(precision, value.scale);
    decimalTypes.set(key, type);
  }
  return type;
}

/** Returns undefined if a literal cannot be decoded. The statement then bypasses the cache. */
export function literalValues(normalizer: Normalizer): LiteralValues | undefined {
  const { count, kinds } = normalizer;
  const types = new Array<FieldType>(count);
  const values = new Array<Datum>(count);
  for (let slot = 0; slot < count; slot++) {
    const value = normalizer.value(slot);
    if (value === undefined) return undefined;
    const kind = kinds[slot];
    if (kind === LITERAL_KIND.integer) types[slot] = BIGINT;
    else if (kind === LITERAL_KIND.bigInteger) types[slot] = UNSIGNED;
    else if (kind === LITERAL_KIND.float) types[slot] = DOUBLE;
    else if (kind === LITERAL_KIND.string) types[slot] = textType((value as string).length);
    if (kind === LITERAL_KIND.decimal) {
      const decimal = Decimal.parse(value as string);
      if (decimal === undefined) return undefined;
      types[slot] = decimalType(decimal);
      values[slot] = decimal;
    } else {
      values[slot] = value;
    }
  }
  return { types, values };
}
