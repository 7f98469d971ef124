/** Logs in to a source, with TLS if it is configured, and with mysql_native_password or caching_sha2_password. */

import { constants, hash, publicEncrypt } from 'node:crypto';
import { ByteWriter, type Disk, reportIfBug, type TlsClientOptions, withResource } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import { xorWithMask } from '../../../protocol/mysql/auth/native-password.ts';
import { Capability } from '../../../protocol/mysql/wire/constants.ts';
import { PayloadReader } from '../../../protocol/mysql/wire/payload-reader.ts';
import { type SourceSettings, tlsRange } from '../channels/source-settings.ts';
import { MAX_PEM_BYTES } from '../limits.ts';
import { CLIENT_ERROR, PACKET, type SourceConnection } from './source-connection.ts';

const NATIVE = 'mysql_native_password';
const CACHING_SHA2 = 'caching_sha2_password';
const CACHING_SHA2_CODES = { requestKey: 2, needsPassword: 4 } as const;
const CAPABILITIES =
  Capability.LONG_PASSWORD |
  Capability.LONG_FLAG |
  Capability.PROTOCOL_41 |
  Capability.TRANSACTIONS |
  Capability.SECURE_CONNECTION |
  Capability.PLUGIN_AUTH;
const UTF8MB4_GENERAL_CI = 45;
const NONCE_BYTES = 20;
/** The longest exchange is a change of plugin, a request for the password, and the result. */
const MAX_AUTH_ROUNDS = 4;

interface Challenge {
  readonly plugin: string;
  readonly nonce: Buffer;
}

/** Returns the version that the source announces. Throws the source's error, or one of MySQL's client errors. */
export async function logIn(connection: SourceConnection, disk: Disk, settings: SourceSettings): Promise<string> {
  const { version, capabilities, ...offered } = readGreeting(await connection.read());
  const usesTls = settings.SOURCE_SSL === 1;
  const head = new ByteWriter()
    .u32le(CAPABILITIES | (usesTls ? Capability.SSL : 0))
    .u32le(2 ** 30)
    .u8(UTF8MB4_GENERAL_CI)
    .bytes(new Uint8Array(23))
    .toBytes();
  if (usesTls) {
    if ((capabilities & Capability.SSL) === 0) {
      throw sqlErrors.sourceConnection(
        CLIENT_ERROR.tls,
        "SSL connection error: SSL is required but the server doesn't support it",
      );
    }
    const options = await tlsOptions(disk, settings);
    connection.write(head);
    await connection.startTls(options);
  }
  let challenge: Challenge = { ...offered, plugin: offered.plugin === CACHING_SHA2 ? CACHING_SHA2 : NATIVE };
  const proof = scramble(challenge, settings.SOURCE_PASSWORD);
  connection.write(
    Buffer.concat([
      head,
      nullTerminated(settings.SOURCE_USER),
      Buffer.of(proof.length),
      proof,
      nullTerminated(challenge.plugin),
    ]),
  );
  for (let round = 0; round < MAX_AUTH_ROUNDS; round++) {
    const packet = await connection.read();
    if (packet[0] === PACKET.ok) return version;
    if (packet[0] === PACKET.eof) {
      const reader = new PayloadReader(packet, 1);
      challenge = { plugin: reader.nulBytes().toString(), nonce: reader.rest().subarray(0, NONCE_BYTES) };
      connection.write(scramble(challenge, settings.SOURCE_PASSWORD));
    } else if (challenge.plugin === CACHING_SHA2 && packet[1] === CACHING_SHA2_CODES.needsPassword) {
      const password = nullTerminated(settings.SOURCE_PASSWORD);
      connection.write(
        usesTls ? password : rsaEncryptPassword(password, challenge, await publicKey(connection, disk, settings)),
      );
    }
  }
  throw sqlErrors.sourceConnection(CLIENT_ERROR.malformed, 'Malformed packet during authentication');
}

function readGreeting(packet: Buffer): Challenge & { readonly version: string; readonly capabilities: number } {
  const reader = new PayloadReader(packet, 1);
  const version = reader.nulBytes().toString();
  reader.skip(4);
  const first = reader.bytes(8);
  reader.skip(1);
  const capabilities = reader.u16();
  reader.skip(16);
  const nonce = Buffer.concat([first, reader.bytes(NONCE_BYTES - first.length)]);
  reader.skip(1);
  return { version, capabilities, nonce, plugin: reader.nulOrRestBytes().toString() };
}

function nullTerminated(text: string): Buffer {
  return Buffer.from(`${text}\0`);
}

function scramble({ plugin, nonce }: Challenge, password: string): Buffer {
  if (plugin !== NATIVE && plugin !== CACHING_SHA2) {
    throw sqlErrors.sourceConnection(
      CLIENT_ERROR.plugin,
      `Authentication plugin '${plugin}' cannot be loaded: use ${CACHING_SHA2} or ${NATIVE}`,
    );
  }
  if (password === '') return Buffer.alloc(0);
  const digest = (...parts: Buffer[]): Buffer =>
    hash(plugin === NATIVE ? 'sha1' : 'sha256', Buffer.concat(parts), 'buffer');
  const once = digest(Buffer.from(password));
  return xorWithMask(once, plugin === NATIVE ? digest(nonce, digest(once)) : digest(digest(once), nonce));
}

async function publicKey(connection: SourceConnection, disk: Disk, settings: SourceSettings): Promise<Buffer> {
  const configured = await readPem(disk, settings.SOURCE_PUBLIC_KEY_PATH, CLIENT_ERROR.login);
  if (configured !== undefined) return configured;
  if (settings.GET_SOURCE_PUBLIC_KEY !== 1) {
    throw sqlErrors.sourceConnection(
      CLIENT_ERROR.login,
      `Authentication plugin '${CACHING_SHA2}' reported error: Authentication requires secure connection. Set SOURCE_SSL = 1 or GET_SOURCE_PUBLIC_KEY = 1.`,
    );
  }
  connection.write(Buffer.of(CACHING_SHA2_CODES.requestKey));
  return (await connection.read()).subarray(1);
}

function rsaEncryptPassword(password: Buffer, { nonce }: Challenge, key: Buffer): Buffer {
  try {
    return publicEncrypt({ key, padding: constants.RSA_PKCS1_OAEP_PADDING }, xorWithMask(password, nonce));
  } catch (error) {
    reportIfBug(error);
    throw sqlErrors.sourceConnection(CLIENT_ERROR.login, "The source's public key is not a usable RSA key");
  }
}

/** As in MySQL, a CA file makes the replica verify the certificate, and SOURCE_SSL_VERIFY_SERVER_CERT also its name. */
async function tlsOptions(disk: Disk, settings: SourceSettings): Promise<TlsClientOptions> {
  const read = (path: string): Promise<Buffer | undefined> => readPem(disk, path, CLIENT_ERROR.tls);
  const ca = await read(settings.SOURCE_SSL_CA);
  const ciphers = [settings.SOURCE_TLS_CIPHERSUITES, settings.SOURCE_SSL_CIPHER].filter((list) => list !== '');
  return {
    host: settings.SOURCE_HOST,
    verifies: settings.SOURCE_SSL_VERIFY_SERVER_CERT === 1 ? 'identity' : ca === undefined ? 'nothing' : 'chain',
    ca,
    cert: await read(settings.SOURCE_SSL_CERT),
    key: await read(settings.SOURCE_SSL_KEY),
    crl: await read(settings.SOURCE_SSL_CRL),
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    ...tlsRange(settings.SOURCE_TLS_VERSION),
  };
}

async function readPem(disk: Disk, path: string, errno: number): Promise<Buffer | undefined> {
  if (path === '') return undefined;
  try {
    const file = await disk.open(path, { create: false, isReadOnly: true });
    return Buffer.from(await withResource(file, async () => file.read(0, Math.min(await file.size(), MAX_PEM_BYTES))));
  } catch (error) {
    reportIfBug(error);
    throw sqlErrors.sourceConnection(errno, `Unable to read '${path}' on the server that runs the channel`);
  }
}
