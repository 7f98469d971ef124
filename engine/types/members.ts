/** Finds the members of ENUM and SET types. Long lists get hash tables. */

import { memoized } from '../../base/index.ts';
import type { Collation } from '../charset/collation.ts';

const MAX_SCANNED_MEMBERS = 64;

const numbersByKey = new WeakMap<readonly string[], Map<Collation | undefined, ReadonlyMap<string, number>>>();

/** Returns the number, from 1, of the first member that equals `text` exactly or in the collation, or 0 if none does. */
export function findMember(members: readonly string[], text: string, collation?: Collation): number {
  if (members.length <= MAX_SCANNED_MEMBERS)
    return (
      1 +
      (collation === undefined
        ? members.indexOf(text)
        : members.findIndex((member) => collation.compare(member, text) === 0))
    );
  const keyOf = (member: string): string => collation?.groupKey(member) ?? member;
  const tables = memoized(numbersByKey, members, () => new Map());
  const numbers = memoized(
    tables,
    collation,
    () => new Map(members.map((member, i) => [keyOf(member), i + 1] as const).reverse()),
  );
  return numbers.get(keyOf(text)) ?? 0;
}
