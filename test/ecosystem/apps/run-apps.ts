/**
 * `npm run test:ecosystem -- apps [NAME…]`: installs and uses real applications behind a proxy that compares each of
 * their statements on Shoal and on MySQL 8.0. The first run needs the network.
 */

import { mkdirSync } from 'node:fs';
import { startMySql } from '../../support/mysql-server.ts';
import { startServer } from '../../support/server-process.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';
import { type Application, Site } from './application.ts';
import { gitea } from './gitea.ts';
import { mediawiki } from './mediawiki.ts';
import { Mirror } from './mirror.ts';
import { percona } from './percona.ts';
import { wordpress } from './wordpress.ts';

const APPLICATIONS = [wordpress, mediawiki, gitea, percona];
const MAX_SHOWN_PROBLEMS = 40;
const SHOWN_LOG_CHARACTERS = 1000;

/** Prints the outcome and returns whether the application passed. */
async function passes(application: Application, shoalPort: number, mysqlPort: number): Promise<boolean> {
  const mirror = new Mirror(shoalPort, mysqlPort);
  const startedMs = performance.now();
  const site = await Site.create(await mirror.listen(), application.name);
  const failures: string[] = [];
  try {
    await application.check(site, shoalPort);
  } catch (error) {
    failures.push(`${error instanceof Error ? error.stack : error}\n${site.log.slice(-SHOWN_LOG_CHARACTERS)}`);
  }
  await site.close();
  await mirror.close();
  // One example of each statement is enough.
  const examples = new Map(mirror.differences.map((text) => [text.split('\n')[0]?.replace(/\d+|`\w+`/g, ''), text]));
  const problems = [...failures, ...examples.values()];
  const summary = `${mirror.statements} statements compared in ${Math.round((performance.now() - startedMs) / 1000)} s`;
  console.log(`${application.name}: ${problems.length === 0 ? 'ok' : 'failed'}, ${summary}`);
  for (const problem of problems.slice(0, MAX_SHOWN_PROBLEMS)) console.log(`  ${problem}`);
  return problems.length === 0;
}

/** Prints `N passed, N failed` and returns the exit code. An application that cannot be fetched fails. */
export async function runApps(names: readonly string[]): Promise<number> {
  const known = APPLICATIONS.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    console.error(`no application ${unknown}; there are ${known.join(', ')}`);
    return 2;
  }
  mkdirSync(folders.cache, { recursive: true });
  const applications = APPLICATIONS.filter(({ name }) => names.length === 0 || names.includes(name));
  const ready = prepareAll(applications, folders.cache);
  const mysql = await startMySql();
  const shoal = await startServer();
  let passed = 0;
  try {
    for (const [i, application] of applications.entries()) {
      const missing = await ready[i];
      if (missing !== undefined) console.log(`${application.name}: failed, ${missing}`);
      else if (await passes(application, shoal.sqlPort, mysql.port)) passed++;
    }
  } finally {
    await shoal.stop();
    await mysql.stop();
  }
  console.log(`${passed} passed, ${applications.length - passed} failed`);
  return passed === applications.length ? 0 : 1;
}
