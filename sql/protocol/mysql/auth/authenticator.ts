/**
 * Authenticates clients. There is one instance per server. It holds the RSA key that encrypts passwords without TLS,
 * and the digest cache for caching_sha2_password's fast path.
 *
 * An unknown account goes through the same exchange as a known one, so that the protocol does not reveal which accounts
 * exist.
 */

import {
  constants,
  createPrivateKey,
  createPublicKey,
  generateKeyPair,
  type KeyObject,
  privateDecrypt,
} from 'node:crypto';
import { promisify } from 'node:util';
import { LruCache, tryOr } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import type { AccountCredentials } from '../../../schema/privilege/account-store.ts';
import { MAX_CACHED_DIGESTS } from '../limits.ts';
import { checkFastResponse, checkPassword, doubleDigest } from './caching-sha2-password.ts';
import { checkNativePassword, xorWithMask } from './native-password.ts';
import { checkSha256Password } from './sha256-password.ts';

export type AuthenticationPlugin = AccountCredentials['plugin'];

export const DEFAULT_PLUGIN: AuthenticationPlugin = 'caching_sha2_password';

/** The connection during authentication. */
export interface AuthenticationExchange {
  readonly tls: boolean;
  /** Clients of caching_sha2_password send the password unencrypted over a Unix socket, as they do inside TLS. */
  readonly isUnixSocket?: boolean;
  /** The plugin that the client used first. Undefined for clients without CLIENT_PLUGIN_AUTH. */
  readonly clientPlugin: string | undefined;
  /** The 20 bytes sent in the greeting. `response` is the client's reply to them. */
  readonly nonce: Buffer;
  readonly response: Buffer;
  newNonce(): Buffer;
  send(payload: Uint8Array): void;
  /** The next packet of the client. Rejects when the connection ends. */
  receive(): Promise<Buffer>;
}

export interface AuthenticationVerdict {
  readonly accepted: boolean;
  /** For the message of error 1045. */
  readonly usedPassword: boolean;
}

const AUTH_MORE_DATA = 0x01;
const FAST_AUTH_SUCCESS = 0x03;
const PERFORM_FULL_AUTH = 0x04;
const REQUEST_PUBLIC_KEY = 0x02;
const SHA256_REQUEST_PUBLIC_KEY = 0x01;
const AUTH_SWITCH_REQUEST = 0xfe;

const generateKeyPairAsync = promisify(generateKeyPair);

/** Generates the RSA 2048 key, as PEM, with which clients encrypt passwords without TLS. */
export async function generateRsaPrivateKey(): Promise<string> {
  const { privateKey } = await generateKeyPairAsync('rsa', { modulusLength: 2048 });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** A MariaDB replica names its own plugin, but sends no password until the server has asked for that plugin. */
function expectsAuthSwitch(
  account: AccountCredentials | undefined,
  { clientPlugin, response }: AuthenticationExchange,
): boolean {
  return (
    clientPlugin === 'mysql_native_password' && response.length === 0 && (account?.authenticationString.length ?? 0) > 0
  );
}

/** Returns the authentication strings of the account's primary and secondary passwords. */
export function storedPasswords(account: AccountCredentials): readonly Uint8Array[] {
  const { authenticationString: first, secondAuthenticationString: second } = account;
  return second === undefined ? [first] : [first, second];
}

export class Authenticator {
  /** By account and authentication string. */
  readonly #passwordDigestCache = new LruCache<string, Buffer>(MAX_CACHED_DIGESTS);
  readonly #makePrivateKey: () => Promise<string>;
  #privateKey: Promise<KeyObject> | undefined;

  /**
   * If `tlsKeyPem` is an RSA key, it is also used for password encryption. Otherwise `passwordKey` is called on first
   * use.
   */
  constructor(tlsKeyPem: string | undefined, passwordKey: () => Promise<string> = generateRsaPrivateKey) {
    this.#makePrivateKey = passwordKey;
    const tlsKey = tlsKeyPem === undefined ? undefined : createPrivateKey(tlsKeyPem);
    if (tlsKey?.asymmetricKeyType === 'rsa') this.#privateKey = Promise.resolve(tlsKey);
  }

  /** Throws SqlError 1251 if the client does not support the account's plugin. It never throws MalformedPacketError. */
  async verify(
    account: AccountCredentials | undefined,
    exchange: AuthenticationExchange,
  ): Promise<AuthenticationVerdict> {
    const plugin = account?.plugin ?? DEFAULT_PLUGIN;
    let { nonce, response } = exchange;
    if (exchange.clientPlugin === undefined && plugin !== 'mysql_native_password') {
      if (response.length > 0) throw sqlErrors.notSupportedAuthMode();
    } else if ((exchange.clientPlugin ?? plugin) !== plugin || expectsAuthSwitch(account, exchange)) {
      nonce = exchange.newNonce();
      exchange.send(
        Buffer.concat([Buffer.from([AUTH_SWITCH_REQUEST]), Buffer.from(`${plugin}\0`), nonce, Buffer.from([0])]),
      );
      response = await exchange.receive();
    }
    // Some clients send an empty password as a single NUL.
    const isEmpty = response.length === 0 || (response.length === 1 && response[0] === 0);
    if (isEmpty) return { accepted: account?.authenticationString.length === 0, usedPassword: false };
    const passwords = account === undefined ? [] : storedPasswords(account);
    if (plugin === 'mysql_native_password') {
      return { accepted: passwords.some((stored) => checkNativePassword(stored, nonce, response)), usedPassword: true };
    }
    if (plugin === 'sha256_password') {
      const password = await this.#readPassword(exchange, nonce, response, SHA256_REQUEST_PUBLIC_KEY);
      const accepted = password !== undefined && passwords.some((stored) => checkSha256Password(stored, password));
      return { accepted, usedPassword: true };
    }
    return { accepted: await this.#verifySha2(account, exchange, nonce, response), usedPassword: true };
  }

  async #verifySha2(
    account: AccountCredentials | undefined,
    exchange: AuthenticationExchange,
    nonce: Buffer,
    response: Buffer,
  ): Promise<boolean> {
    const passwords = account === undefined ? [] : storedPasswords(account);
    const keyOf = (stored: Uint8Array): string =>
      `${account?.user}@${account?.hostPattern}\0${Buffer.from(stored).toString('latin1')}`;
    const known = [account?.knownDigest, ...passwords.map((stored) => this.#passwordDigestCache.get(keyOf(stored)))];
    if (known.some((twice) => twice !== undefined && checkFastResponse(twice, nonce, response))) {
      exchange.send(Buffer.from([AUTH_MORE_DATA, FAST_AUTH_SUCCESS]));
      return true;
    }
    exchange.send(Buffer.from([AUTH_MORE_DATA, PERFORM_FULL_AUTH]));
    const password = await this.#readPassword(exchange, nonce, await exchange.receive(), REQUEST_PUBLIC_KEY);
    const right = password && passwords.find((stored) => checkPassword(stored, password));
    if (password === undefined || right === undefined) return false;
    this.#passwordDigestCache.set(keyOf(right), doubleDigest(password));
    return true;
  }

  /**
   * Returns the cleartext password, as sent over TLS or after RSA decryption. Returns undefined if decryption fails.
   */
  async #readPassword(
    exchange: AuthenticationExchange,
    nonce: Buffer,
    first: Buffer,
    keyRequest: number,
  ): Promise<Buffer | undefined> {
    let packet = first;
    // Some clients ask for the key inside TLS, too.
    const asksForKey = packet.length === 1 && packet[0] === keyRequest;
    const isCleartext = exchange.tls || (exchange.isUnixSocket === true && keyRequest === REQUEST_PUBLIC_KEY);
    if (isCleartext && !asksForKey) return withoutNul(packet);
    const key = await this.#loadPrivateKey();
    if (asksForKey) {
      const pem = createPublicKey(key).export({ type: 'spki', format: 'pem' });
      exchange.send(Buffer.concat([Buffer.from([AUTH_MORE_DATA]), Buffer.from(pem)]));
      packet = await exchange.receive();
    }
    const masked = tryOr(undefined, () => privateDecrypt({ key, padding: constants.RSA_PKCS1_OAEP_PADDING }, packet));
    return masked && withoutNul(xorWithMask(masked, nonce));
  }

  #loadPrivateKey(): Promise<KeyObject> {
    this.#privateKey ??= this.#makePrivateKey().then(createPrivateKey, (error: unknown) => {
      this.#privateKey = undefined;
      throw error;
    });
    return this.#privateKey;
  }
}

function withoutNul(bytes: Buffer): Buffer {
  return bytes.at(-1) === 0 ? bytes.subarray(0, -1) : bytes;
}
