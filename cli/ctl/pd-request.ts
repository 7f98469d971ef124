/** Sends one `shoal ctl` request to PD and prints the response as a table or as JSON. */

import { ConfigError, createLogger, realEnv, within } from '../../base/index.ts';
import { type RpcSecurity, rpcErrorOf } from '../../base/rpc/index.ts';
import { type Health, healthOf, problem, type RuleGroupJson } from '../../pd/index.ts';
import { GrpcPdClient, membersAt } from '../../pd/rpc/index.ts';
import { withColumnarNodeList } from '../../sql/index.ts';
import { areTikv, openClusterStorage, type Storage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';
import { readSecurity } from '../certificates/cluster-security.ts';
import { pdEndpoints } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { tableText } from '../shell/table-text.ts';
import { checkReplicas } from './check-replicas.ts';
import type { CtlRequest } from './commands.ts';
import { clusterHealth, healthText } from './health.ts';
import { removeNode } from './nodes.ts';
import { recover } from './recover.ts';
import { ruleRows } from './rules.ts';

const CONNECT_LIMIT_MS = 5000;
const DIAGNOSIS_LIMIT_MS = 1000;

interface PdConnectOptions {
  readonly endpoints: readonly string[];
  readonly security: RpcSecurity | undefined;
}

/** Rejects with ConfigError if PD is unreachable, or with PdError. */
export async function askPd(config: Config, question: CtlRequest, isJson: boolean): Promise<void> {
  const place = { endpoints: pdEndpoints(config), security: await readSecurity(realEnv, config) };
  if (question.kind === 'health') return printHealth(place, isJson);
  if (question.kind === 'guided-recovery') return withPd(place, (pd) => recover(pd, { ...question, isJson }));
  const answer = question.kind === 'members' ? await members(place) : await executeCtlRequest(place, question);
  if (isJson) process.stdout.write(`${JSON.stringify(answer)}\n`);
  else process.stdout.write(textOf(question.kind === 'rules' ? ruleRows(answer as readonly RuleGroupJson[]) : answer));
}

/** Ends the process, because requests to a cluster that is down would keep retrying. */
async function printHealth(place: PdConnectOptions, isJson: boolean): Promise<never> {
  const health = await withPd(place, (pd) => clusterHealth(pd, place)).catch((error: unknown): Health => {
    if (!(error instanceof ConfigError)) throw error;
    return healthOf([problem('pd-unavailable', `PD is unavailable: ${error.message}`)]);
  });
  await new Promise((written) =>
    process.stdout.write(isJson ? `${JSON.stringify(health)}\n` : healthText(health), written),
  );
  process.exit(health.state === 'healthy' ? 0 : 1);
}

function executeCtlRequest(
  place: PdConnectOptions,
  question: Exclude<CtlRequest, { kind: 'members' | 'guided-recovery' }>,
): Promise<unknown> {
  return withPd(place, async (pd) => {
    if (question.kind === 'check') {
      const regions = await checkReplicas({ ...realEnv, pd, security: place.security }, question.regionId);
      if (regions.some(({ result }) => result !== 'consistent')) process.exitCode = 1;
      return regions;
    }
    if (question.kind === 'remove-node') {
      if (areTikv(await pd.getAllStores())) throw new ConfigError('a TiKV cluster has no nodes; use pd-ctl');
      const links = { clock: realEnv.clock, pd, security: place.security };
      return withStorage(pd, { ...place, isTikv: false }, (storage) =>
        removeNode({ ...links, storage }, question.address),
      );
    }
    const isAboutNodes = question.kind === 'columnar-nodes' || question.kind === 'remove-columnar-node';
    const isTikv = isAboutNodes && areTikv(await pd.getAllStores());
    if (!isTikv) return pd.ask(question);
    // On TiKV, the list of columnar nodes is in the KV store.
    return withStorage(pd, { ...place, isTikv }, (storage) => withColumnarNodeList(pd, storage).ask(question));
  });
}

async function withStorage(
  pd: GrpcPdClient,
  { security, isTikv }: PdConnectOptions & { readonly isTikv: boolean },
  use: (storage: Storage) => Promise<unknown>,
): Promise<unknown> {
  const { clock, timers, random } = realEnv;
  const stores = new GrpcStoreClient({ pd, clock, timers, security });
  const storage = openClusterStorage({ pd, stores, isTikv, clock, timers, random });
  try {
    return await use(storage);
  } finally {
    await storage.close();
    await stores.close();
  }
}

async function withPd<T>({ endpoints, security }: PdConnectOptions, use: (pd: GrpcPdClient) => Promise<T>): Promise<T> {
  const { clock, timers } = realEnv;
  const logger = createLogger({ level: 'silent' });
  const connecting = GrpcPdClient.connect({ endpoints, clock, timers, security, logger });
  const client = await within(timers, CONNECT_LIMIT_MS, connecting);
  if (client === undefined) {
    // The client retries without reporting errors, so one direct request finds the cause.
    await members({ endpoints, security }, DIAGNOSIS_LIMIT_MS);
    throw unreachableError(endpoints, []);
  }
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

/** Returns the member list from the first PD endpoint that responds. */
async function members(
  { endpoints, security }: PdConnectOptions,
  timeoutMs = CONNECT_LIMIT_MS,
): Promise<readonly object[]> {
  const failures: string[] = [];
  for (const address of endpoints) {
    try {
      const response = await membersAt(address, { clock: realEnv.clock, security }, timeoutMs);
      return response.members.map(({ name, memberId, clientUrls, peerUrls }) => ({
        name,
        memberId: String(memberId),
        clientUrls,
        peerUrls,
        isLeader: memberId === response.leader?.memberId,
      }));
    } catch (error) {
      failures.push(rpcErrorOf(error).message);
    }
  }
  throw unreachableError(endpoints, failures);
}

function unreachableError(endpoints: readonly string[], failures: readonly string[]): ConfigError {
  const tlsFailure = failures.find((message) => message.includes('TLS'));
  if (tlsFailure !== undefined) return new ConfigError(`cannot connect to PD: ${tlsFailure}`);
  return new ConfigError(`cannot reach PD at ${endpoints.join(', ')}; use --pd to give its address`);
}

/* ------------------------------------------------------------------ text output */

function textOf(answer: unknown): string {
  if (answer === null) return 'Accepted.\n';
  if (!Array.isArray(answer)) {
    const rows = Object.entries(answer as object).map(([name, value]) => [name, cellText(value)]);
    return tableText({ names: ['name', 'value'], isNumber: [false, false], rows });
  }
  const [first] = answer as readonly object[];
  if (first === undefined) return 'None.\n';
  const names = Object.keys(first);
  const rows = (answer as readonly Readonly<Record<string, unknown>>[]).map((row) =>
    names.map((name) => cellText(row[name])),
  );
  const isNumber = names.map((name) => typeof (first as Readonly<Record<string, unknown>>)[name] === 'number');
  return tableText({ names, isNumber, rows });
}

/** Formats an array as a comma-separated list and an object as `name value` pairs. */
function cellText(value: unknown): string {
  if (value === null || value === undefined) return '';
  if (Array.isArray(value)) return value.map(cellText).join(', ');
  if (typeof value !== 'object') return String(value);
  return Object.entries(value)
    .map(([name, part]) => `${name} ${cellText(part)}`)
    .join(' ');
}
