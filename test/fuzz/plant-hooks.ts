/** Module loader hooks that patch a planted fault into a module's source as it is loaded. */

import type { InitializeHook, LoadHook } from 'node:module';
import { PLANTED, type Planted } from './planted.ts';

let planted: Planted | undefined;

export const initialize: InitializeHook<number> = async (number) => {
  planted = PLANTED[number];
};

export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  if (planted === undefined || !url.endsWith(`/dist/${planted.module}`)) return loaded;
  const source = String(loaded.source);
  if (!source.includes(planted.from)) throw new Error(`${planted.module} has no ${planted.from} any more`);
  return { ...loaded, source: source.replaceAll(planted.from, planted.to) };
};
