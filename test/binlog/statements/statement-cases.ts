/** Declares one test for each file in `cases/`, which compares the events of its statements with MySQL's. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseCases } from './case-file.ts';
import { eventLines } from './event-lines.ts';
import { type LoggedServerOptions, openLoggedServer } from './logged-server.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'binlog', 'statements', 'cases');

export function testStatementCases(options: LoggedServerOptions): void {
  for (const name of readdirSync(folder)) {
    test(`the statements of ${name} log the same events as in MySQL`, async () => {
      const server = await openLoggedServer(options);
      try {
        for (const { statements, expected } of parseCases(readFileSync(join(folder, name), 'utf8'))) {
          assert.deepEqual(eventLines(await server.log(statements)), expected, statements.join('\n'));
        }
      } finally {
        await server.close();
      }
    });
  }
}
