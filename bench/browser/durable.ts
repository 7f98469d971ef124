/**
 * `npm run bench -- browser-storage [--megabytes 50] [--inserts 30]`
 *
 * Compares Shoal and PGlite with a database in IndexedDB, in a Chromium profile on disk. Each loads rows of 1,000 bytes,
 * and opens the database again in a new page. After as many inserts again as a warm-up, it reports the median time of an
 * insert, and that from the acknowledgment of an insert until a live query of the ten newest rows has delivered it.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { BrowserContext } from 'playwright-core';
import { launchChromiumProfile } from '../../test/support/chromium.ts';
import { median } from '../oltp/side-by-side.ts';
import { serveSubjects } from './site.ts';

/** The expressions run in the page. */
const SUBJECTS = {
  Shoal: {
    open: "async () => (await import('/browser.mjs')).Shoal.create('idb://bench')",
    follow: '(db, sql, listener) => db.live(sql).subscribe(listener)',
  },
  PGlite: {
    open: `async () => {
      const [{ PGlite }, { live }] = await Promise.all([import('/pglite/index.js'), import('/pglite/live/index.js')]);
      return PGlite.create('idb://bench', { extensions: { live } });
    }`,
    follow: '(db, sql, listener) => db.live.query(sql, [], listener)',
  },
} as const;

interface Database {
  query(sql: string): Promise<{ readonly rows: readonly { readonly n?: number }[] }>;
  close(): Promise<void>;
}

type Follow = (db: Database, sql: string, listener: (result: { rows: readonly { id: number }[] }) => void) => unknown;

interface Samples {
  readonly openMs: readonly number[];
  readonly insertMs: readonly number[];
  readonly liveMs: readonly number[];
}

/** Runs in the page. */
async function loadInPage(open: () => Promise<Database>, megabytes: number): Promise<void> {
  const db = await open();
  await db.query('CREATE TABLE item (id INT PRIMARY KEY, body TEXT)');
  const body = (): string => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(750))));
  for (let first = 0; first < 1000 * megabytes; first += 1000)
    await db.query(
      `INSERT INTO item VALUES ${Array.from({ length: 1000 }, (_, at) => `(${first + at}, '${body()}')`)}`,
    );
  await db.close();
}

/** Runs in the page. */
async function measureInPage(open: () => Promise<Database>, follow: Follow, inserts: number): Promise<Samples> {
  const timed = async (work: () => Promise<unknown>): Promise<number> => {
    const startedMs = performance.now();
    await work();
    return performance.now() - startedMs;
  };
  const opening = open();
  const openMs = await timed(() => opening);
  const db = await opening;
  let id = (await db.query('SELECT MAX(id) AS n FROM item')).rows[0]?.n ?? Number.NaN;
  const insert = (): Promise<unknown> => db.query(`INSERT INTO item VALUES (${++id}, 'tea')`);
  const [insertMs, liveMs]: [number[], number[]] = [[], []];
  while (insertMs.length < 2 * inserts) insertMs.push(await timed(insert));
  let onDelivered = (): void => undefined;
  await follow(db, 'SELECT id FROM item ORDER BY id DESC LIMIT 10', ({ rows }) => rows[0]?.id === id && onDelivered());
  while (liveMs.length < 2 * inserts) {
    const delivered = new Promise<void>((resolve) => {
      onDelivered = resolve;
    });
    await insert();
    liveMs.push(await timed(() => delivered));
  }
  return { openMs: [openMs], insertMs: insertMs.slice(inserts), liveMs: liveMs.slice(inserts) };
}

async function inNewPage<T>(context: BrowserContext, url: string, script: string): Promise<T> {
  const page = await context.newPage();
  try {
    await page.goto(url);
    return await page.evaluate<T>(script);
  } finally {
    await page.close();
  }
}

export async function runBrowserStorage(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: { megabytes: { type: 'string', default: '50' }, inserts: { type: 'string', default: '30' } },
  });
  const directory = await mkdtemp(join(tmpdir(), 'shoal-bench-browser-'));
  try {
    await using site = await serveSubjects(directory);
    for (const [name, { open, follow }] of Object.entries(SUBJECTS)) {
      await using context = await launchChromiumProfile(join(directory, `${name}-profile`));
      await inNewPage(context, site.url, `(${loadInPage})(${open}, ${Number(flags.megabytes)})`);
      const script = `(${measureInPage})(${open}, ${follow}, ${Number(flags.inserts)})`;
      const { openMs, insertMs, liveMs } = await inNewPage<Samples>(context, site.url, script);
      const [opening, insert, live] = [openMs, insertMs, liveMs].map((samples) => median(samples).toFixed(1));
      console.log(`${name}: opening ${opening} ms, durable insert ${insert} ms, commit to live result ${live} ms`);
    }
    return 0;
  } finally {
    await rm(directory, { recursive: true });
  }
}
