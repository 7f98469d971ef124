/** An HTTP client for one application on 127.0.0.1. It keeps cookies and never follows a redirect. */

import assert from 'node:assert/strict';

const REQUEST_TIMEOUT_MS = 2 * 60 * 1000;
const SHOWN_CHARACTERS = 1500;

/** A path, and a text that the page must contain. */
export type Page = readonly [path: string, text: string];

/** An installed application with content. */
export interface Website {
  readonly browser: Browser;
  /** Returns a mix of commonly visited pages. Visits with different numbers ask for different content. */
  pages(visit: number): readonly Page[];
}

export class Browser {
  readonly origin: string;
  /** Headers that are sent with each call of `api`. */
  readonly apiHeaders: Record<string, string> = {};
  readonly #cookies = new Map<string, string>();

  constructor(port: number) {
    this.origin = `http://127.0.0.1:${port}`;
  }

  async #request(method: string, path: string, body: string | URLSearchParams | null, headers = {}): Promise<string> {
    const cookie = [...this.#cookies.values()].join('; ');
    const response = await fetch(this.origin + path, {
      method,
      body,
      headers: { ...headers, cookie },
      redirect: 'manual',
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    for (const line of response.headers.getSetCookie()) {
      const [pair = ''] = line.split(';');
      this.#cookies.set(pair.slice(0, pair.indexOf('=')), pair);
    }
    const text = await response.text();
    // A form usually responds with a redirect.
    const succeeded = response.status < (body instanceof URLSearchParams ? 400 : 300);
    assert(succeeded, `${method} ${path} returned ${response.status}: ${text.slice(0, SHOWN_CHARACTERS)}`);
    return text;
  }

  get(path: string): Promise<string> {
    return this.#request('GET', path, null);
  }

  submit(path: string, fields: Readonly<Record<string, string>>): Promise<string> {
    return this.#request('POST', path, new URLSearchParams(fields));
  }

  /** Calls a JSON API. */
  async api<Result>(method: string, path: string, body?: object): Promise<Result> {
    const headers = { ...this.apiHeaders, 'content-type': 'application/json' };
    const text = await this.#request(method, path, body === undefined ? null : JSON.stringify(body), headers);
    return (text === '' ? undefined : JSON.parse(text)) as Result;
  }

  /** Requests the pages in order, and throws if one lacks its text. */
  async expect(pages: readonly Page[]): Promise<void> {
    for (const [path, text] of pages) assert((await this.get(path)).includes(text), `${path} does not show "${text}"`);
  }
}
