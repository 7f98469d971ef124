/**
 * `node dist/test/browser/record-stored.js COMMIT [CHECKOUT]`: writes the fixture `stored/COMMIT.json.gz`, which is a
 * browser database of a version from `test/upgrade/earlier-versions.ts`.
 */

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { buildForBrowsers, serveDirectory } from '../support/browser-page.ts';
import { launchChromium } from '../support/chromium.ts';
import { findVersion, withBuiltVersion } from '../upgrade/earlier-versions.ts';
import { CHECKSUM, readDatabase, runInPage, STORED } from './stored-database.ts';

const [commit, built] = process.argv.slice(2);
if (commit === undefined) throw new Error('usage: record-stored.js COMMIT [CHECKOUT]');
const directory = await mkdtemp(join(tmpdir(), 'shoal-fixture-'));
await withBuiltVersion(findVersion(commit), built, (checkout) => buildForBrowsers(directory, checkout));
await using site = await serveDirectory(directory);
const browser = await launchChromium();
try {
  const page = await browser.newPage();
  await page.goto(site.url);
  const results = await runInPage(page, [
    'CREATE TABLE names (name VARCHAR(9) COLLATE utf8mb4_unicode_ci PRIMARY KEY, n INT, KEY (n))',
    "INSERT INTO names VALUES ('paris\u00a0', 1), ('rome', 2)",
    'CREATE TABLE kana (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_ja_0900_as_cs, KEY (name))',
    "INSERT INTO kana VALUES (1, 'はし'), (2, 'ハシ')",
    CHECKSUM,
  ]);
  const stored = { ...(await readDatabase(page)), checksum: results.at(-1) };
  await mkdir(STORED, { recursive: true });
  await writeFile(join(STORED, `${commit}.json.gz`), gzipSync(JSON.stringify(stored), { level: 9 }));
} finally {
  await browser.close();
  await rm(directory, { recursive: true });
}
