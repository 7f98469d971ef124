/** Runs the installed library where it is not simply loaded by Node: under jsdom, in bundles and in a browser. */

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { serveDirectory } from '../support/browser-page.ts';
import { launchChromium } from '../support/chromium.ts';
import { type Project, run, write } from './project.ts';

const MAX_BROWSER_BYTES = 1.5e6;

/** Uses a data directory and binary values, so it fails with the browser build and with a foreign Uint8Array. */
const DOM_TEST = `
test('the library for Node runs in a simulated DOM', async () => {
  expect(typeof document).toBe('object')
  const db = await Shoal.create({ dataDir: 'dom-data/' + process.pid })
  await db.run('CREATE TABLE t (id VARBINARY(9) PRIMARY KEY, name VARCHAR(9) CHARSET gbk)')
  await db.query('INSERT INTO t VALUES (?, ?)', [Uint8Array.of(255, 0), '世界'])
  await db.query('UPDATE t SET id = CONCAT(id, UNCOMPRESS(COMPRESS(id)))')
  const fork = await db.fork()
  expect((await fork.sql\`SELECT HEX(id) AS id, name FROM t WHERE id LIKE \${Buffer.of(255, 37)}\`).rows).toEqual([{ id: 'FF00FF00', name: '世界' }])
  await expect(db.query('SELEC')).rejects.toMatchObject({ code: 'ER_PARSE_ERROR' })
  await db.close()
}, 60_000)
`;

export async function runsUnderJsdom(project: Project): Promise<void> {
  await write(project, 'dom.jest.cjs', `const { Shoal } = require('shoal')${DOM_TEST}`);
  await write(project, 'dom.jest.mjs', `import { Shoal } from 'shoal'${DOM_TEST}`);
  for (const name of ['dom.jest.cjs', 'dom.jest.mjs']) {
    const jest = ['node_modules/jest/bin/jest.js', '--env=jsdom', '--transform={}', '--testMatch', `**/${name}`];
    await run(project, 'node', '--experimental-vm-modules', ...jest);
  }
  await write(project, 'dom.test.mjs', `import { Shoal } from 'shoal'${DOM_TEST}`);
  await run(project, 'npx', 'vitest', 'run', '--globals', '--environment=jsdom', 'dom.test.mjs');
}

const MARIADB = `
import { createConnection } from 'mariadb'
import { Shoal } from 'shoal'
const connection = await createConnection((await Shoal.create()).mysql2)
const [{ name }] = await connection.query('SELECT ? AS name', ['tea'])
await connection.end()
console.log(name)
`;

export async function servesMariadbDriver(project: Project): Promise<void> {
  await write(project, 'mariadb-driver.mjs', MARIADB);
  equal(await run(project, 'node', 'mariadb-driver.mjs'), 'tea\n');
}

const PASSWORD_LOGIN = `
import { createConnection } from 'mysql2/promise'
import { Shoal } from 'shoal'
const db = await Shoal.create()
await db.query("CREATE USER app IDENTIFIED BY 'secret'")
const connection = await createConnection({ ...db.mysql2, user: 'app', password: 'secret', database: undefined })
const [[{ name }]] = await connection.query('SELECT CURRENT_USER() AS name')
await connection.end()
console.log(name)
`;

/** The project's mysql2 does not ask for the server's RSA key unless it is allowed to. */
export async function logsInWithPassword(project: Project): Promise<void> {
  await write(project, 'password-login.mjs', PASSWORD_LOGIN);
  equal(await run(project, 'node', 'password-login.mjs'), 'app@%\n');
}

const SERVER_APPLICATION = `
import { Shoal } from 'shoal'
async function main(dataDir) {
  const db = await Shoal.create({ dataDir })
  await db.run('CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2)')
  if (dataDir !== undefined) {
    await db.query('ALTER TABLE t SET TIFLASH REPLICA 1')
    const isReady = async () => (await db.query('SELECT available FROM information_schema.tiflash_replica')).rows[0].AVAILABLE
    for (let tries = 0; tries < 600 && !(await isReady()); tries++) await db.query('DO SLEEP(0.1)')
    await db.query("SET tidb_isolation_read_engines = 'tiflash'")
  }
  console.log((await db.query('SELECT SUM(id) AS sum FROM t')).rows[0].sum)
}
main(process.argv[2]).catch((error) => console.log(error.message))
`;

/** A bundle finds the native engine and the worker's script in the installed package. In memory it needs neither. */
export async function runsInEsbuildBundles(project: Project): Promise<void> {
  await write(project, 'application.mjs', SERVER_APPLICATION);
  const elsewhere = { ...project, directory: join(project.directory, '..', 'deployed') };
  for (const [format, file] of Object.entries({ esm: 'out/application.mjs', cjs: 'out/application.cjs' })) {
    const flags = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=${file}`];
    await run(project, 'npx', 'esbuild', 'application.mjs', ...flags);
    equal(await run(project, 'node', file, `${format}-data`), '3\n');
    await cp(join(project.directory, file), join(elsewhere.directory, file));
    equal(await run(elsewhere, 'node', file), '3\n');
    match(await run(elsewhere, 'node', file, 'data'), /needs the native package classic-level/);
  }
}

export async function browserBuildBytes({ directory }: Project): Promise<number> {
  return gzipSync(await readFile(join(directory, 'node_modules', 'shoal', 'dist', 'program', 'browser.mjs'))).length;
}

const PAGE_SCRIPT = `
import { Shoal } from 'shoal'
globalThis.answer = Shoal.create().then(async (db) => [
  (await db.query("SELECT MD5('a') AS hash")).rows[0].hash,
  await db.listen().catch((error) => error.code),
])
`;
const PAGE_ANSWER = ['0cc175b9c0f1b6a831c399e269772661', 'SHOAL_NOT_IN_BROWSER'];

function bundlePageWithEsbuild(project: Project): Promise<unknown> {
  return run(project, 'npx', 'esbuild', 'page/main.js', '--bundle', '--format=esm', '--outfile=site/esbuild.mjs');
}

async function writePage(project: Project): Promise<void> {
  await write(project, 'page/main.js', PAGE_SCRIPT);
  await write(project, 'page/index.html', '<!doctype html><script type="module" src="main.js"></script>');
}

/** Node can run the browser build too, so this check needs no browser. */
export async function bundlesForBrowsers(project: Project): Promise<void> {
  const bytes = await browserBuildBytes(project);
  console.log(`     the browser build is ${(bytes / 1e6).toFixed(2)} MB gzipped`);
  ok(bytes <= MAX_BROWSER_BYTES, 'the browser build is too large');
  await writePage(project);
  await bundlePageWithEsbuild(project);
  const program = "await import('./site/esbuild.mjs'); console.log(JSON.stringify(await answer)); process.exit()";
  deepEqual(JSON.parse(await run(project, 'node', '--input-type=module', '-e', program)), PAGE_ANSWER);
}

/** esbuild and Vite choose the browser build by the `module` condition, and Rolldown by the `browser` field. */
export async function runsInChromium(project: Project): Promise<void> {
  const { directory } = project;
  await writePage(project);
  await bundlePageWithEsbuild(project);
  await run(project, 'npx', 'vite', 'build', 'page', '--base=./', '--outDir=../site/vite');
  const output = { file: join(directory, 'site', 'rolldown.mjs'), codeSplitting: false };
  await build({ cwd: directory, input: 'page/main.js', platform: 'browser', output });
  await using site = await serveDirectory(join(directory, 'site'));
  await using browser = await launchChromium();
  const page = await browser.newPage();
  await page.goto(`${site.url}vite/index.html`);
  deepEqual(await page.evaluate('answer'), PAGE_ANSWER);
  for (const name of ['esbuild', 'rolldown']) {
    await page.goto(site.url);
    deepEqual(await page.evaluate(`import('/${name}.mjs').then(() => answer)`), PAGE_ANSWER);
  }
}
