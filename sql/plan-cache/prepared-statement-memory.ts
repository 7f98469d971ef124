/**
 * Trees and plans of prepared statements, within one limit for the server. Drivers prepare a text for each length of a list and keep
 * thousands: of those that were not used for longest only the text stays, and is parsed again when it is.
 */

import { registerHeapCache } from '../../base/index.ts';
import type { MeasuredStatement, Statement } from '../../parser/index.ts';
import { countParameters, type PlanFor, type PreparedStatement } from './prepared-statements.ts';
import type { SharedPlans } from './shared-plans.ts';

/** Of a statement's memory, where its plan is another's. */
const TREE_SHARE = 1 / 4;

export class KeptTrees {
  readonly #limitBytes: number;
  /** With what they are charged, the oldest first. */
  readonly #kept = new Map<KeptStatement, number>();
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

  /** The newest one stays, however large. */
  add(statement: KeptStatement, sizeBytes: number): void {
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

  remove(statement: KeptStatement): void {
    this.#sizeBytes -= this.#kept.get(statement) ?? 0;
    this.#kept.delete(statement);
  }
}

export class KeptStatement implements PreparedStatement {
  readonly source: Buffer;
  readonly parameterCount: number;
  readonly memoryBytes: number;
  plan: PlanFor | undefined = undefined;
  shared: SharedPlans | undefined = undefined;
  isRunning = false;
  /** Since it was last spared. */
  wasUsed = false;
  readonly #trees: KeptTrees;
  readonly #parse: () => MeasuredStatement;
  #statement: Statement | undefined;

  /** `parse` makes the same of `source` each time; what it throws the first time is thrown here. */
  constructor(source: Buffer, parse: () => MeasuredStatement, trees: KeptTrees) {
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

  /** Its session holds it from now on. `shared`: what other sessions know of the same text. */
  keep(shared: SharedPlans | undefined): void {
    const hasOthers = shared?.join() === false;
    this.shared = shared;
    this.#trees.add(this, hasOthers ? this.memoryBytes * TREE_SHARE : this.memoryBytes);
  }

  /** Nothing but the text stays. */
  release(): void {
    this.#trees.remove(this);
    this.shared?.leave();
    this.shared = undefined;
    this.plan = undefined;
    this.#statement = undefined;
  }
}
