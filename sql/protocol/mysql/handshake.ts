/** The first packets of a connection: Protocol::HandshakeV10, SSLRequest, HandshakeResponse41, COM_CHANGE_USER. */

import { defined } from '../../../base/index.ts';
import { type Charset, findCharset, findCollation, sqlErrors } from '../../../engine/index.ts';
import { DEFAULT_PLUGIN } from './auth/authenticator.ts';
import { MAX_CONNECTION_ATTRIBUTES_BYTES } from './limits.ts';
import { isClientCharset, textOf } from './messages/client-charset.ts';
import { Capability, Status } from './wire/constants.ts';
import type { PacketBuffer } from './wire/packet-buffer.ts';
import { MalformedPacketError, PayloadReader } from './wire/payload-reader.ts';

export const NONCE_BYTES = 20;

/** utf8mb4_0900_ai_ci, the server's default collation. */
const DEFAULT_COLLATION_ID = 255;

/** Without SSL, which is added for each connection that may use TLS. */
export const SERVER_CAPABILITIES =
  Capability.LONG_PASSWORD |
  Capability.FOUND_ROWS |
  Capability.LONG_FLAG |
  Capability.CONNECT_WITH_DB |
  Capability.COMPRESS |
  Capability.ODBC |
  Capability.LOCAL_FILES |
  Capability.IGNORE_SPACE |
  Capability.PROTOCOL_41 |
  Capability.INTERACTIVE |
  Capability.IGNORE_SIGPIPE |
  Capability.TRANSACTIONS |
  Capability.RESERVED |
  Capability.SECURE_CONNECTION |
  Capability.MULTI_STATEMENTS |
  Capability.MULTI_RESULTS |
  Capability.PS_MULTI_RESULTS |
  Capability.PLUGIN_AUTH |
  Capability.CONNECT_ATTRS |
  Capability.PLUGIN_AUTH_LENENC |
  Capability.CAN_HANDLE_EXPIRED_PASSWORDS |
  Capability.SESSION_TRACK |
  Capability.DEPRECATE_EOF |
  Capability.OPTIONAL_RESULTSET_METADATA;

export interface Greeting {
  readonly version: string;
  readonly connectionId: number;
  readonly nonce: Buffer;
  readonly capabilities: number;
}

export function writeGreeting(out: PacketBuffer, greeting: Greeting): void {
  out.begin();
  out.u8(10);
  out.text(greeting.version);
  out.u8(0);
  out.u32(greeting.connectionId);
  out.bytes(greeting.nonce.subarray(0, 8));
  out.u8(0);
  out.u16(greeting.capabilities & 0xffff);
  out.u8(DEFAULT_COLLATION_ID);
  out.u16(Status.AUTOCOMMIT);
  out.u16(greeting.capabilities >>> 16);
  out.u8(NONCE_BYTES + 1);
  out.zeros(10);
  out.bytes(greeting.nonce.subarray(8));
  out.u8(0);
  out.text(DEFAULT_PLUGIN);
  out.u8(0);
  out.end();
}

export interface HandshakeResponse {
  readonly capabilities: number;
  readonly collationId: number;
  readonly user: string;
  readonly authResponse: Buffer;
  readonly database: string | undefined;
  readonly plugin: string | undefined;
  readonly attributes: ReadonlyMap<string, string>;
}

const SSL_REQUEST_BYTES = 32;

/** True for the short packet that asks to continue in TLS. */
export function isSslRequest(payload: Buffer): boolean {
  return payload.length === SSL_REQUEST_BYTES && (payload.readUInt32LE(0) & Capability.SSL) !== 0;
}

/**
 * Parses the handshake response. Client capabilities that are not in `offered` are ignored. Throws
 * MalformedPacketError.
 */
export function readHandshakeResponse(payload: Buffer, offered: number): HandshakeResponse {
  const reader = new PayloadReader(payload);
  const claimed = reader.u32();
  if ((claimed & Capability.PROTOCOL_41) === 0)
    throw new MalformedPacketError('clients older than MySQL 4.1 are not supported');
  const capabilities = claimed & offered;
  reader.skip(4);
  const collationId = reader.u8();
  reader.skip(23);
  const charset = charsetOf(collationId);
  const user = textOf(reader.nulBytes(), charset);
  const authResponse = readAuthResponse(reader, capabilities);
  const database = (capabilities & Capability.CONNECT_WITH_DB) !== 0 ? textOf(reader.nulOrRestBytes(), charset) : '';
  return {
    capabilities,
    collationId,
    user,
    authResponse,
    database: database === '' ? undefined : database,
    plugin: readPlugin(reader, capabilities),
    attributes: readAttributes(reader, capabilities),
  };
}

/** COM_CHANGE_USER after its command byte. Throws MalformedPacketError. */
export function readChangeUser(payload: Buffer, capabilities: number, collationId: number): HandshakeResponse {
  const reader = new PayloadReader(payload, 1);
  const userBytes = reader.nulBytes();
  const authResponse =
    (capabilities & Capability.SECURE_CONNECTION) !== 0 ? reader.bytes(reader.u8()) : reader.nulBytes();
  const databaseBytes = reader.nulOrRestBytes();
  const collation = reader.remaining >= 2 ? reader.u16() : collationId;
  const charset = charsetOf(collation);
  const database = textOf(databaseBytes, charset);
  return {
    capabilities,
    collationId: collation,
    user: textOf(userBytes, charset),
    authResponse,
    database: database === '' ? undefined : database,
    plugin: readPlugin(reader, capabilities),
    attributes: readAttributes(reader, capabilities),
  };
}

/** Throws 1231 for a character set that is not allowed as the client character set. */
export function checkClientCharset(collationId: number): void {
  const name = findCollation(collationId)?.charset;
  if (name !== undefined && !isClientCharset(name)) throw sqlErrors.wrongValueForVariable('character_set_client', name);
}

/** Returns the character set of the user and database names. */
function charsetOf(collationId: number): Charset {
  const name = findCollation(collationId)?.charset ?? 'utf8mb4';
  return defined(findCharset(isClientCharset(name) ? name : 'utf8mb4'), 'every collation has a character set');
}

function readAuthResponse(reader: PayloadReader, capabilities: number): Buffer {
  if ((capabilities & Capability.PLUGIN_AUTH_LENENC) !== 0) return reader.lenencBytes();
  if ((capabilities & Capability.SECURE_CONNECTION) !== 0) return reader.bytes(reader.u8());
  return reader.nulOrRestBytes();
}

function readPlugin(reader: PayloadReader, capabilities: number): string | undefined {
  if ((capabilities & Capability.PLUGIN_AUTH) === 0) return undefined;
  return reader.nulOrRestBytes().toString('latin1');
}

function readAttributes(reader: PayloadReader, capabilities: number): ReadonlyMap<string, string> {
  const attributes = new Map<string, string>();
  if ((capabilities & Capability.CONNECT_ATTRS) === 0 || reader.remaining === 0) return attributes;
  const bytes = reader.lenencBytes();
  if (bytes.length > MAX_CONNECTION_ATTRIBUTES_BYTES) throw new MalformedPacketError('too many connection attributes');
  const pairs = new PayloadReader(bytes);
  while (pairs.remaining > 0) {
    const name = pairs.lenencBytes().toString('utf8');
    attributes.set(name, pairs.lenencBytes().toString('utf8'));
  }
  return attributes;
}
