/** The state that several components share. */

import { useEffect, useState } from 'preact/hooks';

/** A value whose changes render the components that use it again. */
export class Shared<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Returns a function that ends the subscription. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useObservable<T>(shared: Shared<T>): T {
  const [, setValue] = useState(() => shared.value);
  useEffect(() => {
    const update = (): void => setValue(() => shared.value);
    update();
    return shared.subscribe(update);
  }, [shared]);
  return shared.value;
}

/** The part of the URL after `#`, such as `heat?kind=writes`. It keeps the view and its settings. */
const address = new Shared(location.hash.slice(1));
addEventListener('hashchange', () => address.set(location.hash.slice(1)));

function parseAddress(text: string): readonly [route: string, settings: URLSearchParams] {
  const [route = '', ...query] = text.split('?');
  return [route, new URLSearchParams(query.join('?'))];
}

function hashOf(route: string, settings: URLSearchParams): string {
  return `#${route}${settings.size === 0 ? '' : `?${settings}`}`;
}

export function useRoute(): string {
  return parseAddress(useObservable(address))[0];
}

/** Returns the link to another view, which takes over the settings that are named. */
export function linkTo(route: string, ...kept: readonly string[]): string {
  const [, settings] = parseAddress(address.value);
  return hashOf(route, new URLSearchParams([...settings].filter(([name]) => kept.includes(name))));
}

/** Like `useState`, for a value in the address. It is '' by default, and a change adds nothing to the history. */
export function useSetting(name: string): readonly [value: string, set: (value: string) => void] {
  const set = (value: string): void => {
    // The browser reports a navigation later, so `address` may still have the previous view.
    const [route, settings] = parseAddress(location.hash.slice(1));
    if (value === '') settings.delete(name);
    else settings.set(name, value);
    location.replace(hashOf(route, settings));
    address.set(location.hash.slice(1));
  };
  return [parseAddress(useObservable(address))[1].get(name) ?? '', set];
}

export const SPANS_MINUTES = [5, 15, 60] as const;

/** Returns the time span of the graphs and the heat map. */
export function useSpanMinutes(): number {
  const [setting] = useSetting('minutes');
  return SPANS_MINUTES.find((minutes) => minutes === Number(setting)) ?? 15;
}

/** The text in the console's editor. */
export const consoleDraft = new Shared('');

export function openInConsole(sql: string): void {
  consoleDraft.set(consoleDraft.value.trim() === '' ? sql : `${consoleDraft.value.trimEnd()}\n\n${sql}`);
  location.hash = 'console';
}

export type Theme = 'light' | 'dark';

const THEME_KEY = 'shoal-theme';
const prefersDark = matchMedia('(prefers-color-scheme: dark)');
const systemTheme = (): Theme => (prefersDark.matches ? 'dark' : 'light');

export const theme = new Shared<Theme>('light');

function applyTheme(): void {
  const stored = localStorage.getItem(THEME_KEY);
  const chosen = stored === 'light' || stored === 'dark' ? stored : systemTheme();
  document.documentElement.dataset['theme'] = chosen;
  theme.set(chosen);
}

/** Switching back to the system's theme makes the page follow the system again. */
export function toggleTheme(): void {
  const next = theme.value === 'dark' ? 'light' : 'dark';
  if (next === systemTheme()) localStorage.removeItem(THEME_KEY);
  else localStorage.setItem(THEME_KEY, next);
  applyTheme();
}

prefersDark.addEventListener('change', applyTheme);
applyTheme();
