/** Tests that a bulk load through a shadow table appears in the binlog as one transaction. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT, ROWS_FLAG, readRows, readTableMap } from '../../../binlog/index.ts';
import { fieldTypes } from '../../../engine/index.ts';
import { type LoadData, parse } from '../../../parser/index.ts';
import { LoadTotals } from '../../../sql/execution/dml/load-rows.ts';
import { StatementRun } from '../../../sql/session/state/statement-run.ts';
import { openLoggedServer } from '../statements/logged-server.ts';

const BATCHES = 3;
const ROWS = 700;

test('a bulk LOAD DATA is logged as one transaction with each row exactly once', async () => {
  const server = await openLoggedServer();
  try {
    await server.log([
      'CREATE DATABASE d',
      'USE d',
      'CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(20))',
      'SET unique_checks = 0',
    ]);
    const events = await server.log([], async () => {
      const statement = parse("LOAD DATA LOCAL INFILE 'f' INTO TABLE t") as LoadData;
      const totals = new LoadTotals();
      const options = { fieldType: fieldTypes.varchar(20), ignore: true };
      const { session } = server.sql.session;
      const run = new StatementRun(session, [], 'insert', true, 0);
      const isLoaded = await session.planner.loadThroughShadowTable(
        statement,
        session.plans.request([]),
        run,
        options,
        async (insert) => {
          for (let batch = 0; batch < BATCHES; batch++) {
            const fields = (row: number): string[] => [`${batch * ROWS + row}`, `row ${row}`];
            await insert({ count: ROWS, fieldType: fieldTypes.varchar(20), totals, fields });
          }
        },
      );
      assert.ok(isLoaded);
    });
    const types = events.map(({ type }) => type);
    const map = events.find(({ type }) => type === EVENT.tableMap);
    assert.ok(map !== undefined);
    const rows = events
      .filter(({ type }) => type === EVENT.writeRows)
      .flatMap(({ type, body }) => readRows(type, body, readTableMap(map.body)).rows.map(({ after }) => after?.[0]));
    assert.deepEqual(
      rows,
      Array.from({ length: BATCHES * ROWS }, (_, i) => i),
    );
    for (const { type, body } of events)
      if (type === EVENT.writeRows) assert.ok((body.readUInt16LE(6) & ROWS_FLAG.relaxedUniqueChecks) !== 0);
    for (const type of [EVENT.gtid, EVENT.query, EVENT.tableMap, EVENT.xid])
      assert.equal(types.filter((other) => other === type).length, 1);
  } finally {
    await server.close();
  }
});
