/**
 * Parses S3 URLs of the form s3://BUCKET/PREFIX?endpoint=…&access-key=…, with the parameters of TiDB's BR. Missing
 * parameters are taken from the standard AWS environment variables.
 */

import { BackupError } from '../target.ts';

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface S3Location {
  /** The URL without its parameters, which may be secret. */
  readonly shown: string;
  readonly bucket: string;
  /** Empty, or ending with a slash. */
  readonly prefix: string;
  /** Undefined for AWS itself, whose address depends on the region. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** Whether the bucket is part of the path instead of the host name. */
  readonly isPathStyle: boolean;
  /** The credentials in the URL. Without them the process finds its own through `variables`. */
  readonly credentials: S3Credentials | undefined;
  readonly variables: EnvironmentVariables;
  /** The headers to set on every new object. */
  readonly objectHeaders: Readonly<Record<string, string>>;
}

const URL_FORM = /^s3:\/\/([^/?#]+)(?:\/([^?#]*))?(?:\?(.*))?$/i;
const BUCKET = /^[a-z0-9][a-z0-9._-]{2,62}$/i;
const DEFAULT_REGION = 'us-east-1';
const OBJECT_HEADERS: Readonly<Record<string, string>> = {
  'storage-class': 'x-amz-storage-class',
  sse: 'x-amz-server-side-encryption',
  'sse-kms-key-id': 'x-amz-server-side-encryption-aws-kms-key-id',
  acl: 'x-amz-acl',
};
const CREDENTIAL_PARAMETERS = ['access-key', 'secret-access-key', 'session-token'];
const PARAMETERS: ReadonlySet<string> = new Set([
  'endpoint',
  'region',
  'force-path-style',
  ...CREDENTIAL_PARAMETERS,
  /** BR's parameter for the storage vendor. It only determines the addressing style. */
  'provider',
  ...Object.keys(OBJECT_HEADERS),
]);
/** These providers require virtual-hosted-style addressing. */
const VIRTUAL_HOST_PROVIDERS = ['alibaba', 'netease', 'aliyun'];

export type EnvironmentVariables = Readonly<Record<string, string | undefined>>;

export function isS3(url: string): boolean {
  return /^s3:\/\//i.test(url);
}

/** Parses a URL. Throws BackupError, whose message never includes the value of a parameter. */
export function s3LocationOf(url: string, variables: EnvironmentVariables): S3Location {
  const [, bucket = '', path = '', query = ''] = URL_FORM.exec(url) ?? [];
  if (!BUCKET.test(bucket))
    throw new BackupError("the URL has no valid bucket name: use s3://BUCKET/FOLDER, as in 's3://backups/shop'");
  const prefix = path.replace(/^\/+|\/+$/g, '');
  const shown = `s3://${bucket}${prefix === '' ? '' : `/${prefix}`}`;
  const given = parametersIn(query, shown);
  const endpoint = given.get('endpoint') ?? variables['AWS_ENDPOINT_URL_S3'] ?? variables['AWS_ENDPOINT_URL'];
  const region = given.get('region') ?? variables['AWS_REGION'] ?? variables['AWS_DEFAULT_REGION'];
  // The region becomes part of a host name.
  if (region && !/^[\w-]+$/.test(region))
    throw new BackupError(`${shown}: the S3 region name may contain only letters, digits and hyphens`);
  return {
    shown,
    bucket,
    prefix: prefix === '' ? '' : `${prefix}/`,
    endpoint: endpoint ? endpointOf(endpoint, shown) : undefined,
    region: region || DEFAULT_REGION,
    isPathStyle: isPathStyle(given, shown),
    credentials: credentialsIn(given, shown),
    variables,
    objectHeaders: Object.fromEntries(
      Object.entries(OBJECT_HEADERS).flatMap(([name, header]) => {
        const value = given.get(name);
        return value === undefined ? [] : [[header, value]];
      }),
    ),
  };
}

function parametersIn(query: string, shown: string): ReadonlyMap<string, string> {
  const given = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(query)) {
    const known = normalizeParameterName(name);
    if (!PARAMETERS.has(known)) {
      const names = [...PARAMETERS].join(', ');
      throw new BackupError(`${shown}: unknown parameter '${name.slice(0, 40)}'; the parameters are ${names}`);
    }
    // An unescaped '+' in a key was decoded as a space. No valid value contains a space.
    if (value !== '') given.set(known, value.replaceAll(' ', '+'));
  }
  return given;
}

function endpointOf(text: string, shown: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isPlain = url !== undefined && url.username === '' && url.password === '' && url.search === '';
  if (url === undefined || !/^https?:$/.test(url.protocol) || !isPlain)
    throw new BackupError(`${shown}: the endpoint is not of the form http://HOST:PORT or https://HOST`);
  return `${url.origin}${url.pathname.replace(/\/+$/, '')}`;
}

function isPathStyle(given: ReadonlyMap<string, string>, shown: string): boolean {
  const text = given.get('force-path-style')?.toLowerCase();
  if (text === undefined) return !VIRTUAL_HOST_PROVIDERS.includes(given.get('provider')?.toLowerCase() ?? '');
  if (!['true', 'false', '1', '0'].includes(text))
    throw new BackupError(`${shown}: force-path-style must be 'true' or 'false'`);
  return text === 'true' || text === '1';
}

function credentialsIn(given: ReadonlyMap<string, string>, shown: string): S3Credentials | undefined {
  const [accessKeyId, secretAccessKey, sessionToken] = CREDENTIAL_PARAMETERS.map((name) => given.get(name));
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw new BackupError(`no credentials for ${shown}: the URL needs both access-key and secret-access-key`);
  return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
}

export function amazonUrl(service: 's3' | 'sts', region: string): string {
  return `https://${service}.${region}.${region.startsWith('cn-') ? 'amazonaws.com.cn' : 'amazonaws.com'}`;
}

/** Returns the URL without its credentials if they are temporary, and otherwise unchanged. */
export function withoutTemporaryCredentials(url: string): string {
  const [plain = '', query = ''] = url.split(/\?(.*)/s);
  const parameters = [...new URLSearchParams(query)];
  const hasToken = parameters.some(([name, value]) => normalizeParameterName(name) === 'session-token' && value !== '');
  if (!isS3(url) || !hasToken) return url;
  const kept = new URLSearchParams(
    parameters.filter(([name]) => !CREDENTIAL_PARAMETERS.includes(normalizeParameterName(name))),
  );
  return kept.size === 0 ? plain : `${plain}?${kept}`;
}

function normalizeParameterName(parameter: string): string {
  return parameter.toLowerCase().replaceAll('_', '-');
}

const ENV_VARIABLES_BY_PARAMETER = {
  endpoint: ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'],
  region: ['AWS_REGION', 'AWS_DEFAULT_REGION'],
  'access-key': ['AWS_ACCESS_KEY_ID'],
  'secret-access-key': ['AWS_SECRET_ACCESS_KEY'],
  'session-token': ['AWS_SESSION_TOKEN'],
} as const;

/**
 * Returns the URL with this process's AWS variables added as parameters, for a server with a different environment.
 * Credentials from the URL and from the variables are never mixed.
 */
export function withParametersFromEnv(url: string, variables: EnvironmentVariables): string {
  const [plain = '', query = ''] = url.split(/\?(.*)/s);
  const added = new URLSearchParams(query);
  const hasCredentials = /(^|&)(secret[-_])?access[-_]key=/i.test(query);
  for (const [name, sources] of Object.entries(ENV_VARIABLES_BY_PARAMETER)) {
    const value = sources.map((source) => variables[source]).find(Boolean);
    const isCredential = name !== 'endpoint' && name !== 'region';
    if (value !== undefined && !added.has(name) && !(isCredential && hasCredentials)) added.set(name, value);
  }
  return added.size === 0 ? plain : `${plain}?${added}`;
}
