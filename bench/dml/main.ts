/**
 * `npm run bench -- dml [--json] [--rounds 5] [--only WORD] [--peer mysql://root@host:port]`
 *
 * Measures the server's CPU time for statements in a procedure's loop and for UPDATEs of 25,000 rows, on a table of
 * 100,000 rows of about 200 bytes with one secondary index. Both servers commit durably and write a binlog. After one
 * warm-up round they take turns, and a round includes the background work that follows it.
 */

import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { connectToEmpty, costOf, median, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';

const DATABASE = 'dml';
const TABLE_ROWS = 100_000;
const ROWS_PER_INSERT = 1000;
const ITERATIONS = 20_000;

const LOOPS: Readonly<Record<string, string>> = {
  select_loop: 'SELECT amount INTO x FROM item WHERE id = i',
  subquery_loop: 'SET x = (SELECT amount FROM item WHERE id = i)',
  update_loop: 'UPDATE item SET amount = amount + 1 WHERE id = i',
  insert_loop: "INSERT INTO log (item, note) VALUES (i, 'checked')",
};

interface Workload {
  readonly name: string;
  readonly statements: readonly string[];
  /** The number of iterations or rows. */
  readonly units: number;
}

const WORKLOADS: readonly Workload[] = [
  ...['select_loop', 'subquery_loop'].map((name) => ({ name, statements: [`CALL ${name}()`], units: ITERATIONS })),
  ...['update_loop', 'insert_loop'].map((name) => ({
    name,
    statements: ['BEGIN', `CALL ${name}()`, 'COMMIT'],
    units: ITERATIONS,
  })),
  { name: 'update_range', statements: ['UPDATE item SET amount = amount + 1 WHERE id <= 25000'], units: 25_000 },
  { name: 'update_scattered', statements: ['UPDATE item SET amount = amount + 1 WHERE id % 4 = 0'], units: 25_000 },
  { name: 'update_indexed', statements: ['UPDATE item SET grp = grp + 1 WHERE id > 75000'], units: 25_000 },
];

function row(id: number): readonly (number | string)[] {
  const text = Array.from({ length: 18 }, (_, word) => ((id * 7919 + word * 104_729) ** 2 % 1e9).toFixed(0));
  return [id, (id * 7919) % 1000, id % 100, text.join('-')];
}

async function setUp(target: Target): Promise<Connection> {
  const connection = await connectToEmpty(target, DATABASE);
  await connection.query('CREATE TABLE item (id INT PRIMARY KEY, grp INT, amount INT, body VARCHAR(200), KEY (grp))');
  await connection.query('CREATE TABLE log (id INT AUTO_INCREMENT PRIMARY KEY, item INT, note VARCHAR(20))');
  for (let first = 1; first <= TABLE_ROWS; first += ROWS_PER_INSERT) {
    const rows = Array.from({ length: ROWS_PER_INSERT }, (_, at) => row(first + at));
    await connection.query('INSERT INTO item VALUES ?', [rows]);
  }
  await connection.query('ANALYZE TABLE item');
  for (const [name, statement] of Object.entries(LOOPS)) {
    const loop = `WHILE i < ${ITERATIONS} DO SET i = i + 1; ${statement}; END WHILE`;
    await connection.query(`CREATE PROCEDURE ${name}() BEGIN DECLARE i, x INT DEFAULT 0; ${loop}; END`);
  }
  return connection;
}

/** Returns the CPU microseconds per iteration or row. */
async function measure(target: Target, connection: Connection, { statements, units }: Workload): Promise<number> {
  const { cpuMicros } = await costOf(target, async () => {
    for (const statement of statements) await connection.query(statement);
  });
  return cpuMicros / units;
}

export async function runDml(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '5' },
      only: { type: 'string', default: '' },
      peer: { type: 'string' },
    },
  });
  const results: { readonly name: string; readonly shoalMicros: number; readonly peerMicros: number }[] = [];
  await withServers(flags.peer, async (shoal, peer) => {
    const [own, other] = [await setUp(shoal), await setUp(peer)];
    for (const workload of WORKLOADS.filter(({ name }) => name.includes(flags.only))) {
      const rounds: (readonly [number, number])[] = [];
      while (rounds.length <= Number(flags.rounds))
        rounds.push([await measure(shoal, own, workload), await measure(peer, other, workload)]);
      const medianOf = (side: 0 | 1): number => median(rounds.slice(1).map((round) => round[side]));
      const { name } = workload;
      const [shoalMicros, peerMicros] = [medianOf(0), medianOf(1)];
      results.push({ name, shoalMicros, peerMicros });
      const costs = `Shoal ${shoalMicros.toFixed(1)} µs, ${peer.name} ${peerMicros.toFixed(1)} µs`;
      if (!flags.json) console.log(`${name.padEnd(18)} CPU ${(shoalMicros / peerMicros).toFixed(2)}×; ${costs}`);
    }
    await Promise.all([own.end(), other.end()]);
  });
  if (flags.json) console.log(JSON.stringify(results));
  return 0;
}
