/** Decides how a starting process gets its credentials, or refuses the start. Only `enroll` changes anything. */

import { hostname } from 'node:os';
import { assertNever, ConfigError, type Env, type Logger } from '../../base/index.ts';
import { parseInitialCluster } from '../../pd/rpc/index.ts';
import { readStoreIdentity, refuseForeignDirectory } from '../../tikv-lite/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { pdStateIn } from '../data-directory/layout.ts';
import { readRecord } from '../data-directory/node-record.ts';
import { planStart } from '../node/start-plan.ts';
import {
  authorityIdOf,
  type Credentials,
  isRevoked,
  readCredentials,
  removeCredentials,
  revokedError,
  writeCredentials,
} from './credentials.ts';
import { type Applicant, createAuthority, deriveCredentials } from './issuing.ts';
import { findAuthority, joinCluster, tryToJoin } from './join.ts';
import { type JoinPass, readJoinSecret, readToken } from './join-token.ts';

const INSECURE =
  '--insecure (or SHOAL_SECURITY_INSECURE=true), which lets anyone who can connect read and change all data';
const MANUAL = 'See docs/operate/security.md';

export type Enrollment =
  | { readonly kind: 'insecure'; readonly unused?: Credentials | undefined }
  | { readonly kind: 'stored'; readonly credentials: Credentials }
  /** A former local node gets them from the first one. */
  | { readonly kind: 'derive'; readonly sponsor: Credentials }
  | { readonly kind: 'join'; readonly addresses: readonly string[]; readonly pass: JoinPass }
  /** With `pass`, it first tries to join. `unused` are credentials from a start that got no further. */
  | {
      readonly kind: 'create';
      readonly addresses: readonly string[];
      readonly pass: JoinPass | undefined;
      readonly unused: Credentials | undefined;
    };

/** Returns the address of the cluster port, or '' if there is none. */
export function ownAddressOf({ listeners: { rpc } }: ProcessDescription): string {
  return rpc === undefined ? '' : rpc.advertisedAddress || rpc.address;
}

export function applicantOf(process: ProcessDescription): Applicant {
  const role = process.peers.kind === 'nodes' ? 'node' : process.preset;
  return {
    description: { role, host: hostname(), address: ownAddressOf(process) },
    lifetimeSeconds: process.config.security['cert-lifetime-s'],
  };
}

/** Returns the addresses that the settings name, in their order. They may include the process's own. */
function configuredPeers({ preset, peers, config: { pd } }: ProcessDescription): readonly string[] {
  if (peers.kind === 'nodes') return [...peers.join, ...(peers.machine?.endpoints ?? [])];
  if (preset !== 'pd') return peers.kind === 'pd' ? peers.endpoints : [];
  const group = pd['initial-cluster'] === '' ? [] : parseInitialCluster(pd['initial-cluster']);
  return [...pd.join, ...pd['recover-from'], ...group.map(({ address }) => address)];
}

/** Returns the addresses of other processes from the settings and from the data directory. */
export async function knownPeers({ disk }: Env, process: ProcessDescription): Promise<readonly string[]> {
  const record = process.peers.kind === 'nodes' ? await readRecord(disk, process.directories.data) : undefined;
  const recorded = (record?.peers ?? []).map((address) => record?.moves?.[address] ?? address);
  return [...new Set([...configuredPeers(process), ...recorded])].filter((peer) => peer !== ownAddressOf(process));
}

/** 'own' is the data of a server that has run alone, and 'shared' that of a cluster with other processes. */
type StoredData = 'none' | 'own' | 'shared';

async function dataIn({ disk }: Env, { directories, peers }: ProcessDescription): Promise<StoredData> {
  const pd = await pdStateIn(disk, directories.pd);
  if (pd === 'single-server') return 'own';
  if (peers.kind === 'nodes') {
    if (peers.machine?.isInCluster === false) return 'own';
    if ((await readRecord(disk, directories.data))?.clusterId !== undefined) return 'shared';
  }
  return pd === 'member' || (await readStoreIdentity(disk, directories.store)) !== undefined ? 'shared' : 'none';
}

/** Throws ConfigError if the node would be refused after it has joined, with credentials that are then of no use. */
async function checkNodeMayJoin({ disk }: Env, { config, directories }: ProcessDescription): Promise<void> {
  const identity = await readStoreIdentity(disk, directories.store);
  const [record, pd] = [await readRecord(disk, directories.data), await pdStateIn(disk, directories.pd)];
  planStart(config, { record, pd, storeClusterId: identity && BigInt(identity.clusterId) });
}

function refusal({ directories, preset }: ProcessDescription, hasRunOpen: boolean): ConfigError {
  if (hasRunOpen)
    return new ConfigError(
      `${directories.data} belongs to a cluster, but has no credentials for its cluster port. If the cluster runs without TLS, upgrade it with ${INSECURE}. Then secure it without downtime: restart one node or PD member with --tls-mode allow, and the others with that flag and a token from \`shoal ctl token\`; repeat with --tls-mode prefer, and then without these flags. If it has TLS, give a token, or --ca, --cert and --key. ${MANUAL}`,
    );
  const tikv = preset === 'node' || preset === 'pd' || preset === 'store' ? '' : ', as on TiKV';
  return new ConfigError(
    `this process has no credentials for its cluster. Run \`shoal ctl token\` on a member, and give the token to this process in SHOAL_SECURITY_TOKEN, --token-file or --token. With your own certificates${tikv}, give --ca, --cert and --key. A cluster without TLS needs ${INSECURE}. ${MANUAL}`,
  );
}

/**
 * The process that creates a cluster also creates its CA. In a cluster that has run without TLS, any node or PD member may,
 * unless all share a secret and would do so at once.
 */
function mayCreateAuthority(process: ProcessDescription, data: StoredData, hasSecret: boolean): boolean {
  const { preset, peers, config } = process;
  if (preset !== 'pd' && peers.kind !== 'nodes') return false;
  const own = ownAddressOf(process);
  const isFirst = (configuredPeers(process)[0] ?? own) === own;
  return data === 'shared' ? config.security['tls-mode'] === 'allow' && (isFirst || !hasSecret) : isFirst;
}

/** For a process without certificate files in its settings. Rejects with ConfigError or StoreError. */
export async function planEnrollment(env: Env, process: ProcessDescription): Promise<Enrollment> {
  const { directories, peers, config } = process;
  const settings = config.security;
  await refuseForeignDirectory(env.disk, directories.data);
  const stored = await readCredentials(env.disk, directories.data);
  if (stored !== undefined && isRevoked(stored)) throw revokedError(directories.data);
  const machine = peers.kind === 'nodes' ? peers.machine : undefined;
  if (machine?.isFirst === false) {
    const sponsor = await readCredentials(env.disk, machine.firstDirectory);
    if (sponsor === undefined) return { kind: 'insecure' };
    const isCurrent = stored !== undefined && stored.ca === sponsor.ca;
    return isCurrent ? { kind: 'stored', credentials: stored } : { kind: 'derive', sponsor };
  }
  const data = await dataIn(env, process);
  const isSecuring = settings['tls-mode'] === 'allow';
  // A CA that has no other member, and that nothing depends on, may have been created by mistake.
  const isUnused =
    stored !== undefined && Object.keys(stored.list.members).length === 1 && (data === 'none' || isSecuring);
  if (stored !== undefined && !isUnused) return { kind: 'stored', credentials: stored };
  const secret = await readJoinSecret(env.disk, settings);
  // A playground may inherit the token of another cluster from its shell.
  const token = secret === undefined ? await readToken(env.disk, settings) : undefined;
  const pass = token ?? (secret === undefined ? undefined : { secret });
  if (stored !== undefined && token?.authorityId === authorityIdOf(stored))
    return { kind: 'stored', credentials: stored };
  if (pass === undefined && settings.insecure && !isSecuring) return { kind: 'insecure', unused: stored };
  const addresses = await knownPeers(env, process);
  if (machine?.isInCluster === false) return { kind: 'create', addresses: [], pass: undefined, unused: stored };
  if (token === undefined && mayCreateAuthority(process, data, secret !== undefined))
    return { kind: 'create', addresses, pass, unused: stored };
  if (pass === undefined) throw refusal(process, data === 'shared');
  if (addresses.length === 0)
    throw new ConfigError('a join token needs --join with the address of a member; the first process needs no token');
  if (peers.kind === 'nodes') await checkNodeMayJoin(env, process);
  return { kind: 'join', addresses, pass };
}

async function newCredentials(
  env: Env,
  applicant: Applicant,
  plan: Exclude<Enrollment, { kind: 'insecure' | 'stored' }>,
  log: Logger,
): Promise<Credentials> {
  switch (plan.kind) {
    case 'derive':
      return deriveCredentials(plan.sponsor, applicant, env.clock.nowMs());
    case 'join':
      return joinCluster(env, { ...applicant, ...plan }, log);
    case 'create': {
      const { addresses, pass, unused } = plan;
      const joined = pass && (await tryToJoin(env, { ...applicant, addresses, pass }));
      if (typeof joined === 'object') return joined;
      const member = pass === undefined ? await findAuthority(env, addresses) : undefined;
      if (member === undefined) return unused ?? createAuthority(env, applicant);
      throw new ConfigError(
        `the cluster at ${member} has a CA already. Run \`shoal ctl token\` there, and give the token to this process in SHOAL_SECURITY_TOKEN, --token-file or --token`,
      );
    }
    default:
      return assertNever(plan);
  }
}

/** Returns undefined for `--insecure`. Waits for as long as no member can be reached. Rejects like `planEnrollment`. */
export async function enroll(env: Env, process: ProcessDescription, log: Logger): Promise<Credentials | undefined> {
  const plan = await planEnrollment(env, process);
  if (plan.kind === 'insecure') {
    if (plan.unused !== undefined) await removeCredentials(env.disk, process.directories.data);
    return undefined;
  }
  if (plan.kind === 'stored') return plan.credentials;
  const applicant = applicantOf(process);
  // If the directory is that of a removed store, PD's leader then revokes the new member too.
  const identity = await readStoreIdentity(env.disk, process.directories.store);
  const description = { ...applicant.description, storeId: identity?.storeId };
  const credentials = await newCredentials(env, { ...applicant, description }, plan, log);
  if (plan.kind !== 'create' || credentials !== plan.unused)
    await writeCredentials(env, process.directories.data, credentials);
  return credentials;
}
