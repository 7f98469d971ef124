/** Tests RESET MASTER while the change feed of a binlog node does not advance. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TS, pause, type RegionId, realEnv } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { BINLOG_STALLED_TEXT, openSql } from '../../sql/index.ts';
import type { ChangeFeed } from '../../tikv-lite/index.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';
import { openLoggedServer } from './statements/logged-server.ts';

/** The first subscription gets nothing. Its waits fail at once with the error that otherwise comes after a minute. */
function stuckOnce(feed: ChangeFeed): ChangeFeed {
  let count = 0;
  const holdUp = { regionId: 1 as RegionId, transaction: undefined, cause: 'locks' };
  const reach = (): Promise<never> => Promise.reject(sqlErrors.binlogLoggingImpossible(`${BINLOG_STALLED_TEXT} locks`));
  return {
    subscribe: (request) =>
      count++ === 0
        ? { resolvedTs: NO_TS, holdUp, waitForResolvedTs: reach, close: () => undefined }
        : feed.subscribe(request),
  };
}

test('RESET MASTER starts a new binlog, with a warning, when the change feed is stuck', {
  timeout: 60_000,
}, async (context) => {
  const server = await openLoggedServer();
  await server.log(['CREATE DATABASE d']);
  await server.binlog.close();
  const gone = (): Promise<never> => Promise.reject(sqlErrors.binlogLoggingImpossible('no other node'));
  const others = { log: { files: gone, dump: gone }, areExpected: () => Promise.resolve(false) };
  const node = await server.openNode('log', others, stuckOnce);
  const { storage } = server.sql.session.session.server;
  const options = { env: realEnv, storage, binlog: node, version: '0.1.0', systemTimeZone: 'UTC', variables: {} };
  const sql = SqlHarness.over(await openSql(options));
  context.after(async () => {
    await sql.close();
    await node.close();
    await server.close();
  });
  await assert.rejects(sql.query('SHOW MASTER STATUS'), { errno: 1598 });
  await sql.query('RESET MASTER TO 7');
  assert.equal(sql.session.session.state.warnings[0]?.errno, 1598);
  while (node.written.file !== 'binlog.000007' && !context.signal.aborted) await pause(realEnv.timers, 20);
  assert.equal((await node.status()).file, 'binlog.000007');
});
