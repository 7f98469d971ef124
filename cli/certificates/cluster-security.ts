/** Opens the mutual TLS of a process, and logs its failures. The user's own certificates are reloaded when their files change. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import {
  ConfigError,
  type Env,
  type Logger,
  messageOf,
  type PeriodicTask,
  type ResourceStack,
  tryOr,
  validityProblem,
} from '../../base/index.ts';
import { type RpcCertificates, RpcSecurity, type TlsFailure } from '../../base/rpc/index.ts';
import { AccessKeeper } from '../access/access-keeper.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { ProcessContext } from '../assembly/process.ts';
import type { Config } from '../config.ts';
import { startReloading } from './reloading.ts';
import { isTrusted } from './trust.ts';

type Settings = Config['security'];
type PathKey = 'ca-path' | 'cert-path' | 'key-path';

/** Peers reconnect several times per second, so the same failure is logged only once in this period. */
const FAILURE_LOG_PERIOD_MS = 60_000;
const MAX_FAILURES_PER_PERIOD = 100;

/** Throws ConfigError if a file is missing or invalid, or if the certificate cannot be used now. */
async function readCertificates({ disk, clock }: Env, settings: Settings): Promise<RpcCertificates> {
  const invalid = (name: PathKey, problem: string): ConfigError =>
    new ConfigError(`security.${name}: ${settings[name]} ${problem}`);
  const read = async (name: PathKey, kind: string, parse: (pem: Buffer) => unknown): Promise<Buffer> => {
    const bytes = await disk.readFile(settings[name]).catch((error: unknown) => {
      throw new ConfigError(`security.${name}: ${messageOf(error)}`);
    });
    if (bytes === undefined) throw invalid(name, 'does not exist');
    const pem = Buffer.from(bytes);
    if (tryOr(undefined, () => parse(pem)) === undefined) throw invalid(name, `is not ${kind} in PEM format`);
    return pem;
  };
  const ca = await read('ca-path', 'a certificate', (pem) => new X509Certificate(pem));
  const cert = await read('cert-path', 'a certificate', (pem) => new X509Certificate(pem));
  const key = await read('key-path', 'an unencrypted private key', createPrivateKey);
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw invalid('key-path', `is not the key of ${settings['cert-path']}`);
  const problem = validityProblem(cert, clock.nowMs());
  if (problem !== undefined) throw invalid('cert-path', `${problem}, so TLS connections would fail`);
  try {
    createSecureContext({ ca, cert, key });
  } catch (error) {
    throw invalid('cert-path', `cannot be used for TLS: ${messageOf(error)}`);
  }
  return { ca, cert, key };
}

/** Returns undefined unless the user has given certificates. Throws ConfigError if the certificates cannot be used. */
export async function readSecurity(
  env: Env,
  { security: settings }: Config,
  onFailure: (failure: TlsFailure) => void = () => undefined,
): Promise<RpcSecurity | undefined> {
  if (settings['ca-path'] === '') return undefined;
  const allowedNames = settings['cert-allowed-cn'];
  return new RpcSecurity(await readCertificates(env, settings), {
    mode: settings['tls-mode'],
    allowedNames,
    onFailure,
  });
}

export function failureLogger({ clock }: Env, log: Logger): (failure: TlsFailure) => void {
  const logged = new Set<string>();
  let sinceMs = clock.monotonicMs();
  return ({ direction, peer, cause }) => {
    if (clock.monotonicMs() - sinceMs > FAILURE_LOG_PERIOD_MS) {
      logged.clear();
      sinceMs = clock.monotonicMs();
    }
    const text = `${peer} ${cause}`;
    if (logged.has(text) || logged.size === MAX_FAILURES_PER_PERIOD) return;
    logged.add(text);
    const outcome = direction === 'incoming' ? 'the connection was refused' : 'will retry';
    log.warn({ peer }, `TLS failure: ${cause}; ${outcome}`);
  };
}

export interface ProcessSecurity {
  /** Undefined for `--insecure`. */
  readonly security: RpcSecurity | undefined;
  /** Undefined with the user's own certificates too. */
  readonly keeper: AccessKeeper | undefined;
}

/** Keeps the certificates current until `opened` is closed. It may wait for a member to join through. Throws ConfigError. */
export async function openSecurity(
  { env, config, log }: Pick<ProcessContext, 'env' | 'config' | 'log'>,
  description: ProcessDescription,
  opened: ResourceStack,
): Promise<ProcessSecurity> {
  const onFailure = failureLogger(env, log);
  const security = await readSecurity(env, config, onFailure);
  if (security !== undefined) {
    opened.add(reloadWhenChanged(env, config, log, security));
    return { security, keeper: undefined };
  }
  const keeper = await AccessKeeper.open(env, description, log, onFailure);
  return { security: keeper?.access.security, keeper: keeper && opened.add(keeper) };
}

function reloadWhenChanged(env: Env, config: Config, log: Logger, security: RpcSecurity): PeriodicTask {
  const reload = async (): Promise<Uint8Array | undefined> => {
    const found = await readCertificates(env, config.security);
    const parts = ['ca', 'cert', 'key'] as const;
    if (parts.every((part) => Buffer.compare(found[part], security.certificates[part]) === 0)) return undefined;
    const nowMs = env.clock.nowMs();
    // A process whose own certificate has never verified may have peers that trust another CA.
    if (!isTrusted(found, nowMs) && isTrusted(security.certificates, nowMs)) {
      const { 'cert-path': cert, 'ca-path': ca } = config.security;
      throw new ConfigError(
        `security.cert-path: ${cert} is not signed by a valid CA in ${ca}, so peers would refuse it`,
      );
    }
    security.replace(found);
    return found.cert;
  };
  return startReloading(env.timers, log, reload, (hasFailed) => {
    security.hasReloadFailed = hasFailed;
  });
}
