/** The members of a PD group, and the parser of `--initial-cluster`. */

import { createHash } from 'node:crypto';
import { ConfigError, type Random } from '../../base/index.ts';
import { MAX_MEMBERS } from './limits.ts';

export interface Member {
  readonly memberId: number;
  readonly name: string;
  /** host:port, for clients and for the other members. */
  readonly address: string;
}

/** Converts `http://host:port` to `host:port`, which is accepted too. */
export function addressOfUrl(url: string): string {
  return url.replace(/^https?:\/\//, '').replace(/\/$/, '');
}

/**
 * Parses `pd1=host:port,pd2=host:port,…`, the syntax of TiKV's PD. Member ids are hashed from the whole list, so all
 * members compute the same ids and different groups get different ids. Throws ConfigError.
 */
export function parseInitialCluster(text: string): readonly Member[] {
  const pairs = text.split(',').map((pair) => {
    const [, name, url] = /^\s*([^=\s]+)=(\S+)\s*$/.exec(pair) ?? [];
    if (name === undefined || url === undefined)
      throw new ConfigError(`initial-cluster: "${pair.trim()}" must have the form NAME=HOST:PORT`);
    const address = addressOfUrl(url);
    if (!/^(\[[0-9a-fA-F:]+\]|[^:\s]+):\d{1,5}$/.test(address))
      throw new ConfigError(`initial-cluster: ${url} must have the form HOST:PORT`);
    return { name, address };
  });
  if (pairs.length > MAX_MEMBERS)
    throw new ConfigError(`initial-cluster: ${pairs.length} members; at most ${MAX_MEMBERS}`);
  pairs.sort((a, b) => (a.name < b.name ? -1 : 1));
  const group = pairs.map(({ name, address }) => `${name}=${address}`).join(',');
  for (const what of ['name', 'address'] as const) {
    const twice = pairs.find((pair, at) => pairs.findIndex((other) => other[what] === pair[what]) !== at);
    if (twice !== undefined) throw new ConfigError(`initial-cluster: two members have the ${what} ${twice[what]}`);
  }
  return pairs.map(({ name, address }) => ({ memberId: idOf(`${name} of ${group}`), name, address }));
}

const ID_BYTES = 6;

/** Returns a random id for a member that joins an existing group. */
export function newMemberId(random: Random): number {
  return Buffer.from(random.bytes(ID_BYTES)).readUIntBE(0, ID_BYTES) + 1;
}

/** Hashes a string to a nonzero id that is a safe integer. */
function idOf(text: string): number {
  return createHash('sha256').update(text).digest().readUIntBE(0, ID_BYTES) + 1;
}
