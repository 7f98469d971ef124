/** A common interface for the two embedded databases under comparison, Shoal and PGlite. */

import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface Database {
  query(sql: string, values?: readonly unknown[]): Promise<{ readonly rows: readonly unknown[] }>;
  run(script: string): Promise<unknown>;
  /** Returns a clean database for a test: a copy of this one as of the first call. */
  copy(): Promise<Database>;
  close(): Promise<void>;
}

export type DatabaseName = 'shoal' | 'pglite';

/** Loads the bundled package instead of the individual modules of this checkout. */
const SHOAL = join(import.meta.dirname, '..', '..', 'program', 'index.js');

async function openShoal(): Promise<Database> {
  const { Shoal } = createRequire(import.meta.url)(SHOAL) as typeof import('../../embedded/index.ts');
  const asDatabase = (db: Awaited<ReturnType<typeof Shoal.create>>): Database => {
    let snapshot: ReturnType<typeof db.snapshot> | undefined;
    return {
      query: (sql, values) => db.query(sql, values),
      run: (script) => db.run(script),
      copy: async () => {
        snapshot ??= db.snapshot();
        return asDatabase(await Shoal.create({ from: await snapshot }));
      },
      close: () => db.close(),
    };
  };
  return asDatabase(await Shoal.create());
}

/** The part of PGlite's API that the benchmark uses. */
interface PGlite {
  query(sql: string, values?: readonly unknown[]): Promise<{ readonly rows: readonly unknown[] }>;
  exec(script: string): Promise<unknown>;
  dumpDataDir(compression: 'none'): Promise<Blob>;
  close(): Promise<void>;
}

interface PGliteModule {
  readonly PGlite: { create(options?: { readonly loadDataDir?: Blob }): Promise<PGlite> };
}

async function openPGlite(packages: string): Promise<Database> {
  const file = join(packages, 'node_modules', '@electric-sql', 'pglite', 'dist', 'index.js');
  const { PGlite } = (await import(pathToFileURL(file).href)) as PGliteModule;
  const asDatabase = (db: PGlite): Database => {
    let dump: Promise<Blob> | undefined;
    return {
      // PGlite uses numbered placeholders.
      query: (sql, values) => db.query(sql.replace('?', '$1').replace('?', '$2'), values),
      run: (script) => db.exec(script),
      copy: async () => {
        dump ??= db.dumpDataDir('none');
        return asDatabase(await PGlite.create({ loadDataDir: await dump }));
      },
      close: () => db.close(),
    };
  };
  return asDatabase(await PGlite.create());
}

export function openDatabase(name: DatabaseName, packages: string): Promise<Database> {
  return name === 'shoal' ? openShoal() : openPGlite(packages);
}
