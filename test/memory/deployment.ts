/** The servers under test, each with the smallest memory budget that it accepts, and their tables. */

import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { defined } from '../../base/index.ts';
import { residentMb } from '../../bench/oltp/cpu-time.ts';
import { startNodes } from '../support/node-cluster.ts';
import { startServer } from '../support/server-process.ts';

export interface Server {
  readonly pid: number;
  readonly sqlPort: number;
  readonly httpPort: number;
  readonly flightPort: number;
}

export interface Deployment {
  readonly budgetMb: number;
  readonly servers: readonly Server[];
  stop(): Promise<void>;
}

export const DATABASE = 'heavy';

/** Each has the columns `id`, `k`, which is indexed, and `body`. */
export const TABLES = {
  small: { rows: 12_000, rowBytes: 2048, options: '' },
  medium: { rows: 300, rowBytes: 102_400, options: '' },
  large: { rows: 40, rowBytes: 1_048_576, options: '' },
  huge: { rows: 4, rowBytes: 5_242_880, options: '' },
  parts: { rows: 240, rowBytes: 102_400, options: 'PARTITION BY HASH (id) PARTITIONS 8' },
} as const;

export async function deploy(hasNodes: boolean, checkout?: string): Promise<Deployment> {
  const budgetMb = hasNodes ? 640 : 512;
  const environment = {
    SHOAL_LIMITS_MEMORY_BUDGET_MB: String(budgetMb),
    SHOAL_HTTP_MODE: 'on',
    SHOAL_HTTP_PORT: '0',
    SHOAL_FLIGHT_MODE: 'on',
    SHOAL_FLIGHT_PORT: '0',
  };
  const serverOf = (
    pid: number | undefined,
    sqlPort: number,
    portOf: (role: string) => number | undefined,
  ): Server => ({
    pid: defined(pid, 'the server runs'),
    sqlPort,
    httpPort: defined(portOf('http'), 'the HTTP port is open'),
    flightPort: defined(portOf('flight'), 'the Flight port is open'),
  });
  if (!hasNodes) {
    const { child, sqlPort, ports, stop } = await startServer({ environment, checkout });
    return { budgetMb, servers: [serverOf(child.pid, sqlPort, (role) => ports.get(role))], stop };
  }
  const { nodes, stop } = await startNodes(3, { environment, checkout });
  const servers = nodes.map((node) => serverOf(node.pid, node.sqlPort, (role) => node.process?.roles.get(role)?.port));
  return { budgetMb, servers, stop };
}

/** Returns the memory of the largest server with its child processes. Throws if one has ended. */
export function largestMb({ servers }: Deployment, memoryOf = residentMb): number {
  return Math.max(...servers.map(({ pid }) => defined(memoryOf(pid), `the server ${pid} is running`)));
}

/** Returns the bytes in each part of the budget. */
export async function partsOf(connection: Connection): Promise<ReadonlyMap<string, number>> {
  const [rows] = await connection.query<RowDataPacket[]>(
    `SELECT SUBSTRING_INDEX(event_name, '/', -1) AS part, current_number_of_bytes_used AS bytes
     FROM performance_schema.memory_summary_global_by_event_name`,
  );
  return new Map(rows.map((row) => [row['part'], Number(row['bytes'])]));
}

export function connectionOptions({ sqlPort }: Server) {
  return { host: '127.0.0.1', port: sqlPort, user: 'root', database: DATABASE, connectTimeout: 60_000 };
}

export async function connect(server: Server): Promise<Connection> {
  const connection = await createConnection(connectionOptions(server));
  // The query that is running gets the error too.
  connection.on('error', () => undefined);
  return connection;
}

export async function firstValue(connection: Connection, sql: string): Promise<unknown> {
  const [rows] = await connection.query<RowDataPacket[][]>({ sql, rowsAsArray: true });
  return rows[0]?.[0];
}

export async function loadTables({ servers }: Deployment): Promise<void> {
  const server = defined(servers[0], 'there is a server');
  const connection = await createConnection({ ...connectionOptions(server), database: '', multipleStatements: true });
  await connection.query(`
    SET GLOBAL max_connections = 1000, GLOBAL local_infile = 1;
    CREATE DATABASE ${DATABASE};
    USE ${DATABASE};
    CREATE TABLE written (id INT PRIMARY KEY, body LONGBLOB);
    CREATE PROCEDURE read_large() SELECT * FROM large;
    CREATE PROCEDURE walk_large() BEGIN
      DECLARE value LONGBLOB;
      DECLARE count INT DEFAULT 0;
      DECLARE bodies CURSOR FOR SELECT body FROM large;
      DECLARE EXIT HANDLER FOR NOT FOUND SELECT id FROM large WHERE id < count;
      OPEN bodies;
      LOOP FETCH bodies INTO value; SET count = count + 1; END LOOP;
    END`);
  for (const [name, { rows, rowBytes, options }] of Object.entries(TABLES)) {
    await connection.query(`CREATE TABLE ${name} (id INT PRIMARY KEY, k INT, body LONGBLOB, KEY (k)) ${options}`);
    const step = Math.ceil(1e6 / rowBytes);
    for (let from = 0; from < rows; from += step) {
      const ids = Array.from({ length: Math.min(step, rows - from) }, (_, i) => from + i);
      const values = ids.map((id) => `(${id}, ${(id * 7919) % rows}, REPEAT(RANDOM_BYTES(1024), ${rowBytes / 1024}))`);
      await connection.query(`INSERT INTO ${name} VALUES ${values}`);
    }
  }
  await connection.query('ALTER TABLE small SET TIFLASH REPLICA 1');
  // This waits until the binlog has the rows.
  await connection.query('SHOW MASTER STATUS');
  await connection.end();
}
