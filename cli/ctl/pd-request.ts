/** Sends one `shoal ctl` request to PD and prints the response as a table or as JSON. */

import { ConfigError, withResource, withTimeout } from '../../base/index.ts';
import { rpcErrorOf } from '../../base/rpc/index.ts';
import { type Health, healthOf, problem, type RuleGroupJson } from '../../pd/index.ts';
import { GrpcPdClient, membersAt } from '../../pd/rpc/index.ts';
import { withColumnarNodeList } from '../../sql/index.ts';
import { areTikv } from '../../tikv-lite/index.ts';
import { type ClientOptions, commandClientOptions, withStorage } from '../cluster-clients.ts';
import type { Config } from '../config.ts';
import { expectedBinlogNodes } from '../roles/binlog-members.ts';
import { tableText } from '../shell/table-text.ts';
import { executeAccessRequest, revokeAccess } from './access.ts';
import { checkBinlogs, rebuildBinlogs } from './binlog.ts';
import { checkReplicas } from './check-replicas.ts';
import type { AccessRequest, CtlRequest } from './commands.ts';
import { findConnection } from './connection.ts';
import { clusterHealth, healthText } from './health.ts';
import { removeNode, removePdMember } from './nodes.ts';
import { recover } from './recover.ts';
import { ruleRows } from './rules.ts';

const CONNECT_LIMIT_MS = 5000;
const DIAGNOSIS_LIMIT_MS = 1000;

interface PdConnectOptions extends ClientOptions {
  readonly endpoints: readonly string[];
}

/** Rejects with ConfigError if PD is unreachable, or with PdError. */
export async function runCtlRequest(
  config: Config,
  question: CtlRequest,
  flags: { readonly json?: boolean; readonly dataDir?: string },
): Promise<void> {
  const isJson = flags.json === true;
  const connection = await findConnection(config, flags.dataDir !== undefined);
  const { endpoints, security, access } = connection;
  const place = { endpoints, ...commandClientOptions(security) };
  const print = (answer: unknown): void =>
    void process.stdout.write(isJson ? `${JSON.stringify(answer)}\n` : textOf(answer));
  if (question.kind === 'health') return printHealth(place, isJson);
  if (question.kind === 'guided-recovery') return withPd(place, (pd) => recover(pd, { ...question, isJson }));
  if (question.kind === 'token' || question.kind === 'access' || question.kind === 'revoke')
    return print(await executeAccessRequest(connection, question));
  const answer = question.kind === 'members' ? await members(place) : await executeCtlRequest(place, question);
  if (question.kind === 'remove-columnar-node' && access !== undefined)
    await revokeAccess(
      access,
      endpoints,
      (_, { role, address }) => role === 'columnar' && address === question.address,
    );
  print(question.kind === 'rules' && !isJson ? ruleRows(answer as readonly RuleGroupJson[]) : answer);
}

/** Ends the process, because requests to a cluster that is down would keep retrying. */
async function printHealth(place: PdConnectOptions, isJson: boolean): Promise<never> {
  const health = await withPd(place, (pd) => clusterHealth({ ...place, pd })).catch((error: unknown): Health => {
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
  question: Exclude<CtlRequest, { kind: 'members' | 'guided-recovery' } | AccessRequest>,
): Promise<unknown> {
  return withPd(place, async (pd) => {
    const access = { ...place, pd };
    if (question.kind === 'check') {
      const regions = await checkReplicas(access, question.regionId);
      if (regions.some(({ result }) => result !== 'consistent')) process.exitCode = 1;
      return regions;
    }
    if (question.kind === 'check-binlog' || question.kind === 'rebuild-binlog') {
      const isTikv = areTikv(await pd.getAllStores());
      const addresses = await withStorage(access, isTikv, (storage) => expectedBinlogNodes({ ...access, storage }));
      const nodes = { ...place, addresses };
      const logs = await (question.kind === 'check-binlog'
        ? checkBinlogs(nodes)
        : rebuildBinlogs(nodes, question.from));
      if (logs.some(({ state }) => state !== 'identical')) process.exitCode = 1;
      return logs;
    }
    if (question.kind === 'remove-member') return removePdMember(access, question.member);
    if (question.kind === 'remove-node') {
      if (areTikv(await pd.getAllStores())) throw new ConfigError('a TiKV cluster has no nodes; use pd-ctl');
      return withStorage(access, false, (storage) => removeNode({ ...access, storage }, question.address));
    }
    const isAboutNodes = question.kind === 'columnar-nodes' || question.kind === 'remove-columnar-node';
    const isTikv = isAboutNodes && areTikv(await pd.getAllStores());
    if (!isTikv) return pd.ask(question);
    // On TiKV, the list of columnar nodes is in the KV store.
    return withStorage(access, isTikv, (storage) => withColumnarNodeList(pd, storage).ask(question));
  });
}

async function withPd<T>(options: PdConnectOptions, use: (pd: GrpcPdClient) => Promise<T>): Promise<T> {
  const client = await withTimeout(options.timers, CONNECT_LIMIT_MS, GrpcPdClient.connect(options));
  if (client !== undefined) return withResource(client, use);
  // The client retries without reporting errors, so one direct request finds the cause.
  await members(options, DIAGNOSIS_LIMIT_MS);
  throw unreachableError(options.endpoints, []);
}

/** Returns the member list from the first PD endpoint that responds. */
async function members(options: PdConnectOptions, timeoutMs = CONNECT_LIMIT_MS): Promise<readonly object[]> {
  const failures: string[] = [];
  for (const address of options.endpoints) {
    try {
      const response = await membersAt(address, options, timeoutMs);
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
  throw unreachableError(options.endpoints, failures);
}

function unreachableError(endpoints: readonly string[], failures: readonly string[]): ConfigError {
  const tlsFailure = failures.find((message) => message.includes('TLS'));
  if (tlsFailure !== undefined) return new ConfigError(`cannot connect to PD: ${tlsFailure}`);
  return new ConfigError(
    `cannot reach PD at ${endpoints.join(', ')}; use --pd to give its address, or --data-dir for the directory of a member`,
  );
}

/* ------------------------------------------------------------------ text output */

function textOf(answer: unknown): string {
  if (answer === null) return 'Accepted.\n';
  if (typeof answer === 'string') return `${answer}\n`;
  if (!Array.isArray(answer)) {
    const rows = Object.entries(answer as object).map(([name, value]) => [name, cellText(value)]);
    return tableText({ names: ['name', 'value'], isNumber: [false, false], rows });
  }
  const records: readonly Readonly<Record<string, unknown>>[] = answer;
  const [first] = records;
  if (first === undefined) return 'None.\n';
  const names = Object.keys(first);
  const rows = records.map((row) => names.map((name) => cellText(row[name])));
  const isNumber = names.map((name) => typeof first[name] === 'number');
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
