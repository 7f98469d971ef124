/**
 * `npm run bench -- dump [--rows 100000,1000000] [--servers mysql,single] [--peer mysql://root@host:port]`
 *
 * Loads a dump of mydumper with `myloader -t 2`, which must both be installed. The dump has the history of a monitoring system in
 * files of 200,000 rows, each of which is one transaction, and a table of items with two secondary indexes. The first server
 * writes the dump. Each size is loaded after the one before it has been dropped. Unlike myloader's default, the loads are
 * written to the binlog. It exits with 1 if the servers end with different rows.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ResourceStack, withResource } from '../../base/index.ts';
import { type Cost, describeCost, Meter, openDeployment } from '../large-writes/deployments.ts';
import { connect, connectToEmpty } from '../oltp/side-by-side.ts';
import { capture, type Target } from '../oltp/sysbench.ts';

const DATABASE = 'monitoring';
const VALUES_PER_ITEM = 1000;
const SUMS = `SELECT COUNT(*), SUM(CRC32(CONCAT_WS('-', item, clock, value, ns))) FROM ${DATABASE}.history`;

function argumentsOf({ host, port }: Target): readonly string[] {
  return ['-h', host, '-P', `${port}`, '-u', 'root', '-B', DATABASE, '-t', '2'];
}

async function writeDump(target: Target, rows: number, folder: string): Promise<void> {
  const connection = await connectToEmpty(target, DATABASE);
  await connection.query(
    'CREATE TABLE item (id BIGINT PRIMARY KEY, host INT, name VARCHAR(255), KEY (host), UNIQUE (name))',
  );
  await connection.query(
    'CREATE TABLE history (item BIGINT UNSIGNED, clock INT, value DOUBLE NOT NULL, ns INT, PRIMARY KEY (item, clock, ns))',
  );
  for (let item = 1; item * VALUES_PER_ITEM <= rows; item++) {
    const values = Array.from({ length: VALUES_PER_ITEM }, (_, at) => [
      item,
      1.7e9 + 60 * at,
      ((item * at) % 997) / 8,
      (item * at * 7919) % 1e9,
    ]);
    await connection.query('INSERT INTO item VALUES (?)', [[item, item % 50, `system.cpu.load[${item}]`]]);
    await connection.query('INSERT INTO history VALUES ?', [values]);
  }
  await capture('mydumper', [...argumentsOf(target), '-r', '200000', '-o', folder]);
  await connection.end();
}

export async function runDump(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      rows: { type: 'string', default: '100000,1000000' },
      servers: { type: 'string', default: 'mysql,single' },
      peer: { type: 'string' },
    },
  });
  const directory = await mkdtemp(join(tmpdir(), 'shoal-dump-'));
  const firstCosts = new Map<string, Cost>();
  const results = new Set<string>();
  const load = async (name: string, opened: ResourceStack): Promise<void> => {
    const processes = await openDeployment(name, flags.peer, opened);
    const [target, meter] = [processes[0]!, new Meter(processes)];
    const connection = opened.add(await connect(target), (it) => it.end());
    let result = '';
    for (const rows of flags.rows.split(',')) {
      const folder = join(directory, rows);
      if (!firstCosts.has(rows)) await writeDump(target, Number(rows), folder);
      await (await connectToEmpty(target, DATABASE)).end();
      await meter.untilIdle();
      const cost = await meter.costOf(() =>
        capture('myloader', [...argumentsOf(target), '--enable-binlog', '-d', folder]),
      );
      console.log(`${name}, ${rows} rows: ${describeCost(cost, firstCosts.get(rows))}`);
      if (!firstCosts.has(rows)) firstCosts.set(rows, cost);
      result += JSON.stringify((await connection.query(SUMS))[0]);
    }
    results.add(result);
  };
  try {
    for (const name of flags.servers.split(','))
      await withResource(new ResourceStack(), (opened) => load(name, opened));
  } finally {
    await rm(directory, { recursive: true });
  }
  if (results.size === 1) return 0;
  console.error(`The servers have different rows:\n${[...results].join('\n')}`);
  return 1;
}
