/** Finds the objects whose names pass pushed-down filters. An index uses a hash lookup if a filter is an equality. */

import { groupBy } from '../../base/index.ts';
import { type Collation, fieldTypes, type GroupKey, groupKeyOf } from '../../engine/index.ts';
import type { ColumnFilter } from '../schema/catalog/virtual-schema.ts';

interface Named {
  readonly name: string;
}

function byName(left: Named, right: Named): number {
  return left.name < right.name ? -1 : 1;
}

/**
 * Returns the items whose names pass all filters, in their order. The account must be allowed to see all `items`,
 * because the time or the failure of its condition could reveal a name.
 */
export function applyFilters<T extends Named>(items: readonly T[], filters: readonly ColumnFilter[]): readonly T[] {
  let kept = items;
  for (const filter of filters) {
    const tested = kept;
    if (tested.length === 0) break;
    kept = filter.select(tested.map(({ name }) => name))?.map((position) => tested[position] as T) ?? tested;
  }
  return kept;
}

/** The order and the hash table are computed on first use, because each schema change makes a new index. */
export class NameIndex<T extends Named> {
  readonly #items: readonly T[];
  #sortedItems: readonly T[] | undefined;
  /** The hash table for the collation of the latest lookup. Different names can be equal in a collation. */
  #itemsByCollationKey:
    | { readonly collation: Collation; readonly items: ReadonlyMap<GroupKey, readonly T[]> }
    | undefined;

  constructor(items: readonly T[]) {
    this.#items = items;
  }

  /** Returns the visible items that pass all filters, ordered by name. */
  matching(filters: readonly ColumnFilter[], isVisible: (name: string) => boolean): readonly T[] {
    const equalTo = filters.find((filter) => filter.equalTo !== undefined)?.equalTo;
    const candidates =
      equalTo === undefined ? (this.#sortedItems ??= this.#items.toSorted(byName)) : this.#lookUp(equalTo);
    return applyFilters(
      candidates.filter(({ name }) => isVisible(name)),
      filters,
    );
  }

  #lookUp({ collation, keys }: NonNullable<ColumnFilter['equalTo']>): readonly T[] {
    if (this.#itemsByCollationKey?.collation !== collation) {
      const keyOf = groupKeyOf(fieldTypes.text(collation));
      this.#itemsByCollationKey = { collation, items: groupBy(this.#items, ({ name }) => keyOf(name)) };
    }
    const { items } = this.#itemsByCollationKey;
    return [...keys].flatMap((key) => items.get(key) ?? []).sort(byName);
  }
}
