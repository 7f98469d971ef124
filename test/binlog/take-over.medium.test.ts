/** Tests a binlog writer that returns after the store has discarded the changes that it needs to resume. */

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pause, realEnv, withResource } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { openSql } from '../../sql/index.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';
import { openLoggedServer } from './statements/logged-server.ts';

async function filesIn(directory: string): Promise<ReadonlyMap<string, Buffer>> {
  const names = (await readdir(directory)).filter((name) => /^binlog\.\d+$/.test(name)).sort();
  return new Map(await Promise.all(names.map(async (name) => [name, await readFile(join(directory, name))] as const)));
}

test('a binlog node that missed garbage-collected changes copies them from another node, and writes identical files', async () => {
  const server = await openLoggedServer();
  const { binlog, openNode, directory, log } = server;
  const others = { log: binlog, areExpected: () => Promise.resolve(true) };
  try {
    await log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY)', 'INSERT INTO t VALUES (1)']);
    const before = await openNode('other', others);
    await before.status();
    await before.close();
    for (let file = 0; file < 3; file++) await log([`INSERT INTO t VALUES (${10 + file})`, 'FLUSH BINARY LOGS']);
    await server.forget();
    const { executed } = await binlog.status();
    const after = await openNode('other', others);
    assert.equal(String((await after.status()).executed), String(executed));
    await log(['ALTER TABLE t ADD v INT', 'INSERT INTO t VALUES (20, 2)']);
    assert.deepEqual(await after.status(), await binlog.status());
    assert.ok((await after.status()).purged.isEmpty);
    await after.close();
    await binlog.close();
    assert.deepEqual(await filesIn(join(directory, 'other')), await filesIn(join(directory, 'log')));
  } finally {
    await server.close();
  }
});

test('a binlog node stops until RESET MASTER if changes that it missed are garbage collected and on no other node', async () => {
  const server = await openLoggedServer();
  const { binlog, openNode, log } = server;
  const gone = (): Promise<never> => Promise.reject(sqlErrors.binlogLoggingImpossible('nobody answers'));
  try {
    await log(['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY)', 'INSERT INTO t VALUES (1)']);
    await binlog.close();
    await server.sql.query('INSERT INTO t VALUES (2)');
    await server.forget();
    const others = { log: { files: gone, dump: gone }, areExpected: () => Promise.resolve(false) };
    const node = await openNode('log', others);
    const { storage } = server.sql.session.session.server;
    const options = { env: realEnv, storage, binlog: node, version: '0.1.0', systemTimeZone: 'UTC', variables: {} };
    const sql = SqlHarness.over(await openSql(options));
    try {
      await assert.rejects(sql.query('SHOW MASTER STATUS'), { errno: 1598 });
      while (!node.hasLostHistory) await pause(realEnv.timers, 20);
      await assert.rejects(sql.query('SHOW MASTER STATUS'), {
        errno: 1598,
        message: /garbage collected.*RESET MASTER/,
      });
      await sql.query('RESET MASTER');
      await sql.query('INSERT INTO d.t VALUES (3)');
      const { file, executed } = await node.status();
      assert.deepEqual(
        [file, executed.lastTransactionNumber(node.serverUuid), node.hasLostHistory],
        ['binlog.000001', 1n, false],
      );
    } finally {
      await sql.close();
      await node.close();
    }
  } finally {
    await server.close();
  }
});

test('a new binlog node copies the MariaDB binlog and the parallel streams from a peer, then appends identical events', async () => {
  const server = await openLoggedServer();
  const { binlog, openNode, directory, sql } = server;
  const names = ['mariadb', 'stream1', 'stream2'];
  try {
    for (const statement of [
      'SET GLOBAL binlog_mariadb = ON',
      'SET GLOBAL binlog_streams = 2',
      'CREATE DATABASE d',
      'CREATE TABLE d.t (id INT PRIMARY KEY)',
      'FLUSH BINARY LOGS',
      'INSERT INTO d.t VALUES (1)',
    ])
      await sql.query(statement);
    for (const name of names) await binlog.status(undefined, name);
    await server.forget();
    const node = await openNode('other', { log: binlog, areExpected: () => Promise.resolve(true) });
    try {
      for (const name of names) await node.status(undefined, name);
      await sql.query('INSERT INTO d.t VALUES (2)');
      for (const name of names)
        assert.deepEqual(await node.status(undefined, name), await binlog.status(undefined, name));
    } finally {
      await node.close();
    }
    await binlog.close();
    for (const name of names)
      assert.deepEqual(await filesIn(join(directory, `other-${name}`)), await filesIn(join(directory, `log-${name}`)));
  } finally {
    await server.close();
  }
});

test('a new binlog node copies the files if the change feed does not know that history was collected', async () => {
  const server = await openLoggedServer();
  const { binlog, directory } = server;
  try {
    await server.log(['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, v INT)']);
    await server.log(['INSERT INTO d.t VALUES (1, 0), (2, 0)', 'UPDATE d.t SET v = 1', 'DELETE FROM d.t WHERE id = 2']);
    await server.collectGarbage();
    const node = await server.openNode('other', { log: binlog, areExpected: () => Promise.resolve(true) });
    await withResource(node, () => node.status());
    await binlog.close();
    assert.deepEqual(await filesIn(join(directory, 'other')), await filesIn(join(directory, 'log')));
  } finally {
    await server.close();
  }
});
