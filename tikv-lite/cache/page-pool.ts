/**
 * The allocator for cache pages. It carves them out of a few large buffers, which are allocated on demand and never
 * freed.
 */

import { assert } from '../../base/index.ts';
import { allocateWords } from '../kv/word-copy.ts';
import { PAGE_BYTES, PAGE_WORDS, Page } from './page.ts';

/** Bounds on the pages per buffer. Each new buffer is as large as all earlier ones together. */
const MIN_PAGES_PER_BUFFER = 4;
const MAX_PAGES_PER_BUFFER = 512;

export class PagePool {
  readonly #pages: Page[] = [];
  readonly #free: Page[] = [];
  readonly #taken = new Set<Page>();

  /** The size of the pages in use. */
  get sizeBytes(): number {
    return this.#taken.size * PAGE_BYTES;
  }

  at(number: number): Page {
    return this.#pages[number]!;
  }

  /** Returns an empty, unlinked page. */
  take(): Page {
    if (this.#free.length === 0) this.#grow();
    const page = this.#free.pop()!;
    assert(page.count === 0, 'a free page is not written to');
    this.#taken.add(page);
    return page;
  }

  recycle(page: Page): void {
    const wasTaken = this.#taken.delete(page);
    assert(wasTaken, 'a page is recycled once');
    page.remove(0, page.count);
    page.previous = undefined;
    page.next = undefined;
    this.#free.push(page);
  }

  #grow(): void {
    const count = Math.min(MAX_PAGES_PER_BUFFER, Math.max(MIN_PAGES_PER_BUFFER, this.#pages.length));
    const memory = allocateWords(count * PAGE_WORDS);
    const [bytes, words, view] = [Buffer.from(memory), new Int32Array(memory), new DataView(memory)];
    for (let i = 0; i < count; i++) this.#pages.push(new Page(this.#pages.length, bytes, words, view, i * PAGE_WORDS));
    this.#free.push(...this.#pages.slice(-count).reverse());
  }
}
