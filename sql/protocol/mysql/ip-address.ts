/** IP addresses as 128-bit numbers. An IPv4 address is its IPv4-mapped IPv6 address, so both spellings are equal. */

const IPV4_MAPPED = 0xffffn << 32n;
const IPV4_BITS = 32;
const IPV6_BITS = 128;
const IPV6_GROUPS = 8;

export function parseIpv4(text: string): bigint | undefined {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255))
    return undefined;
  return addressOfBytes(Buffer.from(parts.map(Number)));
}

export function parseIpv6(text: string): bigint | undefined {
  const url = `http://[${text}]`;
  if (!/^[\da-f:.]+$/i.test(text) || !URL.canParse(url)) return undefined;
  const halves = new URL(url).hostname.slice(1, -1).split('::');
  const [head = [], tail = []] = halves.map((half) => (half === '' ? [] : half.split(':')));
  const groups = [...head, ...Array<string>(IPV6_GROUPS - head.length - tail.length).fill('0'), ...tail];
  return BigInt(`0x${groups.map((group) => group.padStart(4, '0')).join('')}`);
}

export function parseAddress(text: string): bigint | undefined {
  return parseIpv4(text) ?? parseIpv6(text);
}

/** `bytes` holds 4 or 16 bytes in network order. */
export function addressOfBytes(bytes: Buffer): bigint {
  return BigInt(`0x${bytes.toString('hex')}`) | (bytes.length === 4 ? IPV4_MAPPED : 0n);
}

/** Returns dotted decimal for IPv4, and the canonical form of RFC 5952 for IPv6. */
export function addressText(address: bigint): string {
  const hex = address.toString(16).padStart(32, '0');
  if (address >> 32n === IPV4_MAPPED >> 32n) return Buffer.from(hex.slice(-8), 'hex').join('.');
  return new URL(`http://[${hex.replace(/.{4}(?!$)/g, '$&:')}]`).hostname.slice(1, -1);
}

/** Returns a test for membership in a network, which is an address, `ADDRESS/BITS` or `*`. Throws if it is malformed. */
export function networkMatcher(network: string): (address: bigint) => boolean {
  if (network === '*') return () => true;
  const [, text = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(network) ?? [];
  const base = parseAddress(text);
  const bits = text.includes(':') ? IPV6_BITS : IPV4_BITS;
  const hostBits = BigInt(bits - Number(prefix ?? bits));
  if (base === undefined || hostBits < 0n) throw new Error(`${network} is neither an IP address nor a network`);
  return (address) => address >> hostBits === base >> hostBits;
}

export function isLoopbackAddress(address: string): boolean {
  return /^((::ffff:)?127(\.\d{1,3}){3}|::1)$/.test(address);
}
