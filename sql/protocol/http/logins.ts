/**
 * Authenticates requests by HTTP basic authentication. Verifying a password is deliberately slow, so a verified one is
 * remembered, and each request only checks that it would still be accepted.
 */

import { hash } from 'node:crypto';
import { LruCache } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import {
  areCredentialsStillValid,
  belongToOtherUser,
  checkPlainPassword,
  type VerifiedCredentials,
} from '../mysql/auth/plain-password.ts';
import type { ConnectionIdentity, SessionFactory } from '../mysql/session-port.ts';
import { Capability } from '../mysql/wire/constants.ts';
import { type HttpClient, RequestError } from './exchange.ts';
import { MAX_LOGINS } from './limits.ts';

const UTF8MB4_COLLATION_ID = 255;
const ATTRIBUTES: ReadonlyMap<string, string> = new Map([['_client_name', 'SQL over HTTP']]);

/** All requests with the same credentials from the same address share one. */
export interface Login {
  readonly identity: Omit<ConnectionIdentity, 'connectionId'>;
  /** The account that the credentials have matched, as user@host. */
  readonly account: string;
  readonly credentials: VerifiedCredentials;
}

/** JavaScript's `btoa` produces Latin-1, and other clients send UTF-8. */
function decodeCredentials(base64: string): string {
  const bytes = Buffer.from(base64, 'base64');
  const text = bytes.toString('utf8');
  return text.includes('\ufffd') ? bytes.toString('latin1') : text;
}

export class Logins {
  readonly #sessions: SessionFactory;
  readonly #defaultDatabase: string | undefined;
  /** The key is a hash, so that no password stays in memory. */
  readonly #verified = new LruCache<string, Login>(MAX_LOGINS);

  constructor(sessions: SessionFactory, defaultDatabase: string | undefined) {
    this.#sessions = sessions;
    this.#defaultDatabase = defaultDatabase;
  }

  /** Throws RequestError, and the SqlErrors of a login. */
  async authenticate(authorization: string | undefined, client: HttpClient): Promise<Login> {
    const [, encoded] = /^Basic (\S+)$/i.exec(authorization ?? '') ?? [];
    if (encoded === undefined)
      throw new RequestError(
        401,
        'UNAUTHENTICATED',
        'The request has no user name and password (Basic authentication)',
      );
    const key = hash('sha256', `${client.tls} ${client.host} ${encoded}`, 'hex');
    const known = this.#verified.get(key);
    if (known !== undefined && !belongToOtherUser(known.credentials, client)) {
      if (await areCredentialsStillValid(this.#sessions, known.credentials, client)) return known;
      this.#verified.delete(key);
    }
    const login = await this.#verify(decodeCredentials(encoded), client);
    this.#verified.set(key, login);
    return login;
  }

  /** The driver does not send the path of its URL, so the database follows the user name, after a plus sign. */
  async #verify(text: string, client: HttpClient): Promise<Login> {
    const { host, tls } = client;
    const [, name = '', password = ''] = /^([^:]*):?(.*)$/s.exec(text) ?? [];
    const [, user = name, named] = /^(.*)\+(.*)$/s.exec(name) ?? [];
    const identity = {
      user,
      host,
      tls,
      database: named || this.#defaultDatabase,
      collationId: UTF8MB4_COLLATION_ID,
      attributes: ATTRIBUTES,
      capabilities: Capability.FOUND_ROWS,
    };
    try {
      const credentials = await checkPlainPassword(this.#sessions, { user, password, host, tls }, client);
      return { identity, credentials, account: `${credentials.account.user}@${credentials.account.hostPattern}` };
    } catch (error) {
      if (error instanceof SqlError) this.#sessions.refused?.({ ...identity, connectionId: 0 }, error);
      throw error;
    }
  }
}
