/**
 * A directory with a certificate authority (CA) and the certificates that it has signed. The certificate called NAME is
 * in NAME.pem, and its private key in NAME-key.pem.
 */

import { randomUUID, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { ConfigError } from '../../base/index.ts';
import { type CertificateRequest, makeCertificate } from '../../sql/index.ts';
import { keyMatchesCertificate } from '../tls-files.ts';

export const AUTHORITY = 'ca';
const DEFAULT_DAYS = { ca: 3650, node: 365, client: 365 } as const;

const NAME = /^[A-Za-z0-9][-A-Za-z0-9_.]{0,63}$/;
const HOST_NAME = /^(\*\.)?[-A-Za-z0-9_]+(\.[-A-Za-z0-9_]+)*$/;

export interface IssueOptions {
  readonly kind: keyof typeof DEFAULT_DAYS;
  readonly name: string;
  /** The host names and IP addresses of a node. A renewal without any keeps the previous ones. */
  readonly hosts?: readonly string[];
  readonly days?: number | undefined;
  /** Replaces an existing certificate. Its key is kept, so that running processes see only one file change. */
  readonly renew?: boolean | undefined;
}

interface CertificateAndKey {
  readonly certificate: string;
  readonly key: string;
}

export function pathsOf(directory: string, name: string): CertificateAndKey {
  return { certificate: join(directory, `${name}.pem`), key: join(directory, `${name}-key.pem`) };
}

function readPair(directory: string, name: string, remedy: string): CertificateAndKey {
  const paths = pathsOf(directory, name);
  const missing = [paths.certificate, paths.key].find((path) => !existsSync(path));
  if (missing !== undefined) throw new ConfigError(`${missing} does not exist; ${remedy}`);
  const pair = { certificate: readFileSync(paths.certificate, 'utf8'), key: readFileSync(paths.key, 'utf8') };
  if (keyMatchesCertificate(pair.key, pair.certificate)) return pair;
  throw new ConfigError(`${paths.certificate} and ${paths.key} are damaged or do not match`);
}

function hostsIn(certificate: string): readonly string[] {
  const names = new X509Certificate(certificate).subjectAltName ?? '';
  return [...names.matchAll(/(?:DNS|IP Address):([^,]+)/g)].map(([, host = '']) => host);
}

function checkNames({ kind, name, hosts = [] }: IssueOptions): void {
  if (!NAME.test(name))
    throw new ConfigError(`${name}: a name has at most 64 letters, digits, dots, dashes and underscores`);
  if (kind !== 'ca' && (name.toLowerCase() === AUTHORITY || /-key$/i.test(name)))
    throw new ConfigError(`${name}: a name cannot be "${AUTHORITY}" or end with "-key"`);
  const wildcard = hosts.find((host) => /^\*\.[^.]*$/.test(host));
  if (wildcard !== undefined) throw new ConfigError(`${wildcard}: a wildcard must be followed by at least two labels`);
  const invalid = hosts.find((host) => isIP(host) === 0 && !HOST_NAME.test(host));
  if (invalid !== undefined) throw new ConfigError(`${invalid} is not a host name or an IP address; omit the port`);
}

function readCertificateAuthority(directory: string, nowMs: number): CertificateAndKey {
  const authority = readPair(directory, AUTHORITY, 'create a CA with `shoal cert ca`, or choose another --dir');
  const { validTo } = new X509Certificate(authority.certificate);
  if (Date.parse(validTo) > nowMs) return authority;
  throw new ConfigError(`the CA in ${directory} expired on ${validTo}; renew it with \`shoal cert ca --renew\``);
}

/** A renewed CA must keep its name, which the certificates that it has signed refer to. */
function commonNameOf({ kind, name }: IssueOptions, previous: CertificateAndKey | undefined): string {
  if (kind !== 'ca') return name;
  if (previous === undefined) return `Shoal CA ${randomUUID().slice(0, 8)}`;
  const [, kept] = /^CN=([-\w. ]+)$/.exec(new X509Certificate(previous.certificate).subject) ?? [];
  if (kept === undefined)
    throw new ConfigError('this CA was not created by Shoal; renew it with the tool that created it');
  return kept;
}

async function issue(directory: string, options: IssueOptions, nowMs: number): Promise<CertificateAndKey> {
  checkNames(options);
  const { kind, name, hosts = [], days = DEFAULT_DAYS[kind], renew = false } = options;
  const paths = pathsOf(directory, name);
  const existing = [paths.certificate, paths.key].find((path) => existsSync(path));
  if (existing !== undefined && !renew)
    throw new ConfigError(`${existing} already exists; use --renew to extend the certificate, or choose another --dir`);
  const previous = renew ? readPair(directory, name, 'omit --renew to create a new certificate') : undefined;
  const names = kind === 'node' && hosts.length === 0 && previous !== undefined ? hostsIn(previous.certificate) : hosts;
  if (kind === 'node' && names.length === 0)
    throw new ConfigError('give the host names or IP addresses that other processes use to connect to the node');
  const request: CertificateRequest = {
    kind,
    commonName: commonNameOf(options, previous),
    hosts: names,
    validity: { nowMs, days },
    issuer: kind === 'ca' ? undefined : readCertificateAuthority(directory, nowMs),
    key: previous?.key,
  };
  const made = await makeCertificate(request);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (previous === undefined) writeFileSync(paths.key, made.key, { flag: 'wx', mode: 0o600, flush: true });
  writeFileSync(`${paths.certificate}.new`, `${made.certificate.trimEnd()}\n`, { flush: true });
  renameSync(`${paths.certificate}.new`, paths.certificate);
  return paths;
}

/** Creates or renews a certificate, and returns the paths of its files. Throws ConfigError. */
export async function issueCertificate(
  directory: string,
  options: IssueOptions,
  nowMs = Date.now(),
): Promise<CertificateAndKey> {
  try {
    return await issue(directory, options, nowMs);
  } catch (error) {
    throw error instanceof Error && 'syscall' in error ? new ConfigError(error.message) : error;
  }
}

/** Returns the command-line flags with which a process uses a certificate of the directory. */
export function tlsFlags(directory: string, name: string): readonly string[] {
  const { certificate, key } = pathsOf(directory, name);
  return ['--ca', pathsOf(directory, AUTHORITY).certificate, '--cert', certificate, '--key', key];
}

/** Returns a warning if the certificate outlives its CA, which then ends its use early. */
export function authorityExpiryWarning(directory: string, name: string): string | undefined {
  const endOf = (one: string): string => new X509Certificate(readFileSync(pathsOf(directory, one).certificate)).validTo;
  if (Date.parse(endOf(name)) <= Date.parse(endOf(AUTHORITY))) return undefined;
  return `this certificate outlives its CA, which expires on ${endOf(AUTHORITY)}; run \`shoal cert ca --renew\` before then`;
}
