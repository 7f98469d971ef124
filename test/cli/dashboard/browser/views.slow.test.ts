/** Checks in Chromium that the views say what is true, or that they do not know. The last tests kill the servers. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import type { Browser } from 'playwright-core';
import { LIST_ROWS, TOKEN_HEADER } from '../../../../dashboard/reports/api.ts';
import { launchChromium } from '../../../support/chromium.ts';
import { DashboardPage, MARKUP } from './dashboard-page.ts';
import { Deployment, SELECTED_DEPLOYMENTS } from './deployment.ts';

let browser: Browser;

before(async () => {
  browser = await launchChromium();
});

after(() => browser.close());

for (const kind of SELECTED_DEPLOYMENTS) {
  describe(`the views on ${kind}`, () => {
    let deployment: Deployment;
    let client: Connection;
    const pages: DashboardPage[] = [];

    async function open(hash: string, credentials = ''): Promise<DashboardPage> {
      const url = deployment.server(0).dashboardUrl.replace('//', `//${credentials}`);
      const dashboard = await DashboardPage.open(browser, `${url}#${hash}`);
      pages.push(dashboard);
      return dashboard;
    }

    before(async () => {
      deployment = await Deployment.start(kind);
      client = await deployment.connect(1);
    });

    afterEach(async () => {
      for (const dashboard of pages.splice(0)) {
        await dashboard.assertNoFaults();
        await dashboard.page.close();
      }
    });

    after(() => deployment.stop());

    test('a new server begins with the ways to connect', async () => {
      const { page } = await open('overview');
      await page.getByText('There are no tables yet').waitFor();
      assert.equal(await page.getByRole('heading', { level: 2 }).first().textContent(), 'Connect');
      await client.query(`CREATE DATABASE shop; USE shop; CREATE TABLE item (id INT PRIMARY KEY, n INT, KEY (n));
        CREATE TABLE \`${MARKUP}\` (id BIGINT UNSIGNED PRIMARY KEY, n INT, KEY by_n (n));
        INSERT INTO \`${MARKUP}\` VALUES (18446744073709551615, 1); DROP TABLE \`${MARKUP}\``);
    });

    test('digests are summed over the gateways, and sorted and filtered before the list is cut', async () => {
      for (let at = 0; at < LIST_ROWS + 10; at++) await client.query(`SELECT SLEEP(0.01) AS slow${at}`);
      for (let at = 0; at < 3; at++) {
        const each = await deployment.connect(at);
        for (let times = 0; times < 10; times++) await each.query('DO 1 + 1');
      }
      const dashboard = await open('statements');
      await dashboard
        .card('Digests')
        .getByText(/^The first 100 of 1\d\d are shown/)
        .waitFor();
      await dashboard.button('Count').click();
      await dashboard.page.locator('th[aria-sort]').waitFor();
      const [first] = await dashboard.rows('Digests');
      assert.deepEqual([first?.['Statement'], first?.['Count']], ['DO ? + ?', '30']);
      await dashboard.page.getByLabel('Filter').fill('AS slow109');
      await dashboard.until(async () => (await dashboard.card('Digests').locator('tbody tr').count()) === 1);
    });

    test('slow queries are sorted before they are cut, and a statement that was cut has no plan', async () => {
      const long = `SELECT SLEEP(0.3), COUNT(*) FROM item WHERE n = 1 ${'AND id <> 1234567 '.repeat(70)} OR id + 0 = 2`;
      await client.query('SET GLOBAL slow_query_log = ON, SESSION long_query_time = 0');
      await client.query(long);
      await client.query(`SELECT 'longer', COUNT(*) FROM item WHERE n = 1 ${'AND id <> 1234567 '.repeat(500)}`);
      for (let at = 0; at < LIST_ROWS; at++) await client.query('DO 2');
      await assert.rejects(client.query("CREATE USER x IDENTIFED BY 'hunter2'"));
      await client.query('SET SESSION long_query_time = 10');

      const dashboard = await open('statements?filter=sleep(?),count');
      const dialog = dashboard.page.getByRole('dialog');
      await dashboard.button(/COUNT/).click();
      await dialog.getByText('The statement was cut').waitFor();
      await dashboard.button('Close').click();
      await dashboard.page.goto(`${deployment.server(0).dashboardUrl}#statements/slow?sort-slow-queries=Duration`);
      await dashboard.button(/SLEEP\(0.3\)/).click();
      await dashboard.logIn();
      await dialog
        .locator('.plan')
        .getByText(/(Table|index) scan on item/i)
        .waitFor();
      await dashboard.button('Close').click();
      await dashboard.page.getByLabel('Filter').fill('longer');
      await dashboard.button(/longer/).click();
      await dialog.getByText('The statement was cut').waitFor();

      for (const [list, title] of [
        ['slow', 'Slow queries'],
        ['errors', 'Errors'],
      ] as const) {
        const other = await open(`statements/${list}?filter=create`);
        await other
          .card(title)
          .getByText(/CREATE \w*USER/)
          .first()
          .waitFor();
        assert.doesNotMatch(await other.page.content(), /hunter2/);
      }
      await (await open('statements?filter=explain')).page.getByText('No statement matches the filter').waitFor();
    });

    test('a dialog that closes just after a navigation does not undo it', async () => {
      const dashboard = await open('statements?filter=DO');
      await dashboard.button('DO ? + ?').click();
      await dashboard.page.getByRole('dialog').waitFor();
      const hash = await dashboard.page.evaluate(`{
        location.hash = 'statements/errors';
        document.querySelector('dialog[open]').dispatchEvent(new Event('close'));
        location.hash;
      }`);
      assert.equal(hash, '#statements/errors');
    });

    test('a reload keeps the view, its settings and the open statement', async () => {
      const dashboard = await open('overview');
      await dashboard.button('1 hour').click();
      await dashboard.show('Heat map');
      await dashboard.button('Writes').click();
      await dashboard.page.reload();
      for (const name of ['1 hour', 'Writes'])
        await dashboard.page.getByRole('button', { name, pressed: true }).waitFor();
      await dashboard.show('Statements');
      await dashboard.page.getByLabel('Filter').fill('DO');
      await dashboard.page.waitForURL(/filter=DO/);
      await dashboard.button('Count').click();
      await dashboard.button('DO ? + ?').click();
      await dashboard.page.reload();
      await dashboard.page.getByRole('dialog').getByText('DO ? + ?').waitFor();
      await dashboard.button('Close').click();
      assert.equal(await dashboard.page.getByLabel('Filter').inputValue(), 'DO');
      assert.equal(await dashboard.page.locator('th[aria-sort]').textContent(), 'Count');
    });

    test('a running statement shows its connection', async () => {
      const sleeper = await deployment.connect(2);
      const sleep = sleeper.query(`SELECT SLEEP(600), '${MARKUP}'`);
      const dashboard = await open('activity');
      await dashboard
        .card('Running statements')
        .getByRole('cell', { name: String(sleeper.threadId), exact: true })
        .waitFor();
      await client.query(`KILL QUERY ${sleeper.threadId}`);
      await sleep;
    });

    test('a throttled backup shows a rising share and size', async (context) => {
      const directory = await mkdtemp(join(tmpdir(), 'shoal-dashboard-'));
      context.after(() => rm(directory, { recursive: true, force: true }));
      await client.query(`CREATE TABLE wide (id INT PRIMARY KEY, pad BLOB); INSERT INTO wide
        WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i * 8 + j, RANDOM_BYTES(1000)
        FROM n, (SELECT i AS j FROM n WHERE i <= 8) m`);
      const dashboard = await open('jobs');
      const backup = client.query(`BACKUP DATABASE shop TO 'local://${directory}/backup' RATE_LIMIT = 1 MB/SECOND`);
      await dashboard
        .card('Backups and restores')
        .getByText(/^[1-9]\d?(\.\d)?%$/)
        .waitFor();
      await backup;
      await dashboard.card('Backups and restores').getByText('100%').waitFor();
    });

    test('the heat map names a dropped table and its index', async () => {
      const dashboard = await open('heat?kind=writes&filter=dropped');
      await dashboard.card('Tables and indexes').getByRole('cell', { name: 'by_n' }).waitFor();
      assert.deepEqual(
        new Set((await dashboard.rows('Tables and indexes')).map((row) => row['Table'])),
        new Set([`shop.${MARKUP} (dropped)`]),
      );
    });

    test('a changed password leads to the login, and logging out makes the browser forget the password', async () => {
      const dashboard = await open('activity');
      await dashboard.card('Lock waits').waitFor();
      await client.query("ALTER USER root@localhost IDENTIFIED BY 'first'");
      await dashboard.card('The dashboard needs a new login').waitFor();

      const other = await open('activity', 'root:first@');
      const statusOfRequest = (): Promise<unknown> =>
        other.page.evaluate(
          `fetch(location.origin + '/api/activity', { headers: { '${TOKEN_HEADER}': '' } }).then(({ status }) => status)`,
        );
      await other.card('Lock waits').waitFor();
      assert.equal(await statusOfRequest(), 200);
      await Promise.all([
        other.page.waitForResponse((response) => response.status() === 204),
        other.button('Log out').click(),
      ]);
      await other.card('The dashboard needs a login').waitFor();
      assert.equal(await statusOfRequest(), 401);

      const third = await open('topology', 'root:first@');
      await third.page.locator('.member').first().waitFor();
      await client.query("ALTER USER root@localhost IDENTIFIED BY 'second'");
      await third.card('The dashboard needs a new login').waitFor();
      assert.equal(await third.page.locator('.member').count(), 0);
      await client.query("ALTER USER root@localhost IDENTIFIED BY ''");
      await third.page.getByRole('link', { name: 'Log in' }).click();
      await third.page.locator('.member').first().waitFor();
    });

    test('when the serving process dies, each view shows its age, nothing stays green, and the other nodes are offered', async () => {
      const views = await Promise.all(
        ['topology', 'overview', 'statements', 'activity', 'heat', 'jobs'].map((view) => open(view)),
      );
      const [topology, overview] = views as [DashboardPage, DashboardPage];
      for (const { page } of views) {
        await page.locator('#health').getByText('healthy').waitFor();
        await page.locator('main .card').first().waitFor();
        await page.locator('.loading').first().waitFor({ state: 'detached' });
      }
      const cards = await topology.page.locator('.member.good').allInnerTexts();
      assert.equal(cards.length, kind === 'one server' ? 1 : 12);
      if (kind === 'three nodes')
        for (const card of cards) assert.match(card, /node 127.*Node CPU\s+[\d.]+%\s+Node memory\s+\d/s);

      deployment.server(0).signal('SIGKILL');
      for (const { page } of views) {
        await page.locator('#health').getByText('not responding').waitFor();
        await page
          .locator('header')
          .getByText(/last response was at .*, \d+ s ago/)
          .waitFor();
        await page
          .locator('main')
          .getByText(/outdated. It is from .*, \d+ s ago/)
          .first()
          .waitFor();
        assert.equal(await page.locator('.good').count(), 0);
        assert.doesNotMatch(await page.locator('main').innerText(), /\d of \d up/);
      }
      assert.deepEqual(new Set(await overview.page.locator('.tiles dd').allTextContents()), new Set(['–']));
      const offered = await topology.page.getByRole('alert').getByRole('link').all();
      assert.deepEqual(
        (await Promise.all(offered.map((link) => link.getAttribute('href')))).sort(),
        deployment.servers
          .slice(1)
          .map(({ dashboardUrl }) => `${dashboardUrl}#topology`)
          .sort(),
      );
    });

    if (kind === 'three nodes') {
      test('a dead node keeps its gateway in the count of a dashboard that is opened later', async () => {
        const count = "SELECT 1 FROM information_schema.CLUSTER_INFO WHERE TYPE = 'tidb'";
        // A schema change waits until the dead gateway is evicted.
        await client.query('CREATE TABLE later (id INT)');
        assert.equal(((await client.query(count))[0] as unknown[]).length, 2);
        const dashboard = await DashboardPage.open(browser, `${deployment.server(2).dashboardUrl}#topology`);
        pages.push(dashboard);
        await dashboard.card('SQL gateways').getByText('2 of 3 up').waitFor();
        await dashboard
          .card('SQL gateways')
          .locator('.member.bad')
          .getByText(`:${deployment.server(0).sqlPort}`)
          .waitFor();
        await dashboard.page.getByRole('alert').getByText('One of three nodes is down').waitFor();
        for (const view of ['Heat map', 'Statements', 'Overview']) {
          await dashboard.show(view);
          await dashboard.page.getByText('The figures are incomplete').waitFor();
        }
      });
    }
  });
}
