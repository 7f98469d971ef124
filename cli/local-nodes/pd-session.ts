/** The supervisor's connection to the PD of its local nodes. */

import { realEnv, withResource } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { openClientAccess } from '../access/client-access.ts';
import { readSecurity } from '../certificates/cluster-security.ts';
import { commandClientOptions } from '../cluster-clients.ts';
import type { Config } from '../config.ts';

export async function withPd<T>(
  config: Config,
  endpoints: readonly string[],
  use: (pd: GrpcPdClient) => Promise<T>,
): Promise<T> {
  const options = commandClientOptions(
    (await readSecurity(realEnv, config)) ??
      (await openClientAccess(realEnv, config, config.server['data-dir']))?.security,
  );
  return withResource(await GrpcPdClient.connect({ ...options, endpoints }), use);
}
