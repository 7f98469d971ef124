/** Requests to the server. All URLs are relative, so that the dashboard also works under a proxy's path prefix. */

import { useEffect, useState } from 'preact/hooks';
import { type Actions, type ApiResponses, LOGIN_REQUIRED, SESSION_HEADER, TOKEN_HEADER } from '../reports/api.ts';
import { Shared, useObservable } from './state.ts';

type Login = Actions['login'][1];

const LOGIN_KEY = 'shoal-login';
/** The server gives up on the cluster well before this. */
const VIEW_TIMEOUT_MS = 15_000;

/** The login of this browser tab. */
export const login = new Shared(JSON.parse(sessionStorage.getItem(LOGIN_KEY) ?? 'null') as Login | null);
login.subscribe(() => sessionStorage.setItem(LOGIN_KEY, JSON.stringify(login.value)));

/** Changes when an action has made the shown data obsolete. */
const dataRevision = new Shared(0);
let token = document.querySelector<HTMLInputElement>('input[name=token]')?.value ?? '';

export class LoginRequired extends Error {}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

async function request(path: string, init: RequestInit): Promise<Response> {
  // The page's URL may contain credentials, which fetch refuses.
  const url = new URL(path, location.origin + location.pathname);
  const response = await fetch(url, init).catch((cause: unknown) => {
    throw new Error('The server does not respond.', { cause });
  });
  if (response.ok || response.type === 'opaqueredirect') return response;
  const message = await response.text();
  if (response.status !== LOGIN_REQUIRED) throw new Error(message);
  login.set(null);
  throw new LoginRequired(message);
}

function sessionHeader(): Record<string, string> {
  return login.value === null ? {} : { [SESSION_HEADER]: login.value.session };
}

export async function postAction<Name extends keyof Actions>(
  name: Name,
  body: Actions[Name][0],
): Promise<Actions[Name][1]> {
  const headers = { 'content-type': 'application/json', [TOKEN_HEADER]: token, ...sessionHeader() };
  const response = await request(`api/${name}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return (await response.json()) as Actions[Name][1];
}

export async function kill(target: 'query' | 'connection', id: number): Promise<void> {
  const body = new URLSearchParams({ token, target, id: String(id) });
  await request('kill', { method: 'POST', headers: sessionHeader(), body, redirect: 'manual' });
  dataRevision.set(dataRevision.value + 1);
}

export interface FetchState<T> {
  /** The latest data. It stays while later requests fail. */
  readonly data: T | undefined;
  readonly error: string | undefined;
}

/** Loads a view, and loads it again at intervals while the page is visible. */
export function useView<Name extends keyof ApiResponses>(
  name: Name,
  intervalMs: number,
  query = '',
): FetchState<ApiResponses[Name]> {
  const [loaded, setLoaded] = useState<FetchState<ApiResponses[Name]>>({ data: undefined, error: undefined });
  const currentRevision = useObservable(dataRevision);
  useEffect(() => {
    let timer: number | undefined;
    let isLoading = false;
    let isEnded = false;
    const load = async (): Promise<void> => {
      if (isLoading || document.hidden) return;
      clearTimeout(timer);
      isLoading = true;
      try {
        const response = await request(`api/${name}${query}`, { signal: AbortSignal.timeout(VIEW_TIMEOUT_MS) });
        const data = (await response.json()) as ApiResponses[Name];
        // A server that has restarted has a new token.
        if ('token' in data) token = data.token;
        if (!isEnded) setLoaded({ data, error: undefined });
      } catch (error) {
        if (!isEnded) setLoaded(({ data }) => ({ data, error: messageOf(error) }));
      }
      isLoading = false;
      if (!isEnded) timer = setTimeout(start, intervalMs);
    };
    const start = (): void => void load();
    start();
    document.addEventListener('visibilitychange', start);
    return () => {
      isEnded = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', start);
    };
  }, [name, intervalMs, query, currentRevision]);
  return loaded;
}
