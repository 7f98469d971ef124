/** Checks in Chromium that the console's session is what the page says. */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import type { Browser, Locator } from 'playwright-core';
import { launchChromium } from '../../../support/chromium.ts';
import { DashboardPage, MARKUP } from './dashboard-page.ts';
import { Deployment, SELECTED_DEPLOYMENTS } from './deployment.ts';

let browser: Browser;

before(async () => {
  browser = await launchChromium();
});

after(() => browser.close());

for (const kind of SELECTED_DEPLOYMENTS) {
  describe(`the console on ${kind}`, () => {
    let deployment: Deployment;
    /** On nodes, it is connected to another one than the page. */
    let client: Connection;
    let dashboard: DashboardPage;

    const editor = (): Locator => dashboard.page.getByLabel('Statements');
    const badge = (text: string): Locator => dashboard.card('SQL').getByText(text, { exact: true });
    const results = (): Locator => dashboard.card('Results');
    const finished = (): Promise<void> => results().locator('output', { hasText: /\d/ }).waitFor();
    const logOut = (): Promise<void> => dashboard.button('Log out').click();

    async function valuesOf(sql: string): Promise<unknown[]> {
      return ((await client.query({ sql, rowsAsArray: true }))[0] as unknown[][]).flat();
    }

    async function start(sql: string): Promise<void> {
      await editor().fill(sql);
      await dashboard.button('Run').click();
    }

    /** Returns the cells of all results. */
    async function run(sql: string): Promise<string[]> {
      await Promise.all([dashboard.page.waitForResponse(/api\/query/), start(sql)]);
      await finished();
      return results().getByRole('cell').allTextContents();
    }

    function untilRunning(text: string): Promise<unknown> {
      const sql = `SELECT 1 FROM information_schema.CLUSTER_PROCESSLIST WHERE INFO LIKE '${text}%'`;
      return dashboard.until(async () => (await valuesOf(sql)).length > 0);
    }

    before(async () => {
      deployment = await Deployment.start(kind);
      client = await deployment.connect(1);
      await client.query(`CREATE DATABASE shop; USE shop;
        CREATE TABLE log (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(40));
        CREATE TABLE pair (id INT PRIMARY KEY, n INT); INSERT INTO pair VALUES (1, 0), (2, 0), (3, 0), (4, 0);
        CREATE USER clerk IDENTIFIED BY 'c'; CREATE ROLE reader; GRANT SELECT ON shop.* TO reader; GRANT reader TO clerk`);
    });

    beforeEach(async () => {
      await client.query('DELETE FROM log');
      dashboard = await DashboardPage.open(browser, `${deployment.server(0).dashboardUrl}#console`);
      await dashboard.logIn();
    });

    afterEach(async () => {
      await dashboard.assertNoFaults();
      await dashboard.page.close();
    });

    after(() => deployment.stop());

    test('a reload keeps showing the open transaction, the locks and the database', async () => {
      await run("USE shop; DO GET_LOCK('reload', 0); BEGIN; INSERT INTO log (note) VALUES ('open')");
      await dashboard.page.reload();
      for (const text of ['open transaction', 'holds locks', 'shop']) await badge(text).waitFor();
      await run('ROLLBACK; DO RELEASE_ALL_LOCKS()');
      for (const text of ['open transaction', 'holds locks']) await badge(text).waitFor({ state: 'detached' });
    });

    test('a killed session is reported without any action, after a reload, and after the next login', async () => {
      const [id] = await run("BEGIN; INSERT INTO shop.log (note) VALUES ('lost'); SELECT CONNECTION_ID()");
      await client.query(`KILL ${id}`);
      const notice = dashboard.page.getByRole('alert').getByText('open transaction was rolled back');
      await notice.waitFor();
      await dashboard.page.reload();
      await notice.waitFor();
      await dashboard.logIn();
      await notice.waitFor();
      assert.deepEqual(await run('SELECT COUNT(*) FROM shop.log'), ['0']);
      assert.equal(await notice.count(), 0);
    });

    test('a transaction that a deadlock has rolled back is reported', async () => {
      const other = await deployment.connect(2);
      await other.query('BEGIN; UPDATE shop.pair SET n = 1 WHERE id IN (2, 3, 4)');
      await run('BEGIN; UPDATE shop.pair SET n = 2 WHERE id = 1');
      await badge('open transaction').waitFor();
      const waiting = other.query('UPDATE shop.pair SET n = 1 WHERE id = 1; ROLLBACK');
      await dashboard.until(
        async () => (await valuesOf('SELECT 1 FROM performance_schema.data_lock_waits')).length > 0,
      );
      await run("UPDATE shop.pair SET n = 2 WHERE id = 2;\nINSERT INTO shop.log (note) VALUES ('after')");
      await waiting;
      assert.match(await results().innerText(), /ERROR 1213.*transaction was rolled back.*from line 2, was not run/s);
      await badge('open transaction').waitFor({ state: 'detached' });
    });

    test('Cancel and a reload stop the rest of a script', async () => {
      const script = "SELECT SLEEP(600);\nINSERT INTO shop.log (note) VALUES ('late')";
      await start(script);
      await untilRunning('SELECT SLEEP');
      await dashboard.button('Cancel').click();
      await results().getByText('Cancelled. The rest of the script, from line 2, was not run.').waitFor();
      await start(script);
      await untilRunning('SELECT SLEEP');
      await dashboard.page.reload();
      await dashboard.until(
        async () =>
          (await valuesOf("SELECT 1 FROM information_schema.CLUSTER_PROCESSLIST WHERE INFO LIKE 'SELECT SLEEP%'"))
            .length === 0,
      );
      assert.deepEqual(await run('SELECT COUNT(*) FROM shop.log'), ['0']);
    });

    test('a script that is overtaken by its cancellation does not run', async () => {
      const cancelled = dashboard.page.waitForResponse(/api\/cancel/);
      await dashboard.page.route(/api\/query/, (route) => cancelled.then(() => route.continue()));
      await start("INSERT INTO shop.log (note) VALUES ('overtaken')");
      await dashboard.button('Cancel').click();
      await results().getByText('were cancelled').waitFor();
      assert.deepEqual(await valuesOf('SELECT note FROM log'), []);
    });

    test('a double click, and keys that are held down, run a statement once', async () => {
      const { mouse, keyboard } = dashboard.page;
      // The second click comes after the result, as it does with a fast statement.
      await run("INSERT INTO shop.log (note) VALUES ('click')");
      await mouse.down({ clickCount: 2 });
      await mouse.up({ clickCount: 2 });
      await editor().fill("INSERT INTO shop.log (note) VALUES ('key')");
      await keyboard.down('Control');
      await Promise.all([dashboard.page.waitForResponse(/api\/query/), keyboard.down('Enter')]);
      await finished();
      await keyboard.down('Enter');
      await keyboard.up('Enter');
      await keyboard.up('Control');
      assert.deepEqual(await run('SELECT note FROM shop.log ORDER BY id'), ['click', 'key']);
    });

    test('logging out leaves no text, transaction or lock, and a failure is reported', async () => {
      await run("DO GET_LOCK('logout', 0); BEGIN; INSERT INTO shop.log (note) VALUES ('secret'); SELECT 'secret'");
      await dashboard.page.route(/api\/logout/, (route) => route.abort(), { times: 1 });
      await logOut();
      await dashboard.page.getByRole('alert').getByText('Logging out failed').waitFor();
      await badge('open transaction').waitFor();
      await logOut();
      await dashboard.card('Log in').waitFor();
      assert.equal(await dashboard.page.getByRole('main').getByRole('alert').count(), 0);
      assert.equal(await dashboard.page.evaluate('sessionStorage.length'), 0);
      assert.deepEqual(await valuesOf("SELECT IS_FREE_LOCK('logout'), COUNT(*) FROM log FOR UPDATE"), [1, 0]);
      await dashboard.logIn('clerk', 'c');
      assert.equal(await editor().inputValue(), '');
      assert.doesNotMatch(await dashboard.page.content(), /secret/);
    });

    test('another account does not get the text of a session that was killed', async () => {
      const [id] = await run("SELECT CONNECTION_ID(), 'secret'");
      await client.query(`KILL ${id}`);
      await dashboard.logIn('clerk', 'c');
      assert.equal(await editor().inputValue(), '');
    });

    test('values are shown as in the shell, and long ones wrap and are cut between characters', async () => {
      await client.query(
        "CREATE TABLE bits (a BIT(1), b BIT(12), c BINARY(2), d INT(4) ZEROFILL); INSERT INTO bits VALUES (0, 65, x'00ff', 7)",
      );
      assert.deepEqual(await run(`SELECT *, '${MARKUP}' AS \`${MARKUP}\` FROM shop.bits`), [
        '0x00',
        '0x0041',
        '0x00FF',
        '0007',
        MARKUP,
      ]);
      assert.deepEqual(await run("SELECT CONCAT('a', REPEAT('😀', 5000))"), [`a${'😀'.repeat(4095)}…`]);
      await run("SELECT REPEAT('x', 3000) AS wide");
      assert.ok(
        Number((await results().getByRole('cell').boundingBox())?.width) <=
          Number((await results().boundingBox())?.width),
      );
    });

    test('SET NAMES changes how text is sent and returned, but not its meaning', async () => {
      await client.query("INSERT INTO log (note) VALUES ('😀')");
      assert.deepEqual(
        await run(
          "SET NAMES latin1; INSERT INTO shop.log (note) VALUES ('é'); SELECT note FROM shop.log ORDER BY note = 'é'",
        ),
        ['?', 'é'],
      );
      await run("INSERT INTO shop.log (note) VALUES ('日本')");
      await results().getByText("latin1 of this session has no '日'").waitFor();
      assert.deepEqual(await valuesOf('SELECT HEX(note) FROM log ORDER BY 1'), ['C3A9', 'F09F9880']);
    });

    test('a script may have DELIMITER lines, and the schema browser lists its procedure', async () => {
      const script = `USE shop;\nDELIMITER $$\nCREATE PROCEDURE \`${MARKUP}\`() BEGIN SELECT 1; SELECT 2; END$$\nDELIMITER ;\nCALL \`${MARKUP}\`();`;
      assert.deepEqual(await run(script), ['1', '2']);
      await dashboard.card('Schema').locator('summary', { hasText: 'shop' }).click();
      await dashboard.card('Schema').getByText(`${MARKUP} procedure`).waitFor();
    });

    test('the schema browser follows SET ROLE', async () => {
      await logOut();
      await dashboard.logIn('clerk', 'c');
      const database = (name: string): Locator => dashboard.card('Schema').locator('summary', { hasText: name });
      await database('information_schema').waitFor();
      assert.equal(await database('shop').count(), 0);
      await run('SET ROLE reader');
      await database('shop').click();
      await database('pair').waitFor();
      await run('SET ROLE NONE');
      await database('shop').waitFor({ state: 'detached' });
    });
  });
}
