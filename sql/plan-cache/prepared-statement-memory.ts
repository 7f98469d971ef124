/**
 * Bounds the server-wide memory of prepared statements' ASTs and plans, with second-chance (approximate LRU) eviction.
 * Client libraries may prepare thousands of statements, such as one per length of an IN list. An evicted statement
 * keeps only its text, and is parsed again on its next use.
 */

import { registerHeapCache } from '../../base/index.ts';
import type { MeasuredStatement, Statement } from '../../parser/index.ts';
import { countParameters, type PlanFor, type PreparedStatement } from './prepared-statements.ts';
import type { SharedPlans } from './shared-plans.ts';

/** The share of a statement's memory that is charged if its plan is shared with another session. */
const TREE_SHARE = 1 / 4;

export class PreparedAstCache {
  readonly #limitBytes: number;
  /** The cached statements with their charged sizes, oldest first. */
  readonly #kept = new Map<CachedPreparedStatement, number>();
  #sizeBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
    registerHeapCache(this);
  }

  giveUp(): boolean {
    const hadAny = this.#kept.size > 0;
    for (const statement of this.#kept.keys()) statement.release();
    return hadAny;
  }

  /** Adds a statement, and evicts others as needed. The new statement is kept regardless of its size. */
  add(statement: CachedPreparedStatement, sizeBytes: number): void {
    this.remove(statement);
    for (const [oldest, bytes] of this.#kept) {
      if (this.#sizeBytes + sizeBytes <= this.#limitBytes) break;
      if (!oldest.wasUsed) oldest.release();
      else {
        oldest.wasUsed = false;
        this.#kept.delete(oldest);
        this.#kept.set(oldest, bytes);
      }
    }
    this.#kept.set(statement, sizeBytes);
    this.#sizeBytes += sizeBytes;
  }

  remove(statement: CachedPreparedStatement): void {
    this.#sizeBytes -= this.#kept.get(statement) ?? 0;
    this.#kept.delete(statement);
  }
}

export class CachedPreparedStatement implements PreparedStatement {
  readonly source: Buffer;
  readonly parameterCount: number;
  readonly memoryBytes: number;
  plan: PlanFor | undefined = undefined;
  shared: SharedPlans | undefined = undefined;
  isRunning = false;
  /** The statement has been used since it last got a second chance. */
  wasUsed = false;
  readonly #trees: PreparedAstCache;
  readonly #parse: () => MeasuredStatement;
  #statement: Statement | undefined;

  /** `parse` must give the same result on every call. An error from the first call is thrown here. */
  constructor(source: Buffer, parse: () => MeasuredStatement, trees: PreparedAstCache) {
    const { statement, memoryBytes } = parse();
    this.source = source;
    this.parameterCount = countParameters(statement);
    this.#trees = trees;
    this.#parse = parse;
    this.memoryBytes = memoryBytes;
    this.#statement = statement;
  }

  get statement(): Statement {
    this.wasUsed = true;
    if (this.#statement === undefined) {
      this.#statement = this.#parse().statement;
      this.#trees.add(this, this.memoryBytes);
    }
    return this.#statement;
  }

  /** Registers the statement with its session. `shared` holds the plans that other sessions have for the same text. */
  keep(shared: SharedPlans | undefined): void {
    const hasOthers = shared?.join() === false;
    this.shared = shared;
    this.#trees.add(this, hasOthers ? this.memoryBytes * TREE_SHARE : this.memoryBytes);
  }

  /** Drops the AST and plans, and keeps only the text. */
  release(): void {
    this.#trees.remove(this);
    this.shared?.leave();
    this.shared = undefined;
    this.plan = undefined;
    this.#statement = undefined;
  }
}
