/** The applicant's side of a join: gets credentials from any member, with a token or a join secret. */

import { ConfigError, type Env, type Logger, pause, recoverWith } from '../../base/index.ts';
import { callMembership, RpcError } from '../../base/rpc/index.ts';
import { authorityIdOf, type Credentials, newPrivateKey, publicKeyOf } from './credentials.ts';
import { type Applicant, certify } from './issuing.ts';
import type { JoinPass } from './join-token.ts';
import { encodePublicKey } from './member-list.ts';
import { isProof, type MembershipRequest, proofOf, responseSchema } from './protocol.ts';

const TIMEOUT_MS = 8000;
const PROBE_TIMEOUT_MS = 2000;
const RETRY_MS = 250;
const LOG_INTERVAL_MS = 10_000;
const NEW_TOKEN = 'Run `shoal ctl token` on a member for a new one';

export interface Application extends Applicant {
  readonly addresses: readonly string[];
  readonly pass: JoinPass;
}

/** The member gives no reason. This explains only what the applicant's own token shows. */
function refusal(address: string, pass: JoinPass, authorityId: string, nowMs: number): ConfigError {
  if (pass.authorityId === undefined)
    return new ConfigError(`${address} refused the join secret: all members need the same --join-secret-file`);
  if (pass.authorityId !== authorityId)
    return new ConfigError(
      `the join token is mistyped, or for another cluster than the one at ${address}. ${NEW_TOKEN}`,
    );
  if ((pass.expiresAtMs ?? 0) <= nowMs) return new ConfigError(`the join token has expired. ${NEW_TOKEN}`);
  return new ConfigError(
    `${address} refused the join token: it is wrong or has expired, or a member was removed after it was created. ${NEW_TOKEN}`,
  );
}

/** Rejects with ConfigError if the member refuses, and with RpcError if it cannot be asked. */
async function joinAt(
  { clock, timers }: Env,
  address: string,
  key: string,
  application: Application,
): Promise<Credentials> {
  const { pass, description } = application;
  const publicKey = encodePublicKey(publicKeyOf({ key }));
  const { response, server } = await callMembership({
    address,
    certificates: undefined,
    timers,
    timeoutMs: TIMEOUT_MS,
    request: (peer): MembershipRequest => ({
      kind: 'join',
      proof: proofOf('applicant', pass.secret, peer),
      authorityId: pass.authorityId,
      publicKey,
      description,
    }),
  });
  const { data } = responseSchema.safeParse(response);
  if (data?.kind === 'refused') throw refusal(address, pass, data.authorityId, clock.nowMs());
  if (data?.kind === 'failed') throw new RpcError('unavailable', data.reason);
  if (data?.kind !== 'joined' || !isProof(data.proof, 'member', pass.secret, server))
    throw new RpcError('unavailable', 'it is not a member of the cluster');
  const { ca, caKey, endorsement, list } = data;
  if (pass.authorityId !== undefined && pass.authorityId !== authorityIdOf(data))
    throw refusal(address, pass, authorityIdOf(data), clock.nowMs());
  return certify({ ca, caKey, key, endorsement, list }, application, clock.nowMs());
}

/**
 * Asks each address once. Returns the causes if no member can be reached. Rejects with ConfigError if one refuses and none
 * accepts: a member that was down may not know the token yet.
 */
export async function tryToJoin(
  env: Env,
  application: Application,
  key = newPrivateKey(),
): Promise<Credentials | string> {
  const failures: string[] = [];
  let refused: ConfigError | undefined;
  for (const address of application.addresses) {
    try {
      return await joinAt(env, address, key, application);
    } catch (error) {
      if (error instanceof ConfigError) refused ??= error;
      else if (error instanceof RpcError) failures.push(`cannot join through ${address}: ${error.message}`);
      else throw error;
    }
  }
  if (refused !== undefined) throw refused;
  return failures.join('; ');
}

/** Waits for as long as no member can be reached. Rejects with ConfigError. */
export async function joinCluster(env: Env, application: Application, log: Logger): Promise<Credentials> {
  const key = newPrivateKey();
  // Processes that start together need a moment to open their ports.
  for (let logAtMs = env.clock.monotonicMs() + PROBE_TIMEOUT_MS; ; await pause(env.timers, RETRY_MS)) {
    const outcome = await tryToJoin(env, application, key);
    if (typeof outcome !== 'string') return outcome;
    if (env.clock.monotonicMs() < logAtMs) continue;
    logAtMs = env.clock.monotonicMs() + LOG_INTERVAL_MS;
    log.warn(`this process cannot start yet and will retry: ${outcome}`);
  }
}

/** Returns one of the addresses at which a process has a CA already. */
export async function findAuthority({ timers }: Env, addresses: readonly string[]): Promise<string | undefined> {
  const probes = addresses.map((address) =>
    callMembership({ address, certificates: undefined, timers, timeoutMs: PROBE_TIMEOUT_MS, request: () => ({}) }).then(
      () => address,
      recoverWith(() => undefined),
    ),
  );
  return (await Promise.all(probes)).find((address) => address !== undefined);
}
