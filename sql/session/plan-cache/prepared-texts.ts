/**
 * The server-wide cache of the ASTs, metadata and plans of prepared statements.
 *
 * Sessions that prepare the same query or DML text under the same `PlanSettings` share one `PreparedText`, which stays
 * cached after its last statement is closed. A client that prepares, executes and closes a statement for every query
 * therefore parses and plans it only once.
 *
 * Memory is bounded by second-chance (approximate LRU) eviction, because client libraries may prepare thousands of
 * statements, such as one per length of an IN list. An evicted text that is still open is parsed again on its next use.
 */

import { registerHeapCache } from '../../../base/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import {
  type MeasuredStatement,
  nodesOfKind,
  type ParseOptions,
  parseWithMemorySize,
  type Statement,
} from '../../../parser/index.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ExecutablePlan } from '../../statement/statement-context.ts';
import { MAX_CACHED_CLOSED_STATEMENTS, MAX_SHARED_STATEMENT_BYTES } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';
import { type CachedPlan, countPlans } from './prepared-plans.ts';

/** Only these statements are shared. Others have no reusable plan, and may contain passwords. */
const SHARED_KINDS: ReadonlySet<Statement['kind']> = new Set(['query', 'insert', 'update', 'delete']);

/** The metadata that preparing the statement produced. */
export interface Description {
  readonly dependencies: ExecutablePlan['dependencies'];
  readonly parameterTypes: readonly (FieldType | undefined)[];
  readonly columns: readonly ResultColumn[];
  readonly needs: ExecutablePlan['needs'];
}

export class PreparedTextCache {
  readonly #limitBytes: number;
  /** The cached texts with their charged sizes, oldest first. */
  readonly #accountedBytes = new Map<PreparedText, number>();
  /** The cached texts that other sessions can find. */
  readonly #byKey = new Map<string, PreparedText>();
  /** The texts of `#byKey` that no session has open, in the order in which they were closed. */
  readonly #closedStatements = new Set<PreparedText>();
  #sizeBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
    registerHeapCache(this);
  }

  releaseMemory(): boolean {
    const hadAny = this.#accountedBytes.size > 0;
    for (const text of this.#accountedBytes.keys()) this.#evict(text);
    return hadAny;
  }

  /**
   * Returns the cached text, or parses it. Without `settings`, the text is private to the caller. A new text is cached
   * only once it is opened. `ahead` is the text if it has been parsed already. Throws the parser's errors.
   */
  get(
    source: Buffer,
    parsing: ParseOptions,
    settings: PlanSettings | undefined,
    ahead?: MeasuredStatement,
  ): PreparedText {
    const mayShare = settings !== undefined && source.length <= MAX_SHARED_STATEMENT_BYTES;
    const key = mayShare ? `${settings.id} ${source.toString('latin1')}` : undefined;
    const known = key === undefined ? undefined : this.#byKey.get(key);
    if (known !== undefined && known.memoryBytes <= (parsing.maxMemoryBytes ?? Infinity)) return known;
    const parsed = ahead ?? parseWithMemorySize(source, parsing);
    return new PreparedText(this, source, parsing, parsed, SHARED_KINDS.has(parsed.statement.kind) ? key : undefined);
  }

  open(text: PreparedText): void {
    text.openCount++;
    this.#closedStatements.delete(text);
    if (!this.#accountedBytes.has(text)) this.charge(text);
  }

  close(text: PreparedText): void {
    if (--text.openCount > 0) return;
    if (!this.#isCachedByKey(text)) {
      this.#evict(text);
      return;
    }
    this.#closedStatements.add(text);
    for (const oldest of this.#closedStatements) {
      if (this.#closedStatements.size <= MAX_CACHED_CLOSED_STATEMENTS) break;
      this.#evict(oldest);
    }
  }

  /** Caches an open text or updates its size, and evicts others as needed. The text is kept regardless of its size. */
  charge(text: PreparedText): void {
    if (text.openCount === 0 && !this.#accountedBytes.has(text)) return;
    const { sizeBytes, key } = text;
    this.#releaseAccountedBytes(text);
    for (const [oldest, bytes] of this.#accountedBytes) {
      if (this.#sizeBytes + sizeBytes <= this.#limitBytes) break;
      if (!oldest.wasUsed) this.#evict(oldest);
      else {
        oldest.wasUsed = false;
        this.#accountedBytes.delete(oldest);
        this.#accountedBytes.set(oldest, bytes);
      }
    }
    this.#accountedBytes.set(text, sizeBytes);
    this.#sizeBytes += sizeBytes;
    if (key !== undefined && !this.#byKey.has(key)) this.#byKey.set(key, text);
  }

  #isCachedByKey(text: PreparedText): boolean {
    return text.key !== undefined && this.#byKey.get(text.key) === text;
  }

  #releaseAccountedBytes(text: PreparedText): void {
    this.#sizeBytes -= this.#accountedBytes.get(text) ?? 0;
    this.#accountedBytes.delete(text);
  }

  #evict(text: PreparedText): void {
    this.#releaseAccountedBytes(text);
    this.#closedStatements.delete(text);
    if (text.key !== undefined && this.#isCachedByKey(text)) this.#byKey.delete(text.key);
    text.release();
  }
}

/** The text of a prepared statement, and everything that is derived from it. */
export class PreparedText {
  readonly cache: PreparedTextCache;
  readonly source: Buffer;
  readonly parameterCount: number;
  /** The approximate size of the AST and one plan. */
  readonly memoryBytes: number;
  /** Undefined if the text is private to one session. */
  readonly key: string | undefined;
  /** Valid for the settings under which the text was prepared. Only a shared text has one. */
  description: Description | undefined;
  /** The number of prepared statements, in all sessions, that use the text. */
  openCount = 0;
  /** The text has been used since it last got a second chance. */
  wasUsed = false;
  readonly #parseOptions: ParseOptions;
  #statement: Statement | undefined;
  #plan: CachedPlan | undefined;

  constructor(
    cache: PreparedTextCache,
    source: Buffer,
    parsing: ParseOptions,
    { statement, memoryBytes }: MeasuredStatement,
    key: string | undefined,
  ) {
    this.cache = cache;
    this.source = source;
    this.parameterCount = countParameters(statement);
    this.memoryBytes = memoryBytes;
    this.key = key;
    this.#parseOptions = parsing;
    this.#statement = statement;
  }

  get sizeBytes(): number {
    // The key is a second copy of the text.
    return this.memoryBytes * Math.max(countPlans(this.#plan), 1) + 2 * (this.key?.length ?? 0);
  }

  get statement(): Statement {
    this.wasUsed = true;
    if (this.#statement === undefined) {
      this.#statement = parseWithMemorySize(this.source, this.#parseOptions).statement;
      this.cache.charge(this);
    }
    return this.#statement;
  }

  get plan(): CachedPlan | undefined {
    return this.#plan;
  }

  set plan(plan: CachedPlan | undefined) {
    this.#plan = plan;
    this.cache.charge(this);
  }

  /** Returns a text with the same AST that no other session can find. */
  privateCopy(): PreparedText {
    const { statement, memoryBytes } = this;
    return new PreparedText(this.cache, this.source, this.#parseOptions, { statement, memoryBytes }, undefined);
  }

  /** Drops everything but the source. */
  release(): void {
    this.#statement = undefined;
    this.#plan = undefined;
    this.description = undefined;
  }
}

/** The number of `?` in a statement: one more than the largest index. */
export function countParameters(statement: Statement): number {
  return nodesOfKind(statement, 'parameter').reduce((count, { index }) => Math.max(count, index + 1), 0);
}
