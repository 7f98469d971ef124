/**
 * Remembers the statements that have missed the plan cache. It tells the binder which literals vary, and admits a plan to
 * the cache only if it would have served an earlier statement, so that one-off statements cost no memory.
 */

import { LITERAL_USE, type LiteralSlots, type LiteralUse } from '../../statement/literal-slots.ts';
import type { LiteralGuard } from './statement-literals.ts';

/** The literals after these are assumed to vary. */
const MAX_TRACKED_LITERALS = 128;
/** Replaces the hash of a literal that has varied. */
const VARIED = -1;
const NO_LITERALS: number[] = [];

/** The result is a small integer, which a Map stores without allocating. */
export function mixHash(hash: number, value: number): number {
  return (Math.imul(hash, 0x01000193) ^ value) & 0x3fffffff;
}

function hashOfText(text: string): number {
  let hash = text.length;
  for (let i = 0; i < text.length; i++) hash = mixHash(hash, text.charCodeAt(i));
  return hash;
}

/** One statement that has missed the cache. */
export class Sighting implements LiteralSlots {
  readonly hash: number;
  readonly #texts: readonly string[];
  /** The hashes of the literals in earlier statements with this skeleton, if there were any. */
  readonly #earlier: readonly number[] | undefined;

  constructor(hash: number, texts: readonly string[], earlier: readonly number[] | undefined) {
    this.hash = hash;
    this.#texts = texts;
    this.#earlier = earlier;
  }

  get isRepeated(): boolean {
    return this.#earlier !== undefined;
  }

  hasVaried(slot: number): boolean {
    return this.#earlier !== undefined && (this.#earlier[slot] ?? VARIED) === VARIED;
  }

  isPadding(slot: number): boolean {
    return this.isRepeated && this.#texts[slot] === '';
  }

  /** Returns whether a plan with these uses depends on the text of a literal that varies. */
  isSpecific(uses: readonly (LiteralUse | undefined)[]): boolean {
    return this.#texts.some(
      (_, slot) => (uses[slot] ?? LITERAL_USE.constant) === LITERAL_USE.constant && this.hasVaried(slot),
    );
  }
}

export class SeenStatements {
  readonly #capacity: number;
  /** When this map is full, it replaces the older one. */
  #recent = new Map<number, number[]>();
  #older = new Map<number, number[]>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Records a statement with the skeleton's hash and the texts of its literals. */
  see(hash: number, texts: readonly string[]): Sighting {
    const key = mixHash(hash, 0);
    const earlier = this.#get(key);
    const hashes = texts.slice(0, MAX_TRACKED_LITERALS).map((text, slot) => {
      const own = hashOfText(text);
      return earlier === undefined || earlier[slot] === own ? own : VARIED;
    });
    this.#set(key, hashes);
    return new Sighting(key, texts, earlier && hashes);
  }

  /** Records a plan for specific literals, and returns whether one has been made for them before. */
  seeSpecific({ hash }: Sighting, { expected }: LiteralGuard): boolean {
    const key = expected.reduce<number>(
      (sum, each) => mixHash(sum, typeof each === 'string' ? hashOfText(each) : each),
      hash,
    );
    const isRepeated = this.#get(key) !== undefined;
    if (!isRepeated) this.#set(key, NO_LITERALS);
    return isRepeated;
  }

  #get(key: number): number[] | undefined {
    return this.#recent.get(key) ?? this.#older.get(key);
  }

  #set(key: number, hashes: number[]): void {
    this.#recent.set(key, hashes);
    if (this.#recent.size < this.#capacity) return;
    this.#older = this.#recent;
    this.#recent = new Map();
  }
}
