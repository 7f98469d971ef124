/** Opens the browser databases that earlier versions have written with `record-stored.ts`. */

import { deepEqual } from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { buildForBrowsers, serveDirectory } from '../support/browser-page.ts';
import { launchChromium } from '../support/chromium.ts';
import { CHECKSUM, runInPage, STORED, type StoredDatabase, writeDatabase } from './stored-database.ts';

const directory = await mkdtemp(join(tmpdir(), 'shoal-browser-'));
await buildForBrowsers(directory);
const site = await serveDirectory(directory);
const browser = await launchChromium();
after(async () => {
  await browser.close();
  await site[Symbol.asyncDispose]();
  await rm(directory, { recursive: true });
});

for (const [commit, copiedTables] of Object.entries({ '9bf300b7f': 2, '60b0ee131': 0 })) {
  test(`a browser database of ${commit} opens whole, and is migrated once`, async () => {
    const stored: StoredDatabase = JSON.parse(gunzipSync(await readFile(join(STORED, `${commit}.json.gz`))).toString());
    const page = await browser.newPage();
    await page.goto(site.url);
    await writeDatabase(page, stored);
    for (let start = 0; start < 2; start++) {
      const [, ...results] = await runInPage(page, [
        'ADMIN CHECK TABLE names, kana',
        CHECKSUM,
        "SELECT id FROM kana WHERE name = 'はし' UNION ALL SELECT n FROM names WHERE name = 'paris'",
        "SELECT COUNT(*) FROM information_schema.ddl_jobs WHERE job_type = 'migrate table'",
      ]);
      deepEqual(results, [stored.checksum, [[1], [2], [1]], [[copiedTables]]]);
    }
    await page.close();
  });
}
