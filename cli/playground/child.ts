/** One child process of the supervisor. Its log is forwarded to standard error, with its name as a prefix. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';
import { defined, readableLine, tryOr } from '../../base/index.ts';

/** How a process exited, such as `signal SIGKILL` or `exit code 1`. */
export type ExitReason = string;

export interface ChildPlan {
  readonly name: string;
  /** Children stop in the order of their stages, and those of one stage together. */
  readonly stopStage: number;
  /** Standard error must be a pipe. */
  spawn(): ChildProcess;
  /** Set for a program whose shutdown has no limit of its own, and which loses nothing when it is killed. */
  readonly killAfterMs?: number;
  readonly isLogNoise?: (line: string) => boolean;
}

/**
 * The child gets its own process group, so that Ctrl+C reaches only the supervisor, which stops its children in order.
 * If the supervisor dies, their standard input closes and they exit.
 */
export function spawnShoal(words: readonly string[]): ChildProcess {
  const args = [...process.execArgv, process.argv[1] ?? '', ...words, '--json', '--end-with-input'];
  return spawn(process.execPath, args, { detached: true, windowsHide: true });
}

/** Resolves with true when `shoal` says that it is ready, or with false if it exits first. */
export function untilShoalIsReady({ stdout }: ChildProcess): Promise<boolean> {
  const output = createInterface({ input: defined(stdout ?? undefined, 'the output of a child is a pipe') });
  return new Promise((resolve) => {
    output.on('line', (line) => {
      if (line === '{"ready":true}') resolve(true);
    });
    output.on('close', () => resolve(false));
  });
}

/** Formats a JSON log line for reading if standard error is a terminal, as the child would do itself. */
function logText(line: string): string {
  if (!line.startsWith('{') || !isatty(2)) return line;
  return tryOr(line, () => readableLine(line).trimEnd());
}

function terminate(child: ChildProcess): void {
  // On Windows, every signal ends a process at once.
  if (process.platform === 'win32') child.stdin?.end();
  else child.kill('SIGTERM');
}

export class Child {
  readonly plan: ChildPlan;
  readonly process: ChildProcess;
  readonly exited: Promise<ExitReason>;
  #isStopRequested = false;

  constructor(plan: ChildPlan) {
    this.plan = plan;
    this.process = plan.spawn();
    const { stdin, stderr } = this.process;
    stdin?.on('error', () => undefined);
    this.exited = once(this.process, 'close').then(([code, signal]) =>
      signal === null ? `exit code ${String(code)}` : `signal ${String(signal)}`,
    );
    createInterface({ input: defined(stderr ?? undefined, 'the log of a child is a pipe') }).on('line', (line) => {
      if (plan.isLogNoise?.(line) !== true) process.stderr.write(`[${plan.name}] ${logText(line)}\n`);
    });
  }

  get isStopRequested(): boolean {
    return this.#isStopRequested;
  }

  /** Shuts the process down gracefully and waits for it to exit. */
  async stop(): Promise<void> {
    const { killAfterMs } = this.plan;
    this.#isStopRequested = true;
    terminate(this.process);
    const late = killAfterMs === undefined ? undefined : setTimeout(() => this.process.kill('SIGKILL'), killAfterMs);
    await this.exited;
    clearTimeout(late);
  }
}
