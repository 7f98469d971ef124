/**
 * `npm run test:ecosystem -- monitoring`: runs the same sysbench load on Shoal and on MySQL 8.0, and compares the counters
 * that Debian's mysqld_exporter reports for the two.
 */

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { withCleanup } from '../../../base/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startMySql } from '../../support/mysql-server.ts';
import { startServer } from '../../support/server-process.ts';
import { Site, unpackCommand, unpacked } from '../apps/application.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';

const EXPORTER = 'prometheus-mysqld-exporter';
const EVENTS = 100;
/**
 * The prepared load has no BEGIN, because only Shoal can prepare it, so sysbench would send the servers different commands.
 * The seeds differ so that every UPDATE changes its row. MySQL also counts some that do not.
 */
const LOADS = {
  prepared: ['--rand-seed=2', '--skip-trx=on'],
  text: ['--rand-seed=3', '--db-ps-mode=disable'],
};
/** Matches the metrics that do not depend on the storage engine. */
const COMPARED =
  /^mysql_(global_status_(commands_total|questions|select_range |sort_)|perf_schema_table_io_waits_total.*"sbtest1".*"(insert|update|delete)")/;

type Samples = Readonly<Record<string, number>>;

async function scrapeCollector(port: number, collector: string): Promise<Samples> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics?collect[]=${collector}`)).text();
  assert.match(text, /^mysql_up 1$/m);
  assert.doesNotMatch(text, /^mysql_exporter_last_scrape_error 1$/m);
  const samples = text
    .split('\n')
    .filter((line) => COMPARED.test(line))
    .map((line) => line.split(' '));
  return Object.fromEntries(samples.map(([name, value]) => [name, Number(value)]));
}

/**
 * The exporter's own statements count too. It runs its collectors concurrently, so they are requested one by one here, which
 * gives the statements a fixed order.
 */
async function scrape(port: number): Promise<Samples> {
  const tables = await scrapeCollector(port, 'perf_schema.tableiowaits');
  return { ...tables, ...(await scrapeCollector(port, 'global_status')) };
}

/** Returns the metrics that the load has raised, for each of `LOADS`. */
async function measure(sqlPort: number): Promise<Samples[]> {
  const site = await Site.create(sqlPort, 'monitoring');
  const login = [
    '--mysql-host=127.0.0.1',
    `--mysql-port=${sqlPort}`,
    '--mysql-user=root',
    `--mysql-db=${site.database}`,
  ];
  const sysbench = (...args: string[]) =>
    site.run(['sysbench', 'oltp_read_write', ...login, '--table-size=1000', ...args]);
  const [port = 0] = await freePorts(1);
  try {
    await sysbench('--rand-seed=1', 'prepare');
    const flags = [`--web.listen-address=127.0.0.1:${port}`, '--collect.perf_schema.tableiowaits'];
    const env = { DATA_SOURCE_NAME: `root@tcp(127.0.0.1:${sqlPort})/` };
    await site.serve([join(unpacked('exporter'), 'usr', 'bin', EXPORTER), ...flags], port, { env });
    const increases: Samples[] = [];
    for (const options of Object.values(LOADS)) {
      const before = await scrape(port);
      await sysbench(`--events=${EVENTS}`, '--time=0', ...options, 'run');
      const changes = Object.entries(await scrape(port)).map(([name, value]) => [name, value - (before[name] ?? 0)]);
      increases.push(Object.fromEntries(changes.filter(([, change]) => change !== 0)));
    }
    return increases;
  } finally {
    await site.close();
  }
}

/** Ends with a line `N passed, N failed`, and returns the exit code. */
export async function runMonitoring(): Promise<number> {
  mkdirSync(folders.cache, { recursive: true });
  const needs = { tools: ['sysbench'], debian: ['sysbench'], prepare: [unpackCommand('exporter', [EXPORTER])] };
  const [problem] = await Promise.all(prepareAll([needs], folders.cache));
  if (problem !== undefined) {
    console.error(problem);
    return 2;
  }
  const mysql = await startMySql(['--performance-schema=ON']);
  const expected = await withCleanup(measure(mysql.port), () => mysql.stop());
  const shoal = await startServer();
  const found = await withCleanup(measure(shoal.sqlPort), () => shoal.stop());
  let [passed, failed] = [0, 0];
  for (const [at, load] of Object.keys(LOADS).entries()) {
    const [ours = {}, theirs = {}] = [found[at], expected[at]];
    assert.equal(theirs['mysql_global_status_commands_total{command="insert"}'], EVENTS);
    for (const name of Object.keys({ ...ours, ...theirs })) {
      const isEqual = ours[name] === theirs[name];
      console.log(`${isEqual ? 'ok' : 'not ok'} ${load} ${name}: Shoal ${ours[name] ?? 0}, MySQL ${theirs[name] ?? 0}`);
      if (isEqual) passed++;
      else failed++;
    }
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
