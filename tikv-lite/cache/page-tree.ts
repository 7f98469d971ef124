/**
 * A B+ tree, told level by level: pages in key order, linked to their neighbours, and above them another such tree with an entry
 * for each page, whose key is where that page begins. Only the first page of a level is ever empty.
 */

import { defined, type Key } from '../../base/index.ts';
import { entryWords, type Page } from './page.ts';
import type { PagePool } from './page-pool.ts';
import { Probe } from './probe.ts';

/** Who is told of the pages of the lowest level. */
export interface PageWatcher {
  added(page: Page): void;
  removed(page: Page): void;
}

/** Two neighbours become one page if that is no fuller than this. */
const JOINED_FILL = 0.8;
export const NO_VALUE = new Uint8Array(0);

const HINTS = 256;

/** Where keys were found lately, by their hashes. */
class PageHints {
  readonly #hashes = new Int32Array(HINTS);
  readonly #pages = new Array<Page | undefined>(HINTS).fill(undefined);

  get(hash: number): Page | undefined {
    return this.#hashes[hash & (HINTS - 1)] === hash ? this.#pages[hash & (HINTS - 1)] : undefined;
  }

  set(hash: number, page: Page): void {
    this.#hashes[hash & (HINTS - 1)] = hash;
    this.#pages[hash & (HINTS - 1)] = page;
  }

  /** A page has left the level. */
  forget(): void {
    this.#pages.fill(undefined);
  }
}

export class PageTree {
  /** Where the last search ended: at the key, or where it belongs. That may be behind the last entry of the page. */
  page: Page;
  slot = 0;
  readonly #pool: PagePool;
  readonly #watcher: PageWatcher | undefined;
  readonly #first: Page;
  /** From the second page on. Its tags are the numbers of the pages. */
  #above: PageTree | undefined;
  readonly #low = new Probe();
  /** Of the lowest level. */
  readonly #hints: PageHints | undefined;

  constructor(pool: PagePool, watcher?: PageWatcher) {
    this.#pool = pool;
    this.#watcher = watcher;
    this.#hints = watcher && new PageHints();
    this.#first = pool.take();
    this.#first.low = '' as Key;
    this.page = this.#first;
    watcher?.added(this.#first);
  }

  /** Whether the key is there. */
  seek(probe: Probe): boolean {
    // It is often near the one before.
    let found = this.page.search(probe);
    if (this.#above !== undefined && !belongsTo(this.page, found, probe)) found = this.#seekFar(this.#above, probe);
    this.slot = found < 0 ? ~found : found;
    return found >= 0;
  }

  /** A key that is written is sought three times: for its lock, for its commit, and when that is applied. */
  #seekFar(above: PageTree, probe: Probe): number {
    const hash = this.#hints === undefined ? 0 : probe.hash();
    const hinted = this.#hints?.get(hash);
    if (hinted !== undefined) {
      this.page = hinted;
      const found = hinted.search(probe);
      if (belongsTo(hinted, found, probe)) return found;
    }
    this.page = above.#pageUpTo(probe);
    this.#hints?.set(hash, this.page);
    return this.page.search(probe);
  }

  /** The key was sought last, and not found. `page` and `slot` are the new entry's afterwards. */
  insert(probe: Probe, value: Uint8Array): void {
    const words = entryWords(probe.length, value.length);
    while (!this.page.makeRoom(words)) {
      const { page, slot } = this;
      // Keys that rise leave full pages behind.
      const from = slot > 0 && slot === page.newest + 1 ? slot : page.count >> 1;
      const next = this.#addBehind(page, from < page.count ? page.key(from) : probe.key);
      if (from < page.count) page.moveTo(next, from);
      if (slot === from) page.newest = slot - 1;
      this.seek(probe);
    }
    this.page.insert(this.slot, probe, value);
  }

  /** The entries `from` … `to` − 1 of a page, and the page with its last one. */
  remove(page: Page, from: number, to: number): void {
    page.remove(from, to);
    if (page.count === 0) this.#drop(page);
  }

  /** Makes one of the page and a neighbour where there is room. */
  join(page: Page): void {
    const { previous, next } = page;
    if (previous !== undefined && previous.fill + page.fill <= JOINED_FILL) {
      page.moveTo(previous, 0);
      this.#drop(page);
    } else if (next !== undefined && next.fill + page.fill <= JOINED_FILL) {
      next.moveTo(page, 0);
      this.#drop(next);
    }
  }

  /** The page of the level below to which the greatest key up to the probe's leads. There is always one: the empty key. */
  #pageUpTo(probe: Probe): Page {
    const slot = this.seek(probe) ? this.slot : this.slot - 1;
    if (slot >= 0) return this.#pool.at(this.page.tag(slot));
    const previous = this.page.previous!;
    return this.#pool.at(previous.tag(previous.count - 1));
  }

  #leadTo(page: Page): void {
    this.seek(this.#low.set(page.low));
    this.insert(this.#low, NO_VALUE);
    this.page.setTag(this.slot, page.number);
  }

  #addBehind(page: Page, low: Key): Page {
    const added = this.#pool.take();
    added.low = low;
    added.previous = page;
    added.next = page.next;
    if (page.next !== undefined) page.next.previous = added;
    page.next = added;
    if (this.#above === undefined) {
      this.#above = new PageTree(this.#pool);
      this.#above.#leadTo(this.#first);
    }
    this.#above.#leadTo(added);
    this.#watcher?.added(added);
    return added;
  }

  #drop(page: Page): void {
    const { previous, next } = page;
    if (previous === undefined) return;
    if (this.page === page) this.page = previous;
    previous.next = next;
    if (next !== undefined) next.previous = previous;
    const above = defined(this.#above, 'a second page has a level above it');
    above.seek(above.#low.set(page.low));
    above.remove(above.page, above.slot, above.slot + 1);
    this.#watcher?.removed(page);
    this.#hints?.forget();
    this.#pool.giveBack(page);
  }
}

/** By what a search of the page has found; false where that does not tell. */
function belongsTo({ count, next }: Page, found: number, probe: Probe): boolean {
  if (found >= 0) return true;
  return ~found > 0 && (~found < count || next === undefined || probe.isBelow(next.low));
}
