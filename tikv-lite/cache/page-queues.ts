/**
 * The eviction order of cache pages, following S3-FIFO (Yang et al., SOSP 2023). New pages enter a probation queue,
 * pages with entries that were read move to a protected queue, and probation is evicted first. A large scan therefore
 * only evicts other new pages.
 */

import type { Page } from './page.ts';
import type { PageWatcher } from './page-tree.ts';

const PROBATION_QUEUE_FRACTION = 0.1;

interface QueueNode {
  readonly page: Page;
  queue: Queue | undefined;
  newer: QueueNode | undefined;
  older: QueueNode | undefined;
}

/** A FIFO queue as a doubly linked list. */
class Queue {
  count = 0;
  oldest: QueueNode | undefined;
  #newest: QueueNode | undefined;

  push(place: QueueNode): void {
    place.queue = this;
    place.older = this.#newest;
    place.newer = undefined;
    if (this.#newest === undefined) this.oldest = place;
    else this.#newest.newer = place;
    this.#newest = place;
    this.count++;
  }

  remove(place: QueueNode): void {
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
  readonly #nodes = new Map<Page, QueueNode>();

  get count(): number {
    return this.#nodes.size;
  }

  onPageAdded(page: Page): void {
    const place: QueueNode = { page, queue: undefined, newer: undefined, older: undefined };
    this.#nodes.set(page, place);
    this.#probation.push(place);
  }

  onPageRemoved(page: Page): void {
    const place = this.#nodes.get(page);
    place?.queue?.remove(place);
    this.#nodes.delete(page);
  }

  /**
   * Returns the next eviction candidate and moves it to the protected queue, where it stays if any of its entries
   * survive.
   */
  next(): { readonly page: Page; readonly wasProtected: boolean } {
    const wasProtected = this.#probation.count <= this.count * PROBATION_QUEUE_FRACTION;
    const queue = wasProtected ? this.#protected : this.#probation;
    const place = queue.oldest!;
    queue.remove(place);
    this.#protected.push(place);
    return { page: place.page, wasProtected };
  }
}
