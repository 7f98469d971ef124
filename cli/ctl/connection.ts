/** Finds the credentials and the addresses with which `shoal ctl` reaches a cluster. */

import { join } from 'node:path';
import { ConfigError, realEnv } from '../../base/index.ts';
import type { RpcSecurity } from '../../base/rpc/index.ts';
import { listFileNames } from '../../tikv-lite/index.ts';
import { openClientAccess } from '../access/client-access.ts';
import { isRevoked, readCredentials } from '../access/credentials.ts';
import type { MemberAccess } from '../access/member-access.ts';
import { readSecurity } from '../certificates/cluster-security.ts';
import { pdEndpoints } from '../cluster-options.ts';
import { type Config, configSchema } from '../config.ts';
import { readRecord } from '../data-directory/node-record.ts';
import { DEFAULT_PLAYGROUND_DIRECTORY, ROLES } from '../playground/layout.ts';

const PLAYGROUND_PROCESS = new RegExp(`^(${ROLES.join('|')})-\\d+$`);

export interface CtlConnection {
  readonly endpoints: readonly string[];
  readonly security: RpcSecurity | undefined;
  /** Undefined with the user's own certificates, or without any. */
  readonly access: MemberAccess | undefined;
}

/** Returns the directory itself if it has credentials, or else that of a playground's process in it. */
export async function memberDirectoryIn(directory: string): Promise<string | undefined> {
  const { disk } = realEnv;
  if ((await readCredentials(disk, directory)) !== undefined) return directory;
  for (const name of await listFileNames(disk, directory)) {
    const found = PLAYGROUND_PROCESS.test(name) ? await readCredentials(disk, join(directory, name)) : undefined;
    if (found !== undefined && !isRevoked(found)) return join(directory, name);
  }
  return undefined;
}

/** Without `--data-dir`, these are the data directories of all commands. */
async function candidateDirectories(config: Config, isGiven: boolean): Promise<readonly string[]> {
  const { 'data-dir': given } = config.server;
  if (isGiven && (await listFileNames(realEnv.disk, given)).length === 0)
    throw new ConfigError(`--data-dir ${given}: the directory is empty or does not exist`);
  if (isGiven) return [given];
  const roles = [config.pd, config.store, config.binlog, config.columnar].map((table) => table['data-dir']);
  return config.security.insecure ? [] : [given, ...roles, DEFAULT_PLAYGROUND_DIRECTORY];
}

/** Rejects with ConfigError. */
export async function findConnection(config: Config, hasDataDirFlag: boolean): Promise<CtlConnection> {
  const hasAddress = config.pd.endpoints.length > 0 || config.pd.addr !== configSchema.parse({}).pd.addr;
  const orDefault = (found: readonly string[]): readonly string[] =>
    hasAddress || found.length === 0 ? pdEndpoints(config) : found;
  const security = await readSecurity(realEnv, config);
  const candidates = await candidateDirectories(config, hasDataDirFlag);
  for (const candidate of security === undefined ? candidates : []) {
    const directory = await memberDirectoryIn(candidate);
    const access = directory === undefined ? undefined : await openClientAccess(realEnv, config, directory);
    if (access === undefined) continue;
    const members = Object.values(access.list.members).filter(({ role }) => role === 'pd' || role === 'node');
    return { endpoints: orDefault(members.map(({ address }) => address)), security: access.security, access };
  }
  const record = hasDataDirFlag ? await readRecord(realEnv.disk, config.server['data-dir']) : undefined;
  return {
    endpoints: orDefault(record === undefined ? [] : [record.address, ...record.peers]),
    security,
    access: undefined,
  };
}
