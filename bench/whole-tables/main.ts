/**
 * `npm run bench -- whole-tables [--rows 100000,1000000] [--servers mysql,single,nodes] [--peer mysql://root@host:port]`
 *
 * Measures the statements that build a table or an index, on sensor readings with a two-column primary key. For each size,
 * it reports the time until the response, and the CPU time and the bytes written until the server is idle again. The bytes are
 * those of all write calls, so they include the logs, compaction and the traffic between nodes. The same statements on
 * 20,000 rows are the warm-up. It exits with 1 if the servers end with different rows.
 */

import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { ResourceStack } from '../../base/index.ts';
import { type Cost, describeCost, Meter, openDeployment } from '../large-writes/deployments.ts';
import { connectToEmpty } from '../oltp/side-by-side.ts';

const WARM_UP_ROWS = 20_000;
const READINGS_PER_SENSOR = 2000;

const STATEMENTS: Readonly<Record<string, string>> = {
  'CREATE TABLE … SELECT': 'CREATE TABLE built (PRIMARY KEY (sensor, minute)) SELECT * FROM reading',
  'the same in another order': 'CREATE TABLE by_time (PRIMARY KEY (minute, sensor)) SELECT * FROM reading',
  'ADD INDEX': 'ALTER TABLE built ADD INDEX (level)',
  'MODIFY COLUMN': 'ALTER TABLE built MODIFY level DECIMAL(12, 2) NOT NULL',
  'PARTITION BY': 'ALTER TABLE built PARTITION BY HASH (minute) PARTITIONS 8',
  'REMOVE PARTITIONING': 'ALTER TABLE built REMOVE PARTITIONING',
};

async function fill(connection: Connection, rows: number): Promise<void> {
  await connection.query('DROP TABLE IF EXISTS reading, built, by_time');
  await connection.query(
    'CREATE TABLE reading (sensor INT, minute INT, level INT NOT NULL, note VARCHAR(40), PRIMARY KEY (sensor, minute))',
  );
  for (let sensor = 0; sensor * READINGS_PER_SENSOR < rows; sensor++) {
    const values = Array.from({ length: READINGS_PER_SENSOR }, (_, minute) => {
      const level = ((sensor * READINGS_PER_SENSOR + minute) * 7919) % 100_003;
      return [sensor, minute, level, `level ${level} at sensor ${sensor}`];
    });
    await connection.query('INSERT INTO reading VALUES ?', [values]);
  }
}

async function checksumOf(connection: Connection): Promise<string> {
  const sums = "COUNT(*), SUM(CRC32(CONCAT_WS('-', sensor, minute, level, note)))";
  const [rows] = await connection.query(`SELECT ${sums} FROM built UNION ALL SELECT ${sums} FROM by_time`);
  return JSON.stringify(rows);
}

export async function runWholeTables(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      rows: { type: 'string', default: '100000,1000000' },
      servers: { type: 'string', default: 'mysql,single,nodes' },
      peer: { type: 'string' },
    },
  });
  const peerCosts = new Map<string, Cost>();
  const results = new Set<string>();
  for (const name of flags.servers.split(',')) {
    const opened = new ResourceStack();
    try {
      const processes = await openDeployment(name, flags.peer, opened);
      const connection = opened.add(await connectToEmpty(processes[0]!, 'whole_tables'), (it) => it.end());
      await fill(connection, WARM_UP_ROWS);
      for (const statement of Object.values(STATEMENTS)) await connection.query(statement);
      const meter = new Meter(processes);
      let result = '';
      for (const rows of flags.rows.split(',').map(Number)) {
        await fill(connection, rows);
        await meter.untilIdle();
        for (const [label, statement] of Object.entries(STATEMENTS)) {
          const step = `${rows} rows, ${label}`;
          const cost = await meter.costOf(() => connection.query(statement));
          console.log(`${name}, ${step}: ${describeCost(cost, peerCosts.get(step))}`);
          if (name === 'mysql') peerCosts.set(step, cost);
        }
        result += await checksumOf(connection);
      }
      results.add(result);
    } finally {
      await opened.close();
    }
  }
  if (results.size === 1) return 0;
  console.error(`The servers have different rows:\n${[...results].join('\n')}`);
  return 1;
}
