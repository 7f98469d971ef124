/** Runs one role of Shoal as a child process and waits for its `{"ready":true}` line. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { serverLog } from './internal-errors.ts';

export interface RoleLine {
  readonly role?: string;
  readonly host?: string;
  readonly port?: number;
  readonly ready?: boolean;
}

export interface RoleProcess {
  readonly child: ChildProcess;
  /** What listens, by role. */
  readonly roles: ReadonlyMap<string, RoleLine>;
  readonly isRunning: boolean;
  /** Sends a signal that ends the process and waits for the end. */
  end(signal: NodeJS.Signals): Promise<void>;
}

export interface RoleOptions {
  /** Words in front of the command, e.g. `ip netns exec NAME`. */
  readonly wrapper?: readonly string[] | undefined;
  /** Arguments of node itself, e.g. a profiler. */
  readonly nodeArguments?: readonly string[] | undefined;
  /** Settings as variables, e.g. SHOAL_STORE_REGION_SPLIT_MB. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** The checkout that it runs from, built; undefined for this one. */
  readonly checkout?: string | undefined;
}

const thisCheckout = join(import.meta.dirname, '..', '..', '..');

async function readUntilReady(child: ChildProcess): Promise<Map<string, RoleLine>> {
  const roles = new Map<string, RoleLine>();
  const output = child.stdout;
  if (output === null) throw new Error('the process has no standard output');
  for await (const line of createInterface({ input: output })) {
    if (!line.startsWith('{')) continue;
    const message = JSON.parse(line) as RoleLine;
    if (message.ready === true) {
      output.resume();
      return roles;
    }
    if (message.role !== undefined) roles.set(message.role, message);
  }
  throw new Error('the process ended before it was ready');
}

/** Starts `shoal COMMAND --json ARGUMENTS…`. Rejects when it ends before it is ready. */
export async function startRole(
  command: string,
  args: readonly string[],
  options: RoleOptions = {},
): Promise<RoleProcess> {
  const words = [
    ...(options.wrapper ?? []),
    process.execPath,
    // As `npm start` has it.
    '--v8-pool-size=0',
    ...(options.nodeArguments ?? []),
    join(options.checkout ?? thisCheckout, 'dist', 'cli', 'shoal.cjs'),
    command,
    '--json',
    ...args,
  ];
  // A server refuses SHOAL_ variables that it does not know.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_TEST_'));
  const env = { ...Object.fromEntries(inherited), ...options.environment };
  const child = spawn(words[0] ?? '', words.slice(1), { stdio: ['ignore', 'pipe', serverLog()], env });
  return roleProcessOf(child, await readUntilReady(child));
}

export function roleProcessOf(child: ChildProcess, roles: ReadonlyMap<string, RoleLine>): RoleProcess {
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  return {
    child,
    roles,
    get isRunning() {
      return isRunning();
    },
    end: async (signal) => {
      if (!isRunning()) return;
      const exited = once(child, 'exit');
      child.kill(signal);
      await exited;
    },
  };
}
