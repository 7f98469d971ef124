/** Turns the only member of a group into a standalone PD, which is the reverse of `open-member.ts`. */

import { ConfigError, type Disk, defined } from '../../base/index.ts';
import { writeTsoUpperBound } from '../server/local-oracle.ts';
import { readStandaloneState, writeStandaloneState } from '../state/durable-state.ts';
import { verifyMemberDirectory } from './open-member.ts';
import { replayJournalState } from './rebuild.ts';
import { decodePdState, membersInMap, tsoBoundInMap } from './shared-state.ts';

const MEMBER_FILES = ['member', 'moves', 'election-timeout', 'journal-end', 'journal-0', 'journal-1'];

export async function isStandaloneDirectory(disk: Disk, directory: string): Promise<boolean> {
  return (await readStandaloneState(disk, `${directory}/cluster`)) !== undefined;
}

/** Settings, placement rules and GC barriers concern other processes, so they are dropped. */
async function moveStateOutOfJournal(disk: Disk, directory: string): Promise<void> {
  const { rounds } = await verifyMemberDirectory(disk, directory, { kind: 'group', members: [] });
  const map = replayJournalState(rounds);
  const state = defined(decodePdState(map), 'a member that has run has a state');
  const stores = [...state.stores.values()].filter((store) => store.state !== 'tombstone');
  if (stores.length > 1 || membersInMap(map).length > 1)
    throw new ConfigError(
      `${directory} cannot belong to a single server, because its cluster has the processes ${[...new Set([...stores, ...membersInMap(map)].map(({ address }) => address))].join(', ')}: remove the others with \`shoal ctl\` of the earlier release`,
    );
  await writeTsoUpperBound(disk, `${directory}/tso`, tsoBoundInMap(map));
  await writeStandaloneState(disk, `${directory}/cluster`, {
    ...state,
    gc: { ...state.gc, barriers: [] },
    settings: {},
    rules: new Map(),
    columnarNodes: undefined,
  });
}

/** The member must be stopped. An interrupted call can be repeated. Rejects with ConfigError or DiskError. */
export async function convertMemberToStandalone(disk: Disk, directory: string): Promise<void> {
  if (!(await isStandaloneDirectory(disk, directory))) await moveStateOutOfJournal(disk, directory);
  for (const name of MEMBER_FILES) await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}
