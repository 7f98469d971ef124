/** Checks that a channel survives crashes, and that it stops with a clear error and can be resumed after bad input. */

import assert from 'node:assert/strict';
import { defined } from '../../../base/index.ts';
import { type Check, type CheckContext, MYSQL } from './content-checks.ts';
import { connect, eventually, firstRow, linesOf, REPLICA_ACCOUNT } from './replica-pair.ts';

const CRASHES = 3;

async function createTables({ pair }: CheckContext): Promise<void> {
  await pair.onSource('CREATE TABLE log (n INT)', 'CREATE TABLE wide (id INT PRIMARY KEY, n INT)');
  await pair.source.query('INSERT INTO wide VALUES ?', [Array.from({ length: 500 }, (_, i) => [i, i])]);
  await pair.catchUp();
}

/** Runs changes that would show if one were applied twice or not at all. */
async function writeBurst({ pair, database }: CheckContext): Promise<void> {
  const connection = await connect(pair.sourcePort);
  const ddl = [
    'ALTER TABLE wide ADD INDEX i (n)',
    'CREATE TABLE copy AS SELECT * FROM wide WHERE id < 3',
    `CREATE ROLE ${database}`,
    'ALTER TABLE wide DROP INDEX i',
    'DROP TABLE copy',
    `DROP ROLE ${database}`,
  ];
  await connection.query(`USE ${database}`);
  for (const sql of [...ddl, ...ddl]) {
    for (let n = 0; n < 5; n++) {
      await connection.query('INSERT INTO log VALUES (?)', [n]);
      await connection.query('UPDATE wide SET n = n + 1 WHERE id = ?', [n]);
    }
    await connection.query(sql);
  }
  await connection.end();
}

/** Calls `fault` during a burst, once the replica has been seen at `steps` new positions or has applied it all. */
async function duringBurst(context: CheckContext, steps: number, fault: () => Promise<void>): Promise<void> {
  const { pair } = context;
  const positions = new Set([(await pair.status())['Exec_Source_Log_Pos']]);
  let end: number | undefined;
  const burst = writeBurst(context).then(async () => {
    end = (await pair.sourceEnd()).position;
  });
  const interrupted = eventually('the replica makes progress', async () => {
    const row = await pair.status();
    assert.equal(row['Replica_SQL_Running'], 'Yes', String(row['Last_SQL_Error']));
    return positions.add(row['Exec_Source_Log_Pos']).size > steps || positions.has(end);
  }).then(fault);
  await Promise.all([burst, interrupted]);
  await pair.reconnect();
}

function crashCheck(byGtid: boolean): Check {
  return {
    name: `kill -9 of the replica, following by ${byGtid ? 'GTID' : 'position'}`,
    ...(byGtid && { sources: [...MYSQL, 'shoal'] }),
    run: async (context) => {
      await context.pair.follow({ byGtid });
      await createTables(context);
      for (let i = 1; i <= CRASHES; i++) await duringBurst(context, i, () => context.replica.crash());
    },
  };
}

export const FAULT_CHECKS: readonly Check[] = [
  crashCheck(true),
  crashCheck(false),
  {
    name: 'kill -9 of the replica during a DDL job',
    sources: ['mysql8'],
    run: async ({ pair, replica }) => {
      await pair.onSource('CREATE TABLE t (id INT PRIMARY KEY, n INT)', 'INSERT INTO t VALUES (0, 0)');
      for (let i = 0; i < 16; i++) await pair.onSource(`INSERT INTO t SELECT id + ${2 ** i}, id FROM t`);
      await pair.catchUp();
      await pair.onSource(
        'ALTER TABLE t MODIFY n VARCHAR(20), ADD INDEX once (n)',
        "INSERT INTO t VALUES (-1, 'after')",
      );
      await eventually('the job runs', async () =>
        (await linesOf(pair.replica, 'ADMIN SHOW DDL JOBS 1')).join().includes('running'),
      );
      await replica.crash();
      await pair.reconnect();
    },
  },
  {
    name: 'a frozen gateway is replaced and fenced',
    run: async (context) => {
      const { pair, replica, database } = context;
      const whileFrozen = defined(replica.whileFrozen, 'the replica is a cluster');
      await createTables(context);
      await duringBurst(context, 1, () =>
        whileFrozen(async (port) => {
          const other = await connect(port);
          await pair.onSource(`INSERT INTO ${database}.log VALUES (-1)`);
          await pair.catchUp('', other).finally(() => other.destroy());
        }),
      );
      await writeBurst(context);
    },
  },
  {
    name: 'kill -9 of the source',
    run: async ({ pair, source, database }) => {
      await pair.onSource('CREATE TABLE t (n INT)', 'INSERT INTO t VALUES (1)', 'FLUSH LOGS');
      await pair.catchUp();
      await source.crash();
      await pair.reconnect();
      await pair.onSource(`INSERT INTO ${database}.t VALUES (2)`);
    },
  },
  {
    name: 'a wrong password, and TLS',
    run: async ({ pair, sourceName }) => {
      await pair.onReplica('STOP REPLICA', "CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD = 'wrong'", 'START REPLICA');
      const row = await pair.until('Last_IO_Errno', 1045);
      assert.equal(row['Replica_IO_Running'], 'Connecting');
      assert.equal(row['Seconds_Behind_Source'], null);
      // MariaDB before 11.4 has no certificate by default.
      const tls = Number(sourceName !== 'mariadb');
      await pair.onSource('CREATE TABLE t (n INT)', 'FLUSH PRIVILEGES');
      await pair.onReplica(
        'STOP REPLICA',
        `CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD = '${REPLICA_ACCOUNT.password}', SOURCE_SSL = ${tls}, GET_SOURCE_PUBLIC_KEY = 0`,
        'START REPLICA',
      );
      await pair.catchUp();
      if (tls === 0) return;
      await pair.onReplica(
        'STOP REPLICA',
        'CHANGE REPLICATION SOURCE TO SOURCE_SSL_VERIFY_SERVER_CERT = 1',
        'START REPLICA',
      );
      await pair.until('Last_IO_Errno', 2026);
      await pair.onReplica(
        'STOP REPLICA',
        'CHANGE REPLICATION SOURCE TO SOURCE_SSL_VERIFY_SERVER_CERT = 0',
        'START REPLICA',
      );
    },
  },
  {
    name: 'a CA file and a public key file',
    sources: MYSQL,
    run: async ({ pair }) => {
      const { folder } = await firstRow(pair.source, 'SELECT @@datadir AS folder');
      const withKey = `GET_SOURCE_PUBLIC_KEY = 0, SOURCE_PUBLIC_KEY_PATH = '${folder}public_key.pem'`;
      const withCa = `SOURCE_SSL = 1, SOURCE_SSL_CA = '${folder}ca.pem'`;
      const outcomes = [
        ['GET_SOURCE_PUBLIC_KEY = 0', 'Last_IO_Errno', 2061],
        // The certificate that MySQL generates does not name the host.
        [`${withCa}, SOURCE_SSL_VERIFY_SERVER_CERT = 1`, 'Last_IO_Errno', 2026],
        [`${withCa}, SOURCE_TLS_VERSION = 'TLSv1.2'`, 'Replica_IO_Running', 'Yes'],
        [withKey, 'Replica_IO_Running', 'Yes'],
      ] as const;
      for (const [options, column, value] of outcomes) {
        // This empties the source's cache of passwords, so that the replica must send the password itself.
        await pair.onReplica('STOP REPLICA');
        await pair.onSource('FLUSH PRIVILEGES');
        await pair.follow({ options });
        await pair.until(column, value);
      }
      await pair.onSource('CREATE TABLE t (n INT)');
    },
  },
  {
    name: 'mysql_native_password',
    sources: ['mysql8', 'shoal'],
    run: async ({ pair }) => {
      await pair.onSource(
        "CREATE USER native IDENTIFIED WITH mysql_native_password BY 'older'",
        'GRANT REPLICATION SLAVE ON *.* TO native',
      );
      await pair.follow({ options: "SOURCE_USER = 'native', SOURCE_PASSWORD = 'older', GET_SOURCE_PUBLIC_KEY = 0" });
      await pair.onSource('CREATE TABLE t (n INT)');
    },
  },
  {
    name: 'statement format',
    sources: [...MYSQL, 'mariadb', 'mariadb11'],
    run: async ({ pair }) => {
      await pair.onSource(
        'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)',
        'SET binlog_format = STATEMENT',
        'INSERT INTO t VALUES ()',
      );
      assert.match(String((await pair.until('Last_SQL_Errno', 13_117))['Last_SQL_Error']), /binlog_format = ROW/);
      await pair.onSource('SET GLOBAL binlog_format = MIXED');
      await pair.onReplica(
        'STOP REPLICA',
        'INSERT INTO t VALUES (1)',
        'SET GLOBAL sql_replica_skip_counter = 1',
        'START REPLICA',
      );
      try {
        const row = await pair.until('Last_IO_Errno', 13_117);
        assert.match(String(row['Last_IO_Error']), /binlog_format = MIXED/);
      } finally {
        await pair.onSource('SET GLOBAL binlog_format = ROW');
      }
      await pair.onReplica('START REPLICA');
    },
  },
  {
    name: 'a purged position',
    run: async ({ pair }) => {
      await pair.onReplica('STOP REPLICA');
      await pair.onSource('CREATE TABLE t (n INT)', 'FLUSH BINARY LOGS');
      const { file } = await pair.sourceEnd();
      // A file stays while the dump thread of the stopped replica has it open.
      const [dumps] = await pair.source.query(
        "SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'",
      );
      for (const row of dumps as object[])
        await pair.source.query(`KILL ${Object.values(row)[0]}`).catch(() => undefined);
      await eventually('the source has purged its files', async () => {
        await pair.onSource(`PURGE BINARY LOGS TO '${file}'`);
        return (await firstRow(pair.source, 'SHOW BINARY LOGS'))['Log_name'] === file;
      });
      await pair.onReplica('START REPLICA');
      const row = await pair.until('Last_IO_Errno', 13_114);
      assert.match(String(row['Last_IO_Error']), /Got fatal error 1236/);
      assert.equal(row['Replica_IO_Running'], 'No');
      return 'differs';
    },
  },
];
