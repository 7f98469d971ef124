/**
 * Authenticates Flight SQL calls. The password is verified once and exchanged for a bearer token. Calls can arrive on
 * any connection, so each one checks that the account is still allowed to log in.
 */

import { createHash } from 'node:crypto';
import { LruCache, randomHex } from '../../../base/index.ts';
import { RpcError, type UnaryCall } from '../../../base/rpc/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientProcess } from '../mysql/auth/admission.ts';
import {
  areCredentialsStillValid,
  belongToOtherUser,
  checkPlainPassword,
  type VerifiedCredentials,
} from '../mysql/auth/plain-password.ts';
import type { HttpProxies } from '../mysql/client-origin.ts';
import { isLoopbackAddress } from '../mysql/ip-address.ts';
import type { ClientSockets } from './client-sockets.ts';
import { FlightLogin, type LoginContext } from './flight-login.ts';
import { LOGIN_IDLE_MS, MAX_LOGINS } from './limits.ts';

const UTF8MB4_COLLATION_ID = 255;
const BEARER = 'Bearer ';
const BASIC = 'Basic ';

function hostOf(peer: string): string {
  return peer
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/^::ffff:/, '');
}

interface AuthenticatedLogin {
  readonly login: FlightLogin;
  readonly admission: VerifiedCredentials;
}

/** How clients reach the endpoint. */
export interface FlightPort {
  readonly isEncrypted: boolean;
  readonly proxies: HttpProxies;
  readonly sockets: ClientSockets;
}

interface Client extends ClientProcess {
  readonly host: string;
}

export class Logins {
  readonly #context: LoginContext;
  readonly #port: FlightPort;
  /** The logins that were evicted and must still be closed. */
  readonly #evictedLogins: FlightLogin[] = [];
  /** By the header that carries the token, or by a hash of the header that carries the password. */
  readonly #logins = new LruCache<string, AuthenticatedLogin>(MAX_LOGINS, {
    onEvict: ({ login }) => this.#evictedLogins.push(login),
  });

  constructor(context: LoginContext, port: FlightPort) {
    this.#context = context;
    this.#port = port;
  }

  /** Authenticates the caller and returns a token for later calls. Throws RpcError. */
  async logIn(caller: UnaryCall): Promise<string> {
    const header = caller.header('authorization') ?? '';
    if (!header.startsWith(BASIC)) throw new RpcError('unauthenticated', 'a user name and password are required');
    const token = `${BEARER}${randomHex(this.#context.random, 32)}`;
    await this.#addLogin(token, header, this.#clientOf(caller));
    return token;
  }

  /** Throws RpcError if the call has crossed a network in clear. */
  #clientOf({ peer }: UnaryCall): Client {
    const { isEncrypted, proxies, sockets } = this.#port;
    const host = hostOf(peer);
    if (isEncrypted || isLoopbackAddress(host) || proxies.includes(host))
      return { host, isOwner: sockets.ownerCheckOf(peer) };
    const remedy = 'turn on flight.tls, or list a proxy that ends TLS in http.trusted-proxies';
    throw new RpcError('unauthenticated', `a password must not cross a network in clear; ${remedy}`);
  }

  async #addLogin(token: string, header: string, client: Client): Promise<AuthenticatedLogin> {
    const { host } = client;
    const tls = this.#port.isEncrypted;
    const [, user = '', password = ''] =
      /^([^:]*):?(.*)$/s.exec(Buffer.from(header.slice(BASIC.length), 'base64').toString('utf8')) ?? [];
    const identity = {
      user,
      host,
      collationId: UTF8MB4_COLLATION_ID,
      attributes: new Map([['_client_name', 'Arrow Flight SQL']]),
      tls,
      capabilities: 0,
    };
    const { sessions } = this.#context;
    let admission: VerifiedCredentials;
    try {
      admission = await checkPlainPassword(sessions, { user, password, host, tls }, client);
    } catch (error) {
      if (error instanceof SqlError) sessions.refused?.({ ...identity, connectionId: 0, database: undefined }, error);
      throw error;
    }
    // A concurrent call with the same credentials may have added the login already.
    const admitted = this.#logins.get(token) ?? { login: new FlightLogin(this.#context, identity), admission };
    this.#logins.set(token, admitted);
    await this.#evictedLogins.pop()?.close();
    return admitted;
  }

  /** Throws RpcError and SqlError 1045. */
  async authenticate(caller: UnaryCall): Promise<FlightLogin> {
    const header = caller.header('authorization') ?? '';
    const isToken = header.startsWith(BEARER);
    if (!isToken && !header.startsWith(BASIC)) {
      throw new RpcError('unauthenticated', 'a user name and password are required');
    }
    // Some clients send the password with every call. Verifying it is deliberately slow, so the login is cached under a
    // hash.
    const client = this.#clientOf(caller);
    const token = isToken ? header : createHash('sha256').update(`${client.host} ${header}`).digest('hex');
    const admitted =
      (await this.#findLogin(token, client)) ?? (isToken ? undefined : await this.#addLogin(token, header, client));
    if (admitted === undefined)
      throw new RpcError('unauthenticated', 'the token is invalid or has expired; log in again');
    admitted.login.usedMs = this.#context.clock.monotonicMs();
    return admitted.login;
  }

  async #findLogin(token: string, client: Client): Promise<AuthenticatedLogin | undefined> {
    const known = this.#logins.get(token);
    if (known === undefined || belongToOtherUser(known.admission, client)) return undefined;
    if (!(await areCredentialsStillValid(this.#context.sessions, known.admission, client)))
      await this.#removeLogin(token);
    return this.#logins.get(token) === known ? known : undefined;
  }

  async #removeLogin(token: string): Promise<void> {
    const admitted = this.#logins.get(token);
    this.#logins.delete(token);
    await admitted?.login.close();
  }

  closeIdle(): void {
    const nowMs = this.#context.clock.monotonicMs();
    for (const [token, { login }] of this.#logins.entries) {
      login.closeIdleSessions(nowMs);
      if (nowMs - login.usedMs > LOGIN_IDLE_MS) void this.#removeLogin(token);
    }
  }

  async close(): Promise<void> {
    for (const token of [...this.#logins.entries.keys()]) await this.#removeLogin(token);
  }
}
