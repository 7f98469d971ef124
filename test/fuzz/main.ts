/**
 * Runs random statements on Shoal and on MySQL 8.0, which is started unless its address is given.
 *
 *   npm run fuzz -- diff [--minutes 10] [--statements N] [--seed 1] [--round N] [--first] [--oddness 400] [--mysql URL …]
 *   npm run fuzz -- planted [--mysql URL …]      whether it finds faults that are planted into the code
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Shoal } from '../../embedded/index.ts';
import { startMySql } from '../support/mysql-server.ts';
import { openServer } from './answers.ts';
import { Differ, type Finding } from './diff.ts';
import { PLANTED } from './planted.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '10' },
    statements: { type: 'string', default: '0' },
    seed: { type: 'string', default: '1' },
    round: { type: 'string' },
    first: { type: 'boolean', default: false },
    oddness: { type: 'string', default: '400' },
    shoal: { type: 'string' },
    mysql: { type: 'string', multiple: true },
  },
});
/** Statements in which a planted fault has to show. */
const PLANTED_STATEMENTS = 4000;

function print({ sql, difference: { aspect, ours, theirs }, definitions, round }: Finding): void {
  console.log(`${aspect}, round ${round}\n  ${sql}\n  Shoal: ${ours}\n  MySQL: ${theirs}`);
  for (const definition of definitions) console.log(`  ${definition}`);
}

async function differences(mysql: readonly string[]): Promise<number> {
  await using shoal = await Shoal.create();
  const url = values.shoal ?? (await shoal.listen()).url;
  const theirs = await Promise.all(mysql.map((each) => openServer('MySQL', each)));
  const differ = new Differ({ ours: await openServer('Shoal', url), theirs }, Number(values.oddness));
  const { progress } = differ;
  const endMs = performance.now() + Number(values.minutes) * 60_000;
  const most = Number(values.statements) || Number.POSITIVE_INFINITY;
  const isOver = (): boolean =>
    performance.now() > endMs || progress.statements >= most || (values.first && progress.findings.length > 0);
  let printed = 0;
  for (let round = Number(values.round ?? 0); !isOver(); round++) {
    await differ.round(Number(values.seed), round, isOver);
    for (const finding of progress.findings.slice(printed)) print(finding);
    printed = progress.findings.length;
    if (values.round !== undefined) break;
  }
  for (const [reason, times] of progress.explained) console.log(`explained ${times} times: ${reason}`);
  console.log(`${progress.errors} of the statements were refused by MySQL`);
  console.log(`${progress.statements - printed} passed, ${printed} failed`);
  return printed;
}

/** Each in a process of its own. */
function missedPlants(mysql: readonly string[]): number {
  const servers = mysql.flatMap((url) => ['--mysql', url]);
  const words = ['--first', '--statements', String(PLANTED_STATEMENTS), ...servers];
  const missed = PLANTED.filter(({ name }, i) => {
    const { status } = spawnSync(
      process.execPath,
      ['--import', join(import.meta.dirname, 'plant.js'), join(import.meta.dirname, 'main.js'), 'diff', ...words],
      { env: { ...process.env, SHOAL_FUZZ_PLANT: String(i) }, stdio: ['ignore', 'ignore', 'inherit'] },
    );
    console.log(`${status === 1 ? 'found' : 'MISSED'}: ${name}`);
    return status !== 1;
  });
  console.log(`${PLANTED.length - missed.length} passed, ${missed.length} failed`);
  return missed.length;
}

const OPTIONS = ['--innodb-autoinc-lock-mode=0'];

const servers = values.mysql === undefined ? [await startMySql(OPTIONS)] : [];
const urls = values.mysql ?? servers.map(({ port }) => `mysql://root@127.0.0.1:${port}`);
const failures = positionals[0] === 'planted' ? missedPlants(urls) : await differences(urls);
for (const server of servers) await server.stop();
process.exit(failures === 0 ? 0 : 1);
