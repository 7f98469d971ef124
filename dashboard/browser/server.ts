/** Requests to the server. All URLs are relative, so that the dashboard also works under a proxy's path prefix. */

import { useEffect, useState } from 'preact/hooks';
import {
  type Actions,
  type ApiResponses,
  LOGIN_REQUIRED,
  NOBODY,
  SESSION_HEADER,
  TOKEN_HEADER,
} from '../reports/api.ts';
import { consoleDraft, Shared, useObservable } from './state.ts';

type Login = Actions['login'][1];

const UNAUTHORIZED = 401;
/** The server gives up on the cluster well before this. */
const VIEW_TIMEOUT_MS = 15_000;

/** Returns a value that survives a reload of the tab. */
function storedInTab<T>(key: string): Shared<T | null> {
  const shared = new Shared(JSON.parse(sessionStorage.getItem(key) ?? 'null') as T | null);
  shared.subscribe(() =>
    shared.value === null ? sessionStorage.removeItem(key) : sessionStorage.setItem(key, JSON.stringify(shared.value)),
  );
  return shared;
}

/** The login of this browser tab. */
export const login = storedInTab<Login>('shoal-login');
/** The account whose session has ended without a logout. It is reported until the next statement runs. */
export const lostLogin = storedInTab<string>('shoal-lost-login');
/** Why the browser no longer has an account with which it may look at the dashboard. */
export const lockedOut = new Shared<'refused' | 'logged out' | undefined>(undefined);

/** Changes when an action has made the shown data obsolete. */
const dataRevision = new Shared(0);
let token = document.querySelector<HTMLInputElement>('input[name=token]')?.value ?? '';
const pendingPolls = new Set<Promise<unknown>>();
let isLoggingOut = false;

export class LoginRequired extends Error {}

export class NoResponse extends Error {
  constructor(cause?: unknown) {
    super('The server does not respond.', { cause });
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The page's own URL may contain credentials, which fetch refuses. */
export function urlOf(path: string): URL {
  return new URL(path, location.origin + location.pathname);
}

async function request(
  path: string,
  init: Omit<RequestInit, 'headers'> & { readonly headers?: Record<string, string> },
): Promise<Response> {
  const used = login.value;
  const response = await fetch(urlOf(path), { ...init, headers: { [TOKEN_HEADER]: token, ...init.headers } }).catch(
    (cause: unknown) => {
      throw new NoResponse(cause);
    },
  );
  if (response.ok || response.type === 'opaqueredirect') return response;
  const message = await response.text();
  if (response.status === UNAUTHORIZED) lockedOut.set(lockedOut.value ?? 'refused');
  if (response.status !== LOGIN_REQUIRED) throw new Error(message);
  if (used !== null && used === login.value && !isLoggingOut) {
    lostLogin.set(used.account);
    login.set(null);
  }
  throw new LoginRequired(message);
}

function sessionHeader(): Record<string, string> {
  return login.value === null ? {} : { [SESSION_HEADER]: login.value.session };
}

export async function postAction<Name extends keyof Actions>(
  name: Name,
  body: Actions[Name][0],
  signal: AbortSignal | null = null,
): Promise<Actions[Name][1]> {
  const headers = { 'content-type': 'application/json', ...sessionHeader() };
  const response = await request(`api/${name}`, { method: 'POST', headers, body: JSON.stringify(body), signal });
  return (await response.json()) as Actions[Name][1];
}

export async function logIn(credentials: Actions['login'][0]): Promise<void> {
  const next = await postAction('login', credentials);
  if (lostLogin.value !== null && lostLogin.value !== next.account) {
    consoleDraft.set('');
    lostLogin.set(null);
  }
  login.set(next);
}

/** Makes the browser replace its basic authentication. Only XMLHttpRequest can give it other credentials. */
function forgetPassword(): Promise<void> {
  return new Promise((resolve, reject) => {
    const call = new XMLHttpRequest();
    call.open('GET', urlOf('forget-password'), true, NOBODY, '');
    call.timeout = VIEW_TIMEOUT_MS;
    call.onloadend = () => (call.status === 204 ? resolve() : reject(new Error('The browser still has the password.')));
    call.send();
  });
}

/** Ends the tab's session and, with `hasPassword`, the browser's basic authentication. After a failure it can be repeated. */
export async function logOut(hasPassword: boolean): Promise<void> {
  consoleDraft.set('');
  isLoggingOut = true;
  await postAction('logout', {}, AbortSignal.timeout(VIEW_TIMEOUT_MS)).finally(() => (isLoggingOut = false));
  login.set(null);
  lostLogin.set(null);
  if (!hasPassword) return;
  // The views must stop first, as their requests would store the password again.
  lockedOut.set('logged out');
  await Promise.allSettled(pendingPolls);
  await forgetPassword();
}

export async function kill(target: 'query' | 'connection', id: number, tag: string): Promise<void> {
  const body = new URLSearchParams({ token, target, id: String(id), tag });
  await request('kill', { method: 'POST', headers: sessionHeader(), body, redirect: 'manual' });
  dataRevision.set(dataRevision.value + 1);
}

export interface FetchState<T> {
  /** The latest data. It stays while later requests fail. */
  readonly data: T | undefined;
  /** When the data arrived, on the browser's clock. */
  readonly loadedMs?: number;
  readonly error: string | undefined;
}

/** Loads something, and loads it again at intervals while the page is visible. `key` changes when `load` does. */
export function usePolling<T>(
  key: string,
  intervalMs: number,
  load: (signal: AbortSignal) => Promise<T>,
): FetchState<T> {
  const [loaded, setLoaded] = useState<FetchState<T>>({ data: undefined, error: undefined });
  const currentRevision = useObservable(dataRevision);
  useEffect(() => {
    let timer: number | undefined;
    let isLoading = false;
    let isEnded = false;
    const poll = async (): Promise<void> => {
      // Each request with a refused password would count as a failed login.
      if (isLoading || document.hidden || lockedOut.value !== undefined) return;
      clearTimeout(timer);
      isLoading = true;
      const loading = load(AbortSignal.timeout(VIEW_TIMEOUT_MS));
      pendingPolls.add(loading);
      try {
        const data = await loading;
        if (!isEnded) setLoaded({ data, loadedMs: Date.now(), error: undefined });
      } catch (error) {
        if (!isEnded) setLoaded((last) => ({ ...last, error: messageOf(error) }));
      }
      pendingPolls.delete(loading);
      isLoading = false;
      if (!isEnded) timer = setTimeout(start, intervalMs);
    };
    const start = (): void => void poll();
    start();
    document.addEventListener('visibilitychange', start);
    return () => {
      isEnded = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', start);
    };
  }, [key, intervalMs, currentRevision]);
  return loaded;
}

export function useView<Name extends keyof ApiResponses>(
  name: Name,
  intervalMs: number,
  parameters: Readonly<Record<string, string | number>> = {},
): FetchState<ApiResponses[Name]> {
  const query = new URLSearchParams(Object.entries(parameters).map(([key, value]) => [key, String(value)]));
  const path = `api/${name}${query.size === 0 ? '' : `?${query}`}`;
  return usePolling(path, intervalMs, async (signal) => {
    const data = (await (await request(path, { signal })).json()) as ApiResponses[Name];
    // A server that has restarted has a new token.
    if ('token' in data) token = data.token;
    return data;
  });
}
