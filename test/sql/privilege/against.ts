/**
 * `node dist/test/sql/privilege/against.js mysql://root@host:port [--rewrite | --matrix [WORD]]` runs the privilege
 * cases and scripts on a MySQL 8.0 server, to confirm that they describe MySQL's behaviour. `--rewrite` records its
 * results in the scripts. `--matrix` runs the cases in every context, or only those whose text contains WORD. It
 * creates and drops accounts and the databases d, e, new and own.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { CaseFixture } from './case-fixture.ts';
import { allContexts } from './contexts.ts';
import { runCase } from './run-cases.ts';
import { Matrix } from './run-matrix.ts';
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

async function checkCases(address: ServerAddress, inEveryContext: boolean, word = ''): Promise<number> {
  const fixture = await CaseFixture.open({ address, isMysql: true });
  const contexts = allContexts((root, database) =>
    root.query(
      `ALTER DEFINER = u@localhost EVENT ${database}.context ON SCHEDULE AT NOW() + INTERVAL 0 SECOND ON COMPLETION PRESERVE ENABLE`,
    ),
  );
  const matrix = inEveryContext ? await Matrix.open(fixture, contexts) : undefined;
  const cases = STATEMENT_CASES.filter(({ sql }) => sql.includes(word));
  let [differences, cells] = [0, 0];
  for (const each of cases) {
    const { problems, ran } = (await matrix?.run(each)) ?? { problems: await runCase(fixture, each), ran: ['text'] };
    differences += problems.length;
    cells += ran.length;
    if (problems.length > 0) console.log([each.sql, ...problems].join('\n  '));
  }
  await matrix?.close();
  await fixture.close();
  console.log(`${cases.length} statements in ${cells} combinations, ${differences} differences`);
  return differences;
}

const [url, option, word] = process.argv.slice(2);
if (url === undefined) throw new Error('usage: against.js mysql://root@host:port [--rewrite | --matrix [WORD]]');
const { hostname, port } = new URL(url);
const address = { host: hostname, port: Number(port) };
const differences =
  option === '--matrix'
    ? await checkCases(address, true, word)
    : (await playScripts(address, option === '--rewrite')) + (await checkCases(address, false));
process.exitCode = differences === 0 ? 0 : 1;
