/** `shoal recover --move`: tells a stopped node the new addresses of its cluster's nodes. No data is lost. */

import { ConfigError, type Disk } from '../../base/index.ts';
import { readSurvivorState, writeMemberMoves } from '../../pd/rpc/index.ts';
import { splitHostAndPort } from '../config-flags.ts';
import type { Directories } from '../data-directory/layout.ts';
import { type NodeRecord, writeRecord } from '../data-directory/node-record.ts';
import { isWildcard, memberNameAt } from './settings.ts';

function isNodeAddress(text: string): boolean {
  const address = splitHostAndPort(text);
  return address !== undefined && address.port > 0 && !isWildcard(address.host);
}

/** Parses `OLD=NEW,…`. Throws ConfigError. */
function parseMoves(text: string): Readonly<Record<string, string>> {
  const moves: Record<string, string> = {};
  for (const pair of text.split(',')) {
    const [from = '', to = '', ...more] = pair.trim().split('=');
    if (more.length > 0 || ![from, to].every(isNodeAddress))
      throw new ConfigError(`--move: "${pair}" must be OLD=NEW, each a HOST:PORT at which others reach the node`);
    if (from in moves) throw new ConfigError(`--move: ${from} is listed twice`);
    moves[from] = to;
  }
  return moves;
}

/**
 * Returns the node's new address. Until the node has started there, another call replaces the moves of this one. Rejects
 * with ConfigError before any change.
 */
export async function moveNodes(
  disk: Disk,
  directories: Directories,
  record: NodeRecord,
  text: string,
): Promise<string> {
  const moves = parseMoves(text);
  const { members, cluster } = await readSurvivorState(disk, directories.pd);
  const stores = [...(cluster?.stores.values() ?? [])].filter(({ state }) => state !== 'tombstone');
  const known = [...new Set([record.address, ...record.peers, ...[...members, ...stores].map((one) => one.address)])];
  // A node without a PD member does not know all others.
  const unknown = cluster && Object.keys(moves).find((address) => !known.includes(address));
  if (unknown !== undefined)
    throw new ConfigError(`--move: no node has the address ${unknown}; the nodes are at ${known.join(', ')}`);
  const shared = known.map((old) => moves[old] ?? old).find((address, at, all) => all.indexOf(address) !== at);
  if (shared !== undefined) throw new ConfigError(`--move: two nodes would have the address ${shared}`);
  const memberMoves = members.flatMap(({ memberId, address: from }) => {
    const address = moves[from];
    return address === undefined ? [] : [{ memberId, name: memberNameAt(address), address, from }];
  });
  if (members.length > 0) await writeMemberMoves(disk, directories.pd, memberMoves);
  await writeRecord(disk, directories.data, { ...record, moves });
  return moves[record.address] ?? record.address;
}
