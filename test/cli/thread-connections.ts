import type { Connection } from 'mysql2/promise';

/** Returns the number of connections on each thread, beginning with the store's, or nothing for a single thread. */
export async function threadConnections({ statusPort }: { statusPort: number }): Promise<readonly number[]> {
  const status = await (await fetch(`http://127.0.0.1:${statusPort}/status`)).json();
  return (status as { threadConnections?: number[] }).threadConnections ?? [];
}

export async function columnOf(connection: Connection, sql: string): Promise<unknown[]> {
  const [rows] = await connection.query({ sql, rowsAsArray: true });
  return Array.isArray(rows) ? (rows as unknown[][]).map(([value]) => value) : [];
}
