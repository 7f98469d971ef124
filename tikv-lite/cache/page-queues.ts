/**
 * Which page is looked at next when room is needed, after S3-FIFO (Yang et al., SOSP 2023): new pages are on probation, those with
 * entries that were read are protected, and probation pays first. So a large scan only displaces other newcomers.
 */

import type { Page } from './page.ts';
import type { PageWatcher } from './page-tree.ts';

const PROBATION_SHARE = 0.1;

interface Place {
  readonly page: Page;
  queue: Queue | undefined;
  newer: Place | undefined;
  older: Place | undefined;
}

/** First in, first out; linked through its places. */
class Queue {
  count = 0;
  oldest: Place | undefined;
  #newest: Place | undefined;

  push(place: Place): void {
    place.queue = this;
    place.older = this.#newest;
    place.newer = undefined;
    if (this.#newest === undefined) this.oldest = place;
    else this.#newest.newer = place;
    this.#newest = place;
    this.count++;
  }

  remove(place: Place): void {
    if (place.older === undefined) this.oldest = place.newer;
    else place.older.newer = place.newer;
    if (place.newer === undefined) this.#newest = place.older;
    else place.newer.older = place.older;
    place.queue = undefined;
    this.count--;
  }
}

export class PageQueues implements PageWatcher {
  readonly #probation = new Queue();
  readonly #protected = new Queue();
  readonly #places = new Map<Page, Place>();

  get count(): number {
    return this.#places.size;
  }

  added(page: Page): void {
    const place: Place = { page, queue: undefined, newer: undefined, older: undefined };
    this.#places.set(page, place);
    this.#probation.push(place);
  }

  removed(page: Page): void {
    const place = this.#places.get(page);
    place?.queue?.remove(place);
    this.#places.delete(page);
  }

  /** The page whose turn it is. It is protected from now on, if anything of it stays. */
  next(): { readonly page: Page; readonly wasProtected: boolean } {
    const wasProtected = this.#probation.count <= this.count * PROBATION_SHARE;
    const queue = wasProtected ? this.#protected : this.#probation;
    const place = queue.oldest!;
    queue.remove(place);
    this.#protected.push(place);
    return { page: place.page, wasProtected };
  }
}
