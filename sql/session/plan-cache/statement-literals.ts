/** Decodes the literals of a normalized statement, and tests whether they agree with what a plan assumes. */

import { type Datum, Decimal } from '../../../engine/index.ts';
import { type ExtractedLiterals, LITERAL_KIND } from '../../../parser/index.ts';
import { LITERAL_USE, type LiteralUse, literalClass } from '../../statement/literal-slots.ts';

/** Returns undefined if a literal cannot be decoded. The statement then bypasses the cache. */
export function literalValues(literals: ExtractedLiterals): Datum[] | undefined {
  const values = new Array<Datum>(literals.count);
  for (let slot = 0; slot < literals.count; slot++) {
    const value = isPadding(literals, slot) ? values[slot - 1] : decode(literals, slot);
    if (value === undefined) return undefined;
    values[slot] = value;
  }
  return values;
}

function decode(literals: ExtractedLiterals, slot: number): Datum | undefined {
  const value = literals.value(slot);
  return literals.kinds[slot] === LITERAL_KIND.decimal ? Decimal.parseLiteral(value as string) : value;
}

function isPadding({ starts, ends }: ExtractedLiterals, slot: number): boolean {
  return starts[slot] === ends[slot];
}

/** A copy of a statement's literals, which stays valid while other statements are normalized. */
export interface CopiedLiterals {
  readonly kinds: readonly number[];
  readonly texts: readonly string[];
  readonly values: readonly Datum[];
}

export function copyLiterals(literals: ExtractedLiterals, values: readonly Datum[]): CopiedLiterals {
  return {
    kinds: values.map((_, slot) => literals.kinds[slot] as number),
    texts: values.map((_, slot) => literals.text(slot)),
    values,
  };
}

/** What a plan assumes about the literals of its statement. */
export class LiteralGuard {
  readonly #uses: readonly LiteralUse[];
  /** By slot: the text of a constant, or else the `literalClass`. */
  readonly expected: readonly (string | number)[];

  constructor({ kinds, texts, values }: CopiedLiterals, uses: readonly (LiteralUse | undefined)[]) {
    this.#uses = values.map((_, slot) => uses[slot] ?? LITERAL_USE.constant);
    this.expected = this.#uses.map((use, slot) =>
      use === LITERAL_USE.constant ? texts[slot]! : literalClass(use, kinds[slot]!, values[slot] ?? null),
    );
  }

  accepts(literals: ExtractedLiterals, values: readonly Datum[]): boolean {
    const uses = this.#uses;
    for (let slot = 0; slot < uses.length; slot++) {
      const use = uses[slot]!;
      const expected = this.expected[slot];
      if (typeof expected === 'string') {
        if (!literals.hasText(slot, expected)) return false;
      } else if (literalClass(use, literals.kinds[slot]!, values[slot] ?? null) !== expected) return false;
      else if (use !== LITERAL_USE.listItem && isPadding(literals, slot)) return false;
    }
    return true;
  }
}
