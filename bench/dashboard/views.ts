/**
 * `npm run bench -- dashboard-views [--json] [--tables 10000] [--digests 10000] [--rounds 3] [--nodes]`
 *
 * Measures how long each view of the dashboard takes to open in Chromium, from the navigation until it has painted its
 * data. Every table has load, and the statements are spread over the gateways. The first round finds nothing cached or
 * compiled in the server, and the goal applies to it too.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { SAMPLE_INTERVAL_MS } from '../../dashboard/index.ts';
import { DashboardPage } from '../../test/cli/dashboard/browser/dashboard-page.ts';
import { Deployment } from '../../test/cli/dashboard/browser/deployment.ts';
import { launchChromium } from '../../test/support/chromium.ts';
import { median } from '../oltp/side-by-side.ts';

const GOAL_MS = 1000;
const GIVE_UP_MS = 30_000;
const POLL_MS = 20;
const CLIENTS = 6;
/** Longer than the server keeps the result of a view. */
const CACHE_MS = 2100;

/** Each view, with a selector for the last thing that it shows. */
const VIEWS: Readonly<Record<string, string>> = {
  overview: 'main:has(.uplot) table.list',
  topology: 'main:has(.member) .empty',
  statements: 'table.list',
  'statements/slow': 'table.list',
  'statements/errors': 'table.list',
  activity: 'main .card',
  heat: '.heat canvas',
  jobs: 'table.list',
  console: '.schema',
};

async function runSpread(
  clients: readonly Connection[],
  count: number,
  statement: (number: number) => string,
): Promise<void> {
  let next = 0;
  await Promise.all(
    clients.map(async (client) => {
      while (next < count) await client.query(statement(next++));
    }),
  );
}

async function fill(deployment: Deployment, tables: number, digests: number): Promise<void> {
  const first = await deployment.connect();
  await first.query('CREATE DATABASE bench');
  await runSpread([first], tables, (number) => `CREATE TABLE bench.t${number} (id INT PRIMARY KEY, k INT, KEY (k))`);
  await first.query('SET GLOBAL slow_query_log = ON, GLOBAL long_query_time = 0');
  const clients = await Promise.all(Array.from({ length: CLIENTS }, (_, number) => deployment.connect(number)));
  await runSpread(clients, tables, (number) => `INSERT INTO bench.t${number} VALUES (1, 1)`);
  await runSpread(clients, digests, (number) => `SELECT k AS k${number} FROM bench.t${number % tables} WHERE id = 1`);
  await first.query('SELECT missing').catch(() => undefined);
  await delay(2 * SAMPLE_INTERVAL_MS);
}

async function timeViews(dashboard: DashboardPage, url: string, rounds: number): Promise<Map<string, number[]>> {
  const { page } = dashboard;
  const times = new Map<string, number[]>();
  const measure = async (name: string, open: () => Promise<unknown>, selector: string): Promise<void> => {
    const startMs = performance.now();
    await open();
    // Playwright's own waiting backs off to half a second.
    while ((await page.locator(selector).count()) === 0) {
      if (performance.now() - startMs > GIVE_UP_MS) throw new Error(`the view ${name} did not open`);
      await delay(POLL_MS);
    }
    times.set(name, [...(times.get(name) ?? []), Math.round(performance.now() - startMs)]);
  };
  for (let round = 0; round < rounds; round++) {
    for (const [view, selector] of Object.entries(VIEWS)) {
      await page.goto('about:blank');
      await delay(view.startsWith('statements/') ? CACHE_MS / 2 : 0);
      await measure(view, () => page.goto(`${url}#${view}`, { waitUntil: 'commit' }), selector);
    }
    const database = dashboard.card('Schema').locator('summary', { hasText: 'bench' });
    await measure('schema browser', () => database.click(), '.schema .schema');
    await delay(CACHE_MS);
  }
  return times;
}

export async function runDashboardViews(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      tables: { type: 'string', default: '10000' },
      digests: { type: 'string', default: '10000' },
      rounds: { type: 'string', default: '3' },
      nodes: { type: 'boolean', default: false },
    },
  });
  const deployment = await Deployment.start(values.nodes ? 'three nodes' : 'one server');
  try {
    await fill(deployment, Number(values.tables), Number(values.digests));
    const browser = await launchChromium();
    try {
      const url = deployment.server(0).dashboardUrl;
      const dashboard = await DashboardPage.open(browser, `${url}#console`);
      await dashboard.logIn();
      const times = await timeViews(dashboard, url, Number(values.rounds));
      if (values.json) console.log(JSON.stringify(Object.fromEntries(times)));
      else {
        console.log(`${'view'.padEnd(20)}median   slowest (the goal is less than ${GOAL_MS} ms)`);
        for (const [view, ms] of times)
          console.log(`${view.padEnd(20)}${`${median(ms)} ms`.padEnd(9)}${Math.max(...ms)} ms`);
      }
      return [...times.values()].flat().every((ms) => ms < GOAL_MS) ? 0 : 1;
    } finally {
      await browser.close();
    }
  } finally {
    await deployment.stop();
  }
}
