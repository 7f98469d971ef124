/**
 * The new addresses of PD members. Addresses are replicated state, which cannot change until the members reach each other.
 * Each member therefore gets the new ones in a local file, and the next leader replicates them.
 */

import { type Disk, DiskError, tryOr } from '../../base/index.ts';
import type { Member } from './member.ts';

/** It applies while the replicated address of the member is `from`. */
export interface MemberMove extends Member {
  readonly from: string;
}

export function writeMemberMoves(disk: Disk, directory: string, moves: readonly MemberMove[]): Promise<void> {
  return disk.replaceFile(`${directory}/moves`, Buffer.from(`${JSON.stringify(moves)}\n`));
}

/** Rejects with DiskError if the file is damaged. */
export async function readMemberMoves(disk: Disk, directory: string): Promise<readonly MemberMove[]> {
  const bytes = await disk.readFile(`${directory}/moves`);
  const moves: unknown = bytes === undefined ? [] : tryOr(undefined, () => JSON.parse(Buffer.from(bytes).toString()));
  if (Array.isArray(moves)) return moves;
  throw new DiskError(
    'EIO',
    `${directory}/moves is damaged: delete it, and repeat \`shoal recover --move\` if necessary`,
  );
}

export function movedMembers(members: readonly Member[], moves: readonly MemberMove[]): readonly Member[] {
  // The only member replicates its own address.
  if (members.length === 1) return members;
  return members.map((member) => {
    const { memberId, name, address } =
      moves.find((move) => move.memberId === member.memberId && move.from === member.address) ?? member;
    return { memberId, name, address };
  });
}
