/**
 * Replays one server's binlog on another and checks that both have the same tables and GTIDs. The statements are the
 * cases whose events are compared with MySQL's.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseCases } from '../statements/case-file.ts';
import { openLoggedServer } from '../statements/logged-server.ts';
import { printLog } from './printed-log.ts';
import { type Replica, tablesOf } from './replica.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'binlog', 'statements', 'cases');

async function replay(replica: Replica, file: Buffer): Promise<void> {
  for (const statement of printLog(file)) {
    await replica.query(statement).catch((error: unknown) => {
      throw new Error(`${String(error)}: ${statement}`, { cause: error });
    });
  }
}

for (const name of readdirSync(folder)) {
  test(`replaying the binlog of ${name} reproduces the tables and GTIDs of the source`, async () => {
    const source = await openLoggedServer();
    const replica = await openLoggedServer();
    try {
      for (const { statements } of parseCases(readFileSync(join(folder, name), 'utf8'))) {
        // Statements hidden from the binlog would affect only the source.
        await source.log(statements.filter((statement) => !/sql_log_bin/i.test(statement)));
      }
      await replay(replica.sql, await source.file());
      assert.deepEqual(await tablesOf(replica.sql), await tablesOf(source.sql));
      const gtids = await Promise.all([source, replica].map(({ sql }) => sql.query('SELECT @@GLOBAL.gtid_executed')));
      assert.deepEqual(gtids[1]?.rows, gtids[0]?.rows);
    } finally {
      await replica.close();
      await source.close();
    }
  });
}
