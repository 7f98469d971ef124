/** Calls the dashboard's routes as its page does. */

import assert from 'node:assert/strict';
import { type Actions, type ApiResponses, SESSION_HEADER, TOKEN_HEADER } from '../../../dashboard/reports/api.ts';

type Headers = Readonly<Record<string, string>>;

export class DashboardClient {
  readonly url: string;
  readonly token: string;
  readonly #headers: Headers;

  private constructor(url: string, token: string, headers: Headers) {
    this.url = url;
    this.token = token;
    this.#headers = headers;
  }

  /** `headers` are sent with every request. */
  static async open(statusPort: number, headers: Headers = {}): Promise<DashboardClient> {
    const url = `http://127.0.0.1:${statusPort}/`;
    const page = await (await fetch(url, { headers })).text();
    return new DashboardClient(url, /name="token" value="(\w+)"/.exec(page)?.[1] ?? assert.fail(page), headers);
  }

  async view<Name extends keyof ApiResponses>(name: Name): Promise<ApiResponses[Name]> {
    return bodyOf(await fetch(`${this.url}api/${name}`, { headers: this.#headers }));
  }

  post(name: keyof Actions, body: object, headers: Headers = {}): Promise<Response> {
    const all = { ...this.#headers, [TOKEN_HEADER]: this.token, ...headers };
    return fetch(`${this.url}api/${name}`, { method: 'POST', headers: all, body: JSON.stringify(body) });
  }

  async act<Name extends keyof Actions>(name: Name, body: Actions[Name][0]): Promise<Actions[Name][1]> {
    return bodyOf(await this.post(name, body));
  }

  /** Returns the status of the response. */
  async kill(fields: Headers): Promise<number> {
    const body = new URLSearchParams({ token: this.token, ...fields });
    return (await fetch(`${this.url}kill`, { method: 'POST', headers: this.#headers, body, redirect: 'manual' }))
      .status;
  }

  /** Returns a client that is logged in to the console. */
  async logIn(user: string, password: string): Promise<DashboardClient> {
    const { session } = await this.act('login', { user, password });
    return new DashboardClient(this.url, this.token, { ...this.#headers, [SESSION_HEADER]: session });
  }
}

/** Rejects with the status and the text of a response that is not OK. */
async function bodyOf<T>(response: Response): Promise<T> {
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  return (await response.json()) as T;
}
