/**
 * Detects when the npm or npx process that started this server exits. npm forwards signals only to its shell, so the
 * server would otherwise be orphaned, still holding its port and its directory lock.
 *
 * The detection is off if the server was started in the background or through another program. It is also off on
 * systems without /proc, where the shell execs the command and signals reach the server directly.
 */

import { readFileSync } from 'node:fs';
import { tryOr } from '../base/index.ts';

const POLL_MS = 250;
/** Matches `a & b` but not `a && b`: a command that the shell runs in the background. */
const SHELL_BACKGROUND_OPERATOR = /(^|[^&])&($|[^&])/;

interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  /** The start time in ticks since boot, which distinguishes a process from a later one with the same PID. */
  readonly startedAt: string;
}

/** Returns undefined if the process has exited, even if it is still a zombie. */
function processInfo(pid: number): ProcessInfo | undefined {
  const stat = tryOr(undefined, () => readFileSync(`/proc/${pid}/stat`, 'latin1'));
  if (stat === undefined) return undefined;
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state = '', parent = ''] = fields;
  return 'ZX'.includes(state) ? undefined : { pid, parent: Number(parent), startedAt: fields[19] ?? '' };
}

function argumentsOf(pid: number): readonly string[] {
  return tryOr([], () => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0'));
}

/** Returns the npm process, provided that this process is the foreground command of its shell. */
function findNpm(environment: Readonly<Record<string, string | undefined>>): ProcessInfo | undefined {
  if (environment['npm_command'] === undefined) return undefined;
  const shell = processInfo(process.ppid);
  const [, flag, command = ''] = argumentsOf(process.ppid);
  if (shell === undefined || flag !== '-c' || SHELL_BACKGROUND_OPERATOR.test(command)) return undefined;
  const [title = ''] = argumentsOf(shell.parent);
  return /^npm\b/.test(title) ? processInfo(shell.parent) : undefined;
}

/** Calls `gone` once when the npm that runs this process exits. Returns a function that stops watching. */
export function whenNpmIsGone(gone: () => void): () => void {
  const npm = findNpm(process.env);
  if (npm === undefined) return () => undefined;
  let wasThere = true;
  const timer = setInterval(() => {
    const isThere = processInfo(npm.pid)?.startedAt === npm.startedAt;
    // Wait for a second check, so that a signal sent to the whole process group, which also ends npm, is handled first.
    if (!isThere && !wasThere) {
      clearInterval(timer);
      gone();
    }
    wasThere = isThere;
  }, POLL_MS);
  timer.unref();
  return () => clearInterval(timer);
}
