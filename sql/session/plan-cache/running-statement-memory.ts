/** Bounds the server-wide memory of the ASTs and plans of large statements while they run. */

import { type Host, isPromise, type ValueOrPromise, withFinally } from '../../../base/index.ts';
import type { TypedValue } from '../../../engine/index.ts';
import { requireHeap } from '../../statement/heap-headroom.ts';
import { MemoryAccount } from '../../statement/memory-account.ts';

/** Smaller statements are not counted, because they use little memory even across all connections. */
const COUNTED_BYTES = 1 << 20;

/** A text is held as received, as literals with two bytes per character, and as column names. */
const SQL_TEXT_COPIES = 5;

/** The share of a statement's memory that is allocated after parsing. */
const POST_PARSE_MEMORY_FRACTION = 1 / 2;

export class RunningStatementMemory {
  readonly #account: MemoryAccount;
  readonly #host: Host;
  #pausedParse: Promise<unknown> | undefined;

  constructor(limitBytes: number, host: Host) {
    this.#host = host;
    this.#account = new MemoryAccount(limitBytes);
  }

  /** The limit for all statements together, and therefore for a single one. */
  get limitBytes(): number {
    return this.#account.limitBytes;
  }

  /** Checks the free heap before a text of this size is parsed. Throws error 1037. */
  checkHeapForSql(textBytes: number): void {
    if (textBytes * SQL_TEXT_COPIES >= COUNTED_BYTES) requireHeap(this.#host, textBytes * SQL_TEXT_COPIES);
  }

  /** Like `checkHeapForSql`, for the parameters of an execution, of which one copy already exists. */
  checkHeapForParameters(parameters: readonly TypedValue[]): void {
    let characters = 0;
    for (const { value } of parameters) if (typeof value === 'string') characters += value.length;
    if (characters >= COUNTED_BYTES) requireHeap(this.#host, 2 * characters);
  }

  /** Runs a parse that may yield. Its memory is known only at its end, so such parses run one at a time. */
  parseAlone<T>(parse: () => ValueOrPromise<T>): ValueOrPromise<T> {
    if (this.#pausedParse !== undefined) return this.#pausedParse.then(() => this.parseAlone(parse));
    const parsed = parse();
    if (isPromise(parsed)) this.#pausedParse = Promise.allSettled([parsed]).then(() => (this.#pausedParse = undefined));
    return parsed;
  }

  /** Charges the memory while `run` executes. Throws error 1037 if the running statements leave too little. */
  withMemoryCharged<T>(memoryBytes: number, run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    if (memoryBytes < COUNTED_BYTES) return run();
    requireHeap(this.#host, memoryBytes * POST_PARSE_MEMORY_FRACTION);
    this.#account.consume(memoryBytes);
    return withFinally(run, () => this.#account.release(memoryBytes));
  }
}
