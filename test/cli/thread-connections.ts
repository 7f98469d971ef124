import type { ServerProcess } from '../support/server-process.ts';

/** Returns the number of connections on each thread, beginning with the store's. */
export async function threadConnections({ statusPort }: ServerProcess): Promise<readonly number[]> {
  const status = await (await fetch(`http://127.0.0.1:${statusPort}/status`)).json();
  return (status as { threadConnections: number[] }).threadConnections;
}
