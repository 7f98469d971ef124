/** Uses the dashboard of a playground in Chromium, under load and with a store down. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import type { Browser, Page } from 'playwright-core';
import { launchChromium } from '../../../support/chromium.ts';
import { PlaygroundProcess } from '../../../support/playground-process.ts';
import { DashboardPage, MARKUP } from './dashboard-page.ts';

const VIEWS = ['Overview', 'Topology', 'Statements', 'Activity', 'Heat map', 'Jobs', 'Console'];

let directory: string;
let playground: PlaygroundProcess;
let browser: Browser;
/** The dashboard of the second gateway. The load runs on the first. */
let dashboard: DashboardPage;
let page: Page;
let client: Connection;
const connections: Connection[] = [];

async function connect(gateway: string): Promise<Connection> {
  const { host, port } = playground.part(gateway);
  const connection = await createConnection({ host, port, user: 'root', multipleStatements: true });
  connection.on('error', () => undefined);
  connections.push(connection);
  return connection;
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-dashboard-'));
  playground = await PlaygroundProcess.start(['--data-dir', directory, '--pd', '1', '--labels', 'zone=a/b/c']);
  client = await connect('sql-1');
  await client.query(`CREATE DATABASE shop; USE shop; CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(40));
    CREATE TABLE \`${MARKUP}\` (id INT); INSERT INTO item VALUES (1, 'tea'), (2, '${MARKUP}');
    SET GLOBAL slow_query_log = ON, SESSION long_query_time = 0.1`);
  for (let i = 0; i < 300; i++) await client.execute('SELECT name FROM item WHERE id >= ? ORDER BY name', [i % 2]);
  browser = await launchChromium();
  dashboard = await DashboardPage.open(browser, `http://127.0.0.1:${playground.part('sql-2').statusPort}/`);
  page = dashboard.page;
});

afterEach(() => dashboard.assertNoFaults());

after(async () => {
  await browser.close();
  for (const connection of connections) connection.destroy();
  await playground.end('SIGINT');
  await rm(directory, { recursive: true, force: true });
});

test('every URL of a local playground cluster responds', async () => {
  for (const { host, statusPort } of playground.parts) {
    const response = await fetch(`http://${host}:${statusPort}`);
    assert.equal(response.status, 200);
    assert.match(await response.text(), /<title>.*Shoal<\/title>/);
  }
});

test('the graphs cover all processes, and the topology has their roles and labels', async () => {
  await page.locator('#health').getByText('healthy').waitFor();
  await dashboard.card('CPU').locator('.u-legend tr').nth(playground.parts.length).waitFor();
  await dashboard
    .card('Queries')
    .getByText(`gateway :${playground.part('sql-1').port}`)
    .waitFor();
  await dashboard.card('Binlog and replica lag').getByText('binlog', { exact: true }).waitFor();
  await dashboard.card('Largest tables').getByText(`shop.${MARKUP}`).waitFor();
  await dashboard.show('Topology');
  assert.equal(await page.locator('.member.good').count(), playground.parts.length);
  await dashboard.card('Stores').getByText('zone=c').waitFor();
  await dashboard.card('Placement drivers').getByText('leader').waitFor();
});

test('the dashboard shows the idle session that blocks a lock request, and a logged-in user can kill it', async () => {
  const [holder, waiter] = [await connect('sql-1'), await connect('sql-1')];
  await holder.query("BEGIN; UPDATE shop.item SET name = 'held' WHERE id = 1; SELECT 1");
  const waited = waiter.query("SET innodb_lock_wait_timeout = 300; UPDATE shop.item SET name = 'waited' WHERE id = 1");
  await dashboard.show('Activity');
  await dashboard
    .card('Lock waits')
    .getByText("UPDATE shop.item SET name = 'held' WHERE id = 1;", { exact: true })
    .waitFor();
  await dashboard.card('Lock waits').getByText('for shop.item').waitFor();

  await dashboard.button(`Kill connection ${holder.threadId}`, dashboard.card('Lock waits')).focus();
  for (let refresh = 0; refresh < 2; refresh++) await page.waitForResponse(/api\/activity/);
  assert.equal(await page.locator(':focus').textContent(), 'Kill connection', 'a refresh keeps the focus');
  await page.keyboard.press('Enter');
  await dashboard.button('Kill').press('Enter');
  await page.getByRole('dialog').getByLabel('Password').press('Enter');
  await dashboard.button('Kill').press('Enter');
  await waited;
  await page.getByText('No statement is waiting for a lock').waitFor();
});

test('digests, slow queries and errors of another gateway are listed, with plans', async () => {
  await client.query('SELECT SLEEP(0.2) FROM item WHERE id = 1');
  await assert.rejects(client.query(`INSERT INTO item VALUES (1, '${MARKUP}')`));
  await dashboard.show('Statements');
  await dashboard.button(/ORDER BY `?name/i).press('Enter');
  await page.locator('.plan li li').getByText('on item').waitFor();
  await page.keyboard.press('Escape');
  await dashboard.button('Slow queries').press('Enter');
  await dashboard.button(/SLEEP\(0.2\)/).press('Enter');
  await page.locator('.plan li').first().waitFor();
  await page.keyboard.press('Escape');
  await dashboard.button('Errors').press('Enter');
  await dashboard.card('Errors').getByText(MARKUP).waitFor();
});

test('the heat map and the jobs view show the table name', async () => {
  await dashboard.show('Heat map');
  await page.getByRole('img', { name: 'The reads of shop.item over time' }).hover();
  await page.getByText(/^shop\.item, keys .* per second$/).waitFor();
  await dashboard.button('Writes').press('Enter');
  await page.getByRole('img', { name: 'The writes of shop.item over time' }).waitFor();
  await client.query(`ALTER TABLE item ADD INDEX (name); BACKUP DATABASE * TO 'local://${directory}/backup'`);
  await client.query('ALTER TABLE item SET TIFLASH REPLICA 1');
  await dashboard.show('Jobs');
  await dashboard.card('Schema changes').getByText('add index').waitFor();
  await dashboard.card('Backups and restores').getByText('100%').waitFor();
  await dashboard.card('Columnar replicas').getByText('shop.item').first().waitFor();
});

test('the console runs statements and browses the schema', async () => {
  await dashboard.show('Console');
  await page.getByLabel('Statements').fill('BEGIN; SELECT name FROM shop.item; SELECT nothing');
  await page.keyboard.press('Control+Enter');
  await dashboard.card('Results').getByRole('cell', { name: MARKUP }).waitFor();
  await dashboard.card('Results').getByText('ERROR 1054').waitFor();
  await page.getByText('open transaction').waitFor();
  await dashboard.card('Schema').locator('summary', { hasText: 'shop' }).press('Enter');
  await dashboard.card('Schema').locator('summary', { hasText: 'item' }).press('Enter');
  await dashboard.card('Schema').getByText('varchar(40)').waitFor();
  await dashboard.button('SELECT * FROM `shop`.`item` LIMIT 100').press('Enter');
  await dashboard.card('Results').getByRole('columnheader', { name: 'id' }).waitFor();
});

test('every dashboard view fits a screen that is 400 pixels wide, also in the dark theme', async () => {
  await page.setViewportSize({ width: 400, height: 800 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator('html[data-theme=dark]').waitFor();
  for (const view of VIEWS) {
    await dashboard.show(view);
    await page.locator('.loading').first().waitFor({ state: 'detached' });
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 400, view);
  }
  await dashboard.button('Light theme').press('Enter');
  await page.locator('html[data-theme=light]').waitFor();
});

test('a dead gateway stays in the count after it has been evicted', async () => {
  process.kill(playground.part('sql-1').pid, 'SIGKILL');
  // A schema change waits for the eviction.
  await (await connect('sql-2')).query('CREATE TABLE shop.later (id INT)');
  await dashboard.show('Topology');
  for (let refresh = 0; refresh < 3; refresh++) await page.waitForResponse(/api\/status/);
  await dashboard.card('SQL gateways').getByText('1 of 2 up').waitFor();
});

test('the header says which store is down, and when the cluster cannot serve', async () => {
  const store = playground.part('store-2');
  process.kill(store.pid, 'SIGKILL');
  await page.locator('#health').getByText('degraded').waitFor();
  await page.getByRole('alert').getByText(`at ${store.host}:${store.port} is down`).waitFor();
  process.kill(playground.part('pd-1').pid, 'SIGKILL');
  await page.locator('#health').getByText('unavailable').waitFor();
  process.kill(playground.part('sql-2').pid, 'SIGKILL');
  await page.locator('#health').getByText('not responding').waitFor();
});
