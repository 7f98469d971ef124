/**
 * A B+ tree, defined recursively by level. A level is a linked list of pages in key order. The level above is another
 * PageTree with one entry per page, keyed by the lower bound of that page. Only the first page of a level is ever
 * empty.
 */

import { defined, type Key } from '../../base/index.ts';
import { entryWords, type Page } from './page.ts';
import type { PagePool } from './page-pool.ts';
import { SearchKey } from './search-key.ts';

/** Is notified when leaf pages are added or removed. */
export interface PageWatcher {
  onPageAdded(page: Page): void;
  onPageRemoved(page: Page): void;
}

/** Two adjacent pages are merged if the result is at most this full. */
const MAX_MERGED_FILL_FACTOR = 0.8;
export const NO_VALUE = new Uint8Array(0);

const PAGE_LOOKUP_CACHE_SLOTS = 256;

/** Maps the hashes of recently found keys to their pages. */
class PageLookupCache {
  readonly #hashes = new Int32Array(PAGE_LOOKUP_CACHE_SLOTS);
  readonly #pages = new Array<Page | undefined>(PAGE_LOOKUP_CACHE_SLOTS).fill(undefined);

  get(hash: number): Page | undefined {
    return this.#hashes[hash & (PAGE_LOOKUP_CACHE_SLOTS - 1)] === hash
      ? this.#pages[hash & (PAGE_LOOKUP_CACHE_SLOTS - 1)]
      : undefined;
  }

  set(hash: number, page: Page): void {
    this.#hashes[hash & (PAGE_LOOKUP_CACHE_SLOTS - 1)] = hash;
    this.#pages[hash & (PAGE_LOOKUP_CACHE_SLOTS - 1)] = page;
  }

  /** Called when a page is removed from the level. */
  forget(): void {
    this.#pages.fill(undefined);
  }
}

export class PageTree {
  /**
   * The result of the last search: the position of the key, or its insertion point, which may be after the last entry
   * of the page.
   */
  page: Page;
  slot = 0;
  /** The number of searches that left the page of the previous one, and asked the level above. */
  descents = 0;
  readonly #pool: PagePool;
  readonly #watcher: PageWatcher | undefined;
  readonly #first: Page;
  /** The parent level, which exists once there are two pages. Its tags are page numbers. */
  #parentLevel: PageTree | undefined;
  readonly #lowKeyProbe = new SearchKey();
  /** Only the leaf level has hints. */
  readonly #pageLookupCache: PageLookupCache | undefined;

  constructor(pool: PagePool, watcher?: PageWatcher) {
    this.#pool = pool;
    this.#watcher = watcher;
    this.#pageLookupCache = watcher && new PageLookupCache();
    this.#first = pool.take();
    this.#first.low = '' as Key;
    this.page = this.#first;
    watcher?.onPageAdded(this.#first);
  }

  /** Returns whether the key exists. */
  seek(probe: SearchKey): boolean {
    // The key is often close to the previous one.
    let found = this.page.search(probe);
    if (this.#parentLevel !== undefined && !keyBelongsToPage(this.page, found, probe))
      found = this.#seekViaParent(this.#parentLevel, probe);
    this.slot = found < 0 ? ~found : found;
    return found >= 0;
  }

  /**
   * Like `seek`, for one of many keys that are read in order. Each level starts from its previous position, and asks the
   * level above only if the key lies outside that page.
   */
  seekNext(probe: SearchKey): boolean {
    let found = this.page.search(probe);
    if (found < 0 && this.#parentLevel !== undefined && (~found === 0 || ~found === this.page.count)) {
      this.descents++;
      this.page = this.#parentLevel.#pageAtOrBefore(probe);
      found = this.page.search(probe);
    }
    this.slot = found < 0 ? ~found : found;
    return found >= 0;
  }

  /**
   * Uses hints because a written key is looked up three times: for its lock, for its commit, and when the commit is
   * applied.
   */
  #seekViaParent(above: PageTree, probe: SearchKey): number {
    const hash = this.#pageLookupCache === undefined ? 0 : probe.hash();
    const hinted = this.#pageLookupCache?.get(hash);
    if (hinted !== undefined) {
      this.page = hinted;
      const found = hinted.search(probe);
      if (keyBelongsToPage(hinted, found, probe)) return found;
    }
    this.descents++;
    this.page = above.#pageAtOrBefore(probe);
    this.#pageLookupCache?.set(hash, this.page);
    return this.page.search(probe);
  }

  /** Requires that the last search was for this key and failed. Afterwards `page` and `slot` point to the new entry. */
  insert(probe: SearchKey, value: Uint8Array): void {
    const words = entryWords(probe.length, value.length);
    while (!this.page.makeRoom(words)) {
      const { page, slot } = this;
      // Split at the insertion point for ascending keys, so that pages end up full.
      const from = slot > 0 && slot === page.newest + 1 ? slot : page.count >> 1;
      const next = this.#addPageAfter(page, from < page.count ? page.key(from) : probe.key);
      if (from < page.count) page.moveTo(next, from);
      if (slot === from) page.newest = slot - 1;
      this.seek(probe);
    }
    this.page.insert(this.slot, probe, value);
  }

  /** Removes the entries `from` … `to` − 1, and the page itself if it becomes empty. */
  remove(page: Page, from: number, to: number): void {
    page.remove(from, to);
    if (page.count === 0) this.#drop(page);
  }

  /** Merges the page with a neighbour if both fit into one. */
  mergeWithNeighbor(page: Page): void {
    const { previous, next } = page;
    if (previous !== undefined && previous.fill + page.fill <= MAX_MERGED_FILL_FACTOR) {
      page.moveTo(previous, 0);
      this.#drop(page);
    } else if (next !== undefined && next.fill + page.fill <= MAX_MERGED_FILL_FACTOR) {
      next.moveTo(page, 0);
      this.#drop(next);
    }
  }

  /**
   * Returns the child page of the greatest key that is at most the probe. The empty key guarantees that there is one.
   */
  #pageAtOrBefore(probe: SearchKey): Page {
    const slot = this.seek(probe) ? this.slot : this.slot - 1;
    if (slot >= 0) return this.#pool.at(this.page.tag(slot));
    const previous = this.page.previous!;
    return this.#pool.at(previous.tag(previous.count - 1));
  }

  #addToParent(page: Page): void {
    this.seek(this.#lowKeyProbe.set(page.low));
    this.insert(this.#lowKeyProbe, NO_VALUE);
    this.page.setTag(this.slot, page.number);
  }

  #addPageAfter(page: Page, low: Key): Page {
    const added = this.#pool.take();
    added.low = low;
    added.previous = page;
    added.next = page.next;
    if (page.next !== undefined) page.next.previous = added;
    page.next = added;
    if (this.#parentLevel === undefined) {
      this.#parentLevel = new PageTree(this.#pool);
      this.#parentLevel.#addToParent(this.#first);
    }
    this.#parentLevel.#addToParent(added);
    this.#watcher?.onPageAdded(added);
    return added;
  }

  #drop(page: Page): void {
    const { previous, next } = page;
    if (previous === undefined) return;
    if (this.page === page) this.page = previous;
    previous.next = next;
    if (next !== undefined) next.previous = previous;
    const above = defined(this.#parentLevel, 'a second page has a level above it');
    above.seek(above.#lowKeyProbe.set(page.low));
    above.remove(above.page, above.slot, above.slot + 1);
    this.#watcher?.onPageRemoved(page);
    this.#pageLookupCache?.forget();
    this.#pool.recycle(page);
  }
}

/** Returns whether the search result `found` proves that the key belongs to this page. */
function keyBelongsToPage({ count, next }: Page, found: number, probe: SearchKey): boolean {
  if (found >= 0) return true;
  return ~found > 0 && (~found < count || next === undefined || probe.isBelow(next.low));
}
