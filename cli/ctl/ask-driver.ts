/** Asks the placement driver one question and prints the answer: a table for people, JSON for programs. */

import { ConfigError, createLogger, realEnv, within } from '../../base/index.ts';
import { GrpcChannel, pdpb, type RpcSecurity } from '../../base/rpc/index.ts';
import type { PdAdmin, RuleGroupJson } from '../../pd/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { pdEndpoints, readSecurity } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { tableText } from '../shell/table-text.ts';
import type { CtlQuestion } from './commands.ts';
import { type RecoverOptions, recover } from './recover.ts';
import { ruleRows } from './rules.ts';

const CONNECT_LIMIT_MS = 5000;

interface Place {
  readonly endpoints: readonly string[];
  readonly security: RpcSecurity | undefined;
}

/** Rejects with ConfigError when nobody answers, and with PdError. */
export async function askDriver(config: Config, question: CtlQuestion, isJson: boolean): Promise<void> {
  const endpoints = pdEndpoints(config);
  const security = await readSecurity(realEnv.disk, config);
  const answer =
    question.kind === 'members' ? await members({ endpoints, security }) : await ask({ endpoints, security }, question);
  if (isJson) process.stdout.write(`${JSON.stringify(answer)}\n`);
  else process.stdout.write(textOf(question.kind === 'rules' ? ruleRows(answer as readonly RuleGroupJson[]) : answer));
}

/** Rejects as `recover` does, and with ConfigError when nobody answers. */
export async function recoverRegions(config: Config, options: RecoverOptions): Promise<void> {
  const place = { endpoints: pdEndpoints(config), security: await readSecurity(realEnv.disk, config) };
  await withDriver(place, (driver) => recover(driver, options));
}

function ask(place: Place, question: Exclude<CtlQuestion, { kind: 'members' }>): Promise<unknown> {
  return withDriver(place, (driver) => driver.ask(question));
}

async function withDriver<T>({ endpoints, security }: Place, use: (driver: PdAdmin) => Promise<T>): Promise<T> {
  const { clock, timers } = realEnv;
  const logger = createLogger({ level: 'silent' });
  const connecting = GrpcPdClient.connect({ endpoints, clock, timers, security, logger });
  const client = await within(timers, CONNECT_LIMIT_MS, connecting);
  if (client === undefined) throw nobodyAt(endpoints);
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

/** From the first that answers. */
async function members({ endpoints, security }: Place): Promise<readonly object[]> {
  for (const address of endpoints) {
    const channel = new GrpcChannel({ address, clock: realEnv.clock, security });
    try {
      const request = pdpb.GetMembersRequest.create();
      const response = await channel.client(pdpb.PDDefinition).getMembers(request, { timeoutMs: CONNECT_LIMIT_MS });
      return response.members.map(({ name, memberId, clientUrls, peerUrls }) => ({
        name,
        memberId: String(memberId),
        clientUrls,
        peerUrls,
        isLeader: memberId === response.leader?.memberId,
      }));
    } catch {
      // The next one may be there.
    } finally {
      channel.close();
    }
  }
  throw nobodyAt(endpoints);
}

function nobodyAt(endpoints: readonly string[]): ConfigError {
  return new ConfigError(`no placement driver answers at ${endpoints.join(', ')}; --pd says where it is`);
}

/* ------------------------------------------------------------------ for people */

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

/** Lists with commas, records as `name value`. */
function cellText(value: unknown): string {
  if (value === null || value === undefined) return '';
  if (Array.isArray(value)) return value.map(cellText).join(', ');
  if (typeof value !== 'object') return String(value);
  return Object.entries(value)
    .map(([name, part]) => `${name} ${cellText(part)}`)
    .join(' ');
}
