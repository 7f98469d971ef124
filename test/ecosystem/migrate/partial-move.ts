/** A migration of one database changes nothing else, neither on the target nor, on the way back, on the source. */

import assert from 'node:assert/strict';
import type { Server } from '../dumps/programs.ts';
import { firstRow } from '../sources/replica-pair.ts';
import { migrate } from './bad-input.ts';
import { rowsOf, type Source, type Target, waitUntil, withServer } from './servers.ts';

/** Both servers have these objects and accounts, which the migration leaves out. */
const UNSELECTED = `CREATE DATABASE stays; CREATE TABLE stays.t (a INT); INSERT INTO stays.t VALUES (1);
  CREATE FUNCTION stays.f() RETURNS INT DETERMINISTIC RETURN 1; CREATE USER keeper;
  CREATE EVENT stays.e ON SCHEDULE EVERY 1 YEAR DO DO 1`;
const UNSELECTED_STATE = `SELECT (SELECT SUM(a) FROM stays.t), stays.f(), (SELECT account_locked FROM mysql.user WHERE User = 'keeper'),
  (SELECT STATUS FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'stays'), @@event_scheduler,
  (SELECT COUNT(*) FROM mysql.db WHERE Db = 'stays')`;

/** Waits until the replica has applied everything. Returns its error if it stops before. */
async function follow(writer: Server, replica: Server): Promise<string> {
  const gtids = await rowsOf(writer, 'SELECT @@GLOBAL.gtid_executed');
  let error = '';
  await waitUntil('the replica has followed', async () => {
    const status = await firstRow(replica.connection, 'SHOW REPLICA STATUS');
    error = `${status['Last_SQL_Error']}${status['Last_IO_Error']}`;
    return (
      error !== '' || (await rowsOf(replica, `SELECT GTID_SUBSET('${gtids}', @@GLOBAL.gtid_executed)`)).join() === '1'
    );
  });
  return error;
}

/** Changes selected and unselected things, also in the same statement. Only the former may reach the replica. */
async function changeBoth(writer: Server, replica: Server, name: string): Promise<void> {
  await writer.connection.query(`USE stays; CREATE TABLE moves.${name} SELECT 7 AS a; CREATE TABLE moves.gone (a INT);
    CREATE USER ${name}; ALTER USER keeper, ${name} ACCOUNT LOCK; GRANT SELECT ON stays.* TO ${name}; GRANT SELECT ON t TO ${name};
    UPDATE t, moves.${name} m SET t.a = 2, m.a = 8; CREATE TABLE more SELECT * FROM t; DROP TABLE t, moves.gone;
    USE moves; DROP FUNCTION stays.f; ALTER EVENT stays.e DISABLE; DROP DATABASE stays; DROP USER keeper`);
  assert.equal(await follow(writer, replica), '');
  assert.deepEqual(await rowsOf(replica, UNSELECTED_STATE), [['1', '1', 'N', 'ENABLED', 'ON', '0']]);
  assert.deepEqual(
    await rowsOf(replica, `SELECT a, account_locked FROM moves.${name}, mysql.user WHERE User = '${name}'`),
    [['8', 'Y']],
  );
  assert.deepEqual(await rowsOf(replica, "SHOW TABLES FROM moves LIKE 'gone'"), []);
  await writer.connection.query(
    `SET sql_log_bin = 0; ${UNSELECTED}; REVOKE SELECT ON stays.* FROM ${name}; SET sql_log_bin = 1`,
  );
}

export function stayInsideSelection(source: Source, target: Target): Promise<void> {
  return withServer(target.port, async (shoal) => {
    for (const { connection } of [source, shoal]) await connection.query(UNSELECTED);
    await source.connection.query(`CREATE DATABASE moves; USE moves; CREATE TABLE parent (id INT PRIMARY KEY);
      CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES parent (id)); CREATE EVENT e ON SCHEDULE EVERY 1 YEAR DO DO 1`);
    const without = (names: string) => migrate(shoal, source.url, '--databases', 'moves', '--exclude', names);
    assert.match(await without('moves.parent').expect(1), /moves\.child: its foreign key refers to moves\.parent/);
    assert.match(await without('moves.child,writer@%').expect(0), /not copied: GRANT SELECT ON `edges`\.\*/);
    await changeBoth(source, shoal, 'forth');

    await source.connection.query('SET GLOBAL super_read_only = ON');
    const output = await migrate(shoal, '--cutover').expect(0);
    await source.connection.query(output.slice(output.indexOf('\n\n')).trim());
    const event = "SELECT STATUS, @@super_read_only FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'moves'";
    assert.deepEqual(await rowsOf(source, event), [['SLAVESIDE_DISABLED', '1']]);
    await changeBoth(shoal, source, 'back');

    await shoal.connection.query('DROP DATABASE moves');
    assert.match(await follow(shoal, source), /moves\.child, which is not/);
    assert.deepEqual(await rowsOf(source, 'SELECT COUNT(*) FROM moves.child'), [['0']]);
  });
}
