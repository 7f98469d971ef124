/**
 * `npm run conformance:slt -- DIR|FILE… [--url mysql://user:password@host:port] [--show N] [--min-percent P] [--columns]`
 *
 * Runs every sqllogictest `.test` file under the directories against a temporary Shoal server or the server at `--url`.
 * Prints a line per file, the failures counted by kind, and `N passed, N failed` records.
 *
 * With `--columns` (instead of `--url`), every table gets a columnar replica and queries read only those.
 * `--small-batches` then uses blocks and batches of two rows, and `--spilling` makes sorts, joins and grouping spill to
 * disk.
 *
 * Exits with 1 if a record failed or, with `--min-percent`, if fewer than P per cent passed.
 */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { startColumnarServer } from '../../sql/columnar/columnar-server.ts';
import { columnarProgram, reasonToSkipRecords } from '../../sql/support/columns.ts';
import { SPILLING_VARIABLES } from '../../sql/support/sql-harness.ts';
import { startServer } from '../../support/server-process.ts';
import { type Failure, runFile } from './run-file.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    url: { type: 'string' },
    show: { type: 'string', default: '3' },
    'min-percent': { type: 'string' },
    columns: { type: 'boolean', default: false },
    'small-batches': { type: 'boolean', default: false },
    spilling: { type: 'boolean', default: false },
  },
});

function testFiles(path: string): string[] {
  if (statSync(path).isFile()) return [path];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test'))
    .map((name) => join(path, name))
    .sort();
}

function shorten(text: string): string {
  const flat = text.replace(/\s+/g, ' ');
  return flat.length > 300 ? `${flat.slice(0, 300)}…` : flat;
}

function printKinds(kinds: ReadonlyMap<string, number>): void {
  for (const [kind, count] of [...kinds].sort((a, b) => b[1] - a[1])) console.log(`  ${kind}: ${count}`);
}

async function main(): Promise<number> {
  if (positionals.length === 0) {
    console.error('usage: npm run conformance:slt -- DIR [--url mysql://root@127.0.0.1:3306]');
    return 2;
  }
  const roots = positionals.map((path) => resolve(path));
  const files = roots.flatMap(testFiles);
  if (files.length === 0) {
    console.error(`no .test file below ${positionals.join(', ')}`);
    return 2;
  }
  const mode = flags.spilling ? 'spilling' : flags['small-batches'] ? 'small-batches' : 'usual';
  const columnar = flags.columns
    ? await startColumnarServer(undefined, columnarProgram(mode), flags.spilling ? SPILLING_VARIABLES : {})
    : undefined;
  const server = flags.url === undefined && columnar === undefined ? await startServer() : undefined;
  const url = columnar === undefined ? (flags.url ?? server?.url ?? '') : `mysql://root@127.0.0.1:${columnar.port}`;
  const other = await columnar?.connect();
  const kinds = new Map<string, number>();
  let passed = 0;
  let failed = 0;
  try {
    for (const [i, file] of files.entries()) {
      const name = relative(process.cwd(), file);
      const reason = reasonToSkipRecords(file, mode);
      if (reason !== undefined) {
        console.log(`left out ${name}: ${reason}`);
        continue;
      }
      const connection = await createConnection({ uri: url, charset: 'utf8mb4' });
      const startedAt = performance.now();
      const report = await runFile(connection, `slt_${i}`, readFileSync(file, 'utf8'), other);
      const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
      connection.destroy();
      passed += report.passed;
      failed += report.failures.length;
      console.log(
        `${report.failures.length === 0 ? 'ok  ' : 'FAIL'} ${name}: ${report.passed} passed, ${report.failures.length} failed, ${seconds} s`,
      );
      report.failures.forEach((failure: Failure, n) => {
        kinds.set(failure.kind, (kinds.get(failure.kind) ?? 0) + 1);
        if (n < Number(flags.show))
          console.log(`  line ${failure.line}: ${shorten(failure.reason)}\n    ${shorten(failure.sql)}`);
      });
    }
  } finally {
    await server?.stop();
    await columnar?.close();
  }
  if (failed > 0) {
    console.log('kinds of failure:');
    printKinds(kinds);
  }
  const percent = (100 * passed) / Math.max(1, passed + failed);
  console.log(`${percent.toFixed(3)} % of ${passed + failed} records`);
  console.log(`${passed} passed, ${failed} failed`);
  return percent >= Number(flags['min-percent'] ?? 100) ? 0 : 1;
}

process.exitCode = await main();
