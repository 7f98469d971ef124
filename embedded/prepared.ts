/** Database templates for tests. A setup function runs once, and each test gets its own copy of the result. */

import { runtime, withResource } from '../base/index.ts';
import type { ShoalOptions } from './api.ts';
import { callSitesOf } from './call-site.ts';
import { keepAlive } from './environment.ts';
import { cachedSetup } from './setup-cache.ts';
import { Shoal } from './shoal.ts';
import type { Snapshot } from './snapshot.ts';

export interface PreparedOptions extends Omit<ShoalOptions, 'dataDir'> {
  /**
   * The files, directories or glob patterns that `setup` reads, such as migrations and seed data. `setup` runs again
   * when one changes.
   */
  readonly files?: readonly string[];
  /**
   * Identifies the variables that `setup` uses, such as the schema passed to a factory. It replaces the call site in
   * the cache key.
   */
  readonly key?: string;
}

/**
 * Returns a function that opens a new database with the result of `setup`. `setup` runs again when its source text, a
 * source file that calls `prepared`, one of `files` or the version of Shoal changes. Declare any other dependency in
 * `files` or `key`. A browser has no cache, so there `setup` runs once for each page.
 */
export function prepared(
  setup: (db: Shoal) => Promise<unknown>,
  { files = [], key, ...options }: PreparedOptions = {},
): () => Promise<Shoal> {
  const run = async (): Promise<Snapshot> =>
    withResource(await Shoal.create(options), async (db) => {
      await setup(db);
      return db.snapshot();
    });
  const inputs = [String(setup), options, files, key];
  const prepare =
    runtime === 'browser'
      ? run
      : cachedSetup({ run, inputs, files, callers: key === undefined ? callSitesOf(prepared) : undefined });
  let template: Promise<Snapshot> | undefined;
  return async () => {
    template ??= keepAlive.during(prepare());
    try {
      return await Shoal.create({ ...options, from: await template });
    } catch (error) {
      // Let the next test try again. If the setup is broken, it gets the same error.
      template = undefined;
      throw error;
    }
  };
}
