/** The schema of one tenant, and the operations that the benchmark measures. */

import { type Connection, type ConnectionOptions, createConnection } from 'mysql2/promise';
import type { Target } from '../oltp/sysbench.ts';

export interface Tenant {
  readonly login: ConnectionOptions;
  readonly connection: Connection;
}

export type Operation = (tenant: Tenant, turn: number) => Promise<unknown>;

const OTHER_TABLES = 8;
const SPARE_CONNECTIONS = 100;
const QUERIES_PER_DDL = 199;

function tenantScript(name: string): string {
  return [
    `CREATE DATABASE ${name}`,
    `USE ${name}`,
    'CREATE TABLE users (id INT PRIMARY KEY, name VARCHAR(40))',
    'CREATE TABLE orders (id INT PRIMARY KEY, user INT, total INT, FOREIGN KEY (user) REFERENCES users (id))',
    ...Array.from({ length: OTHER_TABLES }, (_, i) => `CREATE TABLE t${i} (id INT PRIMARY KEY, k INT, KEY (k))`),
    'CREATE VIEW totals AS SELECT user, SUM(total) AS total FROM orders GROUP BY user',
    "INSERT INTO users VALUES (1, 'a'), (2, 'b')",
    'INSERT INTO orders VALUES (1, 1, 10), (2, 1, 20), (3, 2, 30)',
    'ANALYZE TABLE users, orders',
    `CREATE USER ${name}`,
    `GRANT ALL ON ${name}.* TO ${name}`,
  ].join(';');
}

/** Creates the databases, and returns connections that are spread evenly over them. */
export async function openTenants({ host, port }: Target, databases: number, connections: number): Promise<Tenant[]> {
  const root = await createConnection({ host, port, user: 'root', multipleStatements: true });
  await root.query(`SET GLOBAL max_connections = ${connections + SPARE_CONNECTIONS}`);
  for (let i = 0; i < databases; i++) await root.query(tenantScript(`tenant${i}`));
  await root.end();
  const tenants: Tenant[] = [];
  while (tenants.length < connections) {
    const name = `tenant${tenants.length % databases}`;
    const login = { host, port, user: name, database: name };
    tenants.push({ login, connection: await createConnection(login) });
  }
  return tenants;
}

const join: Operation = ({ connection }) =>
  connection.query('SELECT name, total FROM users JOIN orders ON user = users.id WHERE users.id = 1 ORDER BY total');

const MIGRATION = [
  'CREATE TABLE extra (id INT PRIMARY KEY, k INT)',
  'ALTER TABLE extra ADD COLUMN note VARCHAR(20)',
  'CREATE INDEX k ON extra (k)',
  'TRUNCATE TABLE extra',
  'RENAME TABLE extra TO old',
  'DROP TABLE old',
];

const pointSelect: Operation = ({ connection }) => connection.query('SELECT name FROM users WHERE id = 1');

const logIn: Operation = async ({ login }) => (await createConnection(login)).end();

const migrate: Operation = async ({ connection }) => {
  for (const sql of MIGRATION) await connection.query(sql);
};

const joinDuringDdl: Operation = async (tenant, turn) => {
  if (turn % QUERIES_PER_DDL === 0) await tenant.connection.query(`ALTER TABLE t0 COMMENT '${turn}'`);
  await join(tenant, turn);
};

/** A query is warm once every tenant has its plan. The other operations need only the JIT compiler to warm up. */
export const OPERATIONS: Readonly<
  Record<string, { readonly operation: Operation; readonly warmUpsPerTenant: number }>
> = {
  'point select': { operation: pointSelect, warmUpsPerTenant: 8 },
  join: { operation: join, warmUpsPerTenant: 8 },
  login: { operation: logIn, warmUpsPerTenant: 1 },
  'six DDL statements': { operation: migrate, warmUpsPerTenant: 0.25 },
  'join during DDL': { operation: joinDuringDdl, warmUpsPerTenant: 4 },
};
