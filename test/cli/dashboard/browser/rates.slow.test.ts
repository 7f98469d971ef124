/** Puts a known load on tables of one region, and compares the figures on the page with the load that was achieved. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import type { Browser } from 'playwright-core';
import { launchChromium } from '../../../support/chromium.ts';
import { DashboardPage, MARKUP } from './dashboard-page.ts';
import { Deployment, SELECTED_DEPLOYMENTS } from './deployment.ts';

const TOLERANCE = 0.1;
/** The width of the column Latest, and the interval at which a store reports its counts. */
const WINDOW_MS = 10_000;
/** The lowest rate of a steady load, relative to its highest. */
const MIN_STEADINESS = 0.8;
const MAX_LOAD_MS = 90_000;
const ITEMS = 200;
const BATCH_ROWS = 100;
const CARD = 'Tables and indexes';

type Kind = 'reads' | 'writes';

interface Load {
  readonly perSecond: number;
  readonly statement: (number: number) => string;
  /** The keys that one statement reads or writes. */
  readonly keys: readonly (readonly [kind: Kind, table: string, index: string, keys: number])[];
}

const values = (count: number, first = 0): string =>
  Array.from({ length: count }, (_, at) => `(${first + at}, ${at})`).join();

const LOADS: readonly Load[] = [
  {
    perSecond: 5,
    statement: (number) => `INSERT INTO shop.batch VALUES ${values(BATCH_ROWS, number * BATCH_ROWS)}`,
    keys: [
      ['writes', 'shop.batch', '(rows)', BATCH_ROWS],
      ['writes', 'shop.batch', MARKUP, BATCH_ROWS],
    ],
  },
  {
    perSecond: 5,
    statement: () => `UPDATE shop.\`${MARKUP}\` SET n = n + 1 WHERE id = 0`,
    keys: [
      ['writes', `shop.${MARKUP}`, '(rows)', 1],
      ['reads', `shop.${MARKUP}`, '(rows)', 1],
    ],
  },
  {
    perSecond: 10,
    statement: (number) => `SELECT * FROM shop.item WHERE id IN (${number % 100}, ${100 + (number % 100)})`,
    keys: [['reads', 'shop.item', '(rows)', 2]],
  },
  {
    perSecond: 5,
    statement: () => 'SELECT n FROM shop.item FORCE INDEX (by_n) WHERE n BETWEEN 20 AND 169',
    keys: [['reads', 'shop.item', 'by_n', 150]],
  },
];

/** Runs the load on a fixed schedule, and adds the time at which each statement ended. */
async function runLoad(client: Connection, load: Load, endsMs: number[], stop: AbortSignal): Promise<void> {
  const startMs = Date.now();
  while (!stop.aborted) {
    await client.query(load.statement(endsMs.length));
    endsMs.push(Date.now());
    await delay(Math.max(0, startMs + (1000 * endsMs.length) / load.perSecond - Date.now()));
  }
}

/**
 * Returns the lowest and the highest rate that was achieved in a window that overlaps the one up to `endMs`. The page
 * combines such windows, because the stores report at their own times. Both are the same unless the machine has stalled.
 */
function achievedRates(endsMs: readonly number[], endMs: number): readonly [number, number] {
  const rates: number[] = [];
  for (let toMs = endMs - WINDOW_MS; toMs <= Math.min(endMs + WINDOW_MS, Date.now()); toMs += 100)
    rates.push((1000 * endsMs.filter((ms) => ms > toMs - WINDOW_MS && ms <= toMs).length) / WINDOW_MS);
  return [Math.min(...rates), Math.max(...rates)];
}

/** Returns the rows of the card, once they reach a time. */
function figuresUpTo(dashboard: DashboardPage, minMs: number) {
  const shownEndMs = async (): Promise<number> =>
    Date.parse((await dashboard.card(CARD).locator('time').getAttribute('datetime')) ?? '');
  return dashboard.until(async () => {
    const [endMs, rows] = [await shownEndMs(), await dashboard.rows(CARD)];
    if (endMs < minMs || endMs !== (await shownEndMs())) return undefined;
    const figure = (table: string, index: string, column: string): number =>
      Number(rows.find((row) => row['Table'] === table && row['Index'] === index)?.[column]?.replaceAll(',', '') ?? 0);
    return { endMs, rows, figure };
  });
}

let browser: Browser;

before(async () => {
  browser = await launchChromium();
});

after(() => browser.close());

describe('the page shows the load of each table and index', { concurrency: true }, () => {
  for (const kind of SELECTED_DEPLOYMENTS) {
    test(`on ${kind}`, async (context) => {
      const deployment = await Deployment.start(kind);
      const stop = new AbortController();
      let running: Promise<unknown> = Promise.resolve();
      context.after(async () => {
        stop.abort();
        await Promise.allSettled([running]);
        await deployment.stop();
      });
      const client = await deployment.connect();
      // Collecting statistics would read the tables too.
      await client.query(`SET GLOBAL innodb_stats_auto_recalc = OFF; CREATE DATABASE shop; USE shop;
        CREATE TABLE batch (id INT PRIMARY KEY, n INT, KEY \`${MARKUP}\` (n));
        CREATE TABLE \`${MARKUP}\` (id INT PRIMARY KEY, n INT); INSERT INTO \`${MARKUP}\` VALUES (0, 0);
        CREATE TABLE item (id INT PRIMARY KEY, n INT, KEY by_n (n)); INSERT INTO item VALUES ${values(ITEMS)}`);
      const regionsOf = async (table: string): Promise<unknown[]> =>
        (await client.query<RowDataPacket[]>(`SHOW TABLE \`${table}\` REGIONS`))[0].map((row) => row['REGION_ID']);
      assert.deepEqual(await regionsOf('batch'), await regionsOf(MARKUP), 'the tables share a region');

      const clients = await Promise.all(LOADS.map((_, at) => deployment.connect(at)));
      const endsMs = LOADS.map((): number[] => []);
      const startMs = Date.now();
      running = Promise.all(LOADS.map((load, at) => runLoad(clients[at]!, load, endsMs[at]!, stop.signal)));
      const open = (shown: Kind) =>
        DashboardPage.open(browser, `${deployment.server(1).dashboardUrl}#heat?kind=${shown}&minutes=5`);
      const pages = { reads: await open('reads'), writes: await open('writes') };
      const bothUpTo = async (minMs: number) => {
        const [reads, writes] = await Promise.all([figuresUpTo(pages.reads, minMs), figuresUpTo(pages.writes, minMs)]);
        return { reads, writes };
      };

      // A window in which the machine has stalled proves less, so a steady one is preferred. The choice depends only on the achieved load.
      const isSteady = ({ endMs }: { readonly endMs: number }): boolean =>
        endsMs.map((own) => achievedRates(own, endMs)).every(([least, most]) => least > MIN_STEADINESS * most);
      let during = await bothUpTo(startMs + 2 * WINDOW_MS);
      while (!Object.values(during).every(isSteady) && Date.now() < startMs + MAX_LOAD_MS)
        during = await bothUpTo(during.writes.endMs + WINDOW_MS);
      for (const [at, { keys }] of LOADS.entries()) {
        for (const [kind, table, index, count] of keys) {
          const shown = during[kind].figure(table, index, 'Latest');
          const [least, most] = achievedRates(endsMs[at]!, during[kind].endMs).map((rate) => rate * count) as [
            number,
            number,
          ];
          const message = `${kind} of ${table} ${index}: ${shown} shown, ${least.toFixed(1)} to ${most.toFixed(1)} achieved`;
          context.diagnostic(message);
          assert.ok(shown >= least * (1 - TOLERANCE) && shown <= most * (1 + TOLERANCE), message);
        }
      }
      assert.equal(during.writes.rows[0]?.['Table'], 'shop.batch', 'the hottest table is first');

      stop.abort();
      await running;
      const inserted = endsMs[0]!.length * BATCH_ROWS;
      // A write is not counted if its region changes its leader before it is applied.
      const minTotal = inserted - (kind === 'one server' ? 0 : BATCH_ROWS);
      const totalsOf = ({ figure }: typeof during.writes): number[] =>
        ['(rows)', MARKUP].map((index) => figure('shop.batch', index, 'Total keys'));
      const last = await pages.writes.until(async () => {
        const figures = await figuresUpTo(pages.writes, 0);
        return Math.min(...totalsOf(figures)) >= minTotal && figures;
      });
      for (const total of totalsOf(last)) assert.ok(total <= inserted, `${total} of ${inserted} keys`);
      await pages.writes.page.getByRole('img', { name: `The writes of shop.${MARKUP} over time` }).waitFor();
      for (const page of Object.values(pages)) await page.assertNoFaults();
    });
  }
});
