/**
 * `npm run bench -- browser [--rounds N] [--json]`: compares the browser build with PGlite, which it downloads, in the
 * same Chromium. Each measurement gets a new browser context with an empty cache, and loads its files from localhost.
 */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import type { Browser } from 'playwright-core';
import { launchChromium } from '../../test/support/chromium.ts';
import { serveSubjects } from './site.ts';

const SUBJECTS = {
  shoal: { module: '/browser.mjs', name: 'Shoal', marker: '?' },
  pglite: { module: '/pglite/index.js', name: 'PGlite', marker: '$1' },
} as const;
type Subject = (typeof SUBJECTS)[keyof typeof SUBJECTS];

interface Times {
  readonly firstAnswerMs: number;
  readonly insertsMs: number;
  readonly selectsMs: number;
}

interface Figures extends Times {
  readonly gzippedBytes: number;
}

interface Database {
  query(sql: string, values?: readonly unknown[]): Promise<{ readonly rows: readonly { readonly n?: number }[] }>;
}

/** Runs in the page. `open` imports the library and creates a database. */
async function measureInPage(open: () => Promise<Database>, marker: string): Promise<Times> {
  const startedMs = performance.now();
  const db = await open();
  if ((await db.query('SELECT 1 AS n')).rows[0]?.n !== 1) throw new Error('wrong answer');
  const firstAnswerMs = performance.now() - startedMs;
  await db.query('CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(40))');
  const repeated = async (sql: string): Promise<number> => {
    const fromMs = performance.now();
    for (let id = 0; id < 1000; id++) await db.query(sql, [id]);
    return performance.now() - fromMs;
  };
  const insertsMs = await repeated(`INSERT INTO item VALUES (${marker}, 'tea')`);
  return { firstAnswerMs, insertsMs, selectsMs: await repeated(`SELECT name FROM item WHERE id = ${marker}`) };
}

async function measure(browser: Browser, url: string, subject: Subject, loaded: Set<string>): Promise<Times> {
  const page = await browser.newPage();
  try {
    await page.goto(url);
    page.on('response', (response) => response.ok() && loaded.add(new URL(response.url()).pathname));
    const open = `async () => (await import('${subject.module}')).${subject.name}.create()`;
    return await page.evaluate<Times>(`(${measureInPage})(${open}, '${subject.marker}')`);
  } finally {
    await page.close();
  }
}

async function summarize(directory: string, rounds: readonly Times[], loaded: ReadonlySet<string>): Promise<Figures> {
  const median = (key: keyof Times): number =>
    rounds.map((times) => times[key]).sort((a, b) => a - b)[rounds.length >> 1] ?? 0;
  let gzippedBytes = 0;
  for (const path of loaded) gzippedBytes += gzipSync(await readFile(join(directory, path))).length;
  return {
    firstAnswerMs: median('firstAnswerMs'),
    insertsMs: median('insertsMs'),
    selectsMs: median('selectsMs'),
    gzippedBytes,
  };
}

function lineOf({ name }: Subject, { gzippedBytes, firstAnswerMs, insertsMs, selectsMs }: Figures): string {
  const size = `${(gzippedBytes / 1e6).toFixed(2)} MB gzipped`;
  return `${name}: ${size}, import to the first answer ${firstAnswerMs.toFixed(0)} ms, 1,000 inserts ${insertsMs.toFixed(0)} ms, 1,000 point selects ${selectsMs.toFixed(0)} ms`;
}

export async function runBrowser(argv: readonly string[]): Promise<number> {
  const options = { rounds: { type: 'string', default: '5' }, json: { type: 'boolean', default: false } } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const directory = await mkdtemp(join(tmpdir(), 'shoal-bench-browser-'));
  const browser = await launchChromium();
  try {
    await using site = await serveSubjects(directory);
    const runs = Object.values(SUBJECTS).map((subject) => ({
      subject,
      rounds: [] as Times[],
      loaded: new Set<string>(),
    }));
    for (let round = 0; round < Number(values.rounds); round++) {
      for (const { subject, rounds, loaded } of runs) rounds.push(await measure(browser, site.url, subject, loaded));
    }
    for (const { subject, rounds, loaded } of runs) {
      const figures = await summarize(directory, rounds, loaded);
      console.log(values.json ? JSON.stringify({ name: subject.name, ...figures }) : lineOf(subject, figures));
    }
    return 0;
  } finally {
    await browser.close();
    await rm(directory, { recursive: true });
  }
}
