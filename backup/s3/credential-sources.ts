/**
 * The places where a process finds its own AWS credentials, in the order of AWS's tools: environment variables, a web identity token, the
 * shared credentials file, and a container's credentials endpoint. A source is contacted only when a variable names it. The instance
 * metadata service of EC2 is never contacted.
 *
 * https://docs.aws.amazon.com/sdkref/latest/guide/standardized-credentials.html
 */

import { join } from 'node:path';
import { type Disk, DiskError, type HttpsRoute, type Network, tryOr } from '../../base/index.ts';
import { BackupError } from '../target.ts';
import { httpsRouteTo } from './https-route.ts';
import { amazonUrl, type EnvironmentVariables, type S3Credentials } from './s3-location.ts';
import { parseXml } from './s3-xml.ts';

export interface FoundCredentials {
  readonly credentials: S3Credentials;
  /** Wall-clock time; absent where the source does not say. */
  readonly expiresMs?: number;
}

export interface SourceOptions {
  readonly disk: Pick<Disk, 'readFile'>;
  readonly network: Pick<Network, 'fetch'>;
  readonly variables: EnvironmentVariables;
  readonly region: string;
}

/** A source could not be reached or is overloaded, so another attempt may succeed. */
export class SourceUnavailableError extends BackupError {}

const TIMEOUT_MS = 10_000;
const ECS_AGENT = '169.254.170.2';
/** Plain HTTP is allowed only to this machine, and to the agents of ECS and EKS. */
const LOCAL_HOST = /^(localhost|127(\.\d+){3}|\[::1\]|169\.254\.170\.23?|\[fd00:ec2::23\])$/;

/** Returns undefined where no source is configured. Throws BackupError where one is configured but fails. */
export async function findCredentials(options: SourceOptions): Promise<FoundCredentials | undefined> {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token } = options.variables;
  return (
    toFoundCredentials(id, secret, token) ??
    (await fromWebIdentity(options)) ??
    (await fromSharedFile(options)) ??
    (await fromContainer(options))
  );
}

function toFoundCredentials(
  id: unknown,
  secret: unknown,
  token: unknown,
  expiration?: unknown,
): FoundCredentials | undefined {
  if (!id || !secret) return undefined;
  const expiresMs = Date.parse(String(expiration));
  const keys = { accessKeyId: String(id), secretAccessKey: String(secret) };
  return {
    credentials: token ? { ...keys, sessionToken: String(token) } : keys,
    ...(!Number.isNaN(expiresMs) && { expiresMs }),
  };
}

async function fromWebIdentity(options: SourceOptions): Promise<FoundCredentials | undefined> {
  const { disk, network, variables, region } = options;
  const { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: role } = variables;
  if (!tokenFile) return undefined;
  if (!role) throw new BackupError('AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not');
  const body = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: role,
    RoleSessionName: variables['AWS_ROLE_SESSION_NAME'] || 'shoal-backup',
    WebIdentityToken: await readToken(disk, tokenFile),
  });
  const url = variables['AWS_ENDPOINT_URL_STS'] || variables['AWS_ENDPOINT_URL'] || amazonUrl('sts', region);
  const route = await httpsRouteTo(url, disk, variables);
  const xml = parseXml(await request(network, 'STS', url, { method: 'POST', body }, route));
  const [id, secret, token, expiration] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'].map((name) =>
    xml.text(name).trim(),
  );
  return toFoundCredentials(id, secret, token, expiration) ?? noCredentialsFrom('STS');
}

async function fromSharedFile({ disk, variables }: SourceOptions): Promise<FoundCredentials | undefined> {
  const { AWS_SHARED_CREDENTIALS_FILE: named, AWS_PROFILE: profile } = variables;
  const home = variables['HOME'] || variables['USERPROFILE'];
  const path = named || (home && join(home, '.aws', 'credentials'));
  if (!path) return undefined;
  const section = sectionOf((await readText(disk, path)) ?? '', profile || 'default');
  const result = toFoundCredentials(
    section.get('aws_access_key_id'),
    section.get('aws_secret_access_key'),
    section.get('aws_session_token'),
  );
  if (result === undefined && profile) throw new BackupError(`${path} has no access key for the profile '${profile}'`);
  return result;
}

function sectionOf(ini: string, wanted: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  let section = '';
  for (const line of ini.split('\n').map((each) => each.replace(/(^|\s)[#;].*/, '').trim())) {
    section = /^\[(.*)\]$/.exec(line)?.[1]?.trim() ?? section;
    const [, name, value = ''] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name !== undefined && section === wanted) values.set(name.toLowerCase(), value);
  }
  return values;
}

/** Returns undefined where the variables name no endpoint. Throws BackupError for one that would expose the token. */
export function containerEndpoint(variables: EnvironmentVariables): string | undefined {
  const path = variables['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'];
  const text = path
    ? `http://${ECS_AGENT}/${path.replace(/^\//, '')}`
    : variables['AWS_CONTAINER_CREDENTIALS_FULL_URI'];
  if (!text) return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === 'https:' || (url?.protocol === 'http:' && LOCAL_HOST.test(url.hostname))) return url.href;
  throw new BackupError(
    'AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, unless its host is a loopback address or the ECS or EKS credentials agent',
  );
}

async function fromContainer({ disk, network, variables }: SourceOptions): Promise<FoundCredentials | undefined> {
  const url = containerEndpoint(variables);
  if (url === undefined) return undefined;
  const source = 'the container credentials endpoint';
  const tokenFile = variables['AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'];
  const token = tokenFile ? await readToken(disk, tokenFile) : variables['AWS_CONTAINER_AUTHORIZATION_TOKEN'];
  const text = await request(network, source, url, { headers: token ? { Authorization: token } : {} });
  // The parser's message would quote the response, which may hold secrets.
  const fields: Readonly<Record<string, unknown>> = tryOr({}, () => ({ ...JSON.parse(text) }));
  const { AccessKeyId: id, SecretAccessKey: secret, Token: sessionToken, Expiration: expiration } = fields;
  return toFoundCredentials(id, secret, sessionToken, expiration) ?? noCredentialsFrom(source);
}

function noCredentialsFrom(source: string): never {
  throw new SourceUnavailableError(`the response of ${source} holds no credentials`);
}

async function request(
  network: SourceOptions['network'],
  source: string,
  url: string,
  init: RequestInit,
  route?: HttpsRoute,
): Promise<string> {
  let status: number;
  let text: string;
  try {
    const response = await network.fetch(url, init, TIMEOUT_MS, route);
    status = response.status;
    text = await response.text();
  } catch (error) {
    const { name, cause } = error as { readonly name: string; readonly cause?: { readonly code?: string } };
    throw new SourceUnavailableError(`${source} cannot be reached: ${cause?.code ?? name}`);
  }
  if (status === 200) return text;
  const code = parseXml(text).text('Code').slice(0, 80);
  const message = `${source} refuses to issue credentials: status ${status} ${code}`.trim();
  // STS sends status 400 if it cannot reach the identity provider.
  const isTransient = status >= 500 || status === 429 || code === 'IDPCommunicationError';
  throw isTransient ? new SourceUnavailableError(message) : new BackupError(message);
}

async function readText(disk: SourceOptions['disk'], path: string): Promise<string | undefined> {
  try {
    const bytes = await disk.readFile(path);
    return bytes && Buffer.from(bytes).toString();
  } catch (error) {
    throw error instanceof DiskError ? new BackupError(`failed to read credentials: ${error.message}`) : error;
  }
}

/** Token files are rotated, so they are read again for every renewal. */
async function readToken(disk: SourceOptions['disk'], path: string): Promise<string> {
  const token = await readText(disk, path);
  if (token === undefined) throw new BackupError(`the token file ${path} does not exist`);
  return token.trim();
}
