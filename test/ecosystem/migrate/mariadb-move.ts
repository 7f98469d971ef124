/** MariaDB prints definitions and grants in its own way, which the comparison must not take for differences. */

import assert from 'node:assert/strict';
import { MigrateProcess } from '../../support/migrate-process.ts';
import type { Server } from '../dumps/programs.ts';
import { firstRow } from '../sources/replica-pair.ts';
import { startShoal, startSource } from '../sources/servers.ts';
import { rowsOf, waitUntil, withServer } from './servers.ts';

const UNSELECTED = 'CREATE DATABASE stays; CREATE FUNCTION stays.f() RETURNS INT DETERMINISTIC RETURN 1';

function objects(n: number): string {
  return `CREATE TABLE t${n} (id INT AUTO_INCREMENT PRIMARY KEY, up INT, d DOUBLE DEFAULT -0.1, e ENUM('a', '?'),
      at DATETIME DEFAULT NOW(), twice INT AS (d * 2) STORED, FOREIGN KEY (up) REFERENCES t${n} (id));
    INSERT INTO t${n} (e) VALUES ('?'); CREATE VIEW v${n} AS SELECT id + 1 AS a FROM t${n} WHERE d < 0;
    create trigger g${n} before insert on t${n} for each row set new.d = 1;
    CREATE FUNCTION f${n}(a INT) RETURNS INT DETERMINISTIC RETURN a; CREATE EVENT e${n} ON SCHEDULE EVERY 1 DAY DO DO 1`;
}

export async function moveFromMariaDbAndBack(source: Server, shoal: Server): Promise<void> {
  await shoal.connection.query(`${UNSELECTED}; CREATE USER back IDENTIFIED WITH mysql_native_password BY 'secret';
    GRANT REPLICATION SLAVE ON *.* TO back`);
  await source.connection.query(`${UNSELECTED}; CREATE DATABASE moves; USE moves; ${objects(1)};
    CREATE ROLE reader, editor; GRANT SELECT ON moves.* TO reader; GRANT reader TO editor;
    CREATE USER app IDENTIFIED BY 'secret'; GRANT editor TO app; GRANT ALL ON moves.t1 TO app`);
  const url = `mysql://root@127.0.0.1:${source.port}/moves`;
  await new MigrateProcess(shoal.port, [url, '--exclude', 'root@127.0.0.1']).expect(0);
  await source.connection.query(objects(2));
  const output = await new MigrateProcess(shoal.port, ['--cutover', '--allow-source-writes']).expect(0);
  const wayBack = output.slice(output.indexOf('\n\n')).trim();
  await source.connection.query(wayBack.replace(/'root',(\s+MASTER_PASSWORD) = ''/, "'back',$1 = 'secret'"));
  await shoal.connection.query('DROP FUNCTION stays.f; DELETE FROM moves.t1');
  await waitUntil('MariaDB follows', async () => {
    const status = await firstRow(source.connection, 'SHOW SLAVE STATUS');
    assert.equal(`${status['Last_SQL_Error']}${status['Last_IO_Error']}`, '');
    return (await rowsOf(source, 'SELECT 1 FROM t1')).length === 0;
  });
  assert.deepEqual(await rowsOf(source, 'SELECT stays.f()'), [['1']]);
}

export async function withMariaDb(
  name: 'mariadb' | 'mariadb11',
  work: (source: Server, shoal: Server) => Promise<void>,
): Promise<void> {
  const source = await startSource(name);
  try {
    const { port, stop } = await startShoal();
    try {
      await withServer(source.port, (from) => withServer(port, (to) => work(from, to)));
    } finally {
      await stop();
    }
  } finally {
    await source.stop();
  }
}
