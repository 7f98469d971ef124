/**
 * Parses the header of HAProxy's PROXY protocol, version 1 (a line of text) and version 2 (binary). Neither can be
 * confused with a client's first MySQL packet, whose fourth byte is the sequence number 1.
 */

import { addressOfBytes, addressText, parseIpv4, parseIpv6 } from '../ip-address.ts';
import { MAX_PROXY_HEADER_BYTES } from '../limits.ts';

export type ProxyHeader =
  /** The bytes do not begin with a header. */
  | { readonly kind: 'absent' }
  /** More bytes are needed. */
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'invalid'; readonly reason: string }
  /** `source` is the client's address in canonical form. It is undefined if the proxy names no TCP client. */
  | { readonly kind: 'complete'; readonly length: number; readonly source: string | undefined };

const V1_SIGNATURE = Buffer.from('PROXY ', 'latin1');
const V1_MAX_BYTES = 107;

const V2_SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1');
const V2_FIXED_BYTES = 16;
/** The version and the command share one byte. */
const V2_LOCAL = 0x20;
const V2_PROXY = 0x21;
/** The address family and the transport protocol share one byte. */
const V2_TCP4 = 0x11;
const V2_TCP6 = 0x21;
/** The other valid values: unspecified, UDP and Unix sockets. */
const V2_OTHER_PROTOCOLS: ReadonlySet<number> = new Set([0x00, 0x12, 0x22, 0x31, 0x32]);
const PORTS_BYTES = 4;

const INCOMPLETE: ProxyHeader = { kind: 'incomplete' };

function invalid(reason: string): ProxyHeader {
  return { kind: 'invalid', reason };
}

/** `bytes` is everything that the connection has received so far. */
export function parseProxyHeader(bytes: Buffer): ProxyHeader {
  if (mayStartWith(bytes, V1_SIGNATURE)) return parseVersion1(bytes);
  return mayStartWith(bytes, V2_SIGNATURE) ? parseVersion2(bytes) : { kind: 'absent' };
}

function mayStartWith(bytes: Buffer, signature: Buffer): boolean {
  return bytes.subarray(0, signature.length).equals(signature.subarray(0, bytes.length));
}

function parseVersion1(bytes: Buffer): ProxyHeader {
  const end = bytes.subarray(0, V1_MAX_BYTES).indexOf('\r\n');
  if (end < 0) return bytes.length < V1_MAX_BYTES ? INCOMPLETE : invalid(`it is longer than ${V1_MAX_BYTES} bytes`);
  const length = end + 2;
  const [, protocol, source = '', destination = '', ...ports] = bytes.toString('latin1', 0, end).split(' ');
  if (protocol === 'UNKNOWN') return { kind: 'complete', length, source: undefined };
  if (protocol !== 'TCP4' && protocol !== 'TCP6') return invalid('its protocol is unknown');
  const parse = protocol === 'TCP4' ? parseIpv4 : parseIpv6;
  const address = parse(source);
  if (address === undefined || parse(destination) === undefined) return invalid('an address is malformed');
  if (ports.length !== 2 || !ports.every(isPort)) return invalid('a port is malformed');
  return { kind: 'complete', length, source: addressText(address) };
}

function isPort(text: string): boolean {
  return /^(0|[1-9]\d{0,4})$/.test(text) && Number(text) <= 65_535;
}

/** The optional fields (TLVs) after the addresses are skipped. */
function parseVersion2(bytes: Buffer): ProxyHeader {
  if (bytes.length < V2_FIXED_BYTES) return INCOMPLETE;
  const [command, protocol] = [bytes.readUInt8(12), bytes.readUInt8(13)];
  const length = V2_FIXED_BYTES + bytes.readUInt16BE(14);
  if (command !== V2_LOCAL && command !== V2_PROXY) return invalid('its version or command is unknown');
  if (length > MAX_PROXY_HEADER_BYTES) return invalid(`it is longer than ${MAX_PROXY_HEADER_BYTES} bytes`);
  if (bytes.length < length) return INCOMPLETE;
  if (command === V2_LOCAL || V2_OTHER_PROTOCOLS.has(protocol)) return { kind: 'complete', length, source: undefined };
  if (protocol !== V2_TCP4 && protocol !== V2_TCP6) return invalid('its protocol is unknown');
  const addressBytes = protocol === V2_TCP4 ? 4 : 16;
  if (length < V2_FIXED_BYTES + 2 * addressBytes + PORTS_BYTES) return invalid('it is too short for its addresses');
  const address = bytes.subarray(V2_FIXED_BYTES, V2_FIXED_BYTES + addressBytes);
  return { kind: 'complete', length, source: addressText(addressOfBytes(address)) };
}
