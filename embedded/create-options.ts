/**
 * Validates the arguments of `Shoal.create` at run time. JavaScript callers have no type checking, and if a misspelled
 * `dataDir` option were ignored, their data would be kept only in memory and lost.
 */

import { fileURLToPath } from 'node:url';
import { runtime, unavailableInBrowser } from '../base/index.ts';
import type { ShoalOptions } from './api.ts';
import { checkMemoryBudget } from './memory.ts';
import { checkOptionNames, type OptionNames } from './option-names.ts';
import { Snapshot } from './snapshot.ts';

export interface CreateOptions extends ShoalOptions {
  /** The initial contents of a new database. It is ignored if `dataDir` already holds a database. */
  readonly from?: Snapshot;
}

const CREATE_OPTIONS: OptionNames<CreateOptions> = {
  dataDir: true,
  database: true,
  timeZone: true,
  httpTimeZone: true,
  mysqlVersion: true,
  now: true,
  seed: true,
  shortcuts: true,
  from: true,
  holdUpgrade: true,
  memoryBudgetMb: true,
  onLeaderWait: true,
};

/** Throws TypeError or RangeError. */
export function createOptionsOf(first: unknown, second: unknown): CreateOptions {
  const hasPath = typeof first === 'string' || isUrl(first);
  const given = (hasPath ? second : (first ?? second)) ?? {};
  if (typeof given !== 'object' || Array.isArray(given) || given instanceof Snapshot || given instanceof Uint8Array)
    throw new TypeError('Shoal.create takes a directory, an object of options such as { dataDir, from }, or both');
  checkOptionNames<CreateOptions>(given, CREATE_OPTIONS);
  const { dataDir, ...options } = given as CreateOptions;
  if (hasPath && dataDir !== undefined) throw new TypeError('the directory is given both as a path and as dataDir');
  if (![undefined, true, false].includes(options.holdUpgrade)) throw new TypeError('holdUpgrade must be a boolean');
  if (![undefined, '8.0', '8.4'].includes(options.mysqlVersion))
    throw new RangeError("mysqlVersion must be the string '8.0' or '8.4'");
  if (!['undefined', 'function'].includes(typeof options.onLeaderWait))
    throw new TypeError('onLeaderWait must be a function');
  checkMemoryBudget(options.memoryBudgetMb);
  const directory = directoryOf(hasPath ? first : dataDir);
  if (browserStorageName(directory) !== undefined && (options.now ?? options.seed) !== undefined)
    throw new TypeError('now and seed cannot be used with idb://, because statements may run in another tab');
  return directory === undefined ? options : { ...options, dataDir: directory };
}

/** Returns the NAME of `idb://NAME`, or undefined for any other place. @internal */
export function browserStorageName(dataDir: string | undefined): string | undefined {
  return /^idb:\/\/(.*)$/is.exec(dataDir ?? '')?.[1];
}

function isUrl(value: unknown): value is URL {
  return Object.prototype.toString.call(value) === '[object URL]';
}

/** Returns undefined for a database in memory, which PGlite names `memory://` and SQLite `:memory:`. */
function directoryOf(place: unknown): string | undefined {
  if (place === undefined || place === null) return undefined;
  const text = isUrl(place) ? place.href : place;
  if (typeof text !== 'string' || text === '') throw new TypeError('dataDir must be the path of a directory');
  const scheme = /^([a-z][a-z0-9+.-]+):\/\//i.exec(text)?.[1]?.toLowerCase();
  if (scheme === 'memory' || text === ':memory:') return undefined;
  if (scheme === 'idb') {
    if (runtime !== 'browser') throw new TypeError('idb:// needs a browser; here, dataDir is the path of a directory');
    if (browserStorageName(text) === '') throw new TypeError('idb:// must be followed by the name of the database');
    return text;
  }
  if (runtime === 'browser') throw unavailableInBrowser('A data directory', "To keep the data, use 'idb://NAME'.");
  if (scheme === undefined) return text;
  if (scheme !== 'file') throw new TypeError(`dataDir must be the path of a directory, not a ${scheme}:// URL`);
  return text.startsWith('file://.') ? text.slice('file://'.length) : fileURLToPath(text);
}
