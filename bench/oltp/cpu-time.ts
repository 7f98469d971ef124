/** Reads a server's CPU time and memory from /proc. On a shared machine they are more reliable than wall time. */

import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { tryOr } from '../../base/index.ts';

const MICROS_PER_TICK = 10_000;

/** User and system time of a process with its threads and children, in microseconds; undefined where /proc is missing. */
export function cpuMicros(pid: number | undefined): number | undefined {
  if (pid === undefined) return undefined;
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // User and system time of its own, then of children that have ended.
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return childrenOf(pid).reduce((sum, child) => sum + (cpuMicros(child) ?? 0), ticks * MICROS_PER_TICK);
  } catch {
    return undefined;
  }
}

function taskMicros(pid: number | undefined, task: string): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1'), 10) / 1000;
}

/** The CPU time of the thread that runs a process's event loop. */
export function mainThreadMicros(pid: number | undefined): number {
  return taskMicros(pid, String(pid));
}

/** The CPU time of each thread of a process and its children, by its id. */
export function threadMicros(pid: number | undefined): ReadonlyMap<string, number> {
  // MySQL's threads end with their connections, and a helper process may end at any time.
  const tasks = tryOr([], () => readdirSync(`/proc/${pid}/task`));
  const own = tasks.flatMap((task) => tryOr([], () => [[task, taskMicros(pid, task)] as const]));
  const children = tryOr([], () => childrenOf(pid ?? 0));
  return new Map([...own, ...children.flatMap((child) => [...threadMicros(child)])]);
}

/** The bytes that a process and its children have passed to write calls; undefined where /proc is missing. */
export function writtenBytes(pid: number | undefined): number | undefined {
  if (pid === undefined) return undefined;
  try {
    const own = Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))?.[1]);
    return childrenOf(pid).reduce((sum, child) => sum + (writtenBytes(child) ?? 0), own);
  } catch {
    return undefined;
  }
}

function childrenOf(pid: number): readonly number[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((task) => {
    const children = readFileSync(`/proc/${pid}/task/${task}/children`, 'latin1');
    return children.split(' ').filter(Boolean).map(Number);
  });
}

function memoryMb(pid: number, line: 'VmRSS' | 'VmHWM' | 'RssAnon'): number | undefined {
  try {
    const match = new RegExp(`${line}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
    if (match === null) return undefined;
    return childrenOf(pid).reduce((sum, child) => sum + (memoryMb(child, line) ?? 0), Number(match[1]) / 1024);
  } catch {
    return undefined;
  }
}

/** Resident memory in megabytes, children included; undefined where /proc is missing. */
export function residentMb(pid: number): number | undefined {
  return memoryMb(pid, 'VmRSS');
}

/** Like `residentMb`, without mapped files, which belong to the page cache. */
export function privateMb(pid: number): number | undefined {
  return memoryMb(pid, 'RssAnon');
}

/** The most that was resident since `resetPeak`, in megabytes. */
export function peakMb(pid: number | undefined): number | undefined {
  return pid === undefined ? undefined : memoryMb(pid, 'VmHWM');
}

export function resetPeak(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, '5');
  } catch {
    // The process belongs to another user, so its peak since startup is used.
  }
}

/** Returns the process that listens on a local TCP port, or undefined if it cannot be determined. */
export function listenerOn(port: number): number | undefined {
  try {
    const sockets = new Set(['tcp', 'tcp6'].flatMap((table) => listeningSockets(`/proc/net/${table}`, port)));
    if (sockets.size === 0) return undefined;
    return readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .map(Number)
      .find((pid) => holdsSocket(pid, sockets));
  } catch {
    return undefined;
  }
}

const LISTENING = '0A';

/** Lines of /proc/net/tcp: `0: 0100007F:0CF6 00000000:0000 0A … uid timeout inode`. */
function listeningSockets(table: string, port: number): readonly string[] {
  const lines = readFileSync(table, 'latin1').split('\n').slice(1);
  return lines.flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const localPort = Number.parseInt(fields[1]?.split(':')[1] ?? '', 16);
    return fields[3] === LISTENING && localPort === port ? [`socket:[${fields[9]}]`] : [];
  });
}

function holdsSocket(pid: number, sockets: ReadonlySet<string>): boolean {
  try {
    const folder = `/proc/${pid}/fd`;
    return readdirSync(folder).some((descriptor) => {
      try {
        return sockets.has(readlinkSync(`${folder}/${descriptor}`));
      } catch {
        return false;
      }
    });
  } catch {
    return false;
  }
}
