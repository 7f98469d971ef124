/** Lets tests reach clusters with mutual TLS, and start clusters without it. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { realEnv } from '../../base/index.ts';
import type { RpcSecurity } from '../../base/rpc/index.ts';
import { openClientAccess } from '../../cli/access/client-access.ts';
import { configSchema } from '../../cli/config.ts';

/** Returns false for a release before 0.20, which has open cluster ports and refuses the variables of [security] that it lacks. */
export function securesClusters(checkout: string | undefined): boolean {
  if (checkout === undefined) return true;
  const { version = '0.0' } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version?: string };
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 0 || minor >= 20;
}

/** Returns the variables with which a process of this checkout may run without TLS. */
export function insecureEnvironment(checkout?: string): Readonly<Record<string, string>> {
  return securesClusters(checkout) ? { SHOAL_SECURITY_INSECURE: 'true' } : {};
}

/** Returns the credentials of the member that has this data directory, or undefined if it has none. */
export async function securityIn(directory: string): Promise<RpcSecurity | undefined> {
  return (await openClientAccess(realEnv, configSchema.parse({}), directory))?.security;
}
