/**
 * An inter-process lock, implemented as a PID file because Node has no flock. A stale lock is detected by the holder's
 * process id and, where /proc exists, its start time. The start time is needed because ids are reused, and a server in
 * a container has the same id after every restart.
 *
 * This cannot see processes in other containers, and two processes can race for a stale file. LevelDB's kernel lock in
 * the same data directory covers those cases.
 */

import { promises as fs } from 'node:fs';
import { DiskError } from '../env.ts';
import { systemCodeOf } from './system-code.ts';

interface Holder {
  readonly pid: number;
  readonly startedAt: string;
}

/**
 * Reads the start time, state and thread count (fields 22, 3 and 20) from /proc/PID/stat. The start time is empty if
 * there is no /proc.
 */
async function statusOf(pid: number): Promise<{ readonly startedAt: string; readonly hasEnded: boolean }> {
  const stat = await fs.readFile(`/proc/${pid}/stat`, 'latin1').catch(() => '');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // A zombie keeps its id until its parent reaps it, which the init process of a container may never do.
  return { startedAt: fields[19] ?? '', hasEnded: fields[0] === 'Z' && fields[17] === '1' };
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return systemCodeOf(error) === 'EPERM';
  }
}

async function readHolder(path: string): Promise<Holder | undefined> {
  try {
    const [pid = '', startedAt = ''] = (await fs.readFile(path, 'utf8')).trim().split(' ');
    return /^\d+$/.test(pid) ? { pid: Number(pid), startedAt } : undefined;
  } catch {
    return undefined;
  }
}

/** The locks that this process holds, for systems that do not report process start times. */
const heldHere = new Set<string>();

async function holdsStill(path: string, { pid, startedAt }: Holder): Promise<boolean> {
  if (!isRunning(pid)) return false;
  const { startedAt: runningSince, hasEnded } = await statusOf(pid);
  if (hasEnded) return false;
  if (startedAt !== '' && runningSince !== '') return startedAt === runningSince;
  return pid !== process.pid || heldHere.has(path);
}

/** On a full disk the file stays empty. The server must still be able to start, so that data can be dropped. */
async function write(path: string, contents: string): Promise<void> {
  const file = await fs.open(path, 'wx', 0o600);
  try {
    await file.writeFile(contents);
  } catch (error) {
    if (!['ENOSPC', 'EDQUOT'].includes(systemCodeOf(error))) throw error;
  } finally {
    await file.close();
  }
}

let drafts = 0;

/** Creates the file atomically with its contents. Another process would treat an empty file as a stale lock. */
async function writeNew(path: string, contents: string): Promise<void> {
  const draft = `${path}.${process.pid}-${++drafts}`;
  await fs.rm(draft, { force: true });
  await write(draft, contents);
  try {
    await fs.link(draft, path);
  } catch (error) {
    // Not every file system supports hard links.
    if (!['EPERM', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP'].includes(systemCodeOf(error))) throw error;
    await write(path, contents);
  } finally {
    await fs.rm(draft, { force: true });
  }
}

async function release(path: string): Promise<void> {
  heldHere.delete(path);
  await fs.rm(path, { force: true });
}

/** Takes the lock or rejects with DiskError ELOCKED, whose message names the process that holds it. */
export async function lockFile(path: string): Promise<{ release(): Promise<void> }> {
  const contents = `${process.pid} ${(await statusOf(process.pid)).startedAt}\n`;
  for (let attempt = 0; attempt < 3; attempt++) {
    try {
      await writeNew(path, contents);
      heldHere.add(path);
      return { release: () => release(path) };
    } catch (error) {
      const code = systemCodeOf(error);
      if (code !== 'EEXIST') throw new DiskError(code === 'EACCES' ? 'EACCES' : 'EIO', `${path}: ${String(error)}`);
    }
    const holder = await readHolder(path);
    if (holder !== undefined && (await holdsStill(path, holder))) {
      throw new DiskError('ELOCKED', `${path} is held by process ${holder.pid}`);
    }
    await fs.rm(path, { force: true });
  }
  throw new DiskError('ELOCKED', `${path}: failed to acquire the lock file, because other processes keep taking it`);
}
