/** Numbers the sets of characters that a collation takes for equal, so that LIKE compares numbers instead of weights. */

import { partitionPoint } from '../../base/index.ts';

type Compare = (left: string, right: string) => number;

const CODE_UNITS = 0x10000;

export class CharacterClasses {
  /** The class of each UTF-16 code unit, or 0 if it has not been looked up. A surrogate never has one. */
  readonly known = new Uint16Array(CODE_UNITS);
  readonly #compare: Compare;
  /** One code unit of each class so far, in the order of the collation. */
  readonly #classRepresentatives: number[] = [];

  constructor(compare: Compare) {
    this.#compare = compare;
  }

  /** Returns the class of a code unit, or 0 for a surrogate. */
  of(code: number): number {
    const known = this.known[code] as number;
    if (known !== 0 || isSurrogate(code)) return known;
    const members = this.#classRepresentatives;
    const order = (at: number): number =>
      this.#compare(String.fromCharCode(members[at] as number), String.fromCharCode(code));
    const at = partitionPoint(0, members.length, (i) => order(i) < 0);
    const isNew = at === members.length || order(at) !== 0;
    if (isNew) members.splice(at, 0, code);
    this.known[code] = isNew ? members.length : (this.known[members[at] as number] as number);
    return this.known[code] as number;
  }
}

export function isSurrogate(code: number): boolean {
  return (code & 0xf800) === 0xd800;
}
