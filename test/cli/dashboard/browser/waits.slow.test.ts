/**
 * Checks in Chromium that each wait names its holder, that a kill acts on what its dialog showed, and that failed jobs and
 * unusual statements are explained. On three nodes, the page, the holder and the waiter each have a node of their own.
 */

import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import type { Browser, Locator } from 'playwright-core';
import { launchChromium } from '../../../support/chromium.ts';
import { insertForOnlineDdl } from '../../../support/online-ddl-rows.ts';
import { DashboardPage, MARKUP } from './dashboard-page.ts';
import { Deployment, SELECTED_DEPLOYMENTS } from './deployment.ts';

const TABLE = `\`${MARKUP}\``;
const WRITE = `UPDATE ${TABLE} SET note = '${MARKUP}' WHERE id = 1`;
const GET_LOCK = `DO GET_LOCK('${MARKUP}', 300)`;
const [ROW_LOCK, TABLE_LOCK] = [`shop.${MARKUP} (a row lock)`, `shop.${MARKUP} (a table lock)`];

const WAITS: readonly (readonly [held: string, waiting: string, object: string, cause: string])[] = [
  [`BEGIN; ${WRITE}`, `DELETE FROM ${TABLE} WHERE id = 1 AND note = ''`, ROW_LOCK, 'idle transaction'],
  [`LOCK TABLES ${TABLE} WRITE`, `SELECT * FROM ${TABLE}`, TABLE_LOCK, 'LOCK TABLES … WRITE'],
  ['FLUSH TABLES WITH READ LOCK', WRITE, 'the global read lock', 'FLUSH TABLES WITH READ LOCK'],
  [GET_LOCK, GET_LOCK, `${MARKUP} (a user-level lock)`, 'GET_LOCK'],
  [`BEGIN; ${WRITE}`, `ALTER TABLE ${TABLE} ADD added INT`, TABLE_LOCK, 'idle transaction'],
];

let browser: Browser;

before(async () => {
  browser = await launchChromium();
});

after(() => browser.close());

for (const kind of SELECTED_DEPLOYMENTS) {
  describe(`waits, kills and jobs on ${kind}`, () => {
    let deployment: Deployment;
    let dashboard: DashboardPage;
    let client: Connection;

    async function connect(number: number): Promise<Connection> {
      const connection = await deployment.connect(number);
      await connection.query('USE shop; SET innodb_lock_wait_timeout = 300');
      return connection;
    }

    /** A new document asks for its data at once, instead of at the next poll. */
    async function load(view: string): Promise<void> {
      await dashboard.show(view);
      await dashboard.page.reload();
    }

    async function blockersInSql(waiter: Connection): Promise<number[]> {
      const sql =
        'SELECT BLOCKING_PID AS id FROM information_schema.CLUSTER_LOCK_WAITS WHERE WAITING_PID = ? AND BLOCKING_PID';
      const [rows] = await client.query<RowDataPacket[]>(sql, [waiter.threadId]);
      return rows.map(({ id }) => Number(id));
    }

    /** Waits until SQL names the holder, and returns the wait in the page. */
    async function shownWait(waiter: Connection, holder: Connection): Promise<Locator> {
      await dashboard.until(async () => String(await blockersInSql(waiter)) === String(holder.threadId));
      await load('Activity');
      const has = dashboard.button(`Kill connection ${holder.threadId}`);
      const wait = dashboard.card('Lock waits').getByRole('listitem').filter({ has });
      await wait.waitFor();
      return wait;
    }

    async function confirmKill(): Promise<void> {
      await dashboard.button('Kill').click();
      await dashboard.page.getByRole('dialog').waitFor({ state: 'hidden' });
    }

    async function assertNothingIsKilled(): Promise<void> {
      await dashboard.button('Kill').click();
      await dashboard.page.getByRole('dialog').getByText('Nothing was killed').waitFor();
      await dashboard.page.keyboard.press('Escape');
    }

    before(async () => {
      deployment = await Deployment.start(kind);
      client = await deployment.connect(0);
      await client.query(`CREATE DATABASE shop; USE shop;
        CREATE TABLE ${TABLE} (id INT PRIMARY KEY, note VARCHAR(50), password_hint VARCHAR(50));
        INSERT INTO ${TABLE} (id, note) VALUES (1, '${MARKUP}'), (2, '${MARKUP}')`);
      dashboard = await DashboardPage.open(browser, `${deployment.server(0).dashboardUrl}#console`);
      await dashboard.logIn();
    });

    afterEach(() => dashboard.assertNoFaults());

    after(async () => {
      await dashboard.page.close();
      await deployment.stop();
    });

    for (const [held, waiting, object, cause] of WAITS) {
      test(`${waiting} waits for ${held}, whose connection can be killed`, async () => {
        const [holder, waiter] = [await connect(1), await connect(2)];
        await holder.query(held);
        const done = waiter.query(waiting);
        const wait = await shownWait(waiter, holder);
        const [title = '', blocked] = await wait.getByRole('heading').allTextContents();
        assert.deepEqual([title.replace(/^Waiting .*? for /, ''), blocked], [object, `Blocked by ${cause}`]);
        assert.deepEqual(await wait.locator('code').allTextContents(), [
          waiting,
          held.startsWith('BEGIN') ? WRITE : '(idle)',
        ]);
        await dashboard.button(`Kill connection ${holder.threadId}`, wait).click();
        await confirmKill();
        await done;
        await assert.rejects(holder.query('DO 1'));
        await waiter.query('DO RELEASE_ALL_LOCKS()');
      });
    }

    for (const [what, held, released, waiting] of [
      ['transaction', `BEGIN; ${WRITE}`, 'COMMIT', WRITE],
      ['table lock', `LOCK TABLES ${TABLE} READ`, 'UNLOCK TABLES', WRITE],
      ['user-level lock', GET_LOCK, 'DO RELEASE_ALL_LOCKS()', GET_LOCK],
    ] as const) {
      test(`a kill does nothing once the ${what} in its dialog has given way to the next`, async () => {
        const [holder, waiter] = [await connect(1), await connect(2)];
        await holder.query(held);
        const done = waiter.query(waiting);
        await dashboard.button(`Kill connection ${holder.threadId}`, await shownWait(waiter, holder)).click();
        await holder.query(released);
        await done;
        await waiter.query(released);
        await holder.query(held);
        await assertNothingIsKilled();
        await holder.query(released);
      });
    }

    test('the kill of a statement spares the next one', async () => {
      const [holder, waiter] = [await connect(1), await connect(2)];
      await holder.query(`${GET_LOCK}; BEGIN; ${WRITE}`);
      const first = waiter.query(GET_LOCK);
      await dashboard.button(`Kill statement ${waiter.threadId}`, await shownWait(waiter, holder)).click();
      await holder.query('DO RELEASE_ALL_LOCKS()');
      await first;
      const second = assert.rejects(waiter.query(WRITE), { errno: 1317 });
      await dashboard.card('Lock waits').getByText('(a row lock)').waitFor();
      await assertNothingIsKilled();
      await dashboard.button(`Kill statement ${waiter.threadId}`, await shownWait(waiter, holder)).click();
      await confirmKill();
      await second;
      await holder.query('ROLLBACK');
    });

    test('statements under ANSI_QUOTES, and those that name a password column, have a plan', async () => {
      const other = await connect(1);
      await other.query(`SELECT password_hint AS plain_password FROM ${TABLE} WHERE id = 1`);
      await other.query(`SELECT id AS masked FROM ${TABLE} WHERE password_hint = 'hunter'`);
      await other.query("SET sql_mode = 'ANSI_QUOTES'");
      await other.query(`SELECT "note" AS ansi FROM "${MARKUP}" WHERE "id" = 1`);
      await load('Statements');
      for (const name of ['plain_password', 'masked', 'ansi']) {
        await dashboard.card('Digests').getByText(`AS ${name}`).click();
        await dashboard.page.locator('.plan').getByText(MARKUP).first().waitFor();
        assert.doesNotMatch(await dashboard.page.locator('body').innerText(), /hunter/);
        await dashboard.page.keyboard.press('Escape');
      }
    });

    test('the overview counts the statements that wait for a lock', async () => {
      const [holder, waiter] = [await connect(1), await connect(2)];
      const getLock = "DO GET_LOCK('counted', 300)";
      await holder.query(getLock);
      const waiting = waiter.query(getLock);
      await shownWait(waiter, holder);
      await load('Overview');
      await dashboard.page.getByRole('link', { name: '1 statement' }).waitFor();
      await holder.query('DO RELEASE_ALL_LOCKS()');
      await waiting;
      await waiter.query('DO RELEASE_ALL_LOCKS()');
    });

    test('a schema change that fails before it becomes a job is shown with the jobs', async () => {
      const failing = `ALTER TABLE ${TABLE} DROP COLUMN absent`;
      await assert.rejects((await connect(1)).query(failing), { errno: 1091 });
      await load('Jobs');
      await dashboard.card('Failed DDL statements').getByText(failing).waitFor();
    });

    test('a failed job shows its statement and its error, to those who may read them', async () => {
      await client.query(insertForOnlineDdl(TABLE));
      const failing = `ALTER TABLE ${TABLE} ADD UNIQUE KEY once (note)`;
      await assert.rejects((await connect(1)).query(failing), { errno: 1062 });
      await client.query(
        `CREATE USER watcher IDENTIFIED BY 'w'; GRANT PROCESS ON *.* TO watcher; GRANT INSERT ON shop.* TO watcher`,
      );
      await load('Jobs');
      const job = dashboard.card('Schema changes').getByRole('row').filter({ hasText: 'Rolled back' });
      await job.getByText(failing).waitFor();
      await job.getByText(`Error 1062: Duplicate entry '${MARKUP}'`).waitFor();
      // While root has no password, a local browser is always root.
      await client.query("ALTER USER root@localhost IDENTIFIED BY 'r'");
      const limited = await DashboardPage.open(
        browser,
        `${deployment.server(0).dashboardUrl.replace('//', '//watcher:w@')}#jobs`,
      );
      await limited.page.getByText('Error 1062: the message is hidden').waitFor();
      await limited.page.close();
    });
  });
}
