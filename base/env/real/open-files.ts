/** Reads the limit on file descriptors of this process (RLIMIT_NOFILE). */

import { spawnSync } from 'node:child_process';

/** A shell inherits the limit. The kernel of macOS has a second one, which may be lower. */
const PRINT_LIMITS = 'ulimit -n; /usr/sbin/sysctl -n kern.maxfilesperproc';

/**
 * `procLimits` is the text of /proc/self/limits, or empty on a system without it. Returns infinity if there is no limit,
 * or if the system reports none.
 */
export function openFilesLimit(procLimits: string): number {
  const limits = /^Max open files +(\S+)/m.exec(procLimits)?.[1] ?? limitsOfShell();
  return Math.min(...(limits.match(/^\d+$/gm) ?? []).map(Number));
}

function limitsOfShell(): string {
  if (process.platform === 'win32') return '';
  return spawnSync('/bin/sh', ['-c', PRINT_LIMITS], { encoding: 'latin1' }).stdout ?? '';
}
