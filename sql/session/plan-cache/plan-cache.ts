/**
 * The plan cache for text queries. Plans are found by normalized text, so a cache hit in COM_QUERY needs no parsing.
 * The key consists of the text without its literals, the session's `PlanSettings`, the schema version and the literals'
 * types. It also includes the values of any literals that the plan depends on (`fixedSlots`).
 *
 * A plan is cached the second time its text is seen, so one-off texts cost no memory. A columnar plan is cached at
 * once, because such queries are few and take long to plan. Eviction approximates LRU with a
 * young and an old generation, each bounded in entries and bytes. A plan is dropped if it goes unused for as long as
 * the young generation takes to fill up.
 */

import { LruCache, registerHeapCache } from '../../../base/index.ts';
import { type Datum, Decimal, type FieldType, fieldTypes } from '../../../engine/index.ts';
import { LITERAL_KIND, type NormalizedStatement, type Normalizer } from '../../../parser/index.ts';
import type { ExecutablePlan, StatementKind } from '../../statement/statement-context.ts';
import { MAX_PLANS_PER_STATEMENT, MAX_VALUE_SPECIFIC_PLANS } from './limits.ts';
import { type PlanSettings, PlanSettingsPool } from './plan-settings.ts';

/** The maximum number of hashes in a generation. */
const MAX_HASHES_PER_GENERATION = 4096;

export interface CachedStatement {
  readonly plan: ExecutablePlan;
  readonly kind: StatementKind;
  readonly ignore: boolean;
  /** The plan's approximate size. */
  readonly memoryBytes: number;
}

interface Entry extends CachedStatement {
  readonly skeleton: Uint8Array;
  readonly settings: PlanSettings;
  readonly schemaVersion: number;
  readonly types: readonly FieldType[];
  /** A copy of the plan's `fits`, so that a lookup need not access plans of different classes. */
  readonly fits: ExecutablePlan['fits'];
  /** Values of the literals at the plan's fixed slots. */
  readonly fixed: readonly Datum[];
}

/** The literals of one text, decoded. */
export interface LiteralValues {
  readonly types: readonly FieldType[];
  readonly values: readonly Datum[];
}

export class PlanCache {
  readonly settings = new PlanSettingsPool();
  #youngGeneration = new Map<number, Entry[]>();
  #oldGeneration = new Map<number, Entry[]>();
  /** The hashes of uncached texts that have been seen once. */
  readonly #hashesSeenOnce = new LruCache<number, true>(MAX_HASHES_PER_GENERATION);
  readonly #maxGenerationBytes: number;
  #youngGenerationBytes = 0;
  hits = 0;
  misses = 0;

  constructor(limitBytes: number) {
    this.#maxGenerationBytes = limitBytes / 2;
    registerHeapCache(this);
  }

  /**
   * Empties the cache under memory pressure. Plans retain patterns and values from their last execution, which the size
   * estimates miss.
   */
  releaseMemory(): boolean {
    const hadAny = this.#youngGeneration.size + this.#oldGeneration.size > 0;
    this.#youngGeneration = new Map();
    this.#oldGeneration = new Map();
    this.#youngGenerationBytes = 0;
    return hadAny;
  }

  find(
    normalized: NormalizedStatement,
    { types, values }: LiteralValues,
    settings: PlanSettings,
    schemaVersion: number,
  ): CachedStatement | undefined {
    const entries = this.#entries(normalized.hash);
    if (entries !== undefined) {
      let others = 0;
      let other: Entry | undefined;
      for (const entry of entries) {
        if (
          entry.schemaVersion === schemaVersion &&
          entry.settings === settings &&
          sameTypes(entry.types, types) &&
          matchesUnparameterizedLiterals(entry, values) &&
          normalized.matches(entry.skeleton)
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

  #entries(hash: number): Entry[] | undefined {
    const young = this.#youngGeneration.get(hash);
    if (young !== undefined) return young;
    const old = this.#oldGeneration.get(hash);
    if (old !== undefined) this.#put(hash, old);
    return old;
  }

  #put(hash: number, entries: Entry[]): void {
    const bytes = memoryOf(entries);
    this.#youngGenerationBytes += bytes - memoryOf(this.#youngGeneration.get(hash) ?? []);
    if (
      this.#youngGeneration.size >= MAX_HASHES_PER_GENERATION ||
      this.#youngGenerationBytes > this.#maxGenerationBytes
    ) {
      this.#oldGeneration = this.#youngGeneration;
      this.#youngGeneration = new Map();
      this.#youngGenerationBytes = bytes;
    }
    this.#youngGeneration.set(hash, entries);
  }

  /** Returns whether a plan for this hash should be cached, which is the case if the text has been seen before. */
  shouldCache(hash: number): boolean {
    if (this.#entries(hash) !== undefined || this.#hashesSeenOnce.entries.has(hash)) return true;
    this.#hashesSeenOnce.set(hash, true);
    return false;
  }

  /** Caches a plan. `key` must come from the normalization of this statement. */
  add(
    key: { readonly hash: number; readonly skeleton: Uint8Array },
    { types, values }: LiteralValues,
    settings: PlanSettings,
    schemaVersion: number,
    statement: CachedStatement,
  ): void {
    if (statement.memoryBytes > this.#maxGenerationBytes / 2) return;
    const entry: Entry = {
      ...statement,
      skeleton: key.skeleton,
      settings,
      schemaVersion,
      types,
      fits: statement.plan.fits,
      fixed: statement.plan.fixedSlots.map((slot) => values[slot] ?? null),
    };
    const known = this.#entries(key.hash)?.filter((other) => other.schemaVersion === schemaVersion) ?? [];
    const variants = Math.min(MAX_PLANS_PER_STATEMENT, this.#maxGenerationBytes / statement.memoryBytes);
    this.#put(key.hash, [entry, ...known].slice(0, variants));
  }
}

function memoryOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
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
