/**
 * A channel's position commits together with a schema or account change, but other gateways load that change only later.
 * A client that has been told the position must not find an older schema, so the gateway catches up before it answers.
 */

import type { ServerContext } from './server-context.ts';

/** Returns the result of `read`, once this gateway has loaded every change that committed before the read ended. */
export async function readThenCatchUp<T>(
  server: Pick<ServerContext, 'sharedPlanner' | 'accounts'>,
  read: Promise<T>,
): Promise<T> {
  const result = await read;
  const loaded = server.sharedPlanner.catalog.versions.catchUp();
  if (loaded !== undefined) await Promise.all([loaded, server.accounts.refresh()]);
  return result;
}
