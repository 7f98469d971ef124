/**
 * `node dist/test/sql/privilege/against.js mysql://root@host:port [--rewrite]`: holds a MySQL server to the cases and scripts
 * that Shoal is held to, so that they say what MySQL does; with `--rewrite` the scripts take its answers. It makes and drops
 * the databases d, e and new, and accounts.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { CaseRunner } from './run-cases.ts';
import { parseScript, playScript, printScript, type ServerAddress } from './script-file.ts';
import { STATEMENT_CASES } from './statement-cases.ts';

async function playScripts(address: ServerAddress, rewrite: boolean): Promise<number> {
  const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'privilege', 'scripts');
  let differences = 0;
  for (const name of readdirSync(folder)) {
    const root = await createConnection({ ...address, user: 'root' });
    for (const database of ['d', 'e']) await root.query(`DROP DATABASE IF EXISTS ${database}`);
    await root.query('DROP USER IF EXISTS app@localhost, boss@localhost, reader, writer');
    await root.end();
    const path = join(folder, name);
    const text = readFileSync(path, 'utf8');
    const played = printScript(await playScript(parseScript(text), address));
    if (rewrite) writeFileSync(path, played);
    else if (played !== text) differences++;
    if (played !== text) console.log(`${name}: ${rewrite ? 'written' : 'different'}`);
  }
  return differences;
}

async function checkStatements(address: ServerAddress): Promise<number> {
  const connection = await createConnection({ ...address, user: 'root' });
  const [[row]] = (await connection.query('SELECT VERSION() AS version')) as unknown as [
    [{ readonly version: string }],
  ];
  await connection.end();
  const runner = await CaseRunner.open({ address, mysqlVersion: row.version });
  let differences = 0;
  for (const each of STATEMENT_CASES) {
    const problems = await runner.run(each);
    differences += problems.length;
    for (const problem of problems) console.log(`${each.sql}\n  ${problem}`);
  }
  await runner.close();
  console.log(`${STATEMENT_CASES.length} statements on ${row.version}, ${differences} differences`);
  return differences;
}

const [url, option] = process.argv.slice(2);
if (url === undefined) throw new Error('usage: against.js mysql://root@host:port [--rewrite]');
const { hostname, port } = new URL(url);
const address = { host: hostname, port: Number(port) };
const differences = (await playScripts(address, option === '--rewrite')) + (await checkStatements(address));
process.exitCode = differences === 0 ? 0 : 1;
